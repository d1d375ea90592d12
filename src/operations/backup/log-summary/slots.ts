// Keeps the latest summary of a log where one request finds it, without rewriting an object. Each entry's name counts
// down, so a bucket lists the latest first. A run adds an `open` entry before it changes the log, and a `done` entry with
// its summary afterwards. A summary is used only while it is the latest entry, so it never lacks the piece of a run that
// was killed.

import type { Random } from '../../../base/random.ts';
import { nameSuffix } from '../../../base/random.ts';
import { readText } from '../documents.ts';
import type { SetOfLog } from '../log-pieces.ts';
import type { BackupStore } from '../stores/store.ts';
import { DESCRIPTION } from '../stores/store.ts';

const FIRST_NUMBER = 9_999_999_999;
const REST = /^(\d{10})\.\w+\.(open|done)$/;
/** Enough to see another entry with the same number. */
const LISTED = 2;

interface Slot {
  readonly name: string;
  readonly number: number;
  readonly isDone: boolean;
}

export class SummarySlots {
  readonly #store: BackupStore;
  readonly #prefix: string;
  readonly #random: Random;
  #latest: readonly Slot[] = [];
  #opened: Slot | undefined;

  private constructor(store: BackupStore, { statefulSet, uid }: SetOfLog, random: Random) {
    this.#store = store;
    this.#prefix = `summary.${statefulSet}.${uid}.`;
    this.#random = random;
  }

  static async of(store: BackupStore, set: SetOfLog, random: Random): Promise<SummarySlots> {
    const slots = new SummarySlots(store, set, random);
    slots.#latest = await slots.#list(LISTED);
    return slots;
  }

  async #list(most?: number): Promise<readonly Slot[]> {
    return [...(await this.#store.list(this.#prefix, most)).keys()].sort().flatMap((name) => {
      const [, number, state] = REST.exec(name.slice(this.#prefix.length)) ?? [];
      return number === undefined ? [] : { name, number: Number(number), isDone: state === 'done' };
    });
  }

  /** The latest entry, unless two runs added one at the same time. */
  get #head(): Slot | undefined {
    const [first, second] = this.#latest;
    return first?.number === second?.number ? undefined : first;
  }

  async #add(state: 'open' | 'done', text: string): Promise<Slot> {
    const number = (this.#latest[0]?.number ?? FIRST_NUMBER) - 1;
    const name = `${this.#prefix}${number}.${nameSuffix(this.#random)}.${state}`;
    await (await this.#store.begin(name)).finish(text);
    return { name, number, isDone: state === 'done' };
  }

  get isInUse(): boolean {
    return this.#latest.length > 0 || this.#opened !== undefined;
  }

  async read(): Promise<string | undefined> {
    return this.#head?.isDone ? readText(this.#store.read(this.#head.name, DESCRIPTION)) : undefined;
  }

  async open(): Promise<void> {
    this.#opened ??= await this.#add('open', '{}\n');
  }

  /** Stores a summary. If another run has come in between, neither knows the whole log, and none is left in force. */
  async close(summary: object | undefined): Promise<void> {
    this.#latest = await this.#list(LISTED);
    if (this.#head?.name !== this.#opened?.name) await this.#add('open', '{}\n');
    else if (summary !== undefined) await this.#add('done', `${JSON.stringify(summary)}\n`);
  }

  /** Deletes the oldest entries first, because a locked bucket releases those first. */
  async removeEarlier(): Promise<void> {
    for (const { name } of (await this.#list()).slice(LISTED).reverse()) await this.#store.remove(name, [DESCRIPTION]);
  }
}
