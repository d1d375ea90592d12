import { type Readable, Writable } from 'node:stream';
import { isRecord } from '../../base/json.ts';
import { parseTime } from '../../base/time.ts';
import { streamIn } from '../../client/http-exec.ts';
import type { Connection } from '../../client/kubeconfig.ts';
import type { Mark } from '../../operations/backup/index.ts';
import { containerFor, type DataProfile } from '../../operations/data/index.ts';
import type { StatefulSet } from '../../operations/why/observed.ts';

interface RunOptions {
  /** For arguments such as `{from}`. */
  readonly values?: Readonly<Record<string, string | number>>;
  readonly input?: Readable;
  readonly output?: Writable;
}

/** Runs a command of a profile in the container of the database. */
export type Run = (command: readonly string[], options?: RunOptions) => Promise<void>;

export function runnerIn(connection: Connection, set: StatefulSet, profile: DataProfile, pod: string): Run {
  const place = { namespace: set.metadata.namespace ?? '', pod, container: containerFor(set, profile)?.name ?? '' };
  return (words, { values = {}, ...streams } = {}) => {
    const command = words.map((word) => word.replace(/^\{(\w+)\}$/, (whole, name) => String(values[name] ?? whole)));
    return streamIn(connection, { ...place, command }, streams);
  };
}

export const sink = (take: (chunk: Buffer) => unknown): Writable =>
  new Writable({
    write(chunk: Buffer, _encoding, done) {
      take(chunk);
      done();
    },
  });

/** The JSON object that a command prints. */
export async function answerOf(
  run: Run,
  command: readonly string[],
  options: RunOptions = {},
): Promise<Record<string, unknown>> {
  const chunks: Buffer[] = [];
  await run(command, { ...options, output: sink((chunk) => chunks.push(chunk)) });
  const text = Buffer.concat(chunks).toString('utf8').trim();
  if (!text.startsWith('{')) throw new Error(`expected a JSON object, and got "${text.slice(0, 200)}"`);
  return JSON.parse(text);
}

export async function markLog(run: Run, command: readonly string[]): Promise<Mark> {
  const said = await answerOf(run, command);
  const wrong = [
    ...['marked', 'position', 'term', 'oldest'].filter(
      (name) => !Number.isSafeInteger(said[name]) || Number(said[name]) < 0,
    ),
    ...(typeof said.database === 'string' && /^\w+$/.test(said.database) ? [] : ['database']),
    ...(Number.isNaN(parseTime(String(said.time))) ? ['time'] : []),
    ...(isRecord(said.termEnds) ? [] : ['termEnds']),
  ];
  if (wrong.length > 0) throw new Error(`log.mark of its profile printed no valid ${wrong.join(', ')}`);
  return said as unknown as Mark;
}
