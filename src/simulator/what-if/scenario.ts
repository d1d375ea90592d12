import { type Grammar, type StepReader, stepsOfDocument, stepsOfWords } from './grammar.ts';

/** Steps that concern the database or its DataPolicy. */
export type DataStep =
  | { readonly do: 'leader' | 'lag' | 'catch-up'; readonly pods: readonly string[] }
  /** Overrides the database's assumed behavior. An infinite `failoverMs` disables failover. */
  | {
      readonly do: 'database';
      readonly set?: string;
      readonly failoverMs?: number;
      readonly replication?: 'async' | 'sync';
    }
  /** Makes a DataPolicy allow one change that it would otherwise block. `name` is a member or a StatefulSet. */
  | { readonly do: 'let-go'; readonly name: string };

/**
 * One action on the simulated cluster. Sets and pods are given as `name` or `namespace/name`. The set may be omitted if there is
 * only one.
 */
export type ScenarioStep =
  | DataStep
  /** Applies the manifests. Always the first step, whether or not it is listed. */
  | { readonly do: 'start' }
  /**
   * Rolls out a new image. Once updated, the pod at ordinal `neverReady` never becomes ready, and the pod at ordinal
   * `crash` crashes.
   */
  | {
      readonly do: 'roll';
      readonly set?: string;
      readonly image: string;
      readonly neverReady?: number;
      readonly crash?: number;
      /** The data format that the image introduces. */
      readonly format?: string;
    }
  /** `kubectl rollout undo`. */
  | { readonly do: 'undo'; readonly set?: string }
  | { readonly do: 'scale'; readonly set?: string; readonly replicas: number }
  | { readonly do: 'delete'; readonly set?: string; readonly cascade: 'background' | 'foreground' | 'orphan' }
  | { readonly do: 'delete-pod'; readonly pod: string; readonly force?: true }
  /** Cordons the node and evicts its pods until it is empty or `timeoutMs` has passed. */
  | { readonly do: 'drain'; readonly node: string; readonly timeoutMs: number }
  | { readonly do: 'uncordon'; readonly node: string }
  /** Powers the node off. With `deleted`, the Node object is deleted too, as a cloud provider does for a terminated instance. */
  | { readonly do: 'lose-node'; readonly node: string; readonly nodes: LostNodes }
  | { readonly do: 'restore-node'; readonly node: string }
  | { readonly do: 'lose-zone'; readonly zone: string; readonly nodes: LostNodes }
  | { readonly do: 'restore-zone'; readonly zone: string }
  /** The node keeps running but is unreachable. */
  | { readonly do: 'partition'; readonly node: string }
  | { readonly do: 'annotate'; readonly set?: string; readonly annotations: Readonly<Record<string, string>> }
  /** While the set's first pod is not ready, its other pods crash, like followers that cannot find their leader. */
  | { readonly do: 'followers-need-leader'; readonly set?: string }
  | { readonly do: 'wait'; readonly forMs: number };

export interface Scenario {
  readonly name: string;
  readonly steps: readonly ScenarioStep[];
}

const DRAIN_TIMEOUT_MS = 600_000;
const LOST_NODES = ['kept', 'deleted'] as const;
export type LostNodes = (typeof LOST_NODES)[number];
const CASCADES = ['background', 'foreground', 'orphan'] as const;

function readDatabase(r: StepReader): ScenarioStep {
  const [set, failover, replication] = ['set', 'failover', 'replication'].map((name) => r.optionalText(name));
  return {
    do: 'database',
    ...(set !== undefined && { set }),
    ...(failover !== undefined && {
      failoverMs: failover === 'never' ? Number.POSITIVE_INFINITY : r.duration('failover'),
    }),
    ...(replication !== undefined && { replication: r.oneOf('replication', ['async', 'sync'] as const, 'async') }),
  };
}

const STEPS: Grammar<ScenarioStep> = {
  start: ['', () => ({ do: 'start' })],
  roll: [
    'image',
    (r) =>
      ({
        do: 'roll',
        image: r.text('image'),
        set: r.optionalText('set'),
        neverReady: r.optionalNumber('never-ready'),
        crash: r.optionalNumber('crash'),
        format: r.optionalText('format'),
      }) as ScenarioStep,
  ],
  undo: ['set', (r) => ({ do: 'undo', set: r.optionalText('set') }) as ScenarioStep],
  scale: [
    'replicas',
    (r) => ({ do: 'scale', replicas: r.number('replicas'), set: r.optionalText('set') }) as ScenarioStep,
  ],
  delete: [
    'set',
    (r) =>
      ({
        do: 'delete',
        cascade: r.oneOf('cascade', CASCADES, 'background'),
        set: r.optionalText('set'),
      }) as ScenarioStep,
  ],
  'delete-pod': [
    'pod',
    (r) => ({
      do: 'delete-pod',
      pod: r.text('pod'),
      ...(r.oneOf('force', ['true', 'false'], 'false') === 'true' && { force: true }),
    }),
  ],
  drain: ['node', (r) => ({ do: 'drain', node: r.text('node'), timeoutMs: r.duration('timeout', DRAIN_TIMEOUT_MS) })],
  uncordon: ['node', (r) => ({ do: 'uncordon', node: r.text('node') })],
  'lose-node': [
    'node',
    (r) => ({ do: 'lose-node', node: r.text('node'), nodes: r.oneOf('nodes', LOST_NODES, 'kept') }),
  ],
  'restore-node': ['node', (r) => ({ do: 'restore-node', node: r.text('node') })],
  'lose-zone': [
    'zone',
    (r) => ({ do: 'lose-zone', zone: r.text('zone'), nodes: r.oneOf('nodes', LOST_NODES, 'kept') }),
  ],
  'restore-zone': ['zone', (r) => ({ do: 'restore-zone', zone: r.text('zone') })],
  partition: ['node', (r) => ({ do: 'partition', node: r.text('node') })],
  annotate: [
    'annotations',
    (r) => ({ do: 'annotate', annotations: r.strings('annotations'), set: r.optionalText('set') }) as ScenarioStep,
  ],
  'followers-need-leader': [
    'set',
    (r) => ({ do: 'followers-need-leader', set: r.optionalText('set') }) as ScenarioStep,
  ],
  wait: ['for', (r) => ({ do: 'wait', forMs: r.duration('for') })],
  leader: ['pod', (r) => ({ do: 'leader', pods: [r.text('pod')] })],
  lag: ['pods', (r) => ({ do: 'lag', pods: r.text('pods').split(/\s*,\s*/) })],
  'catch-up': ['pods', (r) => ({ do: 'catch-up', pods: r.text('pods').split(/\s*,\s*/) })],
  database: ['set', readDatabase],
  'let-go': ['name', (r) => ({ do: 'let-go', name: r.text('name') })],
};

/** The valid step names. */
export const STEP_NAMES: readonly string[] = Object.keys(STEPS);

/**
 * Reads a scenario from parsed YAML: `{ name?, steps: [ { roll: { image: web:2, never-ready: 2 } }, { wait: 10m }, undo ] }`.
 * Throws ScenarioError.
 */
export const readScenario = (value: unknown, source: string): Scenario => stepsOfDocument(STEPS, value, source);

/** Parses an inline scenario such as `roll web:2 never-ready=2 then undo`. Returns null if it does not start with a step name. */
export const scenarioOfWords = (words: string): Scenario | null => stepsOfWords(STEPS, words);

const nameOfSet = (set: string | undefined): string => (set === undefined ? '' : ` ${set}`);

function describeDatabase({ set, failoverMs, replication }: Extract<DataStep, { do: 'database' }>): string {
  const parts = [`database${nameOfSet(set)}`];
  if (failoverMs !== undefined)
    parts.push(Number.isFinite(failoverMs) ? `failover after ${failoverMs / 1000}s` : 'no failover');
  if (replication !== undefined) parts.push(`${replication}hronous replication`);
  return parts.join(', ');
}

/** A readable description of a step, for headings. */
export function describeStep(step: ScenarioStep): string {
  switch (step.do) {
    case 'roll': {
      const never = step.neverReady === undefined ? '' : `, ordinal ${step.neverReady} never becomes ready`;
      const crash = step.crash === undefined ? '' : `, ordinal ${step.crash} crashes`;
      const format = step.format === undefined ? '' : ` with data format ${step.format}`;
      return `roll${nameOfSet(step.set)} to ${step.image}${format}${never}${crash}`;
    }
    case 'leader':
      return `make ${step.pods[0]} the leader`;
    case 'lag':
    case 'catch-up':
      return `let ${step.pods.join(', ')} ${step.do.replace('-', ' ')}`;
    case 'let-go':
      return `override the DataPolicy once for ${step.name}`;
    case 'database':
      return describeDatabase(step);
    case 'scale':
      return `scale${nameOfSet(step.set)} to ${step.replicas}`;
    case 'delete':
      return `delete${nameOfSet(step.set)}${step.cascade === 'background' ? '' : ` (cascade ${step.cascade})`}`;
    case 'delete-pod':
      return `delete pod ${step.pod}${step.force ? ' with --force' : ''}`;
    case 'drain':
    case 'uncordon':
      return `${step.do} ${step.node}`;
    case 'lose-node':
      return `lose node ${step.node}${step.nodes === 'deleted' ? ' permanently' : ''}`;
    case 'restore-node':
      return `restore node ${step.node}`;
    case 'lose-zone':
      return `lose zone ${step.zone}${step.nodes === 'deleted' ? ' permanently' : ''}`;
    case 'restore-zone':
      return `restore zone ${step.zone}`;
    case 'partition':
      return `partition node ${step.node}`;
    case 'annotate':
      return `annotate${nameOfSet(step.set)} ${Object.entries(step.annotations)
        .map(([key, value]) => `${key}=${value}`)
        .join(' ')}`;
    case 'followers-need-leader':
      return `followers${step.set === undefined ? '' : ` of ${step.set}`} need their leader`;
    case 'wait':
      return `wait ${step.forMs % 60_000 === 0 ? `${step.forMs / 60_000}m` : `${step.forMs / 1000}s`}`;
    default:
      return `${step.do}${'set' in step ? nameOfSet(step.set) : ''}`;
  }
}
