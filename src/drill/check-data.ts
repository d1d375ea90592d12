// Compares the writes that a drill recorded with the values that the database's members hold afterwards. As in Jepsen's
// set tests, each write adds a unique number, so a lost or duplicated write can be identified.
import { isAcknowledged, type Write } from './history.ts';

export interface Reading {
  readonly member: string;
  /** Members of one shard must hold the same values. */
  readonly shard: string;
  /**
   * Whether clients read from this member. If so, a value that is missing here counts as lost, even if another member
   * has the value.
   */
  readonly leads: boolean;
  /** Null if the member could not be read. */
  readonly values: readonly number[] | null;
  readonly error?: string;
}

/** The state that a drill carries from one data check to the next. */
export interface Established {
  /** Values that an earlier check found readable by clients, even if the write was never acknowledged. */
  readonly seen: ReadonlySet<number>;
  readonly lost: ReadonlySet<number>;
  /** The resurrected, duplicated and unexpected values that were already reported. No value is reported twice. */
  readonly reported: ReadonlySet<number>;
}

export const NOTHING_ESTABLISHED: Established = { seen: new Set(), lost: new Set(), reported: new Set() };

export interface Difference {
  readonly member: string;
  /** Values that this member lacks and another member of its shard holds. */
  readonly missing: readonly number[];
}

export interface DataCheck {
  /** Values that were acknowledged or read earlier, and are now gone. */
  readonly lost: readonly number[];
  /** Values that were refused or found lost earlier, and are now present. */
  readonly resurrected: readonly number[];
  readonly duplicated: readonly number[];
  /** Values that are present but were never written. */
  readonly unexpected: readonly number[];
  readonly differences: readonly Difference[];
  readonly unreadable: readonly { readonly member: string; readonly error: string }[];
}

const valuesOf = (readings: readonly Reading[]): Set<number> => new Set(readings.flatMap(({ values }) => values ?? []));
const ascending = (values: Iterable<number>): number[] => [...new Set(values)].sort((a, b) => a - b);

function shardsOf(readings: readonly Reading[]): readonly (readonly Reading[])[] {
  const names = new Set(readings.map(({ shard }) => shard));
  return [...names].map((name) => readings.filter(({ shard }) => shard === name));
}

/**
 * Returns the authoritative readings of a shard: those of its leaders or, if it has no leader, those of all members.
 */
function deciding(shard: readonly Reading[]): readonly Reading[] {
  const leaders = shard.filter(({ leads }) => leads);
  return leaders.length > 0 ? leaders : shard;
}

export function differencesOf(readings: readonly Reading[]): readonly Difference[] {
  return shardsOf(readings).flatMap((shard) => {
    const all = ascending(valuesOf(shard));
    return shard.flatMap(({ member, values }) => {
      const own = new Set(values);
      return values === null || own.size === all.length
        ? []
        : { member, missing: all.filter((each) => !own.has(each)) };
    });
  });
}

function repeatedIn({ values }: Reading): number[] {
  const met = new Set<number>();
  return (values ?? []).filter((value) => met.size === met.add(value).size);
}

/**
 * Checks the values that were read from the members. `readAtMs` is when the reading began. A write acknowledged after
 * that time is allowed to be missing. A value counts as lost only if all members that could serve it to clients were
 * readable.
 */
export function checkData(
  writes: readonly Write[],
  readings: readonly Reading[],
  readAtMs: number,
  before: Established,
): { readonly check: DataCheck; readonly established: Established } {
  const authorities = shardsOf(readings).flatMap(deciding);
  const readable = authorities.filter(({ values }) => values !== null);
  // Report losses only if every authoritative member was read. An unreadable member may be the leader of a shard that
  // no other member reports, and all values in that shard would then wrongly look lost.
  const isComplete = readable.length > 0 && readable.length === authorities.length;
  const [visible, anywhere] = [valuesOf(authorities), valuesOf(readings)];
  const byValue = new Map(writes.map((write) => [write.value, write]));

  const promised = writes.filter((write) => isAcknowledged(write) && write.endMs <= readAtMs).map(({ value }) => value);
  const isNewlyLost = (value: number): boolean => !visible.has(value) && !before.lost.has(value);
  const lost = isComplete ? ascending([...promised, ...before.seen].filter(isNewlyLost)) : [];

  const isRefused = (value: number): boolean => byValue.get(value)?.outcome === 'refused';
  const unreported = (values: readonly number[]) => ascending(values.filter((value) => !before.reported.has(value)));
  const resurrected = unreported([
    ...[...anywhere].filter(isRefused),
    ...[...visible].filter((value) => before.lost.has(value)),
  ]);
  const duplicated = unreported(readings.flatMap(repeatedIn));
  const unexpected = unreported([...anywhere].filter((value) => !byValue.has(value)));

  const unreadable = readings.flatMap(({ member, values, error = '' }) => (values === null ? { member, error } : []));
  if (readings.length === 0) unreadable.push({ member: 'any member', error: 'none holds data' });
  return {
    check: { lost, resurrected, duplicated, unexpected, differences: differencesOf(readings), unreadable },
    established: {
      seen: new Set([...before.seen, ...[...visible].filter((value) => byValue.has(value) && !isRefused(value))]),
      lost: new Set([...before.lost, ...lost]),
      reported: new Set([...before.reported, ...resurrected, ...duplicated, ...unexpected]),
    },
  };
}
