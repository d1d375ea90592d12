import type { Client, Target } from '../../../client/client.ts';
import { targetOf } from '../../../client/target-of.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { formatLabels } from '../../../schema/selectors.ts';
import { type Context, failedTo } from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { MONITORING_API, MONITORING_KINDS } from './monitoring.ts';

const FIELD_MANAGER = 'perdure-install';
const LABELS = { 'app.kubernetes.io/managed-by': 'perdure', 'app.kubernetes.io/part-of': 'perdure-operator' };

/**
 * The kinds of the operator's objects, in deletion order. Objects that could block API requests are deleted first, and
 * then the objects that give the operator write permissions.
 */
const KINDS = [
  ['admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'],
  ['rbac.authorization.k8s.io/v1', 'ClusterRoleBinding', 'RoleBinding'],
  [MONITORING_API, ...Object.keys(MONITORING_KINDS)],
  ['apps/v1', 'Deployment'],
  ['admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicyBinding', 'ValidatingAdmissionPolicy'],
  ['networking.k8s.io/v1', 'NetworkPolicy'],
  ['scheduling.k8s.io/v1', 'PriorityClass'],
  ['policy/v1', 'PodDisruptionBudget'],
  ['v1', 'Service', 'ConfigMap', 'ServiceAccount'],
  ['rbac.authorization.k8s.io/v1', 'Role', 'ClusterRole'],
].flatMap(([apiVersion = '', ...kinds]) => kinds.map((kind) => ({ apiVersion, kind })));

const targetFor = (object: KubeObject): Target =>
  targetOf(object) ?? { ...MONITORING_KINDS[object.kind ?? '']!, namespace: object.metadata.namespace ?? '' };

/** Names an object by its kind, namespace and name, such as `Role perdure/perdure-operator`. */
export const describeObject = ({ kind, metadata: { namespace, name } }: KubeObject): string =>
  `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;

/** Marks an object as one that a later upgrade or uninstall may delete. */
export const owned = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...object.metadata.labels, ...LABELS } },
});

export const isOwned = ({ metadata }: KubeObject): boolean =>
  Object.entries(LABELS).every(([key, value]) => metadata.labels?.[key] === value);

export async function listOwned(client: Client): Promise<readonly KubeObject[]> {
  const lists = KINDS.map(async (type) => {
    const { namespace: _, ...everywhere } = targetFor({ ...type, metadata: {} });
    const list = client.list<KubeObject>(everywhere, { labelSelector: formatLabels(LABELS) });
    const { items = [] } = (await list.catch(nullIfMissing)) ?? {};
    return items.map(({ metadata }) => ({ ...type, metadata }));
  });
  return (await Promise.all(lists)).flat();
}

/** Uses server-side apply, which preserves the fields that the operator writes, such as `caBundle`. */
export async function applyObject(context: Context, object: KubeObject, dryRun = false): Promise<void> {
  context.signal.throwIfAborted();
  const options = { fieldManager: FIELD_MANAGER, force: true, dryRun };
  await context.client
    .patch(targetFor(object), object.metadata.name ?? '', 'apply', object, undefined, options)
    .catch(failedTo(context, `cannot apply ${describeObject(object)}`));
}

export async function deleteObject(context: Context, object: KubeObject): Promise<void> {
  context.signal.throwIfAborted();
  await context.client
    .delete(targetFor(object), object.metadata.name ?? '', { propagationPolicy: 'Background' })
    .catch(nullIfMissing)
    .catch(failedTo(context, `cannot delete ${describeObject(object)}`));
}
