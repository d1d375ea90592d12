// One writer: connects, writes unique values at a steady pace, and reconnects as an application would.
import type { ExecRequest } from '../client/exec.ts';
import { type Context, pause } from '../operations/base/context.ts';
import { shortened } from '../operations/base/text.ts';
import type { History, Reply, Writer } from './history.ts';
import { LineProcess } from './line-process.ts';
import { ACKNOWLEDGED, envInput, unknown } from './workloads/shared.ts';
import {
  BATCH_SIZE,
  type CommandClient,
  type DialogClient,
  type Endpoint,
  type StreamClient,
  type Workload,
} from './workloads/workload.ts';

export interface Attachment {
  readonly container: Omit<ExecRequest, 'command'>;
  readonly endpoint: Endpoint;
}

interface LoopOptions {
  readonly writer: Writer;
  readonly workload: Workload;
  readonly history: History;
  readonly intervalMs: number;
  /**
   * Chooses where to run the client, given the number of earlier connections. Returns undefined while the client's
   * container is not running.
   */
  readonly attach: (connections: number) => Attachment | undefined;
  /** Resolves as soon as writing is not suspended. */
  readonly whenActive: () => Promise<void>;
  readonly isActive: () => boolean;
  readonly onError: (error: string) => void;
}

const WRITE_TIMEOUT_MS = 3000;
const MAX_WRITE_TIMEOUT_MS = 30_000;
const START_MS = 3000;
const MAX_START_MS = 45_000;
const FOLLOWER_POLL_MS = 500;
const RECONNECT_MS = 100;
const MAX_RECONNECT_MS = 1000;

export class WriteLoop {
  readonly #context: Pick<Context, 'client' | 'clock' | 'signal'>;
  readonly #options: LoopOptions;
  /** Failures since the last acknowledged write. */
  #failures = 0;
  #writeTimeouts = 0;
  #startTimeouts = 0;
  #startedInMs = Number.POSITIVE_INFINITY;

  constructor(context: Pick<Context, 'client' | 'clock' | 'signal'>, options: LoopOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Runs until the context is cancelled. */
  async run(): Promise<void> {
    const { workload, attach, whenActive } = this.#options;
    const { signal } = this.#context;
    try {
      for (let connections = 0; ; ) {
        await whenActive();
        signal.throwIfAborted();
        const attachment = attach(connections);
        if (attachment !== undefined) {
          const client = workload.client(attachment.endpoint);
          if (client.kind === 'dialog') await this.#converse(client, attachment);
          else if (client.kind === 'command') await this.#repeat(client, attachment);
          else await this.#follow(client, attachment);
          connections++;
          this.#failures++;
        }
        await pause(this.#context, Math.min(RECONNECT_MS * Math.max(1, this.#failures), MAX_RECONNECT_MS));
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #using<T>(
    { container, endpoint }: Attachment,
    command: readonly string[],
    use: (process: LineProcess) => Promise<T>,
    onLine?: (line: string) => void,
  ): Promise<T> {
    const { client, signal } = this.#context;
    const process = new LineProcess(client, { ...container, command }, onLine);
    const close = (): void => process.close();
    signal.addEventListener('abort', close);
    process.send(envInput(endpoint.login.env));
    try {
      return await use(process);
    } finally {
      signal.removeEventListener('abort', close);
      close();
    }
  }

  /** Awaits a reply with a timeout. A writer inside a member has no timeout, because no network is involved. */
  async #within(
    process: LineProcess,
    timeoutMs: number,
    onTimeout: () => void,
    answer: Promise<Reply>,
  ): Promise<Reply> {
    const expire = (): void => {
      onTimeout();
      process.close(`no response within ${Math.round(timeoutMs / 1000)}s`);
    };
    const timer = this.#options.writer.via === 'member' ? undefined : this.#context.clock.setTimer(timeoutMs, expire);
    const reply = await answer.finally(() => timer?.cancel());
    if (reply.error !== undefined) this.#options.onError(reply.error);
    return reply;
  }

  /**
   * Sends and records one write. A write that times out can leave a connection open on the server. To limit the number
   * of such connections, the timeout doubles each time it expires, until a write is acknowledged.
   */
  async #write(process: LineProcess, send: () => Promise<Reply>, value: number, extraMs = 0): Promise<Reply> {
    const { history, writer } = this.#options;
    const timeoutMs = Math.min(WRITE_TIMEOUT_MS * 2 ** this.#writeTimeouts, MAX_WRITE_TIMEOUT_MS) + extraMs;
    const record = history.begin(writer, value);
    const reply = await this.#within(process, timeoutMs, () => this.#writeTimeouts++, send());
    record(reply);
    if (reply.outcome === 'acknowledged') this.#failures = this.#writeTimeouts = 0;
    return reply;
  }

  async #pace(sinceMs: number): Promise<void> {
    await pause(this.#context, Math.max(0, sinceMs + this.#options.intervalMs - this.#context.clock.monotonic()));
    await this.#options.whenActive();
  }

  async #greet(process: LineProcess, { hello }: DialogClient): Promise<Reply> {
    if (hello === undefined) return ACKNOWLEDGED;
    const { clock } = this.#context;
    // On a busy host a client starts slowly, so the timeout grows with the duration of the first successful start.
    const usualMs = Math.max(this.#options.workload.startMs ?? START_MS, 2 * this.#startedInMs);
    const timeoutMs = Math.min(usualMs * Math.min(1 + this.#startTimeouts / 4, 3), MAX_START_MS);
    const sinceMs = clock.monotonic();
    const reply = await this.#within(process, timeoutMs, () => this.#startTimeouts++, process.ask(hello));
    if (reply.outcome === 'acknowledged') this.#startTimeouts = 0;
    if (reply.outcome !== 'unknown' && this.#startedInMs === Number.POSITIVE_INFINITY)
      this.#startedInMs = clock.monotonic() - sinceMs;
    return reply;
  }

  #converse(client: DialogClient, attachment: Attachment): Promise<void> {
    const { history, workload } = this.#options;
    const staysAfter = ({ outcome }: Reply): boolean =>
      client.reconnects === true || (attachment.endpoint.isBeside && outcome === 'refused');
    return this.#using(attachment, client.command, async (process) => {
      let extraMs = client.hello === undefined ? (workload.startMs ?? START_MS) : 0;
      while (process.isRunning) {
        let reply = await this.#greet(process, client);
        const wasGreeted = reply.outcome === 'acknowledged' && client.hello !== undefined;
        while (reply.outcome === 'acknowledged' && process.isRunning) {
          const [value, sinceMs] = [history.nextValue(), this.#context.clock.monotonic()];
          reply = await this.#write(process, () => process.ask(client.write(value)), value, extraMs);
          extraMs = 0;
          await this.#pace(sinceMs);
        }
        if (!staysAfter(reply)) return;
        if (!wasGreeted) await pause(this.#context, FOLLOWER_POLL_MS);
        await this.#options.whenActive();
      }
    });
  }

  async #repeat(client: CommandClient, attachment: Attachment): Promise<void> {
    for (;;) {
      const [value, sinceMs] = [this.#options.history.nextValue(), this.#context.clock.monotonic()];
      const { outcome } = await this.#using(attachment, client.command(value), (process) => {
        const ended = () =>
          process.ended.then((error) => (error === null ? ACKNOWLEDGED : unknown(shortened(error, 300))));
        // `#write` keeps doubling its timeout to limit leaked connections. This client leaks none, because each write
        // has its own process, so let the timeout double only once.
        this.#writeTimeouts = Math.min(this.#writeTimeouts, 1);
        return this.#write(process, ended, value);
      });
      await this.#pace(sinceMs);
      if (outcome !== 'acknowledged') return;
    }
  }

  /**
   * Runs a StreamClient until it exits or writing is suspended. This kind of client generates its own writes and prints
   * their outcomes. Any write that it may have sent without printing an outcome is recorded as unknown.
   */
  async #follow(client: StreamClient, attachment: Attachment): Promise<void> {
    const { history, writer, intervalMs, isActive, onError } = this.#options;
    const { clock } = this.#context;
    const [batch, sinceMs] = [history.nextValue(), clock.monotonic()];
    const rate = Math.ceil(1000 / intervalMs);
    const reported = new Set<number>();
    const onLine = (line: string): void => {
      const { index, ...reply } = client.reply(line) ?? { index: undefined, ...unknown(line) };
      if (reply.error !== undefined) onError(shortened(reply.error, 300));
      if (index === undefined || reported.has(index)) return;
      reported.add(index);
      if (reply.outcome === 'acknowledged') this.#failures = 0;
      history.begin(writer, batch * BATCH_SIZE + index)(reply);
    };
    const follow = async (process: LineProcess): Promise<void> => {
      while (process.isRunning && isActive()) await pause(this.#context, RECONNECT_MS);
    };
    await this.#using(attachment, client.command(batch, rate), follow, onLine);
    const sent = Math.ceil(((clock.monotonic() - sinceMs) / 1000 + 1) * rate);
    for (let index = 0; index < sent; index++)
      if (!reported.has(index)) history.begin(writer, batch * BATCH_SIZE + index)(unknown('the client was stopped'));
  }
}
