import { ENTRY } from '../description.ts';
import type { Backup } from '../format.ts';
import { piecesIn } from '../log-pieces.ts';
import { checkStoredFiles } from '../stored.ts';
import { ACCEPTED, type BackupStore, isAddedLater } from '../stores/store.ts';
import {
  decideRetention,
  type RetentionFacts,
  type RetentionPlan,
  type RetentionReason,
  type RetentionRules,
  suspensionOf,
} from './decide.ts';
import { candidateOf, readFacts } from './facts.ts';
import { MARKER_PREFIX } from './markers.ts';
import { Removals } from './removals.ts';

export interface Pruned {
  readonly deleted: readonly string[];
  /** Outdated backups that were kept because they hold files that Perdure did not write. */
  readonly left: readonly string[];
  /** Backups that were kept because they have data that the new backup lacks. */
  readonly unreplaced: readonly string[];
  readonly deletedLogPieces: number;
  /** Outdated backups that the store does not yet allow to be deleted. The next run tries again. */
  readonly locked?: readonly string[];
  readonly lockedLogPieces?: number;
  /** What was decided, and why. If a restore started meanwhile, only some of the planned deletions were made. */
  readonly retention: RetentionPlan & {
    /** The store's error, if the credentials may not delete. */
    readonly denied?: string;
  };
}

/**
 * Retention finds a former workload's log only through its backups. If all of those are outdated, this returns the log's
 * last piece. In a bucket, they must stay for as long as it is locked.
 */
function lastPieceOnlyKnownBy(
  name: string,
  { taken, others, listing }: RetentionFacts,
  plan: RetentionPlan,
): string | undefined {
  const backups = [taken, ...others].map(({ backup }) => backup);
  const { spec } = backups.find(({ metadata }) => metadata.name === name)!;
  const isOutdated = ({ metadata }: Backup): boolean =>
    plan.backups.some((each) => each.name === metadata.name && each.reason === 'Outdated');
  if (!backups.filter((each) => each.spec.uid === spec.uid).every(isOutdated)) return undefined;
  const last = piecesIn(listing, spec).at(-1)?.name;
  return plan.logPieces.find((each) => each === last);
}

/** Deleted backups of which a file is left, because it was locked for longer than the others. */
const remnantsIn = ({ taken, listing }: RetentionFacts): readonly string[] =>
  [...listing].flatMap(([name, files]) =>
    ENTRY.exec(name)?.[1] === taken.backup.spec.statefulSet && files.length > 0 && files.every(isAddedLater)
      ? name
      : [],
  );

/** Reads all the data of the backup that retention counts from, because damage need not change a file's size. */
async function withDataRead(store: BackupStore, facts: RetentionFacts): Promise<RetentionFacts> {
  try {
    for (const each of facts.taken.workloads ?? []) await checkStoredFiles(store, each.metadata.name, each);
    return facts;
  } catch {
    // The plan then says that the backup is not known to be intact.
    return { ...facts, taken: { ...facts.taken, isWhole: false } };
  }
}

const deletesData = ({ backups, logPieces }: RetentionPlan): boolean =>
  logPieces.length > 0 || backups.some(({ reason }) => reason === 'Outdated');

/**
 * Applies retention to the earlier backups of the same workload or application as this backup. If that `existed` before
 * this command, its read-back is old, and it must prove itself again.
 */
export async function prune(
  store: BackupStore,
  taken: Backup,
  rules: RetentionRules,
  clusterTime: number | undefined,
  { existed = false } = {},
): Promise<Pruned> {
  const listed = await readFacts(store, await candidateOf(store, taken), clusterTime);
  const facts = existed && deletesData(decideRetention(listed, rules)) ? await withDataRead(store, listed) : listed;
  const plan = decideRetention(facts, rules);
  const named = (wanted: RetentionReason): string[] =>
    plan.backups.flatMap(({ name, reason }) => (reason === wanted ? name : []));
  let { suspended } = plan;
  const mayDelete = async (): Promise<boolean> => {
    suspended ??= suspensionOf({ ...facts, listing: await store.list(MARKER_PREFIX) });
    return suspended === undefined;
  };
  // Retention normally keeps backups that have data that newer backups lack. `--accept-change NAME` lifts that
  // protection from NAME and from earlier backups of the same data. Record this by adding an ACCEPTED file to each.
  // Mark NAME last. If the loop were interrupted after marking NAME, a rerun would skip the other backups.
  for (const name of plan.accepted.toReversed()) await store.replace(name, ACCEPTED, `${taken.metadata.name}\n`);
  const outdated = named('Outdated').reverse();
  const listing = new Map(facts.listing);
  for (const name of plan.accepted) listing.set(name, [...listing.get(name)!, ACCEPTED]);
  const removals = new Removals(store, listing, mayDelete);
  for (const name of outdated) {
    const lastPiece = store.asOf && lastPieceOnlyKnownBy(name, facts, plan);
    if (lastPiece !== undefined) await removals.entry(lastPiece);
    await removals.entry(name, lastPiece);
  }
  for (const name of [...plan.leftovers, ...remnantsIn(facts)])
    await removals.entry(
      name,
      outdated.find((each) => name.startsWith(`${each}.`)),
    );
  await removals.logPieces(plan.logPieces);
  const { removed, kept, denied } = removals;
  const [locked, lockedLogPieces] = [
    outdated.filter((name) => kept.has(name)),
    plan.logPieces.filter((name) => kept.has(name)).length,
  ];
  if (removed.size > 0 && (await mayDelete())) await store.repository?.prune();
  const address = (name: string): string => store.address(name);
  return {
    deleted: outdated.filter((name) => removed.has(name)).map(address),
    left: named('ForeignFiles').map(address),
    unreplaced: named('Changed').map(address),
    deletedLogPieces: plan.logPieces.filter((name) => removed.has(name)).length,
    ...(locked.length + lockedLogPieces > 0 && { locked: locked.map(address), lockedLogPieces }),
    retention: { ...plan, ...(denied && { denied }), ...(suspended && { suspended }) },
  };
}
