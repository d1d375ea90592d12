import { sha256Hex } from '../../base/hash.ts';
import { parseTime } from '../../base/time.ts';
import type { RestorePlan } from '../backup/restore/restore.ts';
import { type Context, contextOf, failedTo, type OperationContext, OperationError } from '../base/context.ts';
import { unlessForbidden } from '../base/reads.ts';
import type { ChangePlan } from '../changes/change.ts';
import { PENDING_MS } from '../movers/mover.ts';
import { JOBS_NAMESPACE } from './account.ts';
import { follow, observeJob, remove } from './follow.ts';
import { cancelCommand, type JobPlace, type JobRecord, readRecord } from './record.ts';
import { actsAgain, isBackup, type JobRequest, type Work, workOf } from './request.ts';
import { mayDoEverything } from './rights.ts';
import { type JobInputs, submit } from './submit.ts';

/** An older result must not pass for the work of the command that reads it. */
const FRESH_MS = 15 * 60_000;

type Outcome = NonNullable<JobRecord['state']['outcome']>;

export interface Terminal {
  /** Shows the plan, which a backup does not have, and what the Job is allowed to do. */
  confirm(plan: ChangePlan | RestorePlan | undefined, permissions: string): Promise<boolean>;
  /** `options` replaces those that name local files. */
  inputs(): Promise<JobInputs & { readonly options: object }>;
}

/** The same request gets the same name, whatever the order of its flags. The name must not reveal a password. */
function nameOf({ operation, namespace, options }: JobRequest): string {
  const entries = Object.entries(options).filter(
    ([key, value]) => value !== undefined && !['password', 'manifests'].includes(key),
  );
  const hash = sha256Hex(JSON.stringify([namespace, entries.sort(([a], [b]) => (a < b ? -1 : 1))]));
  return `perdure-${operation.toLowerCase()}-${hash.slice(0, 10)}`;
}

const planning = (given: OperationContext): OperationContext => ({
  ...given,
  job: { isRetry: false, complete: async () => {} },
});

/** Whether a finished Job's outcome still answers its request. */
async function stillHolds(
  given: OperationContext,
  request: JobRequest,
  { at, error }: Outcome,
  work: Work,
): Promise<boolean> {
  // A script may rely on a backup having every write from before its command.
  if (isBackup(request) || contextOf(given).clock.now() - parseTime(at) >= FRESH_MS) return false;
  // The data may have been damaged again since, and a success would say that this command has replaced it.
  if (request.operation === 'restore') return error !== undefined;
  if (error !== undefined || actsAgain(request)) return true;
  // Another change may have reversed this one.
  return work({ dryRun: true }, planning({ ...given, onProgress() {} })).then(
    (plan) => (plan as ChangePlan).steps.every(({ name }) => name === 'check'),
    () => false,
  );
}

/** The Job that an earlier command has left to follow. One that has nothing to report is removed. */
async function earlierJob(
  context: Context,
  place: JobPlace,
  request: JobRequest,
  holds: (outcome: Outcome) => Promise<boolean>,
): Promise<JobRecord | null> {
  const record = await readRecord(context, place).catch(unlessForbidden);
  if (record === null) return null;
  const { outcome, completion } = record.state;
  if (outcome ? await holds(outcome) : !(await observeJob(context, place, record)).over) return record;
  await remove(context, place, record);
  if (outcome === undefined && completion === undefined) return null;
  const how = outcome?.error === undefined ? 'succeeded' : `failed (${outcome.error})`;
  const earlier = `an earlier command's Job ${how}${outcome ? ` at ${outcome.at}` : ''}`;
  if (!isBackup(request))
    throw new OperationError(
      `${earlier}, but that may no longer be the workload's state. Nothing was changed now. Running this command again starts a new Job`,
    );
  context.note(earlier);
  return null;
}

async function start(
  context: Context,
  given: OperationContext,
  place: JobPlace,
  request: JobRequest,
  terminal: Terminal,
  work: Work,
) {
  const { options: replaced, ...inputs } = await terminal.inputs();
  const plan = isBackup(request)
    ? undefined
    : ((await work({ dryRun: true }, planning(given))) as ChangePlan | RestorePlan);
  const scope =
    place.namespace === JOBS_NAMESPACE ? 'as a cluster administrator' : `in namespace ${place.namespace} only`;
  if (
    !(await terminal.confirm(
      plan,
      `a Job in namespace ${place.namespace} has your permissions ${scope}, until it ends`,
    ))
  )
    throw new OperationError('cancelled; nothing was changed');
  const chosen = plan && 'path' in plan ? plan.path.replace(/.*\//, '') : undefined;
  const { name = chosen?.replace(/-\d{8}t\d{6}z.*$/, '') ?? '' } = request.options;
  const known = {
    workload: { namespace: plan?.namespace ?? request.namespace, name },
    plan: plan && 'downtime' in plan ? plan : undefined,
  };
  const options = { ...request.options, ...replaced, chosen };
  await submit(context, place, { ...request, options }, known, inputs).catch(
    failedTo(context, 'the Job was not created'),
  );
}

/** Runs an operation as a Job, or attaches to the Job of the same request, and returns the operation's result. */
export async function inCluster(
  request: JobRequest,
  terminal: Terminal,
  given: OperationContext,
  work: Work = workOf(request),
): Promise<object> {
  const context = contextOf(given);
  const { namespace = request.namespace, pendingTimeoutMs = PENDING_MS } = request.options;
  const place = { namespace: (await mayDoEverything(context)) ? JOBS_NAMESPACE : namespace, name: nameOf(request) };
  const earlier = await earlierJob(context, place, request, (outcome) => stillHolds(given, request, outcome, work));
  if (earlier === null) await start(context, given, place, request, terminal, work);
  else if (earlier.state.outcome !== undefined) {
    // Replayed steps would look like new work.
    const report: Context['report'] = (progress) =>
      void (['warning', 'note'].includes(progress.kind) && context.report(progress));
    const old = `nothing ran now: this is the result of a Job that ended at ${earlier.state.outcome.at}. Running this command again starts a new one`;
    const result: { warnings?: readonly string[] } = await follow(
      { ...context, report },
      place,
      pendingTimeoutMs,
    ).finally(() => context.warn('next-step', old));
    return { ...result, jobEndedAt: earlier.state.outcome.at, warnings: [...(result.warnings ?? []), old] };
  }
  const description = `follow the Job, which continues if this command is closed. To cancel it: ${cancelCommand(place)}`;
  context.report({ kind: 'step', step: 'follow', description });
  return follow(context, place, pendingTimeoutMs);
}
