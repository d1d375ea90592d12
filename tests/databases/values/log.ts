// Runs a log driver on servers of this host, without a cluster or a store.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { compareContents, contentsOf, countedIn } from '../../../src/operations/backup/proof/contents.ts';
import type { LogDriver, LogEnd, LogSource, Measurement } from '../../../src/operations/databases/log-driver.ts';
import { rowsOf } from '../../../src/operations/workload/transfer/member.ts';
import type { Server } from './server.ts';

export class Archive {
  readonly #driver: LogDriver;
  readonly #server: Server;
  readonly #pieces: Buffer[] = [];
  #from = '';
  #to = '';
  #measured: Measurement | undefined;

  constructor(driver: LogDriver, server: Server) {
    this.#driver = driver;
    this.#server = server;
  }

  get #source(): LogSource {
    const run = (command) => this.#server.run(command);
    return { text: async (command) => String(run(command)), stream: (command) => Readable.from(run(command)) };
  }

  end(): Promise<LogEnd> {
    return this.#driver.end(this.#source, this.#to ? [this.#to] : [], 'archive') as Promise<LogEnd>;
  }

  /** Sets the marker for `replay`. */
  async measure(): Promise<Measurement | undefined> {
    this.#measured = await this.#driver.measure(this.#source);
    return this.#measured;
  }

  compare(markerCounts: string) {
    const [source, copy] = [this.#measured.counts, markerCounts].map((text) => countedIn(rowsOf(text)));
    return compareContents(contentsOf(source), [], copy, false);
  }

  async begin(): Promise<this> {
    this.#from = this.#to = (await this.end()).cursor;
    return this;
  }

  /** Returns what cannot be replayed. With `isUnseen`, the next piece starts where this one did, as in a concurrent run. */
  async save({ isUnseen = false } = {}): Promise<readonly string[]> {
    const { diverged, read, unreplayable } = await this.end();
    if (diverged.length > 0) throw new Error('the log has diverged');
    let cursor = this.#to;
    async function* content() {
      cursor = yield* read(cursor);
    }
    this.#pieces.push(await buffer(content()));
    if (!isUnseen) this.#to = cursor;
    return unreplayable?.() ?? [];
  }

  replay(copy: Server, backup: { data: Buffer; locations: string }, at?: string) {
    const values = { locations: backup.locations.replaceAll('@', copy.folder) };
    return this.#driver.replay({
      from: this.#from,
      to: this.#to,
      at,
      marker: this.#measured?.cursor,
      pieces: this.#pieces.map((piece) => () => Readable.from(piece)),
      backup: () => Readable.from(backup.data),
      text: async (command) => String(copy.run(command, values)),
      feed: async (command, input) => void copy.run(command, values, await buffer(input)),
    });
  }
}
