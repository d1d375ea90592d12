import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Endpoint, RawClient } from './raw-client.ts';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** A server under test: ours, started for one scenario, or another one given by URL. */
export interface Server {
  readonly endpoint: Endpoint;
  /** 0 when the server is not Perdure. */
  readonly pid: number;
  /** The processes whose CPU and memory count; none for a server given by URL. */
  readonly pids: readonly number[];
  /** Whether workloads are deleted after they are measured. */
  readonly tidy: boolean;
  readonly startedAt: number;
  readonly apiReadyMs: number;
  stop(): void | Promise<void>;
}

async function answering(endpoint: Endpoint): Promise<boolean> {
  try {
    const client = await RawClient.open(endpoint);
    const { status } = await client.request('GET', '/readyz');
    client.close();
    return status === 200;
  } catch {
    return false;
  }
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const probe = createServer().once('error', reject);
    probe.listen(0, '127.0.0.1', () => {
      const { port } = probe.address() as AddressInfo;
      probe.close(() => resolve(port));
    });
  });
}

/** Starts `perdure up` on a fresh data directory; `apiReadyMs` counts from the spawn. */
export async function startPerdure(
  args: readonly string[],
  dataDir = mkdtempSync(join(tmpdir(), 'perdure-bench-')),
): Promise<Server> {
  const port = await freePort();
  const program = join(root, 'bin', 'perdure');
  const startedAt = performance.now();
  const child = spawn(process.execPath, [program, 'up', '--data-dir', dataDir, '--port', String(port), ...args], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const deadline = startedAt + 20_000;
  let endpoint: Endpoint = { host: '127.0.0.1', port };
  while (!(await answering(endpoint))) {
    if (performance.now() > deadline || child.exitCode !== null) throw new Error('perdure did not start');
    await pause(4);
  }
  const apiReadyMs = performance.now() - startedAt;
  const { administratorToken } = JSON.parse(readFileSync(join(dataDir, 'credentials.json'), 'utf8'));
  endpoint = { ...endpoint, token: administratorToken };
  return {
    endpoint,
    pid: child.pid!,
    pids: [child.pid!],
    tidy: false,
    startedAt,
    apiReadyMs,
    stop() {
      // Real pods have a network on this machine, which a kill leaves there.
      if (args.includes('process'))
        execFileSync(process.execPath, [program, 'reset', '--yes', '--data-dir', dataDir], { stdio: 'ignore' });
      child.kill('SIGKILL');
      rmSync(dataDir, { recursive: true, force: true });
    },
  };
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

const statusMiB = (field: string, pids: readonly number[]): number =>
  sum(
    pids.map((pid) => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1])),
  ) / 1024;

function cpuTicks(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(fields[11]) + Number(fields[12]);
}

/** Resident memory in MiB, and CPU seconds used, of these processes together. */
export function usage(...pids: readonly number[]): { readonly rssMiB: number; readonly cpuSeconds: number } {
  const perSecond = Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));
  return { rssMiB: statusMiB('VmRSS', pids), cpuSeconds: sum(pids.map(cpuTicks)) / perSecond };
}

/** Milliseconds for which the main thread of a process has had a core: what it cost, whoever else uses the machine. */
export function mainThreadMs(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6;
}

/** Highest resident memory so far, MiB. */
export const peakMiB = (...pids: readonly number[]): number => statusMiB('VmHWM', pids);

export function resetPeak(...pids: readonly number[]): void {
  for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, '5');
}
