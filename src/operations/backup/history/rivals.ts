// Several histories can share a namespace and name. Decides which one a restore takes, and which others it may mean.

import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { Backup } from '../format.ts';
import { lastBeforeLoss } from '../restore/after-loss.ts';
import { newestBefore } from '../retention.ts';
import type { BackupStore } from '../stores/store.ts';
import { byHistory, historyIdOf, RECENT_PIECES, readReaches } from './histories.ts';
import { originIn, sharingLineage } from './lineage.ts';
import type { Takeover } from './takeovers.ts';
import { replacementOf, takeoversIn } from './takeovers.ts';
import { isLater, type Reach } from './windows.ts';

/** Its backups, newest first. */
export type History = readonly Backup[];

export const isIn = (cluster: string | undefined, [newest]: History): boolean =>
  cluster !== undefined && newest!.spec.cluster === cluster;

/** The histories of one source, as a restore to `moment` sees them. Without a moment, it takes the latest data. */
export class Histories {
  readonly all: readonly History[];
  readonly reaches: readonly Reach[];
  readonly takeovers: readonly Takeover[];
  readonly #moment: string | undefined;
  readonly #withLineage: (backup: Backup) => Backup;

  constructor(
    backups: readonly Backup[],
    reaches: readonly Reach[],
    takeovers: readonly Takeover[],
    moment: string | undefined,
  ) {
    this.all = byHistory(backups, reaches);
    this.reaches = reaches;
    this.takeovers = takeovers;
    this.#moment = moment;
    this.#withLineage = sharingLineage(backups);
  }

  having(holds: (backup: Backup) => boolean): History | undefined {
    return this.all.find((own) => own.some(holds));
  }

  /** The time of its latest data, in a backup or in the log. Backups from after the moment do not count. */
  endOf(own: History): number {
    const newest = this.#moment === undefined ? own[0] : newestBefore(own, this.#moment);
    const logged = this.reaches.filter(({ base, from }) => own.includes(base) && !isLater(from, this.#moment));
    return Math.max(...[(newest ?? own.at(-1)!).status.holdsUntil, ...logged.map(({ until }) => until)].map(parseTime));
  }

  /** The takeover by which it had lost its place at the moment. */
  replacementOf([newest]: History): Takeover | undefined {
    const takeover = replacementOf(this.takeovers, newest!.spec.uid);
    return isLater(takeover?.time, this.#moment) ? undefined : takeover;
  }

  /** Those that no other database has taken over from. */
  get standing(): readonly History[] {
    return this.all.filter((own) => this.replacementOf(own) === undefined);
  }

  /** The one with the latest data. Those that have been in `cluster` come first. */
  latest(cluster: string | undefined, among: readonly History[] = this.all): History | undefined {
    const latestOf = (some: readonly History[]): History | undefined =>
      some
        .filter((own) => this.#moment === undefined || newestBefore(own, this.#moment))
        .sort((a, b) => this.endOf(b) - this.endOf(a))[0];
    const isKnown = cluster !== undefined && this.having(({ spec }) => spec.cluster === cluster) !== undefined;
    const local = among.filter((own) => isKnown && own.some(({ spec }) => (spec.cluster ?? cluster) === cluster));
    return latestOf(local) ?? latestOf(among);
  }

  #restoredAt = (backup: Backup): string | undefined => this.#withLineage(backup).status.lineage?.restoredAt;

  originOf = ([newest]: History): string => originIn(this.#withLineage(newest!), newest!.spec.uid);

  /** The other histories that the user may mean. One that ended before `own` began, in its cluster, is not among them. */
  rivalsOf(own: History): readonly History[] {
    const { cluster } = own[0]!.spec;
    const hasBegun = (oldest: Backup): boolean =>
      !isLater(this.#restoredAt(oldest) ?? oldest.status.holdsUntil, this.#moment);
    const isRival = (other: History): boolean =>
      this.endOf(other) > parseTime(own.at(-1)!.status.holdsUntil) ||
      other.some(({ spec }) => (spec.cluster ?? cluster) !== cluster);
    return this.all.filter((other) => other !== own && hasBegun(other.at(-1)!) && isRival(other));
  }

  /** The histories that go back to the same database, including this one. */
  relativesOf(own: History): readonly History[] {
    return this.all.filter((other) => this.originOf(other) === this.originOf(own));
  }

  /**
   * The backups whose workloads, and their heirs, `saved` takes over from. Kept volumes that return to service have no
   * lineage, so a workload also continues those that were replaced in its cluster.
   */
  predecessorsOf(saved: Backup): readonly Backup[] {
    const wasReplacedHere = (own: History): boolean => isIn(saved.spec.cluster, own) && !this.standing.includes(own);
    return [...this.relativesOf([saved]), ...this.all.filter(wasReplacedHere)].flat();
  }

  /**
   * The rivals in other clusters, except for the database that `own` was restored from after its end. Without a takeover,
   * the store cannot tell a rehearsal from a replacement, so the latest data says nothing about which one clients used.
   */
  remoteRivalsOf(own: History): readonly History[] {
    const [newest] = own as [Backup];
    const isSource = (other: History): boolean =>
      this.originOf(other) === this.originOf(own) && this.endOf(other) < parseTime(this.#restoredAt(newest));
    return this.rivalsOf(own).filter((other) => other[0]!.spec.cluster !== newest.spec.cluster && !isSource(other));
  }

  /** Whether `own` looks like the empty database that a new installation, as by GitOps, puts in the place of `lost`. */
  isStandIn(own: History, lost: History): boolean {
    const isYounger = isLater(own.at(-1)!.status.holdsUntil, lost.at(-1)!.status.holdsUntil);
    // A safety copy has files, and no count of rows.
    const counted = (each: History): Backup => each.find(({ spec }) => spec.method === undefined) ?? each[0]!;
    const isSmaller = lastBeforeLoss(counted(own), [counted(lost)], []) !== undefined;
    return this.originOf(own) !== this.originOf(lost) && isYounger && isSmaller;
  }

  /** One line for each, with the option that chooses it. */
  choices(some: readonly History[]): string {
    const lineOf = (own: History): string => {
      const total = own.find(({ status }) => status.contents?.total !== undefined)?.status.contents?.total;
      const takeover = this.replacementOf(own);
      const facts = [
        `newest backup ${own[0]!.metadata.name}`,
        ...(total === undefined ? [] : [`${total} rows or keys without its log`]),
        `data until ${rfc3339(this.endOf(own))}`,
        ...(takeover === undefined ? [] : [`replaced at ${takeover.time}`]),
      ];
      return `  --history ${historyIdOf(own[0]!)}  ${facts.join(', ')}`;
    };
    return some.map(lineOf).join('\n');
  }
}

/** @param backups those of one source. The log of a single backup is read only if that was replaced. */
export async function readHistories(
  store: BackupStore,
  backups: readonly Backup[],
  moment?: string,
): Promise<Histories> {
  const takeovers = backups.length === 0 ? [] : await takeoversIn(store, backups[0]!.spec.statefulSet);
  const reaches = backups.length + takeovers.length > 1 ? await readReaches(store, backups, RECENT_PIECES) : [];
  return new Histories(backups, reaches, takeovers, moment);
}
