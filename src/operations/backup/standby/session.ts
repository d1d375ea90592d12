// The lock under which a standby, or the database in its place, is changed.

import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError, pause } from '../../base/context.ts';
import type { Standby } from '../../base/standby.ts';
import { abandonedJournal, Journal, type JournalKey, LockTaken } from '../../custody/journal.ts';
import { swapsAmong } from '../../custody/volume-sets/set.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { nameOf } from '../../workload/objects.ts';
import type { RestoreState } from '../restore/state.ts';
import type { BackupStore } from '../stores/store.ts';
import { readRecord, type StandbyRecord, writeRecord } from './record.ts';

/** A Standby, and the way to its store. */
export interface Site {
  readonly standby: Standby;
  readonly store: BackupStore;
  readonly keyFile: string | undefined;
  /** The user's choice, if the store has several histories under this name. */
  readonly history?: string | undefined;
  /** Reads a Secret in the source's cluster. An unencrypted store does not have its values. */
  readonly sourceSecret?: ((name: string) => Promise<KubeObject | null>) | undefined;
}

export interface Session {
  readonly context: Context;
  readonly standby: Standby;
  readonly namespace: string;
  readonly journal: Journal<RestoreState>;
  readonly record: StandbyRecord;
  save(change: Partial<StandbyRecord>): Promise<void>;
}

export type StoreSession = Session & Site;

export interface Locking {
  /** The name of the StatefulSet. */
  readonly workload: string;
  /** What to run again if this is interrupted. */
  readonly command?: string;
  /** If false, a lock that is in use is a `LockTaken`. */
  readonly waits: boolean;
}

const RETRY_MS = 500;

async function lock(context: Context, key: JournalKey, state: RestoreState, { waits }: Locking) {
  for (;;) {
    const journal = new Journal(context, key, state);
    try {
      const abandoned = await abandonedJournal<RestoreState>(context, key);
      if (abandoned !== null && abandoned.state.mode !== 'lock')
        throw new OperationError(`"${abandoned.state.command}" has not finished in ${key.namespace}. Run it again`);
      await journal.lock(abandoned ?? undefined);
      return journal;
    } catch (error) {
      if (!waits || !(error instanceof LockTaken)) throw error;
      context.report({ kind: 'waiting', reason: error.message });
      await pause(context, RETRY_MS);
    }
  }
}

/** Runs `work` under the workload's restore lock. The standby's record, and not the journal, says what is unfinished. */
export async function withSession<T>(
  given: Context,
  standby: Standby,
  locking: Locking,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const { namespace = '' } = standby.metadata;
  const { workload, command } = locking;
  const journal = await lock(
    given,
    { operation: 'restore', namespace, workload, locksDatabase: true },
    {
      command,
      mode: 'lock',
      phase: 'preparing',
      token: '',
      id: '',
      path: '',
      logPieces: 0,
      created: [],
      startedAt: rfc3339Micro(given.clock.now()),
    },
    locking,
  );
  const context = journal.fence(given);
  try {
    const record = (await readRecord(context, standby)) ?? {
      phase: 'following',
      token: nameSuffix(context.random, 12),
    };
    await journal.save({ token: record.token });
    const save = async (change: Partial<StandbyRecord>): Promise<void> => {
      const next = { ...session.record, ...change } as StandbyRecord;
      await writeRecord(context, standby, next);
      session.record = next;
    };
    const session = { context, standby, namespace, journal, record, save };
    return await work(session);
  } finally {
    // The journal is what makes the operator finish a swap.
    const swaps = await setsIn(given, namespace).then(swapsAmong, () => []);
    await journal.release(swaps.some(({ incoming }) => nameOf(incoming.workload) === workload));
  }
}

/** Like `withSession`, for work that reads the store. */
export const withStoreSession = <T>(
  context: Context,
  { standby, ...access }: Site,
  locking: Locking,
  work: (session: StoreSession) => Promise<T>,
): Promise<T> => withSession(context, standby, locking, (session) => work(Object.assign(session, access)));
