import { Writable } from 'node:stream';
import type { ExecRequest } from '../../../client/exec.ts';
import { type Context, unlessCancelled } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { ASKING, lacksRoom, standIn } from '../../databases/stand-in.ts';
import { commandIn, containerFor, credentialsIn, type DataProfile } from '../../members/index.ts';
import { knownLauncher, withShell } from '../../members/lent-shell/with-shell.ts';
import { checkHelpers } from '../pods/lost.ts';
import { Dialog } from './dialog.ts';
import { receive } from './receive.ts';
import { type Secrets, type Streams, type Transferred, transfer } from './transfer.ts';

/** The values that replace placeholder arguments such as `{from}`. */
export type Values = Readonly<Record<string, string | number>>;

export type Place = Omit<ExecRequest, 'command'>;

/** Runs commands in one container. */
export interface Member {
  readonly name: string;
  readonly place: Place;
  /** The workload, if this is a database's container. */
  readonly set?: StatefulSet;
  /** A private, writable directory, if this is a mover. */
  readonly scratch?: string;
  run(command: readonly string[], values?: Values, streams?: Streams): Promise<Transferred>;
  /** Runs a command, and returns its output. */
  text(command: readonly string[], values?: Values): Promise<string>;
  /** Yields what a command would print, from Perdure's own process. `run` and `text` fall back on this by themselves. */
  standIn(command: readonly string[], values?: Values): AsyncIterable<Buffer>;
  /** The JSON object that a command prints. */
  json(command: readonly string[], values?: Values): Promise<Record<string, unknown>>;
  /** Starts a command that keeps running until its dialog is closed. */
  open(command: readonly string[], values?: Values): Promise<Dialog>;
  /** Waits for the work of such a command. Rejects if a helper that is being watched stalls. */
  watch<T>(work: Promise<T>): Promise<T>;
  /** Rethrows a failure of such a command, as HelperLost if that was the cause. */
  failed(error: unknown): Promise<never>;
}

type Prepare = (
  words: readonly string[],
) => Promise<{ readonly command: readonly string[]; readonly secrets: Secrets }>;

const MAX_TEXT_BYTES = 64 * 1024 * 1024;

const watched = <T>(context: Context, place: Place, command: (context: Context) => Promise<T>): Promise<T> =>
  context.watchHelper?.(place, (stall) => command({ ...context, signal: AbortSignal.any([context.signal, stall]) })) ??
  command(context);

/**
 * Returns a `Member` that runs commands in a pod's database container, with the database's credentials. `other` names a
 * helper's container to use instead, which must have the same image and environment variables.
 */
export function memberOf(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  pod: string,
  other?: string,
): Member {
  const database = containerFor(set, profile);
  const place = { namespace: set.metadata.namespace ?? '', pod, container: other ?? database?.name ?? '' };
  const member = (other === undefined ? containerAt : helperAt)(context, place, async (words) => {
    const { username, password } = await credentialsIn(context.client, place.namespace, profile.connection ?? {});
    const secrets = {
      ...(username && { PERDURE_USERNAME: username }),
      ...(password && { PERDURE_PASSWORD: password }),
    };
    return { command: commandIn(database, profile, words), secrets };
  });
  return { ...member, set };
}

/**
 * Returns a `Member` that runs commands in the container at `place`. `prepare` turns each command into the final
 * command line, and supplies its secret environment variables.
 */
export function containerAt(
  context: Context,
  place: Place,
  prepare: Prepare,
  failed: Member['failed'] = (error) => Promise.reject(error),
): Member {
  const filled = (words: readonly string[], values: Values): readonly string[] =>
    words.map((word) => word.replace(/^\{(\w+)\}$/, (whole, name) => String(values[name] ?? whole)));
  const run: Member['run'] = async (words, values = {}, streams = {}) => {
    const { command, secrets } = await prepare(filled(words, values));
    const start = (launcher: readonly string[]) =>
      watched(context, place, (within) => transfer(within, { ...place, command, launcher }, streams, secrets));
    // Input can be read only once, so such a command gets one try.
    const running = streams.input ? start(knownLauncher(context.client, place)) : withShell(context, place, start);
    const isRepeatable = streams.input === undefined && streams.filter === undefined && words[1] !== ASKING[1];
    return running.catch((error: unknown) =>
      isRepeatable && lacksRoom(error) ? receive(context, outside(words, values), streams.output) : failed(error),
    );
  };
  async function* outside(words: readonly string[], values?: Values): AsyncGenerator<Buffer> {
    yield* standIn(await text([...ASKING, ...words], values), {
      clock: context.clock,
      signal: context.signal,
      exec: (command, streams) => context.client.exec({ ...place, command }, streams),
    });
  }
  const open: Member['open'] = async (words, values = {}) => {
    const { command, secrets } = await prepare(filled(words, values));
    return new Dialog(context, { ...place, command, launcher: knownLauncher(context.client, place) }, secrets);
  };
  const text: Member['text'] = async (command, values) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const output = new Writable({
      write(chunk: Buffer, _encoding, done) {
        chunks.push(chunk);
        bytes += chunk.length;
        done(bytes > MAX_TEXT_BYTES ? new Error('the command printed more than 64 MiB') : null);
      },
    });
    await run(command, values, { output });
    return Buffer.concat(chunks).toString('utf8');
  };
  const json: Member['json'] = async (command, values) => {
    const printed = (await text(command, values)).trim();
    if (!printed.startsWith('{')) throw new Error(`expected a JSON object, but got "${printed.slice(0, 200)}"`);
    return JSON.parse(printed);
  };
  const watch: Member['watch'] = (work) =>
    context.watchHelper?.(place, (stall) => unlessCancelled(stall, work)) ?? work;
  return { name: place.pod, place, run, text, standIn: outside, json, open, watch, failed };
}

/** Like `containerAt`, for a pod that this operation has created. */
export const helperAt = (context: Context, place: Place, prepare: Prepare): Member =>
  containerAt(context, place, prepare, checkHelpers(context, place));

/**
 * Splits text into rows of tab-separated fields. A profile's `survey`, `count` and check commands print this format.
 */
export const rowsOf = (text: string): readonly (readonly string[])[] =>
  text.split('\n').flatMap((line) => (line === '' ? [] : [line.split('\t')]));
