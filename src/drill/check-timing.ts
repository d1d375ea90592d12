import { type Acknowledged, isAcknowledged, type Write } from './history.ts';

/** Milliseconds since the drill started. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export const lengthOf = ({ fromMs, toMs }: Span): number => toMs - fromMs;

/**
 * Returns the acknowledged writes of the client pods. Clients on the disrupted nodes (`hit`) are left out, unless all
 * clients are on such nodes.
 */
export function servedWrites(writes: readonly Write[], hit: readonly string[]): readonly Acknowledged[] {
  const clients = writes.filter(({ writer }) => writer.via === 'service');
  const spared = clients.filter(({ writer }) => !hit.includes(writer.name));
  return (spared.length > 0 ? spared : clients).filter(isAcknowledged);
}

/** The longest part of `during` in which none of the writes was acknowledged. */
export function longestPause(served: readonly Acknowledged[], during: Span): Span {
  const times = served.map(({ endMs }) => endMs).filter((at) => at > during.fromMs && at < during.toMs);
  let longest: Span = { fromMs: during.fromMs, toMs: during.fromMs };
  let fromMs = during.fromMs;
  for (const toMs of [...times.sort((a, b) => a - b), during.toMs]) {
    if (toMs - fromMs > lengthOf(longest)) longest = { fromMs, toMs };
    fromMs = toMs;
  }
  return longest;
}

/**
 * A period in which one member acted as the leader. The drill runs a writer in each member's pod, which writes only to
 * that member. A tenure lasts as long as the member keeps acknowledging those writes.
 */
interface Tenure extends Span {
  readonly member: string;
  /** Tells the pods of one member apart. */
  readonly pod: string;
  /**
   * When the last write was sent. The member was certainly the leader from `fromMs` (the first acknowledgement) until
   * this time.
   */
  readonly lastSentMs: number;
}

/**
 * The longest gap between two acknowledgements of one tenure. During a longer gap, leadership could have moved to
 * another member and back.
 */
const MAX_GAP_MS = 1500;

export function tenuresOf(writes: readonly Write[]): readonly Tenure[] {
  const tenures: Tenure[] = [];
  const open = new Map<string, number>();
  for (const write of writes) {
    const { via, name: member, earlierPods = 0 } = write.writer;
    if (via !== 'member') continue;
    const pod = `${member}/${earlierPods}`;
    if (!isAcknowledged(write)) {
      open.delete(pod);
      continue;
    }
    const { startMs: lastSentMs, endMs: toMs } = write;
    const index = open.get(pod) ?? -1;
    const current = tenures[index];
    if (current !== undefined && toMs - current.toMs <= MAX_GAP_MS) tenures[index] = { ...current, toMs, lastSentMs };
    else open.set(pod, tenures.push({ member, pod, fromMs: toMs, toMs, lastSentMs }) - 1);
  }
  return tenures;
}

export interface TwoLeaders extends Span {
  /** The two members, starting with the member that became leader first. */
  readonly members: readonly [string, string];
}

/**
 * Finds the periods in which two members both acted as the leader. A former leader's acknowledgement may simply arrive
 * late, so overlapping acknowledgements are not enough. Each member must have acknowledged a write that was sent after
 * the other member's first acknowledgement.
 */
export function twoLeadersIn(writes: readonly Write[]): readonly TwoLeaders[] {
  const tenures = tenuresOf(writes).toSorted((a, b) => a.fromMs - b.fromMs);
  return tenures.flatMap((first, index) =>
    tenures.slice(index + 1).flatMap((second) => {
      const span = { fromMs: second.fromMs, toMs: Math.min(first.lastSentMs, second.lastSentMs) };
      const overlaps = first.pod !== second.pod && lengthOf(span) > 0;
      const rival = first.member === second.member ? `the next pod of ${second.member}` : second.member;
      return overlaps ? { ...span, members: [first.member, rival] as const } : [];
    }),
  );
}
