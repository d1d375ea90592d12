// The objects that the chart values `scaleUp.*` add. tests/packaging/chart.test.ts compares them with the chart's
// templates/scale-up.yaml.
import type { KubeObject } from '../../../schema/object.ts';
import { WEBHOOK } from '../configuration.ts';
import { binding, bindingsIn, role, rule, serviceAccount } from './rbac.ts';
import type { OperatorValues } from './values.ts';

export function scaleUpPermissions(namespace: string, { scaleUp, namespaces }: OperatorValues): readonly KubeObject[] {
  if (!scaleUp.claims && !scaleUp.settings) return [];
  const operator = serviceAccount(namespace, WEBHOOK);
  const toRename = [
    rule('', 'persistentvolumeclaims', 'list', 'create', 'patch', 'delete'),
    rule('', 'configmaps', 'list', 'update', 'delete'),
  ];
  const own = role('perdure-scale-up', [
    rule('', 'configmaps', 'get', 'create', 'patch'),
    ...(scaleUp.claims ? toRename : []),
  ]);
  const volumes = role('perdure-rebind-volumes', [
    rule('', 'persistentvolumes', 'get', 'patch'),
    rule('storage.k8s.io', 'storageclasses', 'get'),
  ]);
  return [
    own,
    ...bindingsIn(namespaces, own, operator),
    ...(scaleUp.claims ? [volumes, binding(volumes, operator)] : []),
  ];
}
