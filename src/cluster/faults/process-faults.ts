import { processStat } from '../../host/proc.ts';
import { ProcessTable } from '../../node/runtimes/process/process-table.ts';
import { isAlive, type ProcessIdentity, signal, startTimeOf } from '../../node/runtimes/process/processes.ts';
import { type Attempt, observe, Refusal } from './attempt.ts';
import type { FaultHost } from './host.ts';
import type { RunningPod } from './scope.ts';

/** The maximum number of scans for processes to stop. One scan is not enough, because a process can fork during it. */
const PASSES = 20;

/** The processes of one pod that were sent SIGSTOP. */
interface StoppedPod {
  readonly name: string;
  readonly processes: readonly ProcessIdentity[];
}

/** Sends SIGSTOP to all processes of the pods' containers, without yielding in between. */
export function stopProcesses(pods: readonly RunningPod[]): StoppedPod[] {
  const stopped = pods.map(({ name, containers }) => ({ name, containers, processes: [] as ProcessIdentity[] }));
  const seen = new Set<number>();
  for (let pass = 0, before = -1; pass < PASSES && seen.size > before; pass++) {
    before = seen.size;
    const table = new ProcessTable();
    for (const { containers, processes } of stopped)
      for (const pid of containers.flatMap((container) => table.containerOf(container.pid))) {
        const startTime = seen.has(pid) ? null : startTimeOf(pid);
        seen.add(pid);
        if (startTime === null) continue;
        processes.push({ pid, startTime });
        signal({ pid, startTime }, 'SIGSTOP');
      }
  }
  return stopped.filter(({ processes }) => processes.length > 0);
}

function signalAll(pods: readonly StoppedPod[], name: NodeJS.Signals): void {
  for (const { processes } of pods) for (const one of processes) signal(one, name);
}

export async function proveGone(host: FaultHost, pods: readonly StoppedPod[], attempt: Attempt): Promise<void> {
  for (const { name, processes } of pods) {
    await observe(host.clock, `processes of ${name} are still alive`, () => !processes.some(isAlive));
    attempt.saw('ProcessesGone', name, `processes that exited: ${processes.length}`, processes.length);
  }
}

function chosen(pods: readonly RunningPod[], container: string | undefined): RunningPod[] {
  const found = pods
    .map((pod) => ({ ...pod, containers: pod.containers.filter(({ name }) => name === (container ?? name)) }))
    .filter(({ containers }) => containers.length > 0);
  if (found.length > 0) return found;
  throw new Refusal(
    'NothingToHit',
    `the target has no running container${container === undefined ? '' : ` named ${container}`}`,
  );
}

function stopAll(pods: readonly RunningPod[]): StoppedPod[] {
  const stopped = stopProcesses(pods);
  if (stopped.length === 0) throw new Refusal('NothingToHit', 'the containers of the target have just exited');
  return stopped;
}

/** Kills the containers. All processes are stopped first, so that none can react to another's death. */
export async function kill(
  host: FaultHost,
  pods: readonly RunningPod[],
  container: string | undefined,
  attempt: Attempt,
) {
  const stopped = stopAll(chosen(pods, container));
  signalAll(stopped, 'SIGKILL');
  await proveGone(host, stopped, attempt);
}

/**
 * Whether a process that was sent SIGSTOP has stopped or exited. A process in an uninterruptible wait (state D), such
 * as the parent of a vfork, counts as stopped, because it will stop before it runs any more of its own code.
 */
const isStopped = (one: ProcessIdentity): boolean => !isAlive(one) || 'TtD'.includes(processStat(one.pid)?.[0] ?? 'T');

export async function pause(
  host: FaultHost,
  pods: readonly RunningPod[],
  container: string | undefined,
  attempt: Attempt,
) {
  const targets = chosen(pods, container);
  attempt.hold(
    targets.flatMap(({ name, containers }) => containers.map((one) => `container ${one.name} of pod ${name}`)),
  );
  const stopped = stopAll(targets);
  attempt.onHeal(() => signalAll(stopped, 'SIGCONT'));
  for (const { name, processes } of stopped) {
    await observe(host.clock, `processes of ${name} are still running`, () => processes.every(isStopped));
    attempt.saw('ProcessesStopped', name, `processes that are stopped: ${processes.length}`, processes.length);
  }
}
