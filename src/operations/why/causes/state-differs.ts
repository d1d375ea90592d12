import type { KubeObject } from '../../../schema/object.ts';
import { causeForKinds } from '../../base/cause.ts';
import { hasGatedRollout } from '../../base/facts/gated-rollout.ts';
import { revisionLabel, unreadyFor } from '../../base/facts/pod-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { lacksPods, podsOfWorkload, replicaCounts, SERVING_KINDS, sinceSpecWrite } from '../../base/facts/workloads.ts';
import { type Reason, reason } from '../../base/reason.ts';
import type { Subject } from '../../base/subject.ts';
import type { World } from '../../base/world.ts';
import { CHECK_CONTROLLER_MANAGER, describeFix } from '../fixes.ts';

const STUCK_AFTER_MS = 60_000;

type Difference = { readonly field: string; readonly desired: number; readonly observed: number };

const differs = ({ desired, observed }: Difference): boolean => desired !== observed;

/** Where a workload's status differs from its spec. Updates that the user has deliberately held back do not count. */
function differencesOf(subject: Subject, object: KubeObject, world: World): readonly Difference[] {
  if (subject.kind === 'Job')
    return lacksPods(subject, world)
      ? [{ field: 'active', desired: object.spec.parallelism ?? 1, observed: object.status.active ?? 0 }]
      : [];
  const counts = replicaCounts(subject, object);
  const { desired } = counts;
  const isHeld = object.spec.updateStrategy?.type === 'OnDelete' || object.spec.paused === true;
  const set = subject.kind === 'StatefulSet' ? world.statefulSet(subject.namespace, subject.name) : undefined;
  const pods = set !== undefined && world.sees('pods') ? setFacts(set, world) : undefined;
  const partition: number = object.spec.updateStrategy?.rollingUpdate?.partition ?? 0;
  // For a StatefulSet, count the pods themselves, because the counts in its status may be out of date.
  const existing =
    pods === undefined ? counts.current : pods.members.filter(({ pod }) => pod).length + pods.condemned.length;
  const outdated = pods?.updateRevision ? pods.outdated.length : Math.max(0, desired - partition - counts.updated);
  const differences = [
    {
      field: 'observedGeneration',
      desired: object.metadata.generation ?? 0,
      observed: object.status?.observedGeneration ?? 0,
    },
    {
      field: 'replicas',
      desired,
      observed: existing === desired ? counts.current : existing,
    },
    ...(hasGatedRollout(object) ? [] : [{ field: 'available', desired, observed: counts.available }]),
    ...(isHeld ? [] : [{ field: 'updated', desired, observed: desired - outdated }]),
  ].filter(differs);
  if (differences.length > 0 || !pods?.updateRevision) return differences;
  // The pods match the spec, but `kubectl rollout status` still waits until the status says so.
  const updated = pods.members.filter(({ pod }) => pod !== null && revisionLabel(pod) === pods.updateRevision).length;
  return [{ field: 'updatedReplicas', desired: updated, observed: counts.updated }].filter(differs);
}

/** Milliseconds since the workload or one of its pods last changed. */
function sinceLastChange(subject: Subject, object: KubeObject, world: World): number {
  const minReadyMs = (object.spec.minReadySeconds ?? 0) * 1000;
  const ages = [
    world.age(object),
    sinceSpecWrite(object, world),
    ...podsOfWorkload(subject, world).map((pod) => unreadyFor(pod, world) - minReadyMs),
    ...world
      .events(subject.kind, subject.namespace, subject.name)
      .filter(({ event }) => event.type === 'Normal')
      .map(({ at }) => world.now - at),
  ];
  return Math.min(...ages.filter((ms) => !Number.isNaN(ms)));
}

const differencesText = (differences: readonly Difference[]): string =>
  differences.map(({ field, desired, observed }) => `${field}: ${observed}, want ${desired}`).join('; ');

/** Explains the differences. Blames the workload's controller if the objects prove that it has fallen behind. */
function reasonOf(subject: Subject, differences: readonly Difference[], world: World): Reason {
  if (differences.some(({ field }) => field === 'observedGeneration'))
    return reason(
      'SpecNotObserved',
      { differences },
      (p) => `the controller has not processed the latest change (${differencesText(p.differences)})`,
    );
  const set =
    subject.kind === 'StatefulSet' && world.sees('pods')
      ? world.statefulSet(subject.namespace, subject.name)
      : undefined;
  if (set === undefined)
    return reason(
      'DesiredStateNotReached',
      { differences },
      (p) => `the desired state has not been reached (${differencesText(p.differences)}), and no known cause applies`,
    );
  // A missing or unavailable member would have been reported by another cause. So the StatefulSet controller has
  // nothing to wait for, and should already have taken its next step.
  const { condemned, outdated, onDelete } = setFacts(set, world);
  const pod = condemned[0]?.metadata.name ?? (onDelete ? undefined : outdated[0]?.name);
  return pod === undefined
    ? reason(
        'StatusOutOfDate',
        { differences },
        (p) =>
          `all pods are available, but the controller has not updated the status (${differencesText(p.differences)})`,
      )
    : reason(
        'PodNotDeletedYet',
        { differences, pod },
        (p) =>
          `the controller's next step is to delete ${p.pod}, and it has not done so (${differencesText(p.differences)})`,
      );
}

/** The last resort: desired and observed state differ, and no cause explains it. */
export const stateDiffers = causeForKinds([...SERVING_KINDS, 'Job'], {
  id: 'state-differs',
  fallback: true,
  applies(object, world, subject) {
    const differences = differencesOf(subject, object, world);
    if (differences.length === 0) return null;
    const isStuck = sinceLastChange(subject, object, world) >= STUCK_AFTER_MS && world.sees('pods');
    return {
      severity: isStuck ? 'blocks' : 'waits',
      says: reasonOf(subject, differences, world),
      ways: isStuck ? [describeFix(subject), CHECK_CONTROLLER_MANAGER] : [],
    };
  },
});
