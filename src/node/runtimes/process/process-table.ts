import { childrenOf, namespaceOf, processIds, statusOf } from './processes.ts';

const NAMESPACES = ['pid', 'mnt'] as const;

/** Whether a process is PID 1 in its namespace. */
function isFirst(pid: number): boolean {
  return /^NSpid:.*\t1$/m.test(statusOf(pid));
}

/**
 * A snapshot of the host's processes, grouped by PID namespace and by mount namespace. It is used to find a container's
 * processes. Walking the process tree would miss exec'd commands, whose parents are outside the container, and orphans
 * that were reparented.
 */
export class ProcessTable {
  readonly #members = new Map<string, number[]>();

  constructor() {
    const own = new Set(NAMESPACES.map((kind) => namespaceOf('self', kind)));
    for (const pid of processIds()) {
      for (const kind of NAMESPACES) {
        const namespace = namespaceOf(pid, kind);
        if (namespace === null || own.has(namespace)) continue;
        const members = this.#members.get(namespace);
        if (members === undefined) this.#members.set(namespace, [pid]);
        else members.push(pid);
      }
    }
  }

  /**
   * All processes of the container whose first process is `pid`. If the PID namespace is shared, the processes of other
   * containers are excluded.
   */
  containerOf(pid: number): number[] {
    const namespace = namespaceOf(pid, isFirst(pid) ? 'pid' : 'mnt');
    const found = new Set([pid, ...(this.#members.get(namespace ?? '') ?? [])]);
    // Add descendants, which may be in nested namespaces.
    for (const one of found) for (const child of childrenOf(one)) found.add(child);
    return [...found];
  }
}
