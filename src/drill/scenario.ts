import { formatGoDuration } from '../base/time.ts';
import type { Direction } from '../cluster/faults/fault.ts';
import {
  type Grammar,
  ScenarioError,
  type StepReader,
  type Steps,
  stepsOfDocument,
  stepsOfWords,
} from '../simulator/what-if/grammar.ts';

/**
 * What a step is aimed at. `name` names a pod, node or zone, or is one of `leader`, `follower` and `all`. A member can
 * stand for its node or zone: `{ scope: 'zone', name: 'leader' }` is the zone that the leader runs in.
 */
export interface Target {
  readonly scope: 'pod' | 'node' | 'zone';
  readonly name: string;
}

export type FaultStep = { readonly target: Target; readonly forMs?: number } & (
  | { readonly do: 'kill' | 'pause' | 'power-off' | 'disk-full' | 'disk-stall' }
  | { readonly do: 'partition'; readonly direction: Direction }
  | { readonly do: 'disk-slow'; readonly iops: number }
  | { readonly do: 'packet-loss'; readonly percent: number }
  | { readonly do: 'delay'; readonly delayMs: number }
);

/** A step that is an ordinary Kubernetes API operation rather than an injected fault. */
export type OperationStep =
  | { readonly do: 'drain'; readonly target: Target; readonly timeoutMs: number; readonly forMs?: number }
  | { readonly do: 'delete-pod'; readonly target: Target; readonly force: boolean }
  | { readonly do: 'roll'; readonly image: string }
  | { readonly do: 'scale'; readonly replicas: number }
  | { readonly do: 'annotate'; readonly annotations: Readonly<Record<string, string>> }
  | { readonly do: 'restart' | 'undo' };

/** A heal step without a target undoes all active faults and drains. */
type HealStep = { readonly do: 'heal'; readonly target?: Target; readonly only?: 'drain' };

export type DrillStep =
  | FaultStep
  | OperationStep
  | HealStep
  | { readonly do: 'wait'; readonly forMs: number }
  | { readonly do: 'start' };

/**
 * A group of steps whose faults overlap in time. After the last step, the drill heals all faults and checks the
 * members' data.
 */
export interface Round {
  readonly name: string;
  readonly steps: readonly DrillStep[];
}

export const DEFAULT_SCENARIO =
  'kill leader then pause leader for=15s then partition leader then lose-zone leader then power-cut then fill-disk leader';

const SCOPES = ['pod', 'node', 'zone'] as const;
const DRAIN_TIMEOUT_MS = 120_000;

const targetIn = (r: StepReader, scope: Target['scope']): Target => ({ scope, name: r.text(scope) });
const held = (r: StepReader) => (r.optionalText('for') === undefined ? {} : { forMs: r.duration('for') });

function anyTarget(r: StepReader, usual: Target['scope']): Target {
  const given = SCOPES.filter((scope) => r.optionalText(scope) !== undefined);
  if (given.length > 1) r.reject(`specify only one of ${given.join(', ')}`);
  return targetIn(r, given[0] ?? usual);
}

function inRange(r: StepReader, name: string, fallback: number, max: number): number {
  const value = r.optionalNumber(name) ?? fallback;
  return value >= 1 && value <= max ? value : r.reject(`"${name}" must be from 1 to ${max}`);
}

const aimed = (r: StepReader, usual: Target['scope'] = 'pod') => ({ target: anyTarget(r, usual), ...held(r) });

const STEPS: Grammar<DrillStep> = {
  start: ['', () => ({ do: 'start' })],
  kill: ['pod', (r) => ({ do: 'kill', ...aimed(r) })],
  pause: ['pod', (r) => ({ do: 'pause', ...aimed(r) })],
  'lose-node': ['node', (r) => ({ do: 'power-off', target: targetIn(r, 'node'), ...held(r) })],
  'lose-zone': ['zone', (r) => ({ do: 'power-off', target: targetIn(r, 'zone'), ...held(r) })],
  'power-cut': ['', (r) => ({ do: 'power-off', target: { scope: 'node', name: 'all' }, forMs: 1000, ...held(r) })],
  partition: [
    'node',
    (r) => ({
      do: 'partition',
      ...aimed(r, 'node'),
      direction: r.oneOf('direction', ['both', 'inbound', 'outbound'], 'both'),
    }),
  ],
  'lose-packets': ['pod', (r) => ({ do: 'packet-loss', ...aimed(r), percent: inRange(r, 'percent', 30, 99) })],
  delay: ['pod', (r) => ({ do: 'delay', ...aimed(r), delayMs: r.duration('by', 200) })],
  'fill-disk': ['pod', (r) => ({ do: 'disk-full', ...aimed(r) })],
  'slow-disk': ['pod', (r) => ({ do: 'disk-slow', ...aimed(r), iops: inRange(r, 'iops', 10, 100_000) })],
  'stall-disk': ['pod', (r) => ({ do: 'disk-stall', ...aimed(r) })],
  drain: [
    'node',
    (r) => ({
      do: 'drain',
      target: targetIn(r, 'node'),
      timeoutMs: r.duration('timeout', DRAIN_TIMEOUT_MS),
      ...held(r),
    }),
  ],
  'delete-pod': [
    'pod',
    (r) => ({
      do: 'delete-pod',
      target: targetIn(r, 'pod'),
      force: r.oneOf('force', ['true', 'false'], 'false') === 'true',
    }),
  ],
  roll: ['image', (r) => ({ do: 'roll', image: r.text('image') })],
  restart: ['', () => ({ do: 'restart' })],
  undo: ['', () => ({ do: 'undo' })],
  scale: ['replicas', (r) => ({ do: 'scale', replicas: inRange(r, 'replicas', r.number('replicas'), 100) })],
  annotate: ['annotations', (r) => ({ do: 'annotate', annotations: r.strings('annotations') })],
  'restore-node': ['node', (r) => ({ do: 'heal', target: targetIn(r, 'node') })],
  'restore-zone': ['zone', (r) => ({ do: 'heal', target: targetIn(r, 'zone') })],
  uncordon: ['node', (r) => ({ do: 'heal', target: targetIn(r, 'node'), only: 'drain' })],
  heal: ['', () => ({ do: 'heal' })],
  wait: ['for', (r) => ({ do: 'wait', forMs: r.duration('for') })],
};

export const DRILL_STEPS: readonly string[] = Object.keys(STEPS);

/**
 * Whether a heal step undoes an earlier step. Targets are compared as written. For example, `restore-node leader`
 * undoes `lose-node leader`, even if another member has become the leader in between.
 */
export function undoes(heal: DrillStep, step: DrillStep): boolean {
  if (heal.do !== 'heal' || step.do === 'heal' || step.do === 'delete-pod' || !('target' in step)) return false;
  if (heal.target === undefined) return true;
  const isSame = heal.target.scope === step.target.scope && heal.target.name === step.target.name;
  return isSame && (heal.only === 'drain') === (step.do === 'drain');
}

function describeTarget({ scope, name }: Target): string {
  if (name === 'all') return scope === 'pod' ? 'all members' : 'all nodes';
  if (name !== 'leader' && name !== 'follower') return `${scope} ${name}`;
  const member = name === 'leader' ? 'the leader' : 'a follower';
  return scope === 'pod' ? member : `${member}'s ${scope}`;
}

function describeAimed(step: Extract<DrillStep, { target: Target }>): string {
  const target = describeTarget(step.target);
  switch (step.do) {
    case 'power-off':
      return `cut the power of ${target}`;
    case 'partition':
      return `partition ${target}${step.direction === 'both' ? '' : ` (${step.direction} only)`}`;
    case 'packet-loss':
      return `drop ${step.percent}% of the packets of ${target}`;
    case 'delay':
      return `delay the packets of ${target} by ${step.delayMs}ms`;
    case 'disk-full':
      return `fill the disk of ${target}`;
    case 'disk-slow':
      return `limit the disk of ${target} to ${step.iops} IOPS`;
    case 'disk-stall':
      return `stall the disk of ${target}`;
    case 'delete-pod':
      return `delete ${target}${step.force ? ' with --force' : ''}`;
    default:
      return `${step.do} ${target}`;
  }
}

export function describeDrillStep(step: DrillStep): string {
  switch (step.do) {
    case 'start':
      return 'no fault';
    case 'heal':
      return step.target === undefined
        ? 'heal'
        : `${step.only ? 'uncordon' : 'restore'} ${describeTarget(step.target)}`;
    case 'wait':
      return `wait ${formatGoDuration(step.forMs)}`;
    case 'roll':
      return `roll to ${step.image}`;
    case 'scale':
      return `scale to ${step.replicas}`;
    case 'annotate':
      return `annotate ${Object.keys(step.annotations).join(', ')}`;
    case 'restart':
      return 'rolling restart';
    case 'undo':
      return 'undo the rollout';
    default:
      return describeAimed(step);
  }
}

/**
 * Groups steps into rounds. Each step normally gets a separate round, with two exceptions:
 * - If a later step heals a fault, all steps from the fault to the heal step form one round.
 * - A wait step after a fault joins the fault's round, so the fault stays active during the wait.
 */
function roundsOf({ steps }: Steps<DrillStep>): readonly Round[] {
  const groups: DrillStep[][] = [];
  let openUntil = -1;
  steps.forEach((step, index) => {
    const last = groups.at(-1) ?? [];
    const isOpen = index <= openUntil;
    if (step.do === 'heal' && !(isOpen && last.some((earlier) => undoes(step, earlier))))
      throw new ScenarioError(`"${describeDrillStep(step)}" has no earlier fault with the same target to undo`);
    if (isOpen || (step.do === 'wait' && last.length > 0 && last.at(-1)?.do !== 'heal')) last.push(step);
    else groups.push([step]);
    openUntil = Math.max(
      openUntil,
      steps.findIndex((later, at) => at > index && undoes(later, step)),
    );
  });
  return groups.map((group) => ({ name: group.map(describeDrillStep).join(', then '), steps: group }));
}

/** Converts the parsed content of a scenario file into rounds. Throws ScenarioError if it is invalid. */
export const roundsOfDocument = (value: unknown, source: string): readonly Round[] =>
  roundsOf(stepsOfDocument(STEPS, value, source));

/** Parses an inline scenario. Returns null if the text does not begin with the name of a step. Throws ScenarioError. */
export function roundsOfWords(words: string): readonly Round[] | null {
  const steps = stepsOfWords(STEPS, words);
  return steps && roundsOf(steps);
}
