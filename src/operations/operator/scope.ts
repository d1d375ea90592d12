// The namespaces that the operator serves: those that its webhooks select, and in which it has its permissions.
import type { KubeObject } from '../../schema/object.ts';

const NAME_LABEL = 'kubernetes.io/metadata.name';

export interface Scope {
  /** The namespaces that the operator serves. Absent if it serves all but `excludedNamespaces`. */
  readonly namespaces?: readonly string[] | undefined;
  readonly excludedNamespaces?: readonly string[] | undefined;
}

export const byName = (operator: 'In' | 'NotIn', values: readonly string[]): object => ({
  matchExpressions: [{ key: NAME_LABEL, operator, values }],
});

export function scopeOf(validating: KubeObject | null): Scope {
  const names = (wanted: string): readonly string[] | undefined =>
    validating?.webhooks?.[0]?.namespaceSelector?.matchExpressions?.find(
      ({ key, operator }: Readonly<Record<string, string>>) => key === NAME_LABEL && operator === wanted,
    )?.values;
  return { namespaces: names('In'), excludedNamespaces: names('NotIn') };
}

export const serves = ({ namespaces, excludedNamespaces = [] }: Scope, namespace: string): boolean =>
  (namespaces?.includes(namespace) ?? true) && !excludedNamespaces.includes(namespace);

export const without = (scope: Scope, namespaces: readonly string[]): Scope => ({
  ...scope,
  excludedNamespaces: [...(scope.excludedNamespaces ?? []), ...namespaces],
});
