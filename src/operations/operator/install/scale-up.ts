import { rule } from './rbac.ts';
import type { OperatorValues } from './values.ts';

/** What the operator needs in the namespaces that it serves. */
export function scaleUpRules({ scaleUp }: OperatorValues): readonly object[] {
  if (!scaleUp.claims && !scaleUp.settings) return [];
  const toRename = [
    rule('', 'persistentvolumeclaims', 'list', 'create', 'patch', 'delete'),
    rule('', 'configmaps', 'list', 'update', 'delete'),
  ];
  return [rule('', 'configmaps', 'get', 'create', 'patch'), ...(scaleUp.claims ? toRename : [])];
}
