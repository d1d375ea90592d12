import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { Acceptance } from '../../custody/risks.ts';
import type { LogPlace } from '../../databases/log/span.ts';
import type { MoverOptions } from '../../movers/mover.ts';
import { type BackupChoice, type FoundBackup, findBackup } from './find.ts';
import { MODES, type Mode } from './mode.ts';
import type { Query, Run } from './run.ts';
import type { TargetOptions } from './target.ts';

export interface RestoreOptions extends BackupChoice, TargetOptions, MoverOptions, Acceptance {
  /** Restores one member into a temporary namespace, checks it, and deletes it. */
  readonly test?: boolean | undefined;
  /** Like `test`, but in this existing namespace, which must have the label `perdure.dev/restore-test=true`. */
  readonly testIn?: string | undefined;
  /** First ships the rest of the source's log and measures the source there, so that the replay can be verified. */
  readonly measure?: boolean | undefined;
  /** If false, the manifests are those of the backup, and not the later ones in its log. */
  readonly logManifests?: boolean | undefined;
  readonly queries?: readonly Query[] | undefined;
  /**
   * If false, the restore neither compares the contents nor runs the database's verifiers. A restore test cannot turn
   * this off.
   */
  readonly verify?: boolean | undefined;
  /** Replaces the workload, and gives its claims new volumes. The old ones are kept until they are released. */
  readonly inPlace?: boolean | undefined;
  /** With `inPlace`: saves the existing volumes to the store and overwrites them, instead of filling new ones. */
  readonly overwrite?: boolean | undefined;
  /**
   * An in-place restore keeps the old volumes, and also backs them up to the store. Set this to false to skip that
   * backup. If the old volumes cannot be kept and have to be overwritten, they are backed up regardless.
   */
  readonly safetyCopy?: boolean | undefined;
  /** The caller creates a BackupSchedule afterwards, so the restore does not warn that there is none. */
  readonly scheduleFollows?: boolean | undefined;
}

/** The backup that was asked for, and where it goes. */
export interface Request extends FoundBackup {
  readonly options: RestoreOptions;
  /**
   * Present if this request restores one of several workloads (parts) in a backup. `peers` holds the Kubernetes objects
   * of all parts. `isFirst` marks the part that creates a restore test's temporary namespace.
   */
  readonly part?: { readonly peers: readonly KubeObject[]; readonly isFirst: boolean } & Pick<Run, 'cluster'>;
  /** The Secrets that the parts before this one provide. */
  readonly earlierSecrets?: readonly KubeObject[];
  readonly namespace: string;
  /** As the user chose it. The plan may exchange `swap` and `overwrite`, depending on what the cluster has. */
  readonly mode: Mode;
  readonly startedAt: string;
  readonly undoes?: Run['undoes'];
  /** With `undoes`, the journal of the restore that has failed. */
  readonly failed?: Run['journal'] | undefined;
  /** The end of the piece at which the replay stops. */
  readonly lastPiece?: LogPlace | undefined;
  /** True in a dry run if the real one would first ship the rest of the log. */
  readonly savesLog?: boolean;
}

/** @throws OperationError if the options contradict each other */
function modeOf(options: RestoreOptions): Mode {
  const { inPlace, overwrite } = options;
  const test = options.test === true || options.testIn !== undefined;
  if (test && options.verify === false) throw new OperationError('a restore test always verifies. Omit --no-verify');
  if (inPlace && (test || (options.storageClass ?? options.sizes) !== undefined))
    throw new OperationError(
      '--in-place keeps the class and size of the claims, so it cannot be combined with a test, --storage-class or --size',
    );
  if (!inPlace && (overwrite || options.safetyCopy === false))
    throw new OperationError('--overwrite and --no-safety-copy need --in-place');
  if (overwrite && options.safetyCopy === false)
    throw new OperationError('--overwrite needs a safety copy. Omit --no-safety-copy');
  if (inPlace) return overwrite ? MODES.overwrite : MODES.swap;
  return test ? MODES.test : MODES.create;
}

export const findFor = (context: Context, options: RestoreOptions, mode: Mode): Promise<FoundBackup> =>
  findBackup({ ...options, test: mode === MODES.test }, context);

export async function requestOf(context: Context, options: RestoreOptions): Promise<Request> {
  const { clock, random } = context;
  const startedAt = rfc3339Micro(clock.now());
  const mode = modeOf(options);
  if (options.measure && options.at !== undefined)
    throw new OperationError('--measure compares with the source as it is now, so it cannot be combined with --at');
  const found = await findFor(context, options, mode);
  const namespace = mode.ownsObjects
    ? (options.testIn ?? `restore-test-${nameSuffix(random, 8)}`)
    : (options.namespace ?? found.stored.backup.metadata.namespace);
  return { options, ...found, namespace, mode, startedAt };
}
