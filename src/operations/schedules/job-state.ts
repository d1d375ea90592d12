import { compareText, parsedObject } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { JOBS, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { HoldUp, RunReport } from '../base/backup-schedule.ts';
import type { Condition, Pod } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import { HARMED } from '../base/warning.ts';
import { isNodeDown } from '../workload/pods/dead-nodes.ts';
import { JOB_CONTAINER } from '../workload/pods/helper-pod.ts';
import { isLost } from '../workload/pods/lost.ts';
import type { JobState } from './decide.ts';
import { forPlatform } from './job-platform.ts';

const MAX_ERROR_LENGTH = 1000;

const exitOf = ({ status }: Pod) =>
  status.containerStatuses?.find(({ name }) => name === JOB_CONTAINER)?.state?.terminated;

/** Whether the pod's work has ended, and an injected container that is not a native sidecar keeps the pod running. */
const isHeldOpen = (pod: Pod): boolean =>
  pod.metadata.deletionTimestamp === undefined &&
  exitOf(pod) !== undefined &&
  (pod.status.containerStatuses ?? []).some(({ state }) => state?.running !== undefined);

/**
 * Reads a Job's report from the termination message of its last pod. A pod may fail without writing a report. The
 * termination message then holds the end of the pod's log, and that text becomes the report's error.
 */
function reportOf(pods: readonly Pod[], hasSucceeded: boolean): RunReport {
  const [last] = pods
    .flatMap((pod) => exitOf(pod) ?? [])
    .filter(({ exitCode }) => (exitCode === 0) === hasSucceeded)
    .sort((a, b) => compareText(b.finishedAt ?? '', a.finishedAt ?? ''));
  const text = last?.message?.trim() ?? '';
  return parsedObject<RunReport>(text) ?? (hasSucceeded || text === '' ? {} : { error: text.slice(-MAX_ERROR_LENGTH) });
}

/** The report of a run that did its work, but found a harm. Other programs exit with 2 too, but leave no report. */
function harmedReportOf(pods: readonly Pod[]): RunReport | undefined {
  const exit = pods.map(exitOf).find((each) => each?.exitCode === HARMED);
  const report = parsedObject<RunReport>(exit?.message?.trim() ?? '');
  if (!report || report.error !== undefined) return undefined;
  return { harm: "its result is not confirmed; see the Job's log", ...report };
}

/** Why the pod of an unfinished Job is doing no work. Its Ready condition says nothing, because helpers are never Ready. */
function holdUpOf(pod: Pod | undefined, isOnDeadNode: boolean): HoldUp | undefined {
  const notRunning = (why: string, detail?: string): HoldUp => ({
    kind: 'NotRunning',
    why: shortened(detail ? `${why}: ${detail}` : why, MAX_ERROR_LENGTH),
  });
  if (pod === undefined) return notRunning('it has no pod');
  const { metadata, spec, status } = pod;
  if (isOnDeadNode) return notRunning(`pod ${metadata.name} is on node ${spec.nodeName}, which is not Ready`);
  // The Job is about to end, or to get another pod.
  if (exitOf(pod) !== undefined && !isLost(pod)) return undefined;
  const condition = (type: string) => status.conditions?.find((each) => each.type === type);
  if (!spec.nodeName) return notRunning(`pod ${metadata.name} has no node`, condition('PodScheduled')?.message);
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const own = containers.find(({ name }) => name === JOB_CONTAINER);
  if (isLost(pod) || own?.state?.running === undefined) {
    const [waiting] = containers.flatMap(({ state }) => state?.waiting ?? []);
    return notRunning(
      `pod ${metadata.name} is not running on node ${spec.nodeName}`,
      waiting?.message ?? waiting?.reason,
    );
  }
  return own.ready
    ? undefined
    : { kind: 'Silent', why: `pod ${metadata.name} on node ${spec.nodeName} reports no progress` };
}

export async function jobStateOf(client: Client, namespace: string, name: string): Promise<JobState> {
  const job = await client.get<KubeObject>({ ...JOBS, namespace }, name).catch((error: unknown) => {
    if (!isStatus(error, 'NotFound')) throw error;
  });
  if (job === undefined) return { is: 'missing' };
  const conditions: readonly (Condition & { readonly lastTransitionTime: string })[] = job.status?.conditions ?? [];
  const end = conditions.find(({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'));
  const labelSelector = `batch.kubernetes.io/controller-uid=${job.metadata.uid}`;
  const pods = (await client.list({ ...PODS, namespace }, { labelSelector })).items as unknown as readonly Pod[];
  const [exit] = end === undefined ? pods.filter(isHeldOpen).map(exitOf) : [];
  const endedAt = end?.lastTransitionTime ?? exit?.finishedAt;
  const podlessSince = pods.length === 0 ? job.metadata.creationTimestamp : undefined;
  if (!endedAt) {
    const pod = pods.find(({ status }) => status.phase !== 'Failed');
    const isOnDeadNode = pod !== undefined && (await isNodeDown({ client }, pod));
    return { is: 'running', holdUp: holdUpOf(pod, isOnDeadNode), podlessSince };
  }
  const ended = { startedAt: job.metadata.creationTimestamp ?? '', endedAt, ...(exit && { heldOpen: name }) };
  const harmed = harmedReportOf(pods);
  if (harmed !== undefined) return { is: 'succeeded', ...ended, report: harmed };
  const hasSucceeded = end?.type === 'Complete' || exit?.exitCode === 0;
  const report = reportOf(pods, hasSucceeded);
  if (hasSucceeded) return { is: 'succeeded', ...ended, report };
  const cause = end?.message ?? end?.reason ?? exit?.reason;
  const error = shortened(report.error ?? `Job ${name} failed: ${cause}`, MAX_ERROR_LENGTH);
  return { is: 'failed', ...ended, report: { ...report, error } };
}

/** Creates the Job of a run of a BackupSchedule or Standby, unless it exists. */
export async function createJob(
  client: Client,
  { metadata: { namespace = '' }, spec }: KubeObject,
  image: string | undefined,
  build: (image: string) => KubeObject | Promise<KubeObject>,
): Promise<JobState> {
  if (image === undefined)
    return {
      is: 'rejected',
      error: 'there is no image for its Job. Set spec.image, or start the operator with --job-image',
    };
  const job = await build(image);
  try {
    await client.create({ ...JOBS, namespace }, await forPlatform(client, namespace, job, spec.podAnnotations));
  } catch (error) {
    if (isStatus(error, 'Forbidden') || isStatus(error, 'Invalid'))
      return { is: 'rejected', error: (error as Error).message };
    if (!isStatus(error, 'AlreadyExists')) throw error;
  }
  return { is: 'running' };
}
