// Times an operation, and keeps the rows of the table.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { cpuSeconds } from '../databases/cpu.ts';

export interface Timing {
  readonly seconds: number;
  /** Of the whole host, including the database and the store. */
  readonly cpuSeconds: number;
  /** The largest process of Perdure's, or 0 if it was too brief to be sampled. */
  readonly peakMiB: number;
  /** The CPU time of Perdure's busiest thread, which no further core would shorten. */
  readonly threadSeconds: number;
}

export interface Peer extends Pick<Timing, 'seconds'> {
  readonly name: string;
}

const SAMPLE_MS = 500;
const TICKS_PER_SECOND = 100;
/** An agent, a Job, the command or a program that uses the library. */
const OWN =
  /globalThis\.lines|run-job|perdure\0(backup|restore|move|protect|upgrade|migrate|why|check)|perdure\/operations/;

const read = (path: string): string => readFileSync(path, 'utf8');

function threadSecondsOf(pid: string, thread: string): number {
  const [user, system] = read(`/proc/${pid}/task/${thread}/stat`).split(') ').at(-1)!.split(' ').slice(11, 13);
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

function usageOf(pid: string): Pick<Timing, 'peakMiB' | 'threadSeconds'>[] {
  try {
    if (!OWN.test(read(`/proc/${pid}/cmdline`))) return [];
    const peakMiB = Number(/VmHWM:\s+(\d+)/.exec(read(`/proc/${pid}/status`))![1]) / 1024;
    return readdirSync(`/proc/${pid}/task`).map((thread) => ({ peakMiB, threadSeconds: threadSecondsOf(pid, thread) }));
  } catch {
    // It has just ended.
    return [];
  }
}

export async function timed(work: () => Promise<unknown>): Promise<Timing> {
  execFileSync('sync');
  let peakMiB = 0;
  let threadSeconds = 0;
  const sampler = setInterval(() => {
    for (const usage of readdirSync('/proc').filter(Number).flatMap(usageOf)) {
      peakMiB = Math.max(peakMiB, usage.peakMiB);
      threadSeconds = Math.max(threadSeconds, usage.threadSeconds);
    }
  }, SAMPLE_MS);
  const began = performance.now();
  const cpuBefore = cpuSeconds();
  await work().finally(() => clearInterval(sampler));
  return { seconds: (performance.now() - began) / 1000, cpuSeconds: cpuSeconds() - cpuBefore, peakMiB, threadSeconds };
}

export const timedPeer = async (name: string, work: () => Promise<unknown>): Promise<Peer> => ({
  name,
  seconds: (await timed(work)).seconds,
});

const line = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;
const COLUMNS = ['Operation', 'Input', 'Beside', 'Seconds', 'Ratio', 'CPU seconds', 'Busiest thread', 'MiB'];

export class Table {
  readonly #rows: string[] = [];

  add(operation: string, input: string, own: Timing, peer: Peer): void {
    const isSampled = own.peakMiB > 0;
    const row = line([
      operation,
      input,
      peer.name,
      `${own.seconds.toFixed(1)} / ${peer.seconds.toFixed(1)}`,
      `${(own.seconds / peer.seconds).toFixed(2)}×`,
      own.cpuSeconds.toFixed(0),
      isSampled ? own.threadSeconds.toFixed(1) : '',
      isSampled ? own.peakMiB.toFixed(0) : '',
    ]);
    this.#rows.push(row);
    process.stdout.write(`${row}\n`);
  }

  toString(): string {
    return [line(COLUMNS), '|---|---|---|--:|--:|--:|--:|--:|', ...this.#rows].join('\n');
  }
}
