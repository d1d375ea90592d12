import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { parseLabelSelector } from '../../../schema/selectors.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { isMissing } from '../../base/reads.ts';
import { isWorkload } from '../../workload/workload.ts';

const v1 = (group: string, ...resources: readonly string[]): readonly ResourceId[] =>
  resources.map((resource) => ({ group, version: 'v1', resource }));

const WORKLOADS = v1('apps', 'statefulsets', 'deployments');
const OTHERS: readonly ResourceId[] = [
  ...v1('apps', 'daemonsets'),
  ...v1('', 'services', 'configmaps', 'serviceaccounts', 'persistentvolumeclaims'),
  ...v1('rbac.authorization.k8s.io', 'roles', 'rolebindings'),
  ...v1('networking.k8s.io', 'networkpolicies', 'ingresses'),
  ...v1('policy', 'poddisruptionbudgets'),
  ...v1('batch', 'cronjobs'),
  { group: 'autoscaling', version: 'v2', resource: 'horizontalpodautoscalers' },
];

export interface Membership {
  readonly name: string;
  /** A label selector. Without it, the application is the Helm release with this name. */
  readonly selector?: string | undefined;
}

/** Whether the object is a Secret in which Helm records a release. */
export const isReleaseRecord = ({ kind, type }: KubeObject): boolean =>
  kind === 'Secret' && type === 'helm.sh/release.v1';

function belongsTo({ selector, name }: Membership): (object: KubeObject) => boolean {
  if (selector === undefined)
    return (object) =>
      object.metadata.annotations?.['meta.helm.sh/release-name'] === name ||
      (isReleaseRecord(object) && object.metadata.labels?.name === name);
  const matcher = parseLabelSelector(selector);
  if (matcher.everything)
    throw new OperationError('the selector is empty. Use one such as app.kubernetes.io/instance=shop');
  return ({ metadata }) => matcher.matches(metadata.labels);
}

const isGenerated = (object: KubeObject): boolean =>
  object.type === 'kubernetes.io/service-account-token' ||
  (!isWorkload(object) && (object.metadata.ownerReferences ?? []).some(({ controller }) => controller));

/**
 * Lists an application's objects, except those that a controller recreates. Also returns the kinds that the user has no
 * permission to list.
 */
export async function objectsOf({ client }: Context, namespace: string, membership: Membership, withSecrets: boolean) {
  const belongs = belongsTo(membership);
  const objects: KubeObject[] = [];
  const unread: string[] = [];
  for (const resource of [...WORKLOADS, ...OTHERS, ...(withSecrets ? v1('', 'secrets') : [])]) {
    const list = await client.list<KubeObject>({ ...resource, namespace }).catch((error: unknown) => {
      if (WORKLOADS.includes(resource) || !(isStatus(error, 'Forbidden') || isMissing(error))) throw error;
      if (!isMissing(error)) unread.push(resource.resource);
    });
    objects.push(...(list?.items ?? []).filter((object) => belongs(object) && !isGenerated(object)));
  }
  return { objects, unread };
}
