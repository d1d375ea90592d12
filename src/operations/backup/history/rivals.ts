// Several histories can share a namespace and name. Decides which one a restore takes, and which others it may mean.
import { parseTime } from '../../../base/time.ts';
import type { Backup } from '../format.ts';
import { newestBefore } from '../retention.ts';
import { byHistory } from './histories.ts';
import { originIn, sharingLineage } from './lineage.ts';
import { isLater, type Reach } from './windows.ts';

/** Its backups, newest first. */
type History = readonly Backup[];

/** The histories of one source, as a restore to `moment` sees them. Without a moment, it takes the latest data. */
export class Histories {
  readonly all: readonly History[];
  readonly #reaches: readonly Reach[];
  readonly #moment: string | undefined;
  readonly #withLineage: (backup: Backup) => Backup;

  constructor(backups: readonly Backup[], reaches: readonly Reach[], moment: string | undefined) {
    this.all = byHistory(backups, reaches);
    this.#reaches = reaches;
    this.#moment = moment;
    this.#withLineage = sharingLineage(backups);
  }

  having(holds: (backup: Backup) => boolean): History | undefined {
    return this.all.find((own) => own.some(holds));
  }

  /** The time of its latest data, in a backup or in the log. Backups from after the moment do not count. */
  endOf(own: History): number {
    const newest = this.#moment === undefined ? own[0] : newestBefore(own, this.#moment);
    const logged = this.#reaches.filter(({ base, from }) => own.includes(base) && !isLater(from, this.#moment));
    return Math.max(...[(newest ?? own.at(-1)!).status.holdsUntil, ...logged.map(({ until }) => until)].map(parseTime));
  }

  /** The one with the latest data. Those that have been in `cluster` come first. */
  latest(cluster: string | undefined): History | undefined {
    const latestOf = (some: readonly History[]): History | undefined =>
      some
        .filter((own) => this.#moment === undefined || newestBefore(own, this.#moment))
        .sort((a, b) => this.endOf(b) - this.endOf(a))[0];
    const isKnown = cluster !== undefined && this.having(({ spec }) => spec.cluster === cluster) !== undefined;
    const local = this.all.filter((own) => isKnown && own.some(({ spec }) => (spec.cluster ?? cluster) === cluster));
    return latestOf(local) ?? latestOf(this.all);
  }

  #restoredAt = (backup: Backup): string | undefined => this.#withLineage(backup).status.lineage?.restoredAt;

  #originOf = ([newest]: History): string => originIn(this.#withLineage(newest!), newest!.spec.uid);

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

  /**
   * The rivals that are the same database in another cluster, and ran at the same time as `own`. The store cannot tell a
   * rehearsal from a replacement whose source came back, so the latest data says nothing about which one clients used.
   */
  twinsOf(own: History): readonly History[] {
    const [newest] = own as [Backup];
    return this.rivalsOf(own).filter(
      (other) =>
        this.#originOf(other) === this.#originOf(own) &&
        other[0]!.spec.cluster !== newest.spec.cluster &&
        !(this.endOf(other) < parseTime(this.#restoredAt(newest))),
    );
  }
}
