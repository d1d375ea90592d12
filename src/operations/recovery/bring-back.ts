// Brings back the members that a dead command has left down. It uses the recovery that a rerun would begin with, and
// leaves the command's remaining steps to the user.

import { STATEFUL_SETS } from '../../client/resources.ts';
import type { Context } from '../base/context.ts';
import { OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import type { WatchedJournal } from '../base/watched-journal.ts';
import type { ChangeState } from '../changes/change-record.ts';
import { ChoiceNeeded } from '../changes/gate/data-copy.ts';
import { takeOver } from '../changes/take-over.ts';
import { deleteIfMarked } from '../custody/created.ts';
import type { FoundJournal } from '../custody/journal.ts';
import { Journal } from '../custody/journal.ts';
import type { RestoreRecord } from '../custody/record.ts';
import { judgeInterruptedSwap, replacedSetIn, swapBack } from '../custody/swap/interrupted.ts';
import { withSwapLock } from '../custody/swap/lock.ts';
import { returnReplicaSets, startReplicaSets } from '../custody/swap/replica-sets.ts';
import { useWorkloadVolumes } from '../custody/use-kept-volumes.ts';
import { commandFor, setName, sidesOf, unfinishedSwap } from '../custody/volume-sets/set.ts';
import { setsIn } from '../custody/volume-sets/store.ts';
import { workloadOf } from '../workload/database.ts';
import { findLeader } from '../workload/leader.ts';
import { addressOf, nameOf } from '../workload/objects.ts';
import { until } from '../workload/pods/wait.ts';
import { firstMember } from '../workload/workload.ts';
import { mayHavePausedWrites, resumeWrites } from './paused-writes.ts';

/** How long the operator keeps the lock for a member that does not become healthy. A user's repair waits for it. */
const TIMEOUT_MS = 2 * 60_000;

/** The operator cannot bring the database back without risking its data. */
export class NeedsUser extends OperationError {}

/** `undone`: the database has the data from before a restore. `untouched`: the command has left no member down. */
export type Outcome = 'started' | 'finished' | 'undone' | 'untouched';

async function endChange(context: Context, key: WatchedJournal, journal: FoundJournal<ChangeState>): Promise<Outcome> {
  const { disruption, replacement, recreation } = journal.state;
  // failover/promotions.ts ends a promotion.
  const isSwapping = replacement !== undefined && !['password', 'promotion'].includes(replacement.kind);
  if (disruption === undefined && recreation === undefined && !isSwapping) return 'untouched';
  const options = { namespace: key.namespace, name: key.workload, timeoutMs: TIMEOUT_MS };
  await takeOver(context, options, journal, { keepsJournal: true }).catch((error: Error) => {
    throw error instanceof ChoiceNeeded ? new NeedsUser(error.message) : error;
  });
  return 'started';
}

/** Runs `work` under a restore's lock, and leaves its journal for the rerun. */
async function besideRestore(
  given: Context,
  key: WatchedJournal,
  found: FoundJournal<RestoreRecord>,
  work: (context: Context) => Promise<unknown>,
): Promise<void> {
  const journal = new Journal(given, { ...key, locksDatabase: true }, found.state);
  await journal.lock(found);
  await work(journal.fence(given)).finally(() => journal.release(true));
}

const scaleTo = ({ client }: Context, live: StatefulSet, replicas: number): Promise<unknown> =>
  client.patch(addressOf(live, live.metadata.namespace ?? ''), nameOf(live), 'merge', {
    metadata: { uid: live.metadata.uid },
    spec: { replicas },
  });

const isStopped = (live: StatefulSet | null): boolean => live === null || live.spec.replicas === 0;

async function liveWorkload({ client }: Context, { namespace, workload }: WatchedJournal): Promise<StatefulSet | null> {
  return client.get<StatefulSet>({ ...STATEFUL_SETS, namespace }, workload).catch(nullIfMissing);
}

/** Empty members that start before the restored one leads could found a new database. */
async function startOthers(context: Context, key: WatchedJournal, live: StatefulSet, replicas: number): Promise<void> {
  const { profile } = await workloadOf(context, live);
  if (profile === undefined) throw new NeedsUser('it is not known whether its first member leads');
  const leads = async (): Promise<boolean> => Boolean(await findLeader(context, live, profile));
  await until(context, `${firstMember(live)} leads`, leads, TIMEOUT_MS);
  if (live.spec.replicas === 1 && replicas > 1) await scaleTo(context, live, replicas);
  await startReplicaSets(context, key.namespace, key.workload);
}

/** Undoes a swap whose workload has not started. One that has started may have writes, so it gets its other members. */
async function endSwap(context: Context, key: WatchedJournal, journal: FoundJournal<RestoreRecord>): Promise<Outcome> {
  const { namespace, workload: name } = key;
  const record = journal.state;
  const sets = await setsIn(context, namespace);
  const live = await liveWorkload(context, key);
  const { recovery, back } = await judgeInterruptedSwap(context, record, { name, sets, live, wanted: undefined });
  if (recovery === 'undo') {
    const lacksData = back!.kind === 'workload' && (back!.memoryCopy ?? back!.staleReplicas) !== undefined;
    if (lacksData && isStopped(live)) throw new NeedsUser('the volumes alone may not bring back all the data');
    await withSwapLock(context, key, journal, async (locked) => {
      await swapBack(locked, back!);
      await resumeWrites(locked, live);
    });
    return 'undone';
  }
  if (live === null || record.phase === 'preparing') return 'untouched';
  const replaced = replacedSetIn(sets, record);
  if (replaced === undefined) {
    await besideRestore(context, key, journal, async (locked) => {
      await returnReplicaSets(locked, namespace, name);
      await resumeWrites(locked, live);
    });
    return record.phase === 'committed' ? 'started' : 'undone';
  }
  const replicas = record.swap?.replicas;
  if (replicas !== undefined) {
    await besideRestore(context, key, journal, (locked) => startOthers(locked, key, live, replicas));
    return 'started';
  }
  const lacksMembers = (live.spec.replicas ?? 1) < (replaced.workload.spec.replicas ?? 1);
  if (lacksMembers) throw new NeedsUser('the other members cannot copy the first before the restore has prepared it');
  return 'untouched';
}

/** An overwrite deletes the workload before it touches a claim, so one that still exists has all its files. */
async function endOverwrite(
  context: Context,
  key: WatchedJournal,
  journal: FoundJournal<RestoreRecord>,
): Promise<Outcome> {
  const { replaced, created, token, phase } = journal.state;
  const live = await liveWorkload(context, key);
  if (!isStopped(live)) {
    if (phase !== 'preparing' || !(await mayHavePausedWrites(context, live!))) return 'untouched';
    await besideRestore(context, key, journal, (locked) => resumeWrites(locked, live));
    return 'undone';
  }
  if (replaced === undefined) return 'untouched';
  if (live === null || live.metadata.uid !== replaced.uid) throw new NeedsUser('its claims may have been emptied');
  if ((replaced.filesSuffice ?? 'always') !== 'always') throw new NeedsUser('its files may lack some of the data');
  await besideRestore(context, key, journal, async (locked) => {
    for (const pod of created.filter(({ target }) => target.resource === 'pods'))
      await deleteIfMarked(locked, pod, token);
    await scaleTo(locked, live, replaced.replicas);
    await returnReplicaSets(locked, key.namespace, key.workload);
  });
  return 'undone';
}

/** Finishes a `volumes use` that has stopped its workload, because the user has chosen those volumes. */
async function endUse(context: Context, key: WatchedJournal, journal: FoundJournal<RestoreRecord>): Promise<Outcome> {
  const { namespace, workload } = key;
  const swap = unfinishedSwap(await setsIn(context, namespace), workload);
  if (swap === undefined) return 'untouched';
  const wanted = sidesOf(swap).find((set) => commandFor('use', set) === journal.state.command);
  if (wanted === undefined || !isStopped(await liveWorkload(context, key))) return 'untouched';
  const { warnings } = await useWorkloadVolumes({ namespace, name: setName(wanted) }, context);
  for (const warning of warnings) context.warn('next-step', warning);
  return 'finished';
}

const BY_MODE = { swap: endSwap, overwrite: endOverwrite, lock: endUse, create: undefined, test: undefined };

/** Call it for a journal whose lock has expired. @throws NeedsUser */
export async function bringBack(
  context: Context,
  key: WatchedJournal,
  journal: FoundJournal<unknown>,
): Promise<Outcome> {
  if (key.operation === 'change') return endChange(context, key, journal as FoundJournal<ChangeState>);
  const restore = journal as FoundJournal<RestoreRecord>;
  return BY_MODE[restore.state.mode]?.(context, key, restore) ?? 'untouched';
}
