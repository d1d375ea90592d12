import { deepEqual } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { LabelSelector } from '../framework/objects.ts';

export interface ClusterRole extends KubeObject {
  readonly aggregationRule?: { readonly clusterRoleSelectors?: readonly LabelSelector[] };
  readonly rules?: readonly object[] | null;
}

/**
 * Computes the rules of an aggregated ClusterRole from the roles that it selects. The rules are ordered by selector,
 * then by role name, without duplicates. Returns null if they are already up to date or the role is not aggregated. See
 * upstream's documentation of ClusterRole.aggregationRule.
 */
export function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): readonly object[] | null {
  if (role.aggregationRule === undefined) return null;
  const others = all
    .filter(({ metadata }) => metadata.name !== role.metadata.name)
    .sort((a, b) => (a.metadata.name! < b.metadata.name! ? -1 : 1));
  const rules: object[] = [];
  for (const selector of role.aggregationRule.clusterRoleSelectors ?? []) {
    const { matches } = labelSelectorMatcher(selector);
    for (const rule of others
      .filter(({ metadata }) => matches(metadata.labels))
      .flatMap((other) => other.rules ?? [])) {
      if (!rules.some((known) => deepEqual(known, rule))) rules.push(rule);
    }
  }
  return deepEqual(rules, role.rules ?? []) ? null : rules;
}
