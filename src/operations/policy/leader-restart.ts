// Follows the restart of a leader in `status.restart`, and puts its data back if it starts with other data. The
// pod template is the user's, so the data goes to where the new settings look for it.

import { isTerminating } from '../../api/shared/pod-state.ts';
import { parseTime } from '../../base/time.ts';
import type { DataCopy, PolicyStatus, RestartStatus } from '../base/data-policy.ts';
import { ACCEPT_DATA } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { whyDataLost } from '../members/history.ts';
import type { DatabaseClient } from './database-client.ts';
import type { Observation } from './executor.ts';
import { about, gate, progress } from './reasons.ts';
import { HOLD_SECONDS, RestartCopy } from './restart-copy.ts';
import { governedMembers } from './sets.ts';
import { leadersOf, reportOf } from './snapshot.ts';
import { withEvents } from './status.ts';
import { MARGIN_SECONDS } from './write-pause.ts';

const SAVE_MS = 60 * 60_000;

/** Later, clients may have more at stake in the present data than in the former, so only the user can choose. */
const PROMPT_MS = 5 * 60_000;

interface Outcome {
  readonly restart: RestartStatus | undefined;
  readonly why?: Reason;
}

export function withRestart(
  { restart: former, ...status }: PolicyStatus,
  { restart, why }: Outcome,
  now: number,
): PolicyStatus {
  const member = (restart ?? former ?? status.permit)?.member ?? '';
  return {
    ...status,
    ...(restart && { restart }),
    ...(why && { timeline: withEvents(status, [about(member, why)], now) }),
  };
}

/** How a restart was prepared. With `refusal`, it must not begin. */
export interface Begun extends Outcome {
  readonly refusal?: Reason;
}

interface Beginning {
  /** The user has overridden the gates, so a failure does not hold the restart. */
  readonly isOverridden: boolean;
  /** False if the stop may well be refused after all, so that retries must not keep the writes paused. */
  readonly pausesWrites: boolean;
}

/** Whether a restart of this member needs a copy. An earlier pod's copy stays on record until it has been judged. */
export function needsCopy(database: DatabaseClient, found: Observation, member: string): boolean {
  const { facts, spec, status } = found.snapshot;
  const pod = facts.members.find(({ name }) => name === member)?.pod;
  if (!pod || isTerminating(pod) || spec.allowDataLoss) return false;
  const isFree = status.restart === undefined || status.restart.uid === pod.metadata.uid;
  return isFree && new RestartCopy(database, found, member).isNeeded;
}

/** Call it just before a member's update, eviction or deletion is approved. Undefined if it needs no copy. */
export async function beginRestart(
  database: DatabaseClient,
  found: Observation,
  member: string,
  { isOverridden, pausesWrites }: Beginning,
): Promise<Begun | undefined> {
  if (!needsCopy(database, found, member)) return undefined;
  const { profile, spec, status } = found.snapshot;
  const copies = new RestartCopy(database, found, member);
  const pod = found.pods.find(({ metadata }) => metadata.name === member)!;
  const { uid = '' } = pod.metadata;
  const seconds = pausesWrites ? (pod.spec.terminationGracePeriodSeconds ?? 30) + MARGIN_SECONDS : 0;
  const save = profile!.saveBeforeStop?.map((word) => (word === '{seconds}' ? `${seconds}` : word));
  const mayGoOn = isOverridden || spec.allowUnchecked;
  let copy: DataCopy | undefined;
  let error: string | undefined;
  try {
    // The save pauses writes, so it comes after everything that may be slow, or may fail at each attempt.
    copy = await copies.keep(uid);
    [error] = await copies.holdFollowers(HOLD_SECONDS);
  } catch (thrown) {
    error = (thrown as Error).message;
  }
  if (save && !reportOf(member, found.snapshot)?.appends && (error === undefined || mayGoOn))
    try {
      await database.exec(found, member, save, SAVE_MS);
      copy = await copies.keep(uid);
    } catch (thrown) {
      error ??= (thrown as Error).message;
    }
  const refusal = error === undefined || mayGoOn ? undefined : gate.RestartIrreversible({ error: shortened(error) });
  if (refusal !== undefined || copy === undefined) await copies.holdFollowers(0);
  if (refusal !== undefined) {
    if (copy !== undefined && status.restart === undefined) await copies.discardIfProved(copy, { wasStopped: false });
    return { restart: undefined, refusal };
  }
  return {
    restart: copy && { ...copy, member, uid, phase: 'Kept' },
    ...(error && { why: progress.RestartUnprotected({ member, error: shortened(error) }) }),
  };
}

/**
 * Takes the next step of a restart. Returns whether it has called `store`.
 */
export async function followRestart(
  database: DatabaseClient,
  found: Observation,
  restart: RestartStatus,
  store: (outcome: Outcome) => Promise<void>,
): Promise<boolean> {
  const { snapshot, pods } = found;
  const { member, uid, path, phase } = restart;
  const copies = new RestartCopy(database, found, member);
  const end = async (why: Reason | undefined): Promise<boolean> => {
    if ((await copies.holdFollowers(0)).length > 0 && phase !== 'Kept') return false;
    await store({ restart: undefined, ...(why && { why }) });
    return true;
  };
  const kept = progress.RestartCopyKept({ member, path, source: restart.source });
  const isMember = governedMembers(snapshot).some(({ name }) => name === member);
  if (!isMember || snapshot.override === ACCEPT_DATA) return end(kept);

  const former = pods.find(({ metadata }) => metadata.uid === uid);
  if (former !== undefined && !isTerminating(former) && snapshot.status.permit?.uid !== uid)
    return end((await copies.discardIfProved(restart, { wasStopped: false })) ? undefined : kept);
  if (former !== undefined || copies.identity === undefined) {
    if (phase === 'Kept') await copies.holdFollowers(HOLD_SECONDS);
    return false;
  }

  const verdict = await copies.judge(restart, false, snapshot.status.permit?.reason === 'LetGo');
  const notice = reportOf(member, snapshot)?.persistent === false ? progress.PersistenceEnded({ member }) : undefined;
  const hasNoLeader = leadersOf(snapshot).length === 0;
  const isBack = verdict !== 'other' && !hasNoLeader;
  if (isBack && phase === 'Kept')
    return end((await copies.discardIfProved(restart, { wasStopped: true })) ? notice : kept);
  if (isBack && whyDataLost(snapshot.data!) === null)
    return end(phase === 'PuttingBack' ? progress.DataPutBack({ member, path }) : kept);
  if (phase === 'Failed') return false;
  const { permit } = snapshot.status;
  const isPrompt = permit?.uid === uid && snapshot.now - parseTime(permit.since) < PROMPT_MS;
  if (phase === 'PuttingBack' || !isPrompt) {
    await copies.holdFollowers('always');
    await store({ restart: { ...restart, phase: 'Failed' }, why: progress.DataNotPutBack({ member, path }) });
    return true;
  }
  await store({ restart: { ...restart, phase: 'PuttingBack' } });
  await copies.holdFollowers('always');
  // The next reading shows whether it has worked.
  await copies.putBack(restart).catch(() => {});
  return true;
}
