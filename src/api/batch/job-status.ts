import { parseTime } from '../../base/time.ts';
import { type FieldErrors, OMITTED } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { eachItem, nonNegative, repeats } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateImmutable } from '../shared/transitions.ts';
import { validateIndexes } from './job-indexes.ts';

const TERMINAL = ['Complete', 'Failed', 'FailureTarget', 'SuccessCriteriaMet'] as const;

/** Whether the condition of this type is True. */
export function holds(status: Json, type: string): boolean {
  return (status?.conditions ?? []).some((condition: Json) => condition.type === type && condition.status === 'True');
}

function validateConditions({ status = {}, spec }: KubeObject, errors: FieldErrors): void {
  const complete = holds(status, 'Complete');
  const failed = holds(status, 'Failed');
  const reject = (text: string): void => errors.invalid('status.conditions', OMITTED, text);
  if (complete && failed) reject('cannot set Complete=True and Failed=true conditions');
  if (complete && holds(status, 'FailureTarget')) reject('cannot set Complete=True and FailureTarget=true conditions');
  if (status.completionTime !== undefined && !complete) {
    const rule = 'cannot set completionTime when there is no Complete=True condition';
    errors.invalid('status.completionTime', status.completionTime, rule);
  }
  if (status.completionTime === undefined && complete) {
    errors.required('status.completionTime', 'completionTime is required for Complete jobs');
  }
  if (status.completionTime && status.startTime && parseTime(status.completionTime) < parseTime(status.startTime)) {
    const rule = 'must be equal to or after `startTime`';
    errors.invalid('status.completionTime', status.completionTime, rule);
  }
  if (failed && !holds(status, 'FailureTarget')) {
    reject('cannot set Failed=True condition without the FailureTarget=true condition');
  }
  if (complete && !holds(status, 'SuccessCriteriaMet')) {
    reject('cannot set Complete=True condition without the SuccessCriteriaMet=true condition');
  }
  if (holds(status, 'SuccessCriteriaMet')) {
    for (const type of ['Failed', 'FailureTarget'])
      if (holds(status, type)) reject(`cannot set SuccessCriteriaMet=True and ${type}=true conditions`);
  }
  if (!complete && !failed) return;
  if ((status.active ?? 0) > 0) {
    errors.invalid('status.active', status.active, 'active>0 is invalid for finished job');
  }
  if (status.startTime === undefined && !(spec.suspend === true && spec.completions === 0)) {
    errors.required('status.startTime', 'startTime is required for finished job');
  }
  const uncounted = status.uncountedTerminatedPods;
  if (uncounted?.succeeded?.length > 0 || uncounted?.failed?.length > 0)
    errors.invalid('status.uncountedTerminatedPods', uncounted, 'must be empty for finished job');
  if (status.terminating > 0)
    errors.invalid('status.terminating', status.terminating, 'terminating>0 is invalid for finished job');
}

function validateUncounted(status: Json, errors: FieldErrors): void {
  const repeated = repeats();
  for (const list of ['succeeded', 'failed']) {
    eachItem(status.uncountedTerminatedPods?.[list], `status.uncountedTerminatedPods.${list}`, (uid, at) => {
      if (uid === '') errors.invalid(at, uid, 'must not be empty');
      else if (repeated(uid)) errors.duplicate(at, uid);
    });
  }
}

function validateStatusIndexes({ spec, status = {} }: KubeObject, before: Json, errors: FieldErrors): void {
  const { completedIndexes: completed = '', failedIndexes: failed } = status;
  if (completed === (before.completedIndexes ?? '') && failed === before.failedIndexes) return;
  const perIndex = spec.backoffLimitPerIndex !== undefined;
  const parse = (text: string, name: string) =>
    spec.completions === undefined ? [] : validateIndexes(text, spec.completions, `status.${name}`, errors);
  const good = parse(completed, 'completedIndexes');
  const bad = perIndex ? parse(failed ?? '', 'failedIndexes') : [];
  if (completed !== '' && spec.completionMode !== 'Indexed')
    errors.invalid(
      'status.completedIndexes',
      completed,
      'cannot set non-empty completedIndexes when non-indexed completion mode',
    );
  if (failed !== undefined && !perIndex)
    errors.invalid(
      'status.failedIndexes',
      failed,
      'cannot set non-null failedIndexes when backoffLimitPerIndex is null',
    );
  for (const [from, to] of bad) {
    const shared = good.find(([first, last]) => first <= to && from <= last);
    if (shared === undefined) continue;
    errors.invalid(
      'status.failedIndexes',
      failed,
      `failedIndexes and completedIndexes overlap at index: ${Math.max(from, shared[0])}`,
    );
    return;
  }
}

const suspendedIs = (status: Json, value: string): boolean =>
  (status.conditions ?? []).some((each: Json) => each.type === 'Suspended' && each.status === value);

/**
 * Validates a batch/v1 JobStatus, including its counts. Conditions must not contradict each other. A terminal condition
 * must not be reverted.
 */
export function validateJobStatus(job: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const status = job.status ?? {};
  const before = old.status ?? {};
  for (const name of ['active', 'succeeded', 'failed', 'ready', 'terminating'] as const) {
    nonNegative(status[name], `status.${name}`, errors);
  }
  validateUncounted(status, errors);
  validateConditions(job, errors);
  validateStatusIndexes(job, before, errors);
  if (status.ready > (status.active ?? 0))
    errors.invalid('status.ready', status.ready, 'cannot set more ready pods than active');
  for (const type of TERMINAL) {
    if (!holds(before, type) || holds(status, type)) continue;
    const terminal = type === 'Complete' || type === 'Failed' ? 'the terminal' : 'the';
    errors.invalid('status.conditions', OMITTED, `cannot disable ${terminal} ${type}=True condition`);
  }
  const elastic = job.spec.completionMode === 'Indexed' && job.spec.completions === job.spec.parallelism;
  for (const name of elastic ? ['failed'] : ['failed', 'succeeded']) {
    if ((status[name] ?? 0) < before[name])
      errors.invalid(`status.${name}`, status[name] ?? 0, `cannot decrease the ${name} counter`);
  }
  if (status.completionTime && before.completionTime)
    validateImmutable(status.completionTime, before.completionTime, 'status.completionTime', errors);
  const resuming = suspendedIs(before, 'True') && suspendedIs(status, 'False');
  if (
    before.startTime !== undefined &&
    status.startTime !== before.startTime &&
    job.spec.suspend !== true &&
    !resuming
  ) {
    errors.invalid('status.startTime', status.startTime ?? null, 'field is immutable for unsuspended job once set');
  }
}
