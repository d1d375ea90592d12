import { type MemberState, memberState } from '../../operations/base/facts/member-state.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';

export type { MemberState };

export interface Interval {
  /** Virtual milliseconds since the start. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly state: MemberState;
  readonly node: string;
  readonly image: string;
}

export interface MemberLine {
  /** `namespace/name` of the set. */
  readonly set: string;
  readonly ordinal: number;
  readonly intervals: readonly Interval[];
}

/** A member's display name, such as `web-2`. */
export const memberName = ({ set, ordinal }: Pick<MemberLine, 'set' | 'ordinal'>): string =>
  `${set.slice(set.indexOf('/') + 1)}-${ordinal}`;

type Seen = Pick<Interval, 'state' | 'node' | 'image'>;

interface OpenLine {
  readonly set: string;
  readonly ordinal: number;
  readonly intervals: Interval[];
  pod: KubeObject | null;
  now: Seen;
  sinceMs: number;
}

const ABSENT: Seen = { state: 'absent', node: '', image: '' };

/**
 * Tracks the state of every StatefulSet pod over time. The state depends on the Pod object and on whether the pod's
 * node is reachable.
 */
export class MemberLines {
  readonly #lines = new Map<string, OpenLine>();
  readonly #downNodes = new Set<string>();

  on(entry: JournalEntry): void {
    if (entry.kind !== 'write' || !entry.event.key.startsWith('core/pods/')) return;
    this.pod(entry.event.entry.value, entry.event.type === 'delete', entry.atMs);
  }

  /** Records a pod's state from `atMs` on. */
  pod(pod: KubeObject, gone: boolean, atMs: number): void {
    const owner = (pod.metadata.ownerReferences ?? []).find(({ controller }) => controller === true);
    const match = /^(.+)-(\d+)$/.exec(pod.metadata.name ?? '');
    if (owner?.kind !== 'StatefulSet' || match?.[1] !== owner.name) return;
    const set = `${pod.metadata.namespace}/${owner.name}`;
    const key = `${set}-${match[2]}`;
    const line = this.#lines.get(key) ?? {
      set,
      ordinal: Number(match[2]),
      intervals: [],
      pod: null,
      now: ABSENT,
      sinceMs: atMs,
    };
    this.#lines.set(key, line);
    line.pod = gone ? null : pod;
    this.#update(line, atMs);
  }

  /** Records that a node lost or regained power or network. */
  machine(node: string, away: boolean, atMs: number): void {
    if (away) this.#downNodes.add(node);
    else this.#downNodes.delete(node);
    for (const line of this.#lines.values()) if (line.pod?.spec?.nodeName === node) this.#update(line, atMs);
  }

  #update(line: OpenLine, atMs: number): void {
    const { now } = line;
    const seen = line.pod === null ? ABSENT : seenOf(line.pod, this.#downNodes);
    if (now.state === seen.state && now.node === seen.node && now.image === seen.image) return;
    if (atMs > line.sinceMs) line.intervals.push({ fromMs: line.sinceMs, toMs: atMs, ...now });
    line.now = seen;
    line.sinceMs = atMs;
  }

  /** All timelines clipped to a time range, sorted by set and ordinal. Times are relative to `originMs`. */
  lines(originMs: number, untilMs: number): readonly MemberLine[] {
    const clip = (atMs: number): number => Math.round(Math.min(Math.max(atMs, originMs), untilMs) - originMs);
    return [...this.#lines.values()]
      .map(({ set, ordinal, intervals, now, sinceMs }) => ({
        set,
        ordinal,
        intervals: [...intervals, { fromMs: sinceMs, toMs: untilMs, ...now }]
          .map((one) => ({ ...one, fromMs: clip(one.fromMs), toMs: clip(one.toMs) }))
          .filter(({ fromMs, toMs }) => toMs > fromMs),
      }))
      .sort((a, b) => (a.set === b.set ? a.ordinal - b.ordinal : a.set < b.set ? -1 : 1));
  }
}

function seenOf(pod: KubeObject, away: ReadonlySet<string>): Seen {
  const node = pod.spec?.nodeName ?? '';
  return { state: memberState(pod, away.has(node)), node, image: pod.spec?.containers?.[0]?.image ?? '' };
}
