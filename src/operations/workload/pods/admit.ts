import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus, StatusError } from '../../../schema/status.ts';
import { SCHEDULE_LABEL } from '../../base/backup-schedule.ts';
import { type Context, OperationError, pause } from '../../base/context.ts';
import { isDone } from '../../base/facts/pod-facts.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { helperAnnotations } from './helper-pod.ts';
import { helperLabels, selectorsIn } from './labels.ts';
import { forAutopilot, withoutMarks } from './marks.ts';
import { forOpenShift, hasCreatorsConstraint, underDefaultConstraint, violatesConstraints } from './openshift.ts';

/** Whether authorization, validation or admission refused a request. */
export const isRejection = (error: unknown): error is StatusError =>
  error instanceof StatusError && [400, 403, 422].includes(error.code);

/**
 * Yields the helper pods to submit to admission, in order: the given `variants` unchanged, then with labels derived
 * from the workload's pod template, then with the template's annotations as well.
 */
async function* candidates({ client }: Context, workload: StatefulSet, variants: readonly KubeObject[]) {
  yield* variants;
  const choices = helperLabels(workload, await selectorsIn(client, workload.metadata.namespace ?? ''));
  const inherited = helperAnnotations(workload);
  for (const annotations of Object.keys(inherited).length === 0 ? [{}] : [{}, inherited])
    for (const labels of choices)
      for (const { metadata, ...pod } of variants)
        yield {
          ...pod,
          metadata: {
            ...metadata,
            labels: { ...labels, ...metadata.labels },
            annotations: { ...annotations, ...metadata.annotations },
          },
        };
}

/** Returns the pod in a form that passes a dry run, or the rejection. */
async function tryPod({ client }: Context, namespace: string, pod: KubeObject): Promise<KubeObject | StatusError> {
  const dryRun = (each: KubeObject): Promise<KubeObject | StatusError> =>
    client.create<KubeObject>({ ...PODS, namespace }, each, { dryRun: true }).catch((error: unknown) => {
      // AlreadyExists means that the pod was admitted, because name conflicts are detected after admission.
      if (isStatus(error, 'AlreadyExists')) return each;
      if (!isRejection(error)) throw error;
      return error;
    });
  const answer = await dryRun(pod);
  if (answer instanceof StatusError) {
    if (!violatesConstraints(answer)) return answer;
    const adapted = forOpenShift(pod);
    const second = await dryRun(adapted);
    return second instanceof StatusError ? second : adapted;
  }
  if (!(await hasCreatorsConstraint(client, answer))) return forAutopilot(pod, answer);
  const restricted = underDefaultConstraint(pod);
  return (await dryRun(restricted)) instanceof StatusError ? pod : restricted;
}

/**
 * Returns the first pod that passes a dry run. If none does, they are tried again without their marks for service
 * meshes and autoscalers.
 * @throws OperationError if every attempt is rejected
 */
export async function firstAdmitted(
  context: Context,
  namespace: string,
  pods: AsyncIterable<KubeObject> | Iterable<KubeObject>,
): Promise<KubeObject> {
  const rejected: KubeObject[] = [];
  async function* attempts(): AsyncGenerator<KubeObject> {
    yield* pods;
    yield* rejected.map(withoutMarks);
  }
  let refusal: StatusError | undefined;
  for await (const pod of attempts()) {
    const answer = await tryPod(context, namespace, pod);
    if (!(answer instanceof StatusError)) return answer;
    rejected.push(pod);
    // A pod that only a quota has rejected came closest.
    if (exceedsQuota(answer) || !exceedsQuota(refusal)) refusal = answer;
  }
  throw new OperationError(refusal?.message ?? '');
}

/**
 * Returns the first variant of a helper pod that passes a dry run in the workload's namespace. An admission policy may
 * require certain labels or annotations. So if all variants are rejected, they are tried again with labels and
 * annotations derived from the workload's pods.
 * @throws OperationError if every attempt is rejected
 */
export const admitted = (
  context: Context,
  workload: StatefulSet,
  variants: readonly KubeObject[],
): Promise<KubeObject> =>
  firstAdmitted(context, workload.metadata.namespace ?? '', candidates(context, workload, variants));

const QUOTA_POLL_MS = 2000;
/** A shorter wait is routine, and is not reported. */
const QUOTA_SETTLES_MS = 10_000;
const SCHEDULED_JOB_MS = 10 * 60_000;

/** The pods of schedules' Jobs that take up quota. They give it back by themselves. */
export async function scheduledJobPods({ client }: Context, namespace: string): Promise<readonly KubeObject[]> {
  const { items } = await client.list<KubeObject>({ ...PODS, namespace }, { labelSelector: SCHEDULE_LABEL });
  return items.filter((pod) => !isDone(pod as unknown as Pod));
}

/** Admission checks quotas last, so such a pod has passed everything else. */
export const exceedsQuota = (error: unknown): boolean =>
  error instanceof Error && error.message.includes('exceeded quota');

export interface QuotaWait {
  readonly patienceMs: number;
  readonly isUrgent?: boolean | undefined;
}

/**
 * Repeats the request for a pod after a quota error, because a ResourceQuota still counts the previous helper pod for a
 * moment after that pod is deleted. It also waits for a schedule's Job to end, unless the pod `isUrgent`.
 */
export async function onceQuotaAllows<T>(
  context: Context,
  namespace: string,
  { patienceMs, isUrgent }: QuotaWait,
  request: () => Promise<T>,
): Promise<T> {
  const { clock } = context;
  const began = clock.monotonic();
  let end = began + patienceMs;
  let awaited: string | undefined;
  for (;;)
    try {
      return await request();
    } catch (error) {
      if (!exceedsQuota(error)) throw error;
      const mayWait = !isUrgent && clock.monotonic() < began + SCHEDULED_JOB_MS - patienceMs;
      const [job] = mayWait ? await scheduledJobPods(context, namespace) : [];
      if (job !== undefined) {
        const { name } = job.metadata;
        if (name !== awaited)
          context.report({ kind: 'waiting', reason: `a quota has no room until pod ${name} has ended` });
        awaited = name;
        end = clock.monotonic() + patienceMs;
      } else if (clock.monotonic() >= end) throw error;
      else if (awaited === undefined && clock.monotonic() >= began + QUOTA_SETTLES_MS) {
        context.report({
          kind: 'waiting',
          reason: `a quota has no room for a helper pod: ${(error as Error).message}`,
        });
        awaited = '';
      }
      await pause(context, QUOTA_POLL_MS);
    }
}

/** Like `admitted`, but waits for room in a quota. */
export const admittedWithin = (
  context: Context,
  workload: StatefulSet,
  variants: readonly KubeObject[],
  patienceMs: number,
  isUrgent = false,
): Promise<KubeObject> =>
  onceQuotaAllows(context, workload.metadata.namespace ?? '', { patienceMs, isUrgent }, () =>
    admitted(context, workload, variants),
  );
