// Each history has one writer. A recovery records in the store that it has taken over from its source, which then backs
// up no more and wins no restore. A record is never rewritten, and all of it is in its name, so one listing reads all.

import { parseTime, rfc3339 } from '../../../base/time.ts';
import { OperationError } from '../../base/context.ts';
import { unlessDenied } from '../access.ts';
import { backupsIn } from '../catalog.ts';
import type { Backup } from '../format.ts';
import type { SetOfLog } from '../log-pieces.ts';
import { byAge } from '../retention.ts';
import type { BackupStore, Listing } from '../stores/store.ts';

export interface Takeover {
  /** Orders the takeovers without a clock. */
  readonly generation: number;
  /** The UIDs of the workload that was replaced, and of the one that replaced it. */
  readonly from: string;
  readonly by: string;
  readonly time: string;
}

const prefixOf = (statefulSet: string): string => `takeover.${statefulSet}.`;
const REST = /^(\d+)\.from-([\w-]+)\.by-([\w-]+)\.at-(\d{1,11})$/;

/** The takeovers among the workloads with this name, oldest first. Write-only credentials see none. */
export async function takeoversIn(store: BackupStore, statefulSet: string): Promise<readonly Takeover[]> {
  const prefix = prefixOf(statefulSet);
  const listing = await store.list(prefix).catch(unlessDenied<Listing>(new Map()));
  // A view of the past has the records that were deleted since, but not the later ones.
  const later = (await store.present?.list(prefix)) ?? [];
  const all = [...new Map([...listing, ...later]).keys()].flatMap((name) => {
    const [, generation, from, by, seconds] = REST.exec(name.slice(prefix.length)) ?? [];
    return from && by ? { generation: Number(generation), from, by, time: rfc3339(Number(seconds) * 1000) } : [];
  });
  return settled(all);
}

/** The takeover by which this workload lost its history, unless it has taken it back. */
export function replacementOf(takeovers: readonly Takeover[], uid: string | undefined): Takeover | undefined {
  const last = takeovers.findLast(({ from, by }) => from === uid || by === uid);
  return last?.from === uid ? last : undefined;
}

/** These workloads, and all that took over from them or lost to them. One of those may have no backup yet. */
function withRelated(takeovers: readonly Takeover[], uids: readonly string[]): readonly string[] {
  const related = new Set(uids);
  for (const uid of related)
    for (const { from, by } of takeovers) if (from === uid || by === uid) related.add(from).add(by);
  return [...related];
}

const inOrder = (a: Takeover, b: Takeover): number =>
  a.generation - b.generation || parseTime(a.time) - parseTime(b.time) || Number(a.by > b.by) - Number(a.by < b.by);

/**
 * Recoveries that overlap do not see each other's records. Every reader puts them in the same order, and adds the
 * records that each heir would have written if it had come after the earlier ones.
 */
function settled(recorded: readonly Takeover[]): readonly Takeover[] {
  const sorted = recorded.toSorted(inOrder);
  const all: Takeover[] = [];
  for (const [index, takeover] of sorted.entries()) {
    all.push(takeover);
    const next = sorted[index + 1];
    const hasMoreRecords = next !== undefined && inOrder(takeover, next) === 0;
    if (hasMoreRecords) continue;
    const isRival = (uid: string): boolean => uid !== takeover.by && replacementOf(all, uid) === undefined;
    for (const from of withRelated(all, [takeover.by]).filter(isRival)) all.push({ ...takeover, from });
  }
  return all;
}

/** Makes `heir` the only writer among itself and the workloads of these backups. Repeating it writes nothing. */
export async function takeOver(
  store: BackupStore,
  { statefulSet, uid: by = '' }: SetOfLog,
  others: readonly Backup[],
  now: number,
): Promise<void> {
  const takeovers = await takeoversIn(store, statefulSet);
  const generation = (takeovers.at(-1)?.generation ?? 0) + 1;
  const isTakenBack = replacementOf(takeovers, by) !== undefined;
  for (const from of withRelated(takeovers, [by, ...others.flatMap(({ spec }) => spec.uid ?? [])])) {
    if (from === by || (!isTakenBack && replacementOf(takeovers, from) !== undefined)) continue;
    const draft = await store.begin(
      `${prefixOf(statefulSet)}${generation}.from-${from}.by-${by}.at-${Math.floor(now / 1000)}`,
    );
    await draft.finish('# Perdure reads the name of this entry to know which database may back up here.\n');
  }
}

/** Where a workload runs. */
interface Place {
  readonly namespace: string;
  readonly cluster: string | undefined;
}

/** The UID of the workload that last backed up from this place. */
async function lastWriterAt(
  store: BackupStore,
  statefulSet: string,
  { namespace, cluster }: Place,
): Promise<string | undefined> {
  const all = byAge((await backupsIn(store, statefulSet)).map(({ backup }) => backup));
  return all.find(({ metadata, spec }) => metadata.namespace === namespace && spec.cluster === cluster)?.spec.uid;
}

/**
 * A restore or reinstallation gives a replaced workload a new UID. With its `place`, it is still known to be replaced.
 * @throws OperationError if another database has taken over from this one
 */
export async function checkNotReplaced(
  store: BackupStore,
  { statefulSet, uid }: SetOfLog,
  place?: Place,
): Promise<void> {
  const takeovers = await takeoversIn(store, statefulSet);
  const isNew = takeovers.length > 0 && !takeovers.some(({ from, by }) => from === uid || by === uid);
  const takeover = replacementOf(
    takeovers,
    isNew && place?.cluster ? await lastWriterAt(store, statefulSet, place) : uid,
  );
  if (takeover !== undefined)
    throw new OperationError(
      `another database replaced this one in ${store.address('')} at ${takeover.time}. If your clients use the other, stop this one, after a backup to another store if it has writes that you need. If they use this one, run "perdure backup" on it once with --take-over`,
    );
}
