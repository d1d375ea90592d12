import { readFileSync } from 'node:fs';
import { childrenOf, namespaceOf, processIds, send } from './processes.ts';

/** The maximum number of scans for processes to stop. One scan is not enough, because a process can fork during it. */
const MAX_SCANS = 20;
const READS = 5_000;

function descendants(pid: number): number[] {
  const found = [pid];
  for (let i = 0; i < found.length; i++) found.push(...childrenOf(found[i]!));
  return found;
}

/** All processes in the PID namespace of `pid`, including those that joined it later. */
function companions(pid: number): number[] {
  const namespace = namespaceOf(pid, 'pid');
  // Without a private PID namespace, fall back to the process's descendants.
  if (namespace === null || namespace === namespaceOf('self', 'pid')) return descendants(pid);
  return processIds().filter((other) => namespaceOf(other, 'pid') === namespace);
}

/** Sends SIGCONT to all processes in the PID namespace of `pid`. */
export function resumeProcesses(pid: number): void {
  for (const each of companions(pid)) send(each, 'SIGCONT');
}

/** Whether a process has stopped or exited. SIGSTOP can take effect late, if the process is blocked on disk I/O. */
function isStill(pid: number): boolean {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return 'TtZX'.includes(stat.charAt(stat.lastIndexOf(')') + 2));
  } catch {
    return true;
  }
}

/**
 * Sends SIGSTOP to all processes in the PID namespace of `pid`, and waits briefly until they have stopped. Returns a
 * function that resumes them.
 */
export function pauseProcesses(pid: number): () => void {
  const stopped = new Set<number>();
  for (let scan = 0; scan < MAX_SCANS; scan++) {
    const running = companions(pid).filter((each) => !stopped.has(each));
    if (running.length === 0) break;
    for (const each of running) {
      send(each, 'SIGSTOP');
      stopped.add(each);
    }
  }
  let moving = [...stopped];
  for (let read = 0; moving.length > 0 && read < READS; read += moving.length) {
    moving = moving.filter((each) => !isStill(each));
  }
  return () => resumeProcesses(pid);
}
