import { childrenOf, namespaceOf, processIds, statusOf } from './processes.ts';

const NAMESPACES = ['pid', 'mnt'] as const;

/** Whether a process is number 1 where it is. */
function isFirst(pid: number): boolean {
  return /^NSpid:.*\t1$/m.test(statusOf(pid));
}

/**
 * Which processes were in which namespaces when it was made. A container's are more than the family of its first process:
 * commands executed in it have parents outside, and what lost its parent has another.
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

  /** All processes of the container whose first one is `pid`; of a pod that shares its processes, the container's own. */
  containerOf(pid: number): number[] {
    const namespace = namespaceOf(pid, isFirst(pid) ? 'pid' : 'mnt');
    const found = new Set([pid, ...(this.#members.get(namespace ?? '') ?? [])]);
    // With those in namespaces they made themselves.
    for (const one of found) for (const child of childrenOf(one)) found.add(child);
    return [...found];
  }
}
