// What `perdure upgrade` needs to know about a database. changes/upgrade/ turns it into steps.
import type { MemberFacts } from '../base/member-facts.ts';
import type { Converter } from './converter.ts';
import type { Session } from './driver.ts';
import { compare } from './upgrade-paths.ts';

export interface UpgradeDriver {
  /** Why a release cannot read the files of another, apart from the release rules. */
  readonly whyUnreadable?: (from: Release, to: Release) => string | undefined;
  readonly prerequisites?: readonly Prerequisite[];
  /** What is left for the user to do after this upgrade. */
  readonly notes?: (hop: Hop) => readonly string[];
  readonly finalizer?: Finalizer;
  /** Required if the release rules have `convertsOffline`. */
  readonly converter?: Converter;
  readonly sortOrder?: SortOrder;
}

export interface Release {
  readonly image: string;
  readonly version: string;
}

/** An upgrade that has not begun. */
export interface Hop {
  readonly from: Release;
  readonly to: Release;
  /** The members of the whole database. `isOwn` marks those of the StatefulSet that is upgraded. */
  readonly members: readonly (Pick<MemberFacts, 'name' | 'id' | 'version'> & { readonly isOwn: boolean })[];
}

/** The IDs in custody/risks.ts that can override a database's objection to an upgrade. */
type UpgradeRisk =
  | 'locked-accounts'
  | 'partial-backup'
  | 'replication-progress'
  | 'unchecked-prerequisite'
  | 'unsupported-upgrade'
  | 'volatile-data';

export interface Objection {
  readonly why: string;
  /** Undefined if nothing overrides the objection. */
  readonly risk?: UpgradeRisk | undefined;
}

/** What a prerequisite may read. */
export interface Evidence {
  session(): Promise<Session>;
  /** The lines of the StatefulSet's ConfigMaps, variables and commands. */
  settings(): Promise<readonly string[]>;
}

/** A condition that the vendor sets for a rolling upgrade. It is checked while planning, and changes nothing. */
export interface Prerequisite extends Pick<Objection, 'risk'> {
  /** Completes "cannot check whether". */
  readonly question: string;
  applies(hop: Hop): boolean;
  /** Returns undefined if the condition is met, and rejects if that is unknown. */
  whyUnmet(hop: Hop, evidence: Evidence): Promise<string | undefined>;
}

interface Finalizer {
  readonly description: string;
  /**
   * True if this step must also run before an upgrade, on the old version. Otherwise the new version will not start.
   */
  readonly isPrerequisite?: boolean;
  /** Finalizes the upgrade to `series`. It is safe to run more than once. */
  run(session: Session, series: string): Promise<unknown>;
}

/** For a database whose indexes depend on how the image's libraries sort text. */
export interface SortOrder {
  /** Prints a line for each library that an index depends on. */
  readonly providers: readonly string[];
  /** A command that identifies an image's libraries. It needs no server. */
  libraries(series: string): readonly string[];
  whyOther(providers: readonly string[], before: string, after: string): string | undefined;
  /** Rebuilds those indexes on the primary. */
  readonly reindex: readonly string[];
}

/** The limits for a finalizer's commands. */
export const PATIENT = { timeoutMs: 3_600_000, maxBytes: 64 * 2 ** 20 };

/** Whether an upgrade goes from before `series` to that series or a later one. */
export const reaches = ({ from, to }: Hop, series: string): boolean =>
  compare(from.version, series) < 0 && compare(to.version, series) >= 0;

/** Every member must run at least the release `patch` before any goes to `series`. */
export const minimumPatch = (patch: string, series: string): Prerequisite => ({
  question: `all members run ${patch} or later`,
  risk: 'unsupported-upgrade',
  applies: (hop) => reaches(hop, series),
  async whyUnmet({ members }) {
    const older = members.find(({ version }) => version === null || compare(version, patch) < 0);
    if (older?.version === null) throw new Error(`${older.name} does not report its version`);
    return (
      older &&
      `${older.name} runs ${older.version}, but ${series} needs all members on ${patch} or later. Upgrade to that patch release first`
    );
  },
});
