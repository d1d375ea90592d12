import type { Timer } from '../../base/clock.ts';
import { nameSuffix } from '../../base/random.ts';
import type { Target } from '../../client/client.ts';
import { CONFIG_MAPS } from '../../client/resources.ts';
import { isStatus, StatusError } from '../../schema/status.ts';
import { type Context, OperationError, pause } from '../base/context.ts';
import { SILENCE_MS } from '../base/facts/operations.ts';
import type { ConfigMap } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { whyUnreadable } from '../base/stored/format.ts';
import { decodeJournal, encodeJournal, JOURNAL_LABEL } from '../base/stored/journals.ts';
import type { OperationPhase, Stage } from '../base/stored/phases.ts';
import { assertTransition } from '../base/stored/phases.ts';
import { relatedSets } from '../workload/database.ts';
import { deleteUnchanged } from './effects.ts';
import { ownObject } from './permits.ts';
import type { JournalState, OperationRecord } from './record.ts';
import { sidesOf, unfinishedSwap } from './volume-sets/set.ts';
import { setsIn } from './volume-sets/store.ts';
import { requestWatch } from './watch-request.ts';

/** Identifies a journal. There is one journal for each operation and workload. */
export interface JournalKey {
  readonly operation: 'restore' | 'backup' | 'change';
  readonly namespace: string;
  readonly workload: string;
  /** True if the operation also excludes those on the other StatefulSets of the workload's database. */
  readonly locksDatabase?: boolean | undefined;
}

const HEARTBEAT_MS = 3000;
/** A renewal can itself be slow or paused, so it is repeated. This limit lets work continue on a slow API server. */
const RENEWALS = 2;

const journalName = ({ operation, workload }: JournalKey): string => `perdure-${operation}-${workload}`;

/** Another run has got the journal first. */
export class LockTaken extends OperationError {}

export interface FoundJournal<State> {
  readonly object: ConfigMap;
  readonly state: State;
  readonly updatedAt: number;
  /** Identifies the run that holds the journal. It is empty if the operation released the journal when it ended. */
  readonly holder: string;
}

export async function findJournal<State>({ client }: Context, key: JournalKey): Promise<FoundJournal<State> | null> {
  const { operation, namespace } = key;
  const object = await client
    .get<ConfigMap>({ ...CONFIG_MAPS, namespace }, journalName(key))
    .catch((error: unknown) => (isStatus(error, 'Forbidden') ? null : nullIfMissing(error)));
  if (object === null) return null;
  const { holder = '', updatedAt } = object.data ?? {};
  const decoded = decodeJournal<State>(operation, object);
  if (decoded.status !== 'read')
    throw new OperationError(whyUnreadable(`ConfigMap ${namespace}/${journalName(key)}`, decoded));
  return { object, state: decoded.record, holder, updatedAt: Number(updatedAt) };
}

/** Begins the holder's name if the operator has taken a journal over. */
const OPERATOR = 'operator-';

/**
 * Returns the journal that an earlier run left behind, or null if there is none. A journal that was not released is
 * first watched for `SILENCE_MS`, to make sure that the earlier run is dead. A recovery by the operator is waited for.
 * @throws OperationError if the earlier run is still alive
 */
export async function abandonedJournal<State extends JournalState>(
  context: Context,
  key: JournalKey,
): Promise<FoundJournal<State> | null> {
  const { operation, namespace, workload } = key;
  let last = await findJournal<State>(context, key);
  if (last === null || last.holder === '') return last;
  context.report({ kind: 'waiting', reason: `checking that an earlier ${operation} has ended` });
  for (let silentMs = 0; silentMs < SILENCE_MS; ) {
    await pause(context, HEARTBEAT_MS);
    const now: FoundJournal<State> | null = await findJournal<State>(context, key);
    if (now === null || now.holder === '') return now;
    const isAlive = now.object.metadata.resourceVersion !== last.object.metadata.resourceVersion;
    if (isAlive && !now.holder.startsWith(OPERATOR))
      throw new LockTaken(`another ${operation} of ${namespace}/${workload} is running, since ${now.state.startedAt}`);
    if (isAlive) context.report({ kind: 'waiting', reason: 'the operator is bringing the database back' });
    silentMs = isAlive ? 0 : silentMs + HEARTBEAT_MS;
    last = now;
  }
  return last;
}

/**
 * Checks that no other restore or change (such as a resize) is at work on the same workload or database.
 * @throws OperationError if one is running or unfinished
 */
export async function checkNoRival(context: Context, key: JournalKey): Promise<void> {
  if (key.operation === 'backup') return;
  const { namespace, workload, locksDatabase } = key;
  const related = locksDatabase ? await relatedSets(context, namespace, workload) : [];
  // A swap across a migration has the lock of only one of its two names. A restore checks for such a swap itself.
  const sets = key.operation === 'change' ? await setsIn(context, namespace).catch(unlessForbidden) : null;
  const sides = sidesOf(unfinishedSwap(sets ?? [], workload)).map((set) => set.workload);
  for (const name of new Set([workload, ...[...related, ...sides].map(({ metadata }) => metadata.name ?? '')]))
    for (const operation of ['change', 'restore'] as const) {
      if (name === workload && operation === key.operation) continue;
      const rival = await findJournal<OperationRecord>(context, {
        operation,
        namespace,
        workload: name,
      });
      if (rival === null) continue;
      const { command = 'perdure restore', startedAt } = rival.state;
      throw new OperationError(
        `"${command}" began on ${namespace}/${name} at ${startedAt}, and has not finished. Wait for it, or run it again`,
      );
    }
}

/** What the table of transitions knows of a record. A backup has no phases, nor has a change that replaces nothing. */
function stageOf(state: JournalState): Stage | undefined {
  const { phase, replacement } = state as { readonly phase?: OperationPhase; readonly replacement?: Stage };
  return phase === undefined ? replacement : { kind: 'restore', phase };
}

/** The methods of a client that change something. */
const EFFECTS = ['create', 'createSub', 'update', 'patch', 'delete', 'exec'];

/** The state of an operation, kept in a ConfigMap beside the workload. It is also the lock that keeps two runs apart. */
export class Journal<State extends JournalState> {
  state: State;
  /** Aborted when another run has taken over the journal. This run must then make no further changes. */
  readonly lost = new AbortController();
  readonly #context: Context;
  readonly #target: Target;
  readonly #name: string;
  readonly #key: JournalKey;
  readonly #holder: string;
  /** Where the operation was when it was last saved. */
  #stage: Stage | undefined;
  #isHeld = false;
  #isWatched = false;
  /** The user may not write the journal. Only an operation that replaces nothing goes on without it. */
  #isDenied = false;
  #heartbeat: Timer | undefined;
  /** When the last write that proved this run to be the holder was sent, on the wall clock. */
  #renewedAt = 0;
  /** The `updatedAt` with which this run has released the journal, if it has kept it. */
  #keptAt: number | undefined;

  constructor(context: Context, key: JournalKey, state: State) {
    this.state = state;
    this.#context = context;
    this.#target = { ...CONFIG_MAPS, namespace: key.namespace };
    this.#key = key;
    this.#name = journalName(key);
    this.#holder = `${context.isOperator ? OPERATOR : ''}${nameSuffix(context.random, 12)}`;
    this.#stage = stageOf(state);
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /**
   * Returns a context that stops when this run loses the lock. A process can be paused for longer than `SILENCE_MS`, so
   * its client proves that it still holds the lock before it changes anything, unless it has done so just now.
   */
  fence(context: Context): Context {
    const client = new Proxy(context.client, {
      get: (target, method) => {
        const value: unknown = Reflect.get(target, method);
        if (typeof value !== 'function') return value;
        if (!EFFECTS.includes(method as string)) return value.bind(target);
        return async (...args: readonly unknown[]): Promise<unknown> => {
          const isStale = (): boolean => Math.abs(context.clock.now() - this.#renewedAt) > SILENCE_MS / 2;
          for (let tries = 0; this.#isHeld && isStale() && tries < RENEWALS; tries++) await this.#renew();
          this.lost.signal.throwIfAborted();
          return value.apply(target, args);
        };
      },
    });
    const holdsLock = (): boolean => this.#isHeld || (this.#isDenied && !this.#key.locksDatabase);
    return { ...context, client, holdsLock, signal: AbortSignal.any([context.signal, this.lost.signal]) };
  }

  #data(holder: string): Record<string, string> {
    return { holder, updatedAt: String(this.#context.clock.now()), ...encodeJournal(this.#key.operation, this.state) };
  }

  /**
   * Creates the journal's ConfigMap, or takes over the ConfigMap of an abandoned run. Does nothing if this run already
   * holds the journal.
   */
  async acquire(abandoned?: FoundJournal<State>): Promise<void> {
    if (this.#isHeld) return;
    this.lost.signal.throwIfAborted();
    const { client, warn } = this.#context;
    const data = this.#data(this.#holder);
    this.#renewedAt = this.#context.clock.now();
    try {
      if (abandoned !== undefined) await client.update(this.#target, { ...abandoned.object, data });
      else
        await client.create(this.#target, {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: this.#name, labels: { [JOURNAL_LABEL]: this.#key.operation } },
          data,
        });
    } catch (error) {
      this.#isDenied = isStatus(error, 'Forbidden');
      if (this.#isDenied)
        return warn(
          'fallback',
          `if this ${this.#key.operation} is killed, the next one cannot resume it or clean up: ${(error as Error).message}`,
        );
      if (!isStatus(error, 'AlreadyExists') && !isStatus(error, 'Conflict')) throw error;
      throw new LockTaken(`another ${this.#key.operation} is running in ${this.#target.namespace}`);
    }
    this.#isHeld = true;
    this.#beat();
    // A restore and a change may race to start. Each creates its own journal before it looks for the other's, so they
    // cannot both proceed.
    if (abandoned === undefined)
      await checkNoRival(this.#context, this.#key).catch(async (error: unknown) => {
        await this.release(false);
        throw error;
      });
  }

  /** Like `acquire`, for an operation that must not run without its lock. @throws OperationError */
  async lock(abandoned?: FoundJournal<State>): Promise<void> {
    await this.acquire(abandoned);
    if (!this.#isHeld)
      throw new OperationError(`nothing was changed: you may not write ConfigMap ${this.#name}, which is the lock`);
    if (this.#isWatched) return;
    this.#isWatched = true;
    await requestWatch(this.#context, this.#key, this.#holder);
  }

  #lose(): void {
    this.#isHeld = false;
    this.lost.abort(
      new OperationError(`ConfigMap ${this.#name} was deleted, or another ${this.#key.operation} has taken over`),
    );
  }

  #renew(): Promise<void> {
    return this.#patch([{ op: 'replace', path: '/data/updatedAt', value: String(this.#context.clock.now()) }]);
  }

  #beat(): void {
    this.#heartbeat = this.#context.clock.setTimer(HEARTBEAT_MS, () => {
      // The next heartbeat tries again, and `fence` checks the lock before each effect.
      this.#renew().catch(() => {});
      if (this.#isHeld) this.#beat();
    });
  }

  async #patch(operations: readonly object[]): Promise<void> {
    if (!this.#isHeld) return;
    const sentAt = this.#context.clock.now();
    const patch = [{ op: 'test', path: '/data/holder', value: this.#holder }, ...operations];
    await this.#context.client.patch(this.#target, this.#name, 'json', patch).catch((error: unknown) => {
      if (this.#isHeld && error instanceof StatusError && [404, 422].includes(error.code)) {
        this.#lose();
        throw this.lost.signal.reason;
      }
      throw error;
    });
    this.#renewedAt = sentAt;
  }

  /** Replaces the record of an abandoned operation by that of a new one. */
  restart(state: State): Promise<void> {
    this.state = state;
    this.#stage = undefined;
    return this.save({});
  }

  /** @throws Error if the change is no legal transition */
  save(change: Partial<State>): Promise<void> {
    assertTransition(this.#stage, stageOf({ ...this.state, ...change }));
    this.state = { ...this.state, ...change };
    this.#stage = stageOf(this.state);
    if (this.lost.signal.aborted) return Promise.reject(this.lost.signal.reason);
    return this.#patch([{ op: 'replace', path: '/data', value: this.#data(this.#holder) }]);
  }

  /** Deletes the journal, unless another run has taken it over. A late heartbeat can cause one conflict. */
  async #delete(retries = 1): Promise<void> {
    const found = await this.#context.client.get<ConfigMap>(this.#target, this.#name).catch(nullIfMissing);
    if (found === null || found.data?.holder !== this.#holder) return this.#lose();
    await deleteUnchanged(this.#context, this.#target, found, ownObject(this.#target, this.#name)).catch(
      (error: unknown) =>
        retries > 0 && isStatus(error, 'Conflict') ? this.#delete(retries - 1) : Promise.reject(error),
    );
  }

  /** After `release`, whether `found` shows that no other run has had the journal since this one. */
  isAsLeft(found: FoundJournal<State> | null): boolean {
    if (this.lost.signal.aborted) return false;
    if (found === null) return this.#keptAt === undefined;
    return found.holder === this.#holder || (found.holder === '' && found.updatedAt === this.#keptAt);
  }

  /** Releases the lock. With `keep`, the journal stays, so that a later run can resume from it without waiting. */
  async release(keep: boolean): Promise<void> {
    this.#heartbeat?.cancel();
    if (!this.#isHeld) return;
    const kept = keep ? this.#data('') : undefined;
    this.#keptAt = kept && Number(kept.updatedAt);
    const ending = kept ? this.#patch([{ op: 'replace', path: '/data', value: kept }]) : this.#delete();
    this.#isHeld = false;
    await ending.catch(({ message }: Error) => {
      // A journal that is kept expires by itself.
      if (!keep)
        this.#context.warn(
          'left-behind',
          `the lock ${this.#name} could not be removed (${message}). Run this command again to remove it`,
        );
    });
  }
}
