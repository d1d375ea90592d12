import { compareText, parsedObject } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { JOBS, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { RunReport } from '../base/backup-schedule.ts';
import type { Condition, Pod } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import { JOB_CONTAINER } from '../workload/pods/helper-pod.ts';
import { isLost } from '../workload/pods/lost.ts';
import type { JobState } from './decide.ts';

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

/** Why the only pod of an unfinished Job is doing no work. A pod on a node that stopped responding is not Ready. */
function whyStuck(pod: Pod | undefined): string | undefined {
  if (pod === undefined) return 'it has no pod';
  const { metadata, spec, status } = pod;
  const isReady = status.conditions?.some((each) => each.type === 'Ready' && each.status === 'True');
  if (exitOf(pod) !== undefined || (isReady && !isLost(pod))) return undefined;
  return `pod ${metadata.name} ${spec.nodeName ? `is not running on node ${spec.nodeName}` : 'has no node'}`;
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
  if (!endedAt) return { is: 'running', stuck: whyStuck(pods.at(-1)), podlessSince };
  const ended = { startedAt: job.metadata.creationTimestamp ?? '', endedAt, ...(exit && { heldOpen: name }) };
  const hasSucceeded = end?.type === 'Complete' || exit?.exitCode === 0;
  const report = reportOf(pods, hasSucceeded);
  if (hasSucceeded) return { is: 'succeeded', ...ended, report };
  const cause = end?.message ?? end?.reason ?? exit?.reason;
  const error = shortened(report.error ?? `Job ${name} failed: ${cause}`, MAX_ERROR_LENGTH);
  return { is: 'failed', ...ended, report: { ...report, error } };
}
