import { type Cause, cause } from '../base/cause.ts';
import { kubectl } from '../base/commands.ts';
import { type DataEffect, type Fix, keepsData, type Rule, type Severity } from '../base/finding.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { World } from '../base/world.ts';
import { databaseOf } from '../databases/identify.ts';
import { type DatabaseRole, roleOf } from '../databases/roles.ts';

export type PodSpec = StatefulSet['spec']['template']['spec'];

/** A set as checks look at it. */
export interface Asked {
  readonly set: StatefulSet;
  readonly name: string;
  readonly namespace: string;
  readonly replicas: number;
  readonly spec: PodSpec;
  /** What keeps its data; null when that is not known by its image. */
  readonly database: DatabaseRole | null;
  /** The container of the database, else the first. */
  readonly main: Container;
  readonly world: World;
}

export interface Answer {
  readonly says: Reason | string;
  readonly severity?: Severity;
  readonly ways?: readonly Fix[];
}

export interface Check extends Cause {
  readonly severity: 'warning' | 'risk' | 'note';
  readonly summary: string;
  readonly rule: Rule;
}

const known = new WeakMap<StatefulSet, Asked>();

/** Worked out once for all checks; null for a set without containers. */
function askedOf(set: StatefulSet, world: World): Asked | null {
  const before = known.get(set);
  if (before?.world === world) return before;
  const { spec } = set.spec.template;
  const main = databaseOf(set)?.container ?? spec.containers?.[0];
  if (main === undefined) return null;
  const { name = '', namespace = '' } = set.metadata;
  const asked = {
    set,
    name,
    namespace,
    replicas: set.spec.replicas ?? 1,
    spec,
    database: roleOf(set, world),
    main,
    world,
  };
  known.set(set, asked);
  return asked;
}

/**
 * Declares a question of production about a StatefulSet: a cause that never blocks. `perdure check` asks them all, `why`
 * tells the worst that are risks or warnings.
 */
export function check(declared: {
  readonly id: string;
  readonly severity: Extract<Severity, 'warning' | 'risk' | 'note'>;
  readonly summary: string;
  readonly rule: Rule;
  finds(asked: Asked): Answer | string | null;
}): Check {
  const { severity, summary, rule } = declared;
  const applied = cause({
    id: declared.id,
    kind: 'StatefulSet',
    applies(set, world) {
      const asked = askedOf(set, world);
      const found = asked === null ? null : declared.finds(asked);
      if (found === null) return null;
      const answer = typeof found === 'string' ? { says: found } : found;
      return { severity: declared.severity, rule: declared.rule, ...answer };
    },
  });
  return { ...applied, severity, summary, rule };
}

interface Named {
  readonly name: string;
  readonly namespace: string;
}

/** Mends a field of the set that can be changed; a change of the template restarts the pods one by one. */
export function patched({ name, namespace }: Named, does: string, patch: object, data: DataEffect = keepsData): Fix {
  const commands = [kubectl(namespace, 'patch', 'sts', name, '-p', JSON.stringify(patch))];
  return { does, commands, data, patch: { kind: 'StatefulSet', name, patch } };
}

export const inTemplate = (asked: Named, does: string, spec: object, data?: DataEffect): Fix =>
  patched(asked, does, { spec: { template: { spec } } }, data);

/** Mends a field that stands for good: the set is made anew around its running pods. */
export function remade({ name, namespace }: Named, does: string, patch: object, data: DataEffect = keepsData): Fix {
  const text = kubectl('', 'patch', '--local', '-f', '-', '-p', JSON.stringify(patch), '-o', 'yaml');
  return {
    does,
    commands: [
      `${kubectl(namespace, 'get', 'sts', name, '-o', 'yaml')} | ${text} > set.yaml`,
      kubectl(namespace, 'delete', 'sts', name, '--cascade=orphan'),
      kubectl(namespace, 'apply', '-f', 'set.yaml'),
    ],
    data,
    patch: { kind: 'StatefulSet', name, patch },
  };
}

/** Only its author can mend it. */
export const edited = ({ name, namespace }: Named, does: string): Fix => ({
  does,
  commands: [kubectl(namespace, 'edit', 'sts', name)],
  data: keepsData,
});
