// OpenShift admits each pod under a security context constraint (SCC) that its creator or its ServiceAccount may use.
// The default, `restricted-v2`, assigns a user and an fsGroup from the namespace's range, and rejects any others.
import type { Client } from '../../../client/client.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { FALLBACK_USER, JOB_USER } from './helper-pod.ts';

const REVIEWS = { group: 'authorization.k8s.io', version: 'v1', resource: 'localsubjectaccessreviews' };

/** The SCC that admitted a pod. Undefined on other platforms. */
export const constraintOf = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.['openshift.io/scc'];

export const violatesConstraints = ({ message }: Error): boolean => message.includes('security context constraint');

/** Removes the IDs that Perdure chose, so that OpenShift assigns them. A root pod is adapted to the SCC `anyuid`. */
export function forOpenShift(pod: KubeObject): KubeObject {
  const copy = structuredClone(pod);
  const { securityContext: shared = {}, containers } = copy.spec;
  // `anyuid` allows no seccomp profile.
  if (shared.runAsUser === 0) delete shared.seccompProfile;
  if (![JOB_USER, FALLBACK_USER].includes(shared.runAsUser)) return copy;
  for (const { securityContext } of [copy.spec, ...containers]) delete securityContext?.runAsUser;
  if (shared.fsGroup === JOB_USER) delete shared.fsGroup;
  return copy;
}

export function underDefaultConstraint(pod: KubeObject): KubeObject {
  const annotations = { 'openshift.io/required-scc': 'restricted-v2', ...pod.metadata.annotations };
  return { ...forOpenShift(pod), metadata: { ...pod.metadata, annotations } };
}

/**
 * Whether a pod was admitted under an SCC that only its creator may use. An administrator's pod gets `anyuid`, and would
 * write files as another user than the members, which a controller creates.
 */
export async function hasCreatorsConstraint(client: Client, admitted: KubeObject): Promise<boolean> {
  const name = constraintOf(admitted);
  if (name === undefined || name.startsWith('restricted')) return false;
  const { namespace = '' } = admitted.metadata;
  const spec = {
    user: `system:serviceaccount:${namespace}:${admitted.spec.serviceAccountName}`,
    groups: ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${namespace}`],
    resourceAttributes: {
      namespace,
      verb: 'use',
      group: 'security.openshift.io',
      resource: 'securitycontextconstraints',
      name,
    },
  };
  const review = { apiVersion: `${REVIEWS.group}/v1`, kind: 'LocalSubjectAccessReview', metadata: { namespace }, spec };
  const answer = await client.create<KubeObject>({ ...REVIEWS, namespace }, review).catch(unlessForbidden);
  return answer !== null && answer.status?.allowed !== true;
}
