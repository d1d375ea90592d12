import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';

const FIELDS = { Ingress: 'ingress', Egress: 'egress' } as const;

export const selectsAll = ({ spec }: KubeObject): boolean => labelSelectorMatcher(spec.podSelector).matches({});

const PREFIX = 'perdure-namespace-';

export type Direction = keyof typeof FIELDS;
export const DIRECTIONS = Object.keys(FIELDS) as readonly Direction[];

/** Whether the policy stands for those of a whole namespace. `--name` may have put a prefix before its name. */
export const isOfNamespace = ({ kind, metadata }: KubeObject): boolean =>
  kind === 'NetworkPolicy' && (metadata.name ?? '').includes(PREFIX);

/** The members may always reach each other, because a rule that names their namespace no longer fits in another. */
function standInFor({ metadata, spec }: KubeObject, direction: Direction, rules: readonly object[]): KubeObject {
  const members = { [direction === 'Ingress' ? 'from' : 'to']: [{ podSelector: spec.selector }] };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: `${PREFIX}${FIELDS[direction]}-${metadata.name}` },
    spec: { podSelector: spec.selector, policyTypes: [direction], [FIELDS[direction]]: [members, ...rules] },
  };
}

/**
 * Of the NetworkPolicies that select a workload, returns those to save. One that selects all pods would isolate whatever
 * else runs in the target. So its rules are added to the workload's first policy that limits the same direction, or
 * else become a policy for the workload alone.
 */
export function ownPolicies(selecting: readonly KubeObject[], workload: KubeObject): readonly KubeObject[] {
  const own = selecting.filter((each) => !selectsAll(each)).map((each) => structuredClone(each));
  for (const direction of DIRECTIONS) {
    const field = FIELDS[direction];
    const limits = ({ spec }: KubeObject): boolean => spec.policyTypes?.includes(direction) ?? false;
    const wide = selecting.filter((each) => selectsAll(each) && limits(each));
    const rules = wide.flatMap(({ spec }) => spec[field] ?? []);
    const first = own.find(limits);
    if (first === undefined) {
      if (wide.length > 0) own.push(standInFor(workload, direction, rules));
      continue;
    }
    const present: readonly object[] = first.spec[field] ?? [];
    const added = rules.filter((rule) => !present.some((each) => JSON.stringify(each) === JSON.stringify(rule)));
    if (added.length > 0) first.spec[field] = [...present, ...added];
  }
  return own;
}
