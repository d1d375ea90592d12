// The promotions that no lost leader has caused: one whose process has died, and one that a drain is waiting for.

import type { Context } from '../../base/context.ts';
import { isCordoned } from '../../base/facts/node-facts.ts';
import { SILENCE_MS } from '../../base/facts/operations.ts';
import { type ChangeState, detailsOf } from '../../changes/change-record.ts';
import { runOf } from '../../changes/lock.ts';
import { failOver } from '../../changes/promotion/fail-over.ts';
import { settle } from '../../changes/settle.ts';
import type { FoundJournal } from '../../custody/journal.ts';
import { memberNamed } from '../../failover/database.ts';
import type { Lock } from '../../failover/lock.ts';
import type { Reach } from '../../failover/observe.ts';
import type { Survey } from '../../failover/survey.ts';
import { DatabaseClient } from '../../policy/database-client.ts';
import { currentHolds } from '../../policy/held-evictions.ts';
import { PolicyReader } from '../../policy/reader.ts';

const POLL_MS = 1000;
const TIMEOUT_MS = 60_000;

/** A switchover keeps its lock until all members are healthy, and that may take a copy of the database. */
export function hasPromoted({ journal }: Lock): boolean {
  const state = journal.state as ChangeState;
  return state.replacement === undefined && detailsOf(state, 'switchover')?.formerLeader !== undefined;
}

export class Promotions {
  /** A journal's silence is measured on this process's clock. */
  #sighting: { readonly version: string | undefined; readonly at: number } | undefined;

  /** Finishes or undoes a promotion whose lock has expired. Returns the delay until the next look. */
  async resume(context: Context, namespace: string, { workload, journal }: Lock): Promise<number> {
    const now = context.clock.monotonic();
    const version = journal.object.metadata.resourceVersion;
    if (this.#sighting === undefined || this.#sighting.version !== version) this.#sighting = { version, at: now };
    if (journal.holder !== '' && now - this.#sighting.at < SILENCE_MS) return POLL_MS;
    const options = { namespace, name: workload, timeoutMs: TIMEOUT_MS };
    const found = journal as FoundJournal<ChangeState>;
    // A change's usual recovery would also query every member, and keep the lock while it waits for a lost leader.
    const run = runOf(context, options, found.state);
    await run.journal.lock(found);
    try {
      await settle(run);
      await run.journal.release(false);
    } finally {
      await run.journal.release(true);
    }
    return 1;
  }

  /** Switches over if the guard holds the leader's eviction for that. Returns whether it has. */
  async serveDrain({ context, transport, database }: Reach, survey: Survey): Promise<boolean> {
    const { client, clock } = context;
    const { status = {}, metadata } = database.policy;
    const record = status.failover!;
    const { pod, node, set } = memberNamed(database, record.leader)!;
    const [hold] = currentHolds(status, pod === null ? [] : [pod], clock.now());
    if (hold?.reason !== 'SwitchingVolumes' || node === null || !isCordoned(node)) return false;
    const target = await new PolicyReader({ client, clock }).find(metadata.namespace ?? '', set.metadata.name ?? '');
    const loss =
      target && (await new DatabaseClient({ client, clock, transport }).lossInSwitchover(target, record.leader));
    if (loss !== undefined) return false;
    await failOver(context, { database, survey, record, isPlanned: true }, `had to leave node ${hold.node}`);
    return true;
  }
}
