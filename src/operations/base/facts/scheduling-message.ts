/** One reason of a PodScheduled message, with the number of nodes it applies to. */
interface NodeReason {
  readonly count: number;
  readonly reason: string;
}

export interface SchedulingMessage {
  /** The number of nodes that the scheduler considered. */
  readonly nodes: number;
  /** Sorted by node count, highest first. Empty if the pod was rejected before any node was considered. */
  readonly reasons: readonly NodeReason[];
  /** Why the pod itself was rejected (`pod has unbound immediate PersistentVolumeClaims`); null if nodes were considered. */
  readonly refusal: string | null;
}

const HEAD = /^0\/(\d+) nodes are available: (.*)$/s;
/** The list of reasons ends where the report on preemption begins. */
const TAIL = /\. ?(?:no new claims to deallocate|preemption:|not found|$)/;

/**
 * Reads the message of the PodScheduled condition (and of FailedScheduling events): `0/3 nodes are available: 1 Insufficient
 * cpu, 2 node(s) …`. Null for any other message. Understands Kubernetes 1.20 and later.
 */
export function parseSchedulingMessage(text: string): SchedulingMessage | null {
  if (text.startsWith('no nodes available')) return { nodes: 0, reasons: [], refusal: null };
  const head = HEAD.exec(text.trim());
  if (head === null) return null;
  const nodes = Number(head[1]);
  const body = head[2]!.split(TAIL)[0]!.replace(/\.$/, '');
  if (!/^\d+ /.test(body)) return { nodes, reasons: [], refusal: body };
  // A reason may contain commas (taints in older releases), so split only before a count.
  const reasons = body.split(/, (?=\d+ )/).map((part): NodeReason => {
    const space = part.indexOf(' ');
    return { count: Number(part.slice(0, space)), reason: part.slice(space + 1) };
  });
  return { nodes, reasons: reasons.sort((a, b) => b.count - a.count), refusal: null };
}
