import { controllerOf } from '../../../client/meta.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Condition, Job, Pod } from '../observed.ts';
import { isSubjectKind, listOf, type Subject, subjectOf } from '../subject.ts';
import type { World } from '../world.ts';
import { podsOf } from './budget-facts.ts';
import { usersOf } from './claim-gates.ts';
import { isDone, isTerminating } from './pod-facts.ts';
import { selectedBy } from './service-facts.ts';

/** The kinds that keep a number of pods running. */
export const SERVING_KINDS = ['StatefulSet', 'Deployment', 'ReplicaSet', 'DaemonSet'] as const;
export const WORKLOAD_KINDS = [...SERVING_KINDS, 'Job', 'CronJob'] as const;

export const OTHER_WORKLOAD_KINDS = ['Deployment', 'ReplicaSet', 'DaemonSet', 'Job', 'CronJob'] as const;

export const isWorkload = ({ kind }: Subject): boolean => (WORKLOAD_KINDS as readonly string[]).includes(kind);

/** An object's controller, if it was observed. */
export function controllerSubject(object: KubeObject, world: World): Subject | undefined {
  const owner = controllerOf(object);
  if (owner === undefined || !isSubjectKind(owner.kind)) return undefined;
  const subject = { kind: owner.kind, namespace: object.metadata.namespace ?? '', name: owner.name };
  return world.find(subject)?.metadata.uid === owner.uid ? subject : undefined;
}

/** The workload that a user edits to change a pod: the Deployment rather than its ReplicaSet, the CronJob rather than its Job. */
export function workloadOf(pod: Pod, world: World): Subject | undefined {
  const owner = controllerSubject(pod, world);
  return owner && (controllerSubject(world.find(owner)!, world) ?? owner);
}

const controlledBy = <T extends KubeObject>(objects: readonly T[], owner: KubeObject): readonly T[] =>
  objects.filter((object) => owner.metadata.uid !== undefined && controllerOf(object)?.uid === owner.metadata.uid);

const newestFirst = <T extends KubeObject>(objects: readonly T[]): readonly T[] =>
  objects.toSorted((a, b) => (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''));

/** A CronJob's Jobs, newest first. */
export const jobsOf = (cronJob: KubeObject, world: World): readonly Job[] =>
  newestFirst(controlledBy(world.observed.jobs, cronJob));

/** The objects that create a workload's pods: its ReplicaSets, its latest Job, or the workload itself. */
export function podControllersOf(workload: Subject, world: World): readonly Subject[] {
  const object = world.find(workload);
  if (object === undefined) return [];
  if (workload.kind === 'Deployment')
    return newestFirst(controlledBy(world.observed.replicaSets, object)).map((each) => subjectOf('ReplicaSet', each));
  if (workload.kind !== 'CronJob') return [workload];
  return jobsOf(object, world)
    .slice(0, 1)
    .map((job) => subjectOf('Job', job));
}

/** A workload's pods, including those that have finished. Newest first, except for a StatefulSet. */
export const podsOfWorkload = (workload: Subject, world: World): readonly Pod[] =>
  podControllersOf(workload, world).flatMap((controller) => {
    const pods = controlledBy(world.observed.pods, world.find(controller)!);
    return workload.kind === 'StatefulSet' ? pods : newestFirst(pods);
  });

/** The condition of this type, if it has this status. */
export const conditionWith = (object: KubeObject, type: string, status: 'True' | 'False'): Condition | undefined =>
  (object.status?.conditions as readonly Condition[] | undefined)?.find(
    (each) => each.type === type && each.status === status,
  );

/** The condition that says a Job has failed, or will once its pods have terminated. */
export const jobFailure = (job: KubeObject): Condition | undefined =>
  conditionWith(job, 'Failed', 'True') ?? conditionWith(job, 'FailureTarget', 'True');

export const isJobComplete = (job: KubeObject): boolean =>
  (conditionWith(job, 'Complete', 'True') ?? conditionWith(job, 'SuccessCriteriaMet', 'True')) !== undefined;

/** The replica counts in the spec and status of a workload that keeps pods running. */
export function replicaCounts({ kind }: Subject, { spec, status = {} }: KubeObject) {
  const count = (field: string): number => status[field] ?? 0;
  return kind === 'DaemonSet'
    ? {
        desired: count('desiredNumberScheduled'),
        current: count('currentNumberScheduled'),
        ready: count('numberReady'),
        available: count('numberAvailable'),
        updated: count('updatedNumberScheduled'),
      }
    : {
        desired: (spec?.replicas ?? 1) as number,
        current: count('replicas'),
        ready: count('readyReplicas'),
        available: count('availableReplicas'),
        updated: count(kind === 'ReplicaSet' ? 'replicas' : 'updatedReplicas'),
      };
}

/** Milliseconds since the last write in an object's managedFields. Status writes do not count. NaN if unknown. */
export function sinceSpecWrite({ metadata }: KubeObject, world: World): number {
  const ages = (metadata.managedFields ?? [])
    .filter(({ subresource }) => subresource !== 'status')
    .map(({ time }) => world.since(time))
    .filter((ms) => !Number.isNaN(ms));
  return ages.length === 0 ? Number.NaN : Math.min(...ages);
}

/** The pods related to an object, such as a Service's backends or a PVC's users. Empty for a node or a namespace. */
export function podsOfSubject(subject: Subject, world: World): readonly Pod[] {
  const { kind, namespace, name } = subject;
  if (world.find(subject) === undefined) return [];
  if (kind === 'Pod') return [world.pod(namespace, name)!];
  if (kind === 'PersistentVolumeClaim') return usersOf(world.get(kind, namespace, name)!, world);
  if (kind === 'PodDisruptionBudget') return podsOf(world.get(kind, namespace, name)!, world);
  if (kind === 'Service') return selectedBy(world.get(kind, namespace, name)!, world);
  return isWorkload(subject) ? podsOfWorkload(subject, world) : [];
}

/** Whether a workload should have more pods than it has. A Job counts only if it has no pods at all. */
export function lacksPods(workload: Subject, world: World): boolean {
  const object = world.find(workload)!;
  if (!world.sees('pods') || workload.kind === 'CronJob' || object.metadata.deletionTimestamp !== undefined)
    return false;
  const pods = podsOfWorkload(workload, world).filter((pod) => !isDone(pod) && !isTerminating(pod));
  if (workload.kind !== 'Job') return pods.length < replicaCounts(workload, object).desired;
  return (
    pods.length === 0 && !isJobComplete(object) && jobFailure(object) === undefined && object.spec.suspend !== true
  );
}

/** Everything in a namespace that can be explained, workloads first. */
export const objectsIn = (namespace: string, world: World): readonly Subject[] =>
  ([...WORKLOAD_KINDS, 'Pod', 'PersistentVolumeClaim', 'Service', 'PodDisruptionBudget'] as const).flatMap((kind) =>
    (world.observed[listOf(kind)] as readonly KubeObject[])
      .filter(({ metadata }) => metadata.namespace === namespace)
      .map((object) => subjectOf(kind, object)),
  );
