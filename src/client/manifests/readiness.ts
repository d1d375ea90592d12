import { conditionOf } from '../../api/shared/pod-state.ts';
import type { KubeObject } from '../../schema/object.ts';

/**
 * The reason why an object is not ready, or null if it is ready. `text` is a message for the user. `failed` means that
 * the object will never be ready.
 */
export type NotReady = { readonly text: string; readonly failed?: boolean } | null;

type Judge = (object: KubeObject) => NotReady;

const count = (have: number | undefined, want: number, what: string): NotReady =>
  (have ?? 0) >= want ? null : { text: `${have ?? 0} of ${want} ${what}` };

const has =
  (type: string, otherwise: string): Judge =>
  (object) =>
    conditionOf(object, type)?.status === 'True' ? null : { text: otherwise };

const observed: Judge = ({ metadata, status }) =>
  (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0)
    ? null
    : { text: 'not yet observed by its controller' };

/**
 * A StatefulSet is ready when all its replicas are Ready and updated. Outdated pods are allowed below the partition,
 * and with the OnDelete strategy.
 */
const statefulSet: Judge = (set) => {
  const { replicas = 1, updateStrategy } = set.spec;
  const { status = {} } = set;
  if (status.replicas > replicas) return { text: `${status.replicas - replicas} too many` };
  const ready = count(status.readyReplicas, replicas, 'ready');
  if (ready !== null || updateStrategy?.type === 'OnDelete') return ready;
  const held = Math.min(replicas, updateStrategy?.rollingUpdate?.partition ?? 0);
  if (held > 0) return count(status.updatedReplicas, replicas - held, 'updated');
  return status.currentRevision === status.updateRevision ? null : { text: 'not all updated' };
};

const deployment: Judge = (object) => {
  const { replicas = 1 } = object.spec;
  const { status = {} } = object;
  const progress = conditionOf(object, 'Progressing');
  if (progress?.reason === 'ProgressDeadlineExceeded') return { text: progress.message ?? '', failed: true };
  return (
    count(status.updatedReplicas, replicas, 'updated') ??
    count(status.availableReplicas, replicas, 'available') ??
    (status.replicas > replicas ? { text: `old replicas remaining: ${status.replicas - replicas}` } : null)
  );
};

const daemonSet: Judge = ({ spec, status = {} }) => {
  const wanted = status.desiredNumberScheduled ?? 0;
  const updated =
    spec.updateStrategy?.type === 'OnDelete' ? null : count(status.updatedNumberScheduled, wanted, 'updated');
  return updated ?? count(status.numberAvailable, wanted, 'available');
};

const job: Judge = (object) => {
  const failed = conditionOf(object, 'Failed');
  if (failed?.status === 'True') return { text: failed.message ?? 'it failed', failed: true };
  if (object.spec.suspend === true || conditionOf(object, 'Complete')?.status === 'True') return null;
  return { text: `${object.status?.succeeded ?? 0} of ${object.spec.completions ?? 1} done` };
};

const pod: Judge = (object) => {
  const phase = object.status?.phase;
  if (phase === 'Failed') return { text: object.status.message ?? 'it failed', failed: true };
  return phase === 'Succeeded' ? null : has('Ready', 'not ready')(object);
};

const replicas: Judge = ({ spec, status }) => count(status?.readyReplicas, spec.replicas ?? 1, 'ready');

/** Readiness checks by kind. Other kinds are ready as soon as they exist. */
const JUDGES: Readonly<Record<string, readonly Judge[]>> = {
  'apps/StatefulSet': [observed, statefulSet],
  'apps/Deployment': [observed, deployment],
  'apps/DaemonSet': [observed, daemonSet],
  'apps/ReplicaSet': [observed, replicas],
  '/ReplicationController': [observed, replicas],
  'batch/Job': [job],
  '/Pod': [pod],
  'apiextensions.k8s.io/CustomResourceDefinition': [has('Established', 'not established')],
  'apiregistration.k8s.io/APIService': [has('Available', 'not available')],
};

const judgesOf = ({ apiVersion, kind }: KubeObject): readonly Judge[] =>
  JUDGES[`${apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''}/${kind}`] ?? [];

/** Whether objects of this kind need time to become ready after creation. */
export const takesTime = (object: KubeObject): boolean => judgesOf(object).length > 0;

/** Returns why an object is not ready, or null. For workloads, this is what `kubectl rollout status` waits for. */
export function whyNotReady(object: KubeObject): NotReady {
  for (const judge of judgesOf(object)) {
    const notReady = judge(object);
    if (notReady !== null) return notReady;
  }
  return null;
}
