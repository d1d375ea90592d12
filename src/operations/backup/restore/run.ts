import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import type { Recorded } from '../../custody/created.ts';
import type { Journal } from '../../custody/journal.ts';
import type { LogTarget } from '../../databases/log/method.ts';
import type { LogSpan } from '../../databases/log/span.ts';
import type { MemberFacts } from '../../members/index.ts';
import type { Logins } from '../../workload/logins.ts';
import type { Omission } from '../../workload/survey.ts';
import type { Check } from '../proof/evidence.ts';
import type { StoredBackup } from '../stored.ts';
import type { Surroundings } from './beside.ts';
import type { RestoreState } from './state.ts';
import type { DatabaseTarget, Target } from './target.ts';

/** A user's query that checks the restored database. It must succeed, with a result that is not false, 0 or empty. */
export interface Query {
  readonly query: string;
  /** Default: `postgres` for PostgreSQL, 0 for Redis. */
  readonly database?: string | undefined;
}

export interface Staging {
  /** The ID that the new volumes share as a `VolumeSet`. It is part of their claims' temporary names. */
  readonly id: string;
  /** The new claims, with their final names. `stage` creates them under temporary names. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The volumeClaimTemplates that hold the database. */
  readonly templates: readonly string[];
  /**
   * The backup's ConfigMaps and Secrets that differ from the live objects. The loader pod uses temporary copies of the
   * backup's versions.
   */
  readonly configuration: readonly KubeObject[];
  readonly surroundings: Surroundings;
}

/** The state that the steps of one restore share. */
export interface Run extends Pick<Recorded, 'adaptPod'> {
  readonly context: Context;
  readonly stored: StoredBackup;
  /** The log pieces that are replayed on top of the backup. */
  readonly pieces: readonly StoredBackup[];
  readonly at: string | undefined;
  /** Set if the volumes are a standby's. They have got to `span`, which takes the place of the backup's. */
  readonly standby?: Pick<LogTarget, 'own' | 'pauses'> & { readonly span: LogSpan };
  readonly target: Target;
  /**
   * If the database cluster has several StatefulSets, this lists them all, as they were saved. Each StatefulSet is
   * restored by a separate run.
   */
  readonly cluster?: readonly StatefulSet[] | undefined;
  /** Whether this is a test that creates its own namespace. */
  readonly ownsNamespace: boolean;
  /** Set if the database goes on writing to its own archive, which ends in this term. */
  readonly archivedTerm?: number | undefined;
  readonly queries: readonly Query[];
  readonly verify: boolean;
  readonly patienceMs: number;
  readonly moverImage: string | undefined;
  readonly keyFile: string | undefined;
  /**
   * Set if this run undoes a failed in-place restore. The value says whether clients may have used the data from the
   * failed restore. `unused` data is replaced without being saved first.
   */
  readonly undoes?: 'used' | 'unused' | undefined;
  /** True if the earlier run that this one resumes has put the data into service, so clients may have used it since. */
  readonly hasServed: boolean;
  /** True if the data had already answered in the earlier run that this one resumes. */
  readonly hasAnswered: boolean;
  /** Set during an in-place restore, until the new volumes are filled. */
  readonly staging?: Staging | undefined;
  /** Whether a swap also backs the old volumes up to the store. */
  readonly savesKeptVolumes: boolean;
  /** True if the loaded data is converted to another major version, which gives the database a new ID. */
  readonly isConverted?: boolean;
  readonly journal: Journal<RestoreState>;
  /** Filled in by the steps. */
  readonly found: {
    checks: Check[];
    /** The workload that an overwrite has scaled to 0, and a handler for failures that leave its claims intact. */
    stopped?: { readonly scaled: StatefulSet | null; startAgain(why: string): (error: unknown) => Promise<never> };
    /** Those of the replaced database. */
    logins?: Logins | undefined;
    /** The claims that a swap has replaced had no volumes, or had lost them. */
    hasKeptNothing?: boolean;
    member?: string;
    received?: number | null;
    commit?: MemberFacts['commit'];
    bytesRead?: number;
    missing?: readonly Omission[];
  };
}

/** The restore of a database-native backup, as opposed to a backup that only copied volumes. */
export interface DatabaseRun extends Run {
  readonly target: DatabaseTarget;
}
