import type { MemberLine } from './members.ts';

/** A period in which less than a majority of the members were ready. */
export interface QuorumLoss {
  readonly set: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The lowest number of ready members in the period. `quorum` is the size of a majority. */
  readonly ready: number;
  readonly quorum: number;
}

/** A StatefulSet's desired replica count from the time `fromMs` on. A deleted StatefulSet has a count of 0. */
export interface Wanted {
  readonly fromMs: number;
  readonly replicas: number;
}

interface Quorums {
  readonly losses: readonly QuorumLoss[];
  /** Sets that never had a ready majority, and so had no quorum to lose. */
  readonly never: readonly string[];
}

/**
 * Finds the periods in which a set that had a ready majority lost it. A scale-up alone is not a loss: after scaling
 * from 1 to 5, for example, the set must first reach 3 ready members before it can lose its quorum. A single-member set
 * loses quorum whenever its member is not ready.
 */
export function quorumsOf(lines: readonly MemberLine[], wanted: ReadonlyMap<string, readonly Wanted[]>): Quorums {
  const [losses, never]: [QuorumLoss[], string[]] = [[], []];
  for (const [set, changes] of wanted) {
    const members = lines.filter((line) => line.set === set);
    const found = lossesOf(set, members, changes);
    losses.push(...found.losses);
    if (!found.ever && changes.some(({ replicas }) => replicas > 0)) never.push(set);
  }
  return { losses, never };
}

function lossesOf(
  set: string,
  members: readonly MemberLine[],
  changes: readonly Wanted[],
): { readonly losses: QuorumLoss[]; readonly ever: boolean } {
  const losses: QuorumLoss[] = [];
  const ofMembers = members.flatMap(({ intervals }) => intervals.flatMap(({ fromMs, toMs }) => [fromMs, toMs]));
  const endMs = Math.max(0, ...ofMembers);
  const moments = [...new Set([...ofMembers, ...changes.map(({ fromMs }) => fromMs)])]
    .filter((atMs) => atMs <= endMs)
    .sort((a, b) => a - b);
  let [had, ever] = [false, false];
  let before = -1;
  for (let i = 0; i + 1 < moments.length; i++) {
    const [fromMs, toMs] = [moments[i]!, moments[i + 1]!];
    const replicas = changes.findLast((change) => change.fromMs <= fromMs)?.replicas ?? 0;
    const quorum = replicas === 0 ? 0 : Math.floor(replicas / 2) + 1;
    const ready = members.filter(({ intervals }) =>
      intervals.some((one) => one.state === 'ready' && one.fromMs <= fromMs && one.toMs > fromMs),
    ).length;
    had = (had && quorum <= before) || ready >= quorum;
    before = quorum;
    ever ||= had && quorum > 0;
    if (!had || ready >= quorum) continue;
    const last = losses.at(-1);
    if (last !== undefined && last.toMs === fromMs && last.quorum === quorum) {
      losses[losses.length - 1] = { ...last, toMs, ready: Math.min(last.ready, ready) };
    } else losses.push({ set, fromMs, toMs, ready, quorum });
  }
  return { losses, ever };
}
