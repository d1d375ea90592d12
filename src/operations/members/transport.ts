import { Readable, Writable } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { PodExec } from '../../client/exec.ts';
import { PODS } from '../../client/resources.ts';
import type { Context } from '../base/context.ts';
import type { Pod } from '../base/observed.ts';
import { isScript } from '../databases/shell/script.ts';
import { ASKING, lacksRoom, standIn } from '../databases/stand-in.ts';
import type { Lending } from './lent-shell/lend.ts';
import { withShell } from './lent-shell/with-shell.ts';

/** Reaches a member through the Kubernetes API alone. A failure is an Error whose message gives the cause. */
export interface MemberTransport {
  http(pod: Pod, port: number, path: string, post?: object, timeoutMs?: number): Promise<unknown>;
  exec(
    pod: Pod,
    container: string,
    command: readonly string[],
    timeoutMs?: number,
    options?: { readonly input?: string | undefined; readonly maxBytes?: number | undefined },
  ): Promise<string>;
  /** Waits briefly for replication to catch up. */
  pause?(): Promise<void>;
  /** Present for a command, which gives a slow member more time (patience.ts). `timeoutMs` is the default timeout. */
  readonly patience?: { readonly timeoutMs: number; readonly hanging: Set<string>; readonly signal: AbortSignal };
}

/** Thrown by a MemberTransport on a timeout. */
export class MemberTimeout extends Error {}

export const QUERY_TIMEOUT_MS = 5000;
const PAUSE_MS = 100;
const MIB = 1024 * 1024;
export const MAX_ANSWER_BYTES = MIB;

/**
 * Our scripts print this marker last, to show that their output is complete. A container runtime can truncate output
 * and still report success, and a truncated list would otherwise look complete.
 */
export const END_OF_OUTPUT = '@perdure-end@';

/**
 * Creates a transport that uses `pods/proxy` and `pods/exec`, so it works wherever the API server is reachable.
 * It uses a shell that was lent to a member, but lends one only if `lending` says so.
 */
export function memberTransport(
  client: Client & PodExec,
  clock: Clock,
  queryTimeoutMs = QUERY_TIMEOUT_MS,
  lending: Partial<Lending & Pick<Context, 'hanging'>> = {},
): MemberTransport {
  const plain = plainTransport(client, clock, queryTimeoutMs);
  const context = { signal: new AbortController().signal, ...lending, client, clock };
  const { hanging, signal } = context;
  return {
    ...plain,
    ...(hanging && { patience: { timeoutMs: queryTimeoutMs, hanging, signal } }),
    exec(pod, container, command, ...rest) {
      const place = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name ?? '', container };
      const run = (launcher: readonly string[]) => plain.exec(pod, container, [...launcher, ...command], ...rest);
      if (command[0] !== 'sh' && command[0] !== 'env') return run([]);
      return withShell(context, place, run).catch(async (error: unknown) => {
        if (!lacksRoom(error)) throw error;
        const ended = new AbortController();
        const output = standIn(await run(ASKING), {
          clock,
          signal: ended.signal,
          exec: (words, streams) => client.exec({ ...place, command: words }, streams),
        });
        return within(textOf(output), clock, rest[0] ?? queryTimeoutMs).finally(() => ended.abort());
      });
    },
  };
}

/** The transport of the DataPolicy controller. It lends shells, but an image pull does not hold up its other work. */
export const controllerTransport = (client: Client & PodExec, clock: Clock): MemberTransport =>
  memberTransport(client, clock, QUERY_TIMEOUT_MS, { lendsShell: true, lendWithinMs: 2 * QUERY_TIMEOUT_MS });

function plainTransport(client: Client & PodExec, clock: Clock, queryTimeoutMs: number): MemberTransport {
  return {
    pause: () => sleep(clock, PAUSE_MS),
    async http({ metadata }, port, path, post, timeoutMs = queryTimeoutMs) {
      const target = { ...PODS, namespace: metadata.namespace ?? '' };
      const name = `${metadata.name}:${port}`;
      const subresource = `proxy/${path.replace(/^\/+/, '')}`;
      return within(
        post === undefined ? client.get(target, name, subresource) : client.createSub(target, name, subresource, post),
        clock,
        timeoutMs,
      );
    },
    async exec(
      { metadata },
      container,
      command,
      timeoutMs = queryTimeoutMs,
      { input, maxBytes = MAX_ANSWER_BYTES } = {},
    ) {
      const { namespace = '', name: pod = '' } = metadata;
      const chunks: Buffer[] = [];
      let bytes = 0;
      const output = new Writable({
        write(chunk: Buffer, _encoding, done) {
          bytes += chunk.length;
          chunks.push(chunk);
          done(bytes > maxBytes ? new Error(`the response is larger than ${maxBytes / MIB} MiB`) : null);
        },
      });
      const ended = new AbortController();
      const streams = {
        output,
        signal: ended.signal,
        ...(input !== undefined && { input: Readable.from([Buffer.from(input)]) }),
      };
      const marked = command.map((word) => (isScript(word) ? `${word} && printf ${END_OF_OUTPUT}` : word));
      const running = client.exec({ namespace, pod, container, command: marked }, streams);
      await within(running, clock, timeoutMs).finally(() => ended.abort());
      const text = Buffer.concat(chunks).toString('utf8');
      if (!command.some(isScript)) return text;
      if (!text.endsWith(END_OF_OUTPUT)) throw new Error('the response is incomplete');
      return text.slice(0, -END_OF_OUTPUT.length);
    },
  };
}

function within<T>(answer: Promise<T>, clock: Clock, ms: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = () => reject(new MemberTimeout(`no response within ${ms / 1000} s`));
    const timer = clock.setTimer(ms, late);
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}
