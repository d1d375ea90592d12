import { compareText, parsedObject } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { JOBS, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { RunReport } from '../base/backup-schedule.ts';
import type { Condition, Pod } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import type { JobState } from './decide.ts';

const MAX_ERROR_LENGTH = 1000;

/**
 * Reads a Job's report from the termination message of its last pod. A pod may fail without writing a report. The
 * termination message then holds the end of the pod's log, and that text becomes the report's error.
 */
async function reportOf(client: Client, { metadata }: KubeObject, hasSucceeded: boolean): Promise<RunReport> {
  const labelSelector = `batch.kubernetes.io/controller-uid=${metadata.uid}`;
  const { items } = await client.list<KubeObject>({ ...PODS, namespace: metadata.namespace ?? '' }, { labelSelector });
  const [last] = (items as unknown as readonly Pod[])
    .flatMap(({ status }) => status.containerStatuses?.[0]?.state?.terminated ?? [])
    .filter(({ exitCode }) => (exitCode === 0) === hasSucceeded)
    .sort((a, b) => compareText(b.finishedAt ?? '', a.finishedAt ?? ''));
  const text = last?.message?.trim() ?? '';
  return parsedObject<RunReport>(text) ?? (hasSucceeded || text === '' ? {} : { error: text.slice(-MAX_ERROR_LENGTH) });
}

export async function jobStateOf(client: Client, namespace: string, name: string): Promise<JobState> {
  const job = await client.get<KubeObject>({ ...JOBS, namespace }, name).catch((error: unknown) => {
    if (!isStatus(error, 'NotFound')) throw error;
  });
  if (job === undefined) return { is: 'missing' };
  const conditions: readonly (Condition & { readonly lastTransitionTime: string })[] = job.status?.conditions ?? [];
  const end = conditions.find(({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'));
  if (end === undefined) return { is: 'running' };
  const times = { startedAt: job.metadata.creationTimestamp ?? '', endedAt: end.lastTransitionTime };
  const report = await reportOf(client, job, end.type === 'Complete');
  if (end.type === 'Complete') return { is: 'succeeded', ...times, report };
  const error = shortened(report.error ?? `Job ${name} failed: ${end.message ?? end.reason}`, MAX_ERROR_LENGTH);
  return { is: 'failed', ...times, report: { ...report, error } };
}
