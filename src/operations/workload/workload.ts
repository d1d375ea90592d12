// Backup and restore also support Deployments with one replica. The code passes such a Deployment around under the type
// `StatefulSet`, and treats it like a set with one member and no claim templates.

import { controllerOf } from '../../client/meta.ts';
import { DEPLOYMENTS, STATEFUL_SETS } from '../../client/resources.ts';
import type { ResourceId } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { isOwnedBy } from '../base/facts/owner.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { runningOf } from '../members/index.ts';

export type WorkloadKind = 'StatefulSet' | 'Deployment';

export const TEMPLATE_HASH = 'pod-template-hash';

interface Kinded {
  readonly kind?: string | undefined;
}

export const isDeployment = ({ kind }: Kinded): boolean => kind === 'Deployment';
export const isWorkload = (object: Kinded): boolean => object.kind === 'StatefulSet' || isDeployment(object);
export const resourceOf = (workload: Kinded): ResourceId => (isDeployment(workload) ? DEPLOYMENTS : STATEFUL_SETS);

/** The workload, as kubectl abbreviates it: `sts/db`. */
export const referenceTo = (workload: StatefulSet): string =>
  `${isDeployment(workload) ? 'deploy' : 'sts'}/${workload.metadata.name}`;

/**
 * Returns a Deployment's pods. They are recognized by their owner, a ReplicaSet that is named after the Deployment and
 * the hash of the pod template.
 */
export function podsOfDeployment(workload: StatefulSet, pods: readonly Pod[]): readonly Pod[] {
  const selector = labelSelectorMatcher(workload.spec.selector);
  return pods.filter((pod) => {
    const { labels } = pod.metadata;
    const owner = controllerOf(pod);
    const isOwned =
      owner?.kind === 'ReplicaSet' && owner.name === `${workload.metadata.name}-${labels?.[TEMPLATE_HASH]}`;
    return isOwned && selector.matches(labels);
  });
}

/** A workload's pods, in any phase. */
export const podsOf = (workload: StatefulSet, pods: readonly Pod[]): readonly Pod[] =>
  isDeployment(workload) ? podsOfDeployment(workload, pods) : pods.filter((pod) => isOwnedBy(pod, workload));

export const runningPods = (workload: StatefulSet, pods: readonly Pod[]): readonly Pod[] =>
  isDeployment(workload)
    ? podsOfDeployment(workload, pods).filter(({ status }) => status.phase === 'Running')
    : runningOf(workload, pods);

export const firstMember = (set: StatefulSet): string => `${set.metadata.name}-${set.spec.ordinals?.start ?? 0}`;
