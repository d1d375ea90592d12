import { controllerOf, keyOf, objectKey } from '../../client/meta.ts';
import { JOBS, PODS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import { endOfJob, isManagedElsewhere, isTracked, type Job, TRACKING } from '../framework/jobs.ts';
import type { Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { BY_CONTROLLER, controllerUidIndex } from '../framework/owners.ts';

const WORKERS = 16;

/** Removes the tracking finalizer from pods whose Job has finished, was deleted, or has released them. */
export function createOrphanedJobPods({ client, informers, clock, hooks }: ControllerOptions): Controller {
  const jobs = informers.informer<Job>(JOBS);
  const pods = informers.informer<Pod>(PODS);
  pods.addIndex(BY_CONTROLLER, controllerUidIndex);

  /** Returns the Job that controls the pod, or undefined if that Job is not in the cache. */
  const jobOf = (pod: Pod): Job | undefined => {
    const owner = controllerOf(pod);
    const job = jobs.byKey(objectKey(pod.metadata.namespace, owner?.name ?? ''));
    return job?.metadata.uid === owner?.uid ? job : undefined;
  };
  const isOrphan = (pod: Pod): boolean => {
    if (!isTracked(pod)) return false;
    const owner = controllerOf(pod);
    if (owner === undefined) return true;
    if (owner.kind !== 'Job' || !owner.apiVersion.startsWith('batch/')) return false;
    const job = jobOf(pod);
    return job === undefined || (endOfJob(job) !== undefined && !isManagedElsewhere(job));
  };
  /**
   * Confirms that the pod's Job no longer tracks the pod. If the Job is not in the cache, this function asks the API
   * server, because the Job may be new rather than deleted.
   */
  async function isGone(pod: Pod): Promise<boolean> {
    const owner = controllerOf(pod);
    if (owner === undefined || jobOf(pod) !== undefined) return true;
    try {
      const job = await client.get<Job>({ ...JOBS, namespace: pod.metadata.namespace! }, owner.name);
      return job.metadata.uid !== owner.uid;
    } catch (error) {
      if (isStatus(error, 'NotFound')) return true;
      throw error;
    }
  }

  const reconciler = new Reconciler({
    name: 'job-orphan-pod',
    clock,
    workers: WORKERS,
    informers: [jobs, pods],
    hooks,
    reconcile: async (key) => {
      const pod = pods.byKey(key);
      if (pod === undefined || !isOrphan(pod) || !(await isGone(pod))) return undefined;
      const { namespace, name = '', uid } = pod.metadata;
      const patch = { metadata: { uid, '$deleteFromPrimitiveList/finalizers': [TRACKING] } };
      try {
        await client.patch({ ...PODS, namespace: namespace! }, name, 'strategic', patch);
      } catch (error) {
        if (!isStatus(error, 'NotFound')) throw error;
      }
      return undefined;
    },
  });
  const enqueue = (pod: Pod): void => {
    if (isOrphan(pod)) reconciler.queue.add(keyOf(pod));
  };
  const enqueueAll = ({ metadata }: Job): void => {
    for (const pod of pods.byIndex(BY_CONTROLLER, metadata.uid ?? '')) enqueue(pod);
  };
  pods.on({ add: enqueue, update: enqueue });
  jobs.on({
    add: enqueueAll,
    update: (job) => {
      if (endOfJob(job) !== undefined) enqueueAll(job);
    },
    delete: enqueueAll,
  });
  return reconciler;
}
