// Chooses the backup that a restore starts from, by its source and a time.

import { parseTime } from '../../base/time.ts';
import { OperationError } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { backupsIn, readBackups } from './catalog.ts';
import { describedIn } from './description.ts';
import type { Backup } from './format.ts';
import type { Restoring } from './history/choose.ts';
import { chooseHistory } from './history/choose.ts';
import { hasSameSource, historyIdOf, isUsable, kindOf } from './history/histories.ts';
import { Histories, readHistories } from './history/rivals.ts';
import { successorsOf } from './history/successors.ts';
import { isLater, type Reach } from './history/windows.ts';
import { recoverableFrom } from './old-formats.ts';
import { byAge, newestBefore } from './retention.ts';
import type { BackupStore } from './stores/store.ts';
import { ACCEPTED } from './stores/store.ts';

export interface SourceChoice {
  /** The namespace that the backup came from. Default: the only one in the store, or else the target namespace. */
  readonly sourceNamespace?: string | undefined;
  /** Needed only if the store has backups of both a workload and an application with this name. */
  readonly sourceKind?: 'workload' | 'application' | undefined;
  /** The ID of a history, if several workloads have had this namespace and name. Default: see docs/restore.md. */
  readonly history?: string | undefined;
  /** Internal: the UID of the workload that a recovery replaces. Its own backups are not meant. */
  readonly replacing?: string | undefined;
  /** A test does not pass over a backup that is damaged or has failed a test. */
  readonly test?: boolean | undefined;
  /** The namespace to restore into. Default: the namespace that the backup came from. */
  readonly namespace?: string | undefined;
}

/** Of the backups with one name, those of the chosen source. A text says what the store has instead. */
function ofSource(namesakes: readonly Backup[], name: string, choice: SourceChoice): readonly Backup[] | string {
  const { sourceNamespace, sourceKind, namespace } = choice;
  const ofKind = namesakes.filter((each) => kindOf(each) === (sourceKind ?? kindOf(each)));
  if (ofKind.length === 0) return `no backup of any ${sourceKind} named ${name}`;
  const namespaces = [...new Set(ofKind.map(({ metadata }) => metadata.namespace))];
  const wanted = sourceNamespace ?? (namespaces.length === 1 ? namespaces[0] : namespace);
  const found = ofKind.filter(({ metadata }) => metadata.namespace === wanted);
  const sources = namespaces.map((each) => `${each}/${name}`).join(' and ');
  if (found.length === 0)
    return sourceNamespace === undefined
      ? `backups of ${sources}. Choose with --source-namespace`
      : `no backup of ${sourceNamespace}/${name}, only of ${sources}`;
  return found.every((each) => hasSameSource(each, found[0]!))
    ? found
    : `backups of both an application and a workload named ${name}. Choose with --source-kind`;
}

/** Identifies the cluster that is being restored to, from one of its namespaces. */
type ClusterOf = (namespace: string) => Promise<string | undefined>;

const newestOf = (backups: readonly Backup[], moment: string | undefined): Backup | undefined =>
  moment === undefined ? backups[0] : newestBefore(backups, moment);

/** The history that was asked for, or else the only one that can be meant. A test takes this cluster's in any case. */
async function historyFor(
  histories: Histories,
  { history: id, test, replacing }: SourceChoice,
  clusterOf: ClusterOf,
  restoring: Pick<Restoring, 'isLatest' | 'accepted'>,
): Promise<readonly Backup[]> {
  const { all } = histories;
  if (id !== undefined) {
    const named = histories.having((each) => historyIdOf(each) === id);
    if (named !== undefined) return named;
    throw new OperationError(`there is no history ${id}, only ${listed(all.map((own) => historyIdOf(own[0]!)))}`);
  }
  const { metadata, spec } = all[0]![0]!;
  const cluster = all.length > 1 ? await clusterOf(metadata.namespace) : undefined;
  const choice = chooseHistory(histories, { ...restoring, cluster, replacing });
  const latest = histories.latest(cluster);
  const isLocal = cluster !== undefined && latest?.[0]?.spec.cluster === cluster;
  if (test && latest !== undefined && (isLocal || 'doubt' in choice)) return latest;
  if ('history' in choice) return choice.history ?? byAge(all.flat());
  throw new OperationError(
    `${metadata.namespace}/${spec.statefulSet} ${choice.doubt}. Choose the history to restore:\n${histories.choices(choice.among)}`,
  );
}

/**
 * Returns the newest backup, unless it does not reach the time and an older one does. It may be damaged, or be of a
 * kind that no log continues, such as a copy of the volumes.
 */
async function baseFor(
  isGood: (base: Backup) => Promise<boolean>,
  backups: readonly Backup[],
  reaches: readonly Reach[],
  moment?: string,
) {
  const newest = newestOf(backups, moment);
  // An older backup must at least reach the data of the newest.
  const wanted = moment ?? (newest && recoverableFrom(newest));
  const own = backups.flatMap((backup) =>
    reaches.filter(({ base, from }) => base === backup && !isLater(from, wanted)),
  );
  const furthest = Math.max(parseTime(wanted), ...(moment ? [] : own.map(({ until }) => parseTime(until))));
  for (const { base, until } of own) if (parseTime(until) >= furthest && (await isGood(base))) return base;
  return newest;
}

/** The name of `found`, or of a later backup that its database has under the name that a migration gave it. */
async function newestAfterMigration(
  store: BackupStore,
  found: Backup,
  moment: string | undefined,
  choice: SourceChoice,
  clusterOf: ClusterOf,
): Promise<string> {
  const { name, namespace } = found.metadata;
  const isLaterHere = (backup: Backup): boolean =>
    backup.metadata.namespace === namespace &&
    isLater(backup.status.holdsUntil, found.status.holdsUntil) &&
    (moment === undefined || !isLater(recoverableFrom(backup), moment));
  for (const successor of await successorsOf(store, found))
    if ((await backupsIn(store, successor)).some(({ backup }) => isLaterHere(backup)))
      return nameOf(store, successor, moment, { ...choice, sourceNamespace: namespace }, clusterOf);
  return name;
}

/**
 * Resolves `given` to a backup name. `given` names either a backup or a workload. For a workload, the newest backup is
 * chosen.
 * @param moment rules out backups that may contain writes made after this time (RFC 3339, UTC)
 */
export async function nameOf(
  store: BackupStore,
  given: string,
  moment?: string,
  choice: SourceChoice = {},
  clusterOf: ClusterOf = async () => undefined,
): Promise<string> {
  const listing = await store.list(given);
  const isNamed = listing.has(given);
  if (isNamed && (moment ?? choice.sourceNamespace ?? choice.sourceKind ?? choice.history) === undefined) return given;
  const namesakes = isNamed
    ? [await describedIn(store, given)]
    : (await readBackups(store, listing, given)).found.map(({ backup }) => backup);
  if (namesakes.length === 0) return given;
  const backups = ofSource(byAge(namesakes), given, choice);
  if (typeof backups === 'string') throw new OperationError(`${store.address('')} has ${backups}`);
  const histories = isNamed ? new Histories(backups, [], [], moment) : await readHistories(store, backups, moment);
  const { reaches } = histories;
  const accepted = [...listing].flatMap(([name, files]) => (files.includes(ACCEPTED) ? name : []));
  const history = await historyFor(histories, choice, clusterOf, { isLatest: moment === undefined, accepted });
  const isGood = async (base: Backup): Promise<boolean> => choice.test === true || isUsable(store, base);
  const found = await baseFor(isGood, history, reaches, moment);
  const followsMigration = !isNamed && !choice.test && choice.history === undefined;
  if (found !== undefined && followsMigration) return newestAfterMigration(store, found, moment, choice, clusterOf);
  if (found !== undefined) return isNamed ? given : found.metadata.name;
  const oldest = history.at(-1)!;
  throw new OperationError(
    isNamed
      ? `${store.address(given)} has data from after ${moment}. Omit the time from its name, or omit --at.`
      : `${store.address('')} has no backup of ${given} from before ${moment}: the oldest is ${oldest.metadata.name}, with data until ${recoverableFrom(oldest)}.`,
  );
}
