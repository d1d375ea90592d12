// The objects that the chart values `growth.*` add. tests/packaging/chart.test.ts compares them with the chart's
// templates/growth.yaml.
import type { KubeObject } from '../../../schema/object.ts';
import { RECREATING } from '../../growth/settings.ts';
import { WEBHOOK } from '../configuration.ts';
import { binding, bindingsIn, role, rule, serviceAccount } from './rbac.ts';
import type { OperatorValues } from './values.ts';

export const RESIZE_WEBHOOK = {
  ...{ name: 'resize.perdure.dev', admissionReviewVersions: ['v1'], sideEffects: 'None' },
  ...{ failurePolicy: 'Ignore', timeoutSeconds: 3, clientConfig: { service: { name: WEBHOOK, path: '/resize' } } },
  rules: [
    {
      apiGroups: ['apps'],
      apiVersions: ['v1'],
      resources: ['statefulsets'],
      operations: ['UPDATE'],
      scope: 'Namespaced',
    },
  ],
  matchConditions: [
    {
      name: 'opted-in',
      expression: "has(object.metadata.annotations) && 'perdure.dev/resize' in object.metadata.annotations",
    },
  ],
};

export function growthPermissions(namespace: string, { growth, namespaces }: OperatorValues): readonly KubeObject[] {
  if (!growth.manifests && !growth.automatic) return [];
  const operator = serviceAccount(namespace, WEBHOOK);
  const toRecreate = [
    rule('', 'configmaps', 'create', 'update', 'patch', 'delete'),
    rule('apps', 'statefulsets', 'create', 'delete'),
    rule('apps', 'controllerrevisions', 'list'),
  ];
  const grow = role('perdure-grow-volumes', [
    rule('', 'persistentvolumeclaims', 'list', 'patch'),
    rule('', 'configmaps', 'get'),
    ...(growth.manifests ? toRecreate : []),
  ]);
  const notes = role(
    RECREATING,
    [rule('', 'configmaps', 'create'), { ...rule('', 'configmaps', 'get', 'patch'), resourceNames: [RECREATING] }],
    namespace,
  );
  const usage = role('perdure-volume-usage', [rule('', 'nodes/proxy', 'get')]);
  return [
    ...[grow, ...bindingsIn(namespaces, grow, operator), notes, binding(notes, operator)],
    ...(growth.automatic && namespaces.length === 0 ? [usage, binding(usage, operator)] : []),
  ];
}
