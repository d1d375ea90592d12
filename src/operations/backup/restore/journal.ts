import type { Timer } from '../../../base/clock.ts';
import { nameSuffix } from '../../../base/random.ts';
import type { Target } from '../../../client/client.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus, StatusError } from '../../../schema/status.ts';
import { type Context, OperationError, pause } from '../../base/context.ts';
import { nullIfMissing } from '../manifests.ts';
import type { Check } from './checks.ts';

export interface Created {
  readonly target: Target;
  readonly name: string;
}

/** What the database found in the data when it had recovered; nothing if its profile cannot say. */
export interface Recovered {
  /** Of the newest commit or checkpoint. */
  readonly time?: string;
  readonly position?: number;
  readonly notes?: readonly string[];
}

/** What another process needs to finish or undo a restore. */
export interface RestoreState {
  /** The value of the annotation on all that this restore created. */
  readonly token: string;
  /** Which data it restores. */
  readonly id: string;
  readonly path: string;
  readonly test: boolean;
  readonly startedAt: string;
  readonly logPieces: number;
  /** Recorded before each object is created. */
  readonly created: readonly Created[];
  /** `loaded`: the volumes hold the recovered data. `started`: the StatefulSet exists, so clients may have written. */
  readonly reached?: 'loaded' | 'started';
  readonly recovered?: Recovered;
  /** Of the files, and the counts that they promise. */
  readonly checks?: readonly Check[];
  readonly expected?: Readonly<Record<string, number>>;
  readonly rtoSeconds?: number;
}

const HEARTBEAT_MS = 3000;
/** A restore that has not written its journal for this long, by the observer's clock, has ended. */
export const SILENCE_MS = 12_000;
const PREFIX = 'perdure-restore-';

export const journalName = (set: string): string => `${PREFIX}${set}`;

export interface FoundJournal {
  readonly object: KubeObject;
  readonly state: RestoreState;
  readonly updatedAt: number;
  /** Empty after a restore that ended in an orderly way. */
  readonly holder: string;
}

export async function findJournal({ client }: Context, namespace: string, set: string): Promise<FoundJournal | null> {
  const object = await client
    .get<KubeObject>({ ...CONFIG_MAPS, namespace }, journalName(set))
    .catch((error: unknown) => (isStatus(error, 'Forbidden') ? null : nullIfMissing(error)));
  if (object === null) return null;
  const { state, holder = '', updatedAt } = (object.data ?? {}) as Record<string, string | undefined>;
  if (state === undefined)
    throw new OperationError(
      `ConfigMap ${namespace}/${journalName(set)} already exists and is not a restore journal. Rename it`,
    );
  return { object, state: JSON.parse(state), holder, updatedAt: Number(updatedAt) };
}

/** Waits until the journal of an earlier restore has fallen silent. @throws OperationError if that restore is still running */
export async function abandonedJournal(context: Context, namespace: string, set: string): Promise<FoundJournal | null> {
  const first = await findJournal(context, namespace, set);
  if (first === null || first.holder === '') return first;
  context.report({ kind: 'waiting', reason: 'checking that an earlier restore has ended' });
  for (let waited = 0; waited < SILENCE_MS; waited += HEARTBEAT_MS) {
    await pause(context, HEARTBEAT_MS);
    const now = await findJournal(context, namespace, set);
    if (now === null || now.holder === '') return now;
    if (now.object.metadata.resourceVersion !== first.object.metadata.resourceVersion)
      throw new OperationError(`another restore of ${namespace}/${set} is running, since ${now.state.startedAt}`);
  }
  return first;
}

/** The state of a restore, kept in a ConfigMap beside the StatefulSet. It is also the lock that keeps two restores apart. */
export class Journal {
  state: RestoreState;
  /** Aborted when another restore has taken over; this one must then leave everything alone. */
  readonly lost = new AbortController();
  readonly #context: Context;
  readonly #target: Target;
  readonly #name: string;
  readonly #holder: string;
  #isHeld = false;
  #heartbeat: Timer | undefined;

  constructor(context: Context, namespace: string, set: string, state: RestoreState) {
    this.state = state;
    this.#context = context;
    this.#target = { ...CONFIG_MAPS, namespace };
    this.#name = journalName(set);
    this.#holder = nameSuffix(context.random, 12);
  }

  #data(holder: string): Record<string, string> {
    return { holder, updatedAt: String(this.#context.clock.now()), state: JSON.stringify(this.state) };
  }

  /** Creates the ConfigMap, or takes over that of an abandoned restore. Does nothing if it is held already. */
  async acquire(abandoned?: FoundJournal): Promise<void> {
    if (this.#isHeld) return;
    const { client, warn } = this.#context;
    const data = this.#data(this.#holder);
    try {
      if (abandoned !== undefined) await client.update(this.#target, { ...abandoned.object, data });
      else
        await client.create(this.#target, {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: this.#name },
          data,
        });
    } catch (error) {
      if (isStatus(error, 'Forbidden')) return warn(`this restore cannot be resumed: ${(error as Error).message}`);
      if (!isStatus(error, 'AlreadyExists') && !isStatus(error, 'Conflict')) throw error;
      throw new OperationError(`another restore is running in ${this.#target.namespace}`);
    }
    this.#isHeld = true;
    this.#beat();
  }

  #beat(): void {
    this.#heartbeat = this.#context.clock.setTimer(HEARTBEAT_MS, () => {
      const data = [{ op: 'replace', path: '/data/updatedAt', value: String(this.#context.clock.now()) }];
      this.#patch(data).catch(() => {});
      if (this.#isHeld) this.#beat();
    });
  }

  async #patch(operations: readonly object[]): Promise<void> {
    if (!this.#isHeld) return;
    const patch = [{ op: 'test', path: '/data/holder', value: this.#holder }, ...operations];
    await this.#context.client.patch(this.#target, this.#name, 'json', patch).catch((error: unknown) => {
      if (this.#isHeld && error instanceof StatusError && [404, 422].includes(error.code)) {
        this.#isHeld = false;
        this.lost.abort(new OperationError(`ConfigMap ${this.#name} was deleted, or another restore has taken over`));
        throw this.lost.signal.reason;
      }
      throw error;
    });
  }

  save(change: Partial<RestoreState>): Promise<void> {
    this.state = { ...this.state, ...change };
    return this.#patch([{ op: 'replace', path: '/data', value: this.#data(this.#holder) }]);
  }

  /** `keep`: leaves it for a later run to resume from, without a wait. */
  async release(keep: boolean): Promise<void> {
    this.#heartbeat?.cancel();
    if (!this.#isHeld) return;
    const ending = keep
      ? this.#patch([{ op: 'replace', path: '/data', value: this.#data('') }])
      : this.#context.client.delete(this.#target, this.#name);
    this.#isHeld = false;
    await ending.catch(() => {});
  }
}
