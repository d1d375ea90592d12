import type { KubeObject } from '../../../schema/object.ts';
import type { Description } from '../../databases/migration-driver.ts';
import type { WorkloadKind } from '../../workload/workload.ts';
import type { ChangeOptions, ChangeResult, Run } from '../change.ts';
import type { UpgradeOptions } from '../upgrade/options.ts';
import type { CopyOptions } from '../volumes/relocate.ts';
import type { Difference } from './compare.ts';
import type { Source } from './source.ts';

export interface MigrateOptions
  extends ChangeOptions,
    CopyOptions,
    Pick<UpgradeOptions, 'store' | 'keyFile' | 'withSecrets'> {
  /** Default: StatefulSet. */
  readonly kind?: WorkloadKind | undefined;
  /** The rendered new release, or plain manifests. Only the database and what it needs are applied. */
  readonly manifests?: readonly KubeObject[] | undefined;
  /**
   * With manifests that have several such databases, `sts/NAME` or `deploy/NAME`. Without manifests, `svc/NAME`: the
   * Service of a running, empty server that something else manages.
   */
  readonly to?: string | undefined;
  /** If false, the migration is not tried on a restored copy first. */
  readonly rehearsal?: boolean | undefined;
  /** Rehearses on a new backup, even if that of an earlier rehearsal is recent. */
  readonly newBackup?: boolean | undefined;
  /** Stops after the rehearsal, and returns the plan with its findings. */
  readonly rehearseOnly?: boolean | undefined;
}

export interface MigrateResult extends ChangeResult {
  /** Where the database is going, such as `sts/db` or `svc/db-rw`. */
  readonly to?: string | undefined;
  readonly backup?: string | undefined;
  /** The pause that the rehearsal predicts. */
  readonly expectedPauseSeconds?: number | undefined;
  /** How long the database was down, if this run did the whole cut-over. */
  readonly pauseSeconds?: number | undefined;
  /** The settings that have other values in the new server. */
  readonly differences: readonly Difference[];
}

export type MigrationRun = Run & { readonly options: MigrateOptions };

export interface Arrival {
  readonly pauseSeconds: number;
  /** The new server, with the data. */
  readonly description: Description;
  readonly notes: readonly string[];
}

/** One way to get the data to the new server: by copying its files, or by dump and load. */
export interface Method {
  readonly to: string;
  readonly step: string;
  readonly risks: readonly string[];
  /** Tries the migration on a restored copy in another namespace, and compares all its data. */
  rehearse(run: MigrationRun, copy: Source): Promise<Arrival>;
  run(run: MigrationRun): Promise<Arrival>;
}
