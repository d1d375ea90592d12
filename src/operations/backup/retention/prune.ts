import type { Backup } from '../format.ts';
import { ACCEPTED, type BackupStore } from '../stores/store.ts';
import {
  decideRetention,
  type RetentionPlan,
  type RetentionReason,
  type RetentionRules,
  suspensionOf,
} from './decide.ts';
import { candidateOf, readFacts } from './facts.ts';
import { MARKER_PREFIX } from './markers.ts';

export interface Pruned {
  readonly deleted: readonly string[];
  /** Outdated backups that were kept because they hold files that Perdure did not write. */
  readonly left: readonly string[];
  /** Backups that were kept because they have data that the new backup lacks. */
  readonly unreplaced: readonly string[];
  readonly deletedLogPieces: number;
  /** What was decided, and why. If a restore started meanwhile, only some of the planned deletions were made. */
  readonly retention: RetentionPlan;
}

/** Applies retention to the earlier backups of the same workload or application as this backup. */
export async function prune(
  store: BackupStore,
  taken: Backup,
  rules: RetentionRules,
  clusterTime: number | undefined,
): Promise<Pruned> {
  const facts = await readFacts(store, await candidateOf(store, taken), clusterTime);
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
  const removed = new Set<string>();
  for (const name of [...outdated, ...plan.leftovers, ...plan.logPieces]) {
    if (!(await mayDelete())) break;
    await store.remove(name, [...facts.listing.get(name)!, ...(plan.accepted.includes(name) ? [ACCEPTED] : [])]);
    removed.add(name);
  }
  if (removed.size > 0 && (await mayDelete())) await store.repository?.prune();
  const address = (name: string): string => store.address(name);
  return {
    deleted: outdated.filter((name) => removed.has(name)).map(address),
    left: named('ForeignFiles').map(address),
    unreplaced: named('Changed').map(address),
    deletedLogPieces: plan.logPieces.filter((name) => removed.has(name)).length,
    retention: { ...plan, ...(suspended && { suspended }) },
  };
}
