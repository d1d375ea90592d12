// The objects that the chart values `growth.*` add. tests/packaging/chart.test.ts compares them with the chart's
// templates/growth.yaml.
import type { KubeObject } from '../../../schema/object.ts';
import { RECREATING } from '../../growth/settings.ts';
import { WEBHOOK } from '../configuration.ts';
import { binding, role, rule, serviceAccount } from './rbac.ts';
import { type OperatorValues, servesAll } from './values.ts';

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
      name: 'in-a-served-namespace',
      expression:
        "authorizer.serviceAccount('perdure', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()",
    },
    {
      name: 'opted-in',
      expression: "has(object.metadata.annotations) && 'perdure.dev/resize' in object.metadata.annotations",
    },
  ],
};

/** What the operator needs in the namespaces that it serves. */
export function growthRules({ growth }: OperatorValues): readonly object[] {
  if (!growth.manifests && !growth.automatic) return [];
  const toRecreate = [
    rule('', 'configmaps', 'create', 'update', 'patch', 'delete'),
    rule('apps', 'statefulsets', 'create', 'delete'),
    rule('apps', 'controllerrevisions', 'list'),
  ];
  return [
    rule('', 'persistentvolumeclaims', 'list', 'patch'),
    rule('', 'configmaps', 'get'),
    ...(growth.manifests ? toRecreate : []),
  ];
}

export function growthPermissions(namespace: string, values: OperatorValues): readonly KubeObject[] {
  const { growth } = values;
  if (!growth.manifests && !growth.automatic) return [];
  const operator = serviceAccount(namespace, WEBHOOK);
  const notes = role(
    RECREATING,
    [rule('', 'configmaps', 'create'), { ...rule('', 'configmaps', 'get', 'patch'), resourceNames: [RECREATING] }],
    namespace,
  );
  const usage = role('perdure-volume-usage', [rule('', 'nodes/proxy', 'get')]);
  return [
    notes,
    binding(notes, operator),
    ...(growth.automatic && servesAll(values) ? [usage, binding(usage, operator)] : []),
  ];
}
