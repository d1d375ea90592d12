import { causeForKinds } from '../../base/cause.ts';
import { isAvailable, isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { podsOfWorkload } from '../../base/facts/workloads.ts';
import { subjectOf } from '../../base/subject.ts';
import { podsUnavailable } from './unready-pods.ts';

const MAX_EXPLAINED = 3;

/** Some pods of a Deployment, ReplicaSet or DaemonSet are not available. */
export const workloadPods = causeForKinds(['Deployment', 'ReplicaSet', 'DaemonSet'], {
  id: 'workload-pods',
  applies({ spec, metadata }, world, subject) {
    if (metadata.deletionTimestamp !== undefined) return null;
    // Ignore failed pods, which a ReplicaSet replaces but does not delete. The cause `pods-removed` reports them.
    const pods = podsOfWorkload(subject, world).filter(
      (pod) => !isDone(pod) && !isAvailable(pod, spec.minReadySeconds ?? 0, world.now),
    );
    if (pods.length === 0) return null;
    const first = pods.toSorted((a, b) => Number(isTerminating(a)) - Number(isTerminating(b))).slice(0, MAX_EXPLAINED);
    return { severity: 'follows', says: podsUnavailable(pods), next: first.map((pod) => subjectOf('Pod', pod)) };
  },
});
