import type { IncomingMessage } from 'node:http';
import type { Clock } from '../base/clock.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Target, WatchEvent, WatchHandlers } from './client.ts';
import { Deadline, timedOut } from './http-deadline.ts';
import { pathOf, queryOf } from './http-paths.ts';
import { toError } from './http-status.ts';
import type { Transport } from './http-transport.ts';

/**
 * The duration of each watch request. HTTP/1.1 has no ping, so a dead connection looks like a watch without events. To
 * tell them apart, the client asks the server to end each request after PERIOD_MS. If the server is still silent
 * GRACE_MS later, the connection counts as dead. The total, 45 s, is how long client-go takes to detect a dead HTTP/2
 * connection.
 */
const PERIOD_MS = 30_000;
const GRACE_MS = 15_000;
/**
 * The duration of the first request if the caller gave no resourceVersion. The server then starts by sending all
 * existing objects, and the watch cannot be resumed until a bookmark arrives. This period is longer than PERIOD_MS, so
 * that the objects and the bookmark can arrive before the request ends.
 */
const FIRST_PERIOD_MS = 300_000;
const MAX_LINE_LENGTH = 64 * 1024 * 1024;

interface WatchOptions {
  readonly resourceVersion: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

/** Presents a series of short watch requests to the caller as one continuous watch. */
export class HttpWatch<T extends KubeObject> {
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #handlers: WatchHandlers<T>;
  readonly #stop = new AbortController();
  /** The resourceVersion at which the next request starts; null while unknown. */
  #resumeAt: string | null;
  #lastWasBookmark = false;

  constructor(transport: Transport, clock: Clock, target: Target, options: WatchOptions, handlers: WatchHandlers<T>) {
    this.#transport = transport;
    this.#clock = clock;
    this.#handlers = handlers;
    this.#resumeAt = ['', '0', undefined].includes(options.resourceVersion) ? null : options.resourceVersion;
    this.#run(target, options).then(
      () => this.#end(null),
      (error: Error) => this.#end(error),
    );
  }

  stop(): void {
    this.#stop.abort();
  }

  #end(error: Error | null): void {
    if (this.#stop.signal.aborted) return;
    this.stop();
    this.#handlers.onEnd(error);
  }

  async #run(target: Target, options: WatchOptions): Promise<void> {
    for (;;) {
      const periodMs = this.#resumeAt === null ? FIRST_PERIOD_MS : PERIOD_MS;
      const resourceVersion = this.#resumeAt ?? options.resourceVersion;
      const query = {
        watch: 1,
        allowWatchBookmarks: true,
        ...options,
        resourceVersion,
        timeoutSeconds: periodMs / 1000,
      };
      const began = this.#clock.monotonic();
      this.#lastWasBookmark = false;
      await this.#request(pathOf(target) + queryOf(query), periodMs);
      // Send the next request only if this one ran until its timeout. Otherwise end the watch, so that the caller
      // reconnects with backoff. The server sends a bookmark just before the timeout, so a request that ended with a
      // bookmark counts as timed out.
      const ranOut = this.#lastWasBookmark || this.#clock.monotonic() - began >= periodMs - 1000;
      if (!ranOut || this.#resumeAt === null) return;
    }
  }

  #request(path: string, periodMs: number): Promise<void> {
    return this.#transport.authenticated(async (identity) => {
      const deadline = new Deadline(this.#clock, periodMs + GRACE_MS, () => {
        this.#transport.closeIdle();
        this.#end(timedOut(`watch: no response from the server within ${(periodMs + GRACE_MS) / 1000} s`));
      });
      try {
        const call = { method: 'GET', path, longRunning: true };
        await this.#read(await this.#transport.request(call, identity, this.#stop.signal), deadline);
      } finally {
        deadline.cancel();
      }
    });
  }

  /** Reads one JSON event per line. */
  #read(response: IncomingMessage, deadline: Deadline): Promise<void> {
    return new Promise((resolve, reject) => {
      let rest = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        deadline.extend(GRACE_MS);
        const lines = chunk.split('\n');
        lines[0] = rest + lines[0];
        rest = lines.pop() ?? '';
        const error =
          this.#deliver(lines) ?? (rest.length > MAX_LINE_LENGTH ? new Error('watch: an event is too long') : null);
        if (error !== null) this.#end(error);
      });
      response.on('error', reject).on('close', resolve);
    });
  }

  /** Delivers the events up to the first error, and returns that error or null. */
  #deliver(lines: readonly string[]): Error | null {
    const events: WatchEvent<T>[] = [];
    let error: Error | null = null;
    for (const line of lines) {
      if (line.trim() === '') continue;
      const event = parseEvent<T>(line);
      if (event instanceof Error) {
        error = event;
        break;
      }
      events.push(event);
      this.#lastWasBookmark = event.type === 'BOOKMARK';
      if (event.type === 'BOOKMARK') this.#resumeAt = event.resourceVersion;
      else if (this.#resumeAt !== null) this.#resumeAt = event.object.metadata.resourceVersion ?? null;
    }
    if (events.length > 0 && !this.#stop.signal.aborted) this.#handlers.onEvents(events);
    return error;
  }
}

function parseEvent<T extends KubeObject>(line: string): WatchEvent<T> | Error {
  try {
    const { type, object } = JSON.parse(line) as { type: WatchEvent<T>['type'] | 'ERROR'; object: T };
    if (type === 'ERROR') return toError(500, JSON.stringify(object));
    const { resourceVersion = '0' } = object.metadata;
    return type === 'BOOKMARK' ? { type, resourceVersion } : { type, object };
  } catch {
    return new Error(`watch: the server sent something other than an event: ${line.slice(0, 100)}`);
  }
}
