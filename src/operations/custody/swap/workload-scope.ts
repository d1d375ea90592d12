// Stops a whole workload for a swap. The workload is deleted, so that it is recreated with a new UID. Archived logs are
// keyed by that UID, so the new data never appends to the log of the previous data.

import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed, namesOf } from '../../base/text.ts';
import { workloadOf } from '../../workload/database.ts';
import { leaderRecords } from '../../workload/leader-records.ts';
import { detached, liveVersionOf, nameOf, putObject } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { until } from '../../workload/pods/wait.ts';
import { deleteObject } from '../effects.ts';
import { underLock } from '../permits.ts';
import { hooksOf } from '../volume-sets/hooks.ts';
import type { Swap, WholeSet } from '../volume-sets/set.ts';
import { updateSet } from '../volume-sets/store.ts';
import { parkedBindings } from './bindings.ts';
import { saveIfRecreated } from './recreated.ts';
import type { Scope } from './run-swap.ts';
import { deleteStopped, dropLostReaders, holdersOf, stopWorkload } from './stop.ts';

const UNUSED_MS = 60_000;

function untilUnused(context: Context, { outgoing, incoming }: Swap): Promise<void> {
  const bindings = [outgoing, incoming].flatMap((set) => [...set.bindings, ...parkedBindings(set)]);
  const names = bindings.map(({ claim }) => nameOf(claim));
  const areUnused = async (): Promise<boolean> => {
    const holders = holdersOf(names, await podsIn(context, incoming.namespace));
    await dropLostReaders(context, holders);
    if (holders.length > 0) throw new Error(`delete ${listed(namesOf(holders))}`);
    return true;
  };
  return until(context, 'no pod uses the claims', areUnused, UNUSED_MS);
}

export function workloadScope(context: Context, swap: Swap, { isWanted = false, isUndo = false }): Scope<WholeSet> {
  const { namespace, workload } = swap.incoming;
  let hasStopped = false;
  const stopCurrent = async (): Promise<StatefulSet | null> => {
    const current = await liveVersionOf(context, namespace, workload);
    if (current === null) return null;
    await saveIfRecreated(context, swap, current);
    return stopWorkload(context, namespace, current, { isUndo });
  };
  const deleteOthers = async (): Promise<void> => {
    for (const each of hooksOf(swap.incoming).others) {
      const live = await liveVersionOf(context, namespace, each);
      if (live !== null)
        await deleteStopped(context, namespace, await stopWorkload(context, namespace, live, { isUndo }));
    }
  };
  return {
    isCopy: false,
    pods: async () => (hasStopped ? 'stopped' : isWanted ? 'wanted' : 'unwanted'),
    async stop(latest) {
      await deleteOthers();
      const stopped = await stopCurrent();
      await untilUnused(context, latest);
      const records = await leaderRecords(context, { namespace, ...(await workloadOf(context, workload)) });
      if (records.length > 0 && stopped !== null && stopped.metadata.uid === latest.outgoing.workloadUid)
        await updateSet(context, latest.outgoing, { leaderRecords: records.map(({ object }) => detached(object)) });
      if (stopped !== null) await deleteStopped(context, namespace, stopped);
      for (const { target, object } of records) await deleteObject(context, target, object, underLock(context));
      // From now on, a workload that another client recreates finds the state that belongs to the incoming volumes.
      for (const each of latest.incoming.leaderRecords) await putObject(context, namespace, each);
      hasStopped = true;
    },
    // The pods of a workload that another client has recreated would hold the claims.
    async freeClaims() {
      if (hasStopped) await deleteOthers();
      const stopped = hasStopped ? await stopCurrent() : null;
      if (stopped !== null) await deleteStopped(context, namespace, stopped);
    },
  };
}
