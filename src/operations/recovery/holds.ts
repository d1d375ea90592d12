// Acts on what Jobs have found in the store, which the operator cannot read. It holds a database that a standby has
// replaced, and ends a cut-over that has died.

import { rfc3339 } from '../../base/time.ts';
import { keyOf, splitKey } from '../../client/meta.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { comeBack, finishHold } from '../backup/standby/depart.ts';
import { readRecord } from '../backup/standby/record.ts';
import { withSession } from '../backup/standby/session.ts';
import { BACKUP_SCHEDULES, type BackupSchedule, subjectOf } from '../base/backup-schedule.ts';
import { type Context, contextOf } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { reconcileQueue } from '../base/reconcile-queue.ts';
import { lastingUid } from '../base/set-identity.ts';
import { hasDeadCutOver, isReplaced, STANDBYS, type Standby } from '../base/standby.ts';
import { scaleToZero } from '../custody/effects.ts';
import { hold } from '../custody/hold.ts';
import { abandonedJournal } from '../custody/journal.ts';
import { underLock } from '../custody/permits.ts';
import type { RestoreRecord } from '../custody/record.ts';
import { withSwapLock } from '../custody/swap/lock.ts';
import { startReplicaSets } from '../custody/swap/replica-sets.ts';
import type { RecoveryOptions } from './controller.ts';

async function holdReplaced(context: Context, schedule: BackupSchedule): Promise<void> {
  const { namespace = '' } = schedule.metadata;
  const { name: workload } = subjectOf(schedule);
  const { uid, holdsUntil } = schedule.status!.handled!.replaced!;
  const sets = { ...STATEFUL_SETS, namespace };
  const replaced = async (): Promise<StatefulSet | undefined> => {
    const set = await context.client.get<StatefulSet>(sets, workload).catch(nullIfMissing);
    return set !== null && lastingUid(set) === uid ? set : undefined;
  };
  if ((await replaced()) === undefined) return;
  const abandoned = await abandonedJournal<RestoreRecord>(context, { operation: 'restore', namespace, workload });
  await withSwapLock(context, { namespace, workload }, abandoned, async (locked) => {
    const set = await replaced();
    if (set === undefined) return;
    const reason = `a standby replaced it. Its writes from ${holdsUntil} until ${rfc3339(context.clock.now())} are only on these volumes`;
    await hold(locked, set, reason).catch(async (error: unknown) => {
      // The members that can be stopped must not take writes until the next attempt.
      await scaleToZero(locked, sets, set, underLock(locked)).catch(nullIfMissing);
      throw error;
    });
    await startReplicaSets(locked, namespace, workload);
  });
}

async function endCutOver(context: Context, standby: Standby): Promise<void> {
  const { phase, workload } = (await readRecord(context, standby)) ?? {};
  if ((phase === 'returning' || phase === 'stopping') && workload !== undefined)
    await withSession(context, standby, { workload, waits: false }, phase === 'returning' ? comeBack : finishHold);
}

/** Returns a function that stops it. */
export function startHolds({ client, clock, informers, onError }: RecoveryOptions): () => void {
  const stopping = new AbortController();
  function follow<T extends KubeObject>(
    resource: ResourceId,
    needsAction: (object: KubeObject) => boolean,
    act: (context: Context, object: T) => Promise<void>,
  ) {
    const informer = informers.informer<T>(resource);
    const queue = reconcileQueue({
      clock,
      workers: 2,
      maxDelayMs: 15_000,
      async reconcile(key) {
        const { namespace, name } = splitKey(key);
        const object = informer.get(namespace, name);
        const context = contextOf({ client, clock, signal: stopping.signal, isOperator: true });
        if (object !== undefined && needsAction(object)) await act(context, object);
        return undefined;
      },
      onError: (key, error) => void (stopping.signal.aborted || onError?.(key, error)),
    });
    const add = (object: T): void => void (needsAction(object) && queue.add(keyOf(object)));
    informer.on({ add, update: add });
    void informer.start();
    queue.start();
    return queue;
  }
  const queues = [follow(BACKUP_SCHEDULES, isReplaced, holdReplaced), follow(STANDBYS, hasDeadCutOver, endCutOver)];
  return () => {
    stopping.abort();
    for (const queue of queues) queue.stop();
  };
}
