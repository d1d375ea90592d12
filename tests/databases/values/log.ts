// Runs a log driver on servers of this host, without a cluster or a store.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { LogDriver, LogEnd } from '../../../src/operations/databases/log-driver.ts';
import type { Server } from './server.ts';

export class Archive {
  readonly #driver: LogDriver;
  readonly #server: Server;
  readonly #pieces: Buffer[] = [];
  #from = '';
  #to = '';

  constructor(driver: LogDriver, server: Server) {
    this.#driver = driver;
    this.#server = server;
  }

  end(): Promise<LogEnd> {
    const run = (command) => this.#server.run(command);
    const source = { text: async (command) => String(run(command)), stream: (command) => Readable.from(run(command)) };
    return this.#driver.end(source, this.#to ? [this.#to] : [], 'archive') as Promise<LogEnd>;
  }

  async begin(): Promise<this> {
    this.#from = this.#to = (await this.end()).cursor;
    return this;
  }

  async save(): Promise<void> {
    const { diverged, read } = await this.end();
    if (diverged.length > 0) throw new Error('the log has diverged');
    let cursor = this.#to;
    async function* content() {
      cursor = yield* read(cursor);
    }
    this.#pieces.push(await buffer(content()));
    this.#to = cursor;
  }

  replay(copy: Server, backup: { data: Buffer; locations: string }, at?: string) {
    const values = { locations: backup.locations.replaceAll('@', copy.folder) };
    return this.#driver.replay({
      ...{ from: this.#from, to: this.#to, at },
      pieces: this.#pieces.map((piece) => () => Readable.from(piece)),
      backup: () => Readable.from(backup.data),
      text: async (command) => String(copy.run(command, values)),
      feed: async (command, input) => void copy.run(command, values, await buffer(input)),
    });
  }
}
