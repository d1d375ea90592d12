// The objects that the chart values `scaleUp.*` add. tests/packaging/chart.test.ts compares them with the chart's
// templates/scale-up.yaml.
import type { KubeObject } from '../../../schema/object.ts';
import { WEBHOOK } from '../configuration.ts';
import { binding, role, rule, serviceAccount } from './rbac.ts';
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

export function scaleUpPermissions(namespace: string, { scaleUp }: OperatorValues): readonly KubeObject[] {
  if (!scaleUp.claims) return [];
  const volumes = role('perdure-rebind-volumes', [
    rule('', 'persistentvolumes', 'get', 'patch'),
    rule('storage.k8s.io', 'storageclasses', 'get'),
  ]);
  return [volumes, binding(volumes, serviceAccount(namespace, WEBHOOK))];
}
