import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';

const FIELDS = { Ingress: 'ingress', Egress: 'egress' } as const;

const selectsAll = ({ spec }: KubeObject): boolean => labelSelectorMatcher(spec.podSelector).matches({});

/**
 * Of the NetworkPolicies that select a workload, returns those to save. One that selects all pods belongs to the
 * namespace, and would isolate whatever else runs in the target. But it may be what allows DNS or the members' own
 * traffic, which the others would deny without it. So its rules are added to the first that limits the same direction.
 */
export function ownPolicies(selecting: readonly KubeObject[]): readonly KubeObject[] {
  const own = selecting.filter((each) => !selectsAll(each)).map((each) => structuredClone(each));
  for (const [direction, field] of Object.entries(FIELDS)) {
    const limits = ({ spec }: KubeObject): boolean => spec.policyTypes?.includes(direction) ?? false;
    const rules = selecting.filter((each) => selectsAll(each) && limits(each)).flatMap(({ spec }) => spec[field] ?? []);
    const first = own.find(limits);
    if (first === undefined) continue;
    const present: readonly object[] = first.spec[field] ?? [];
    const added = rules.filter((rule) => !present.some((each) => JSON.stringify(each) === JSON.stringify(rule)));
    if (added.length > 0) first.spec[field] = [...present, ...added];
  }
  return own;
}
