import { posix } from 'node:path';
import { contextOf, failedTo, type OperationContext, OperationError } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { isWithin } from '../../workload/survey.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import type { Backup, SavedVolume } from '../format.ts';
import { whileReading } from '../retention/markers.ts';
import { extractInto, untar } from '../stores/local-files.ts';
import { ordinalIn } from './choose-volumes.ts';
import { type BackupChoice, findBackup } from './find.ts';

export interface ExtractOptions extends BackupChoice {
  /** The file or directory to extract: either its absolute path in the container, or `VOLUME/PATH`. */
  readonly path: string;
  /** A local directory that is empty or does not exist. The path is restored there under its base name. */
  readonly to: string;
  /** The member whose claim is read. Required if several members have `path`. */
  readonly member?: string | undefined;
}

export interface ExtractResult {
  /** The backup's address. */
  readonly path: string;
  readonly claim: string;
  /** The local file or directory. */
  readonly restored: string;
}

/** Finds the saved volume that contains a path, and the path relative to that volume. @throws OperationError */
function locate(backup: Backup, given: string, member?: string): { volume: SavedVolume; inner: string } {
  const { volumes = [], parts } = backup.status;
  if (parts !== undefined)
    throw new OperationError(
      `it is the backup of an application. Name one of its parts: ${listed(
        parts.map(({ name }) => name),
        10,
      )}`,
    );
  if (volumes.length === 0)
    throw new OperationError("it has only a database's own backup, and no claim whose files could be extracted");
  const path = posix.normalize(given).replace(/(?<=.)\/+$/, '');
  const wanted = member === undefined ? undefined : ordinalIn(backup, member);
  const candidates = volumes
    .filter(({ ordinal }) => wanted === undefined || (ordinal ?? wanted) === wanted)
    .flatMap((volume) =>
      [...volume.mounts, { path: volume.volume, subPath: '' }]
        .map((mount) => ({ ...mount, path: posix.normalize(mount.path).replace(/\/+$/, '') }))
        .filter((mount) => isWithin(path, mount.path))
        .map((mount) => ({
          volume,
          depth: mount.path.length,
          inner: posix.join('.', mount.subPath ?? '', path.slice(mount.path.length)),
        })),
    );
  const [first, ...others] = candidates.sort((a, b) => b.depth - a.depth);
  if (first === undefined) {
    const known = new Set(volumes.flatMap(({ volume, mounts }) => [...mounts.map((each) => each.path), volume]));
    throw new OperationError(`${given} is on no saved claim. A path must start with one of ${listed([...known], 10)}`);
  }
  if (others.some(({ volume, depth }) => depth === first.depth && volume !== first.volume))
    throw new OperationError(
      `several members have ${given}. Choose one, such as --member ${backup.spec.statefulSet}-${first.volume.ordinal}`,
    );
  return first;
}

/**
 * Restores one file or directory of a saved claim to this host. Needs no cluster.
 * @throws OperationError
 */
export async function extract(
  options: ExtractOptions,
  given: Omit<OperationContext, 'client'> = {},
): Promise<ExtractResult> {
  const context = contextOf(given as OperationContext);
  const { stored } = await findBackup(options);
  const { volume, inner } = locate(stored.backup, options.path, options.member);
  const { archive, restic, claim } = volume;
  context.report({ kind: 'step', step: 'extract', description: `extract ${options.path} from claim ${claim}` });
  const fill = async (directory: string, suffix = ''): Promise<string> => {
    if (archive === undefined) {
      const path = posix.join('/', volume.volume, inner + suffix);
      await stored.store.repository!.extract(restic!.snapshot, path, directory);
      return path;
    }
    // Read the archive once to verify its checksum, so that tar never gets a damaged archive.
    if (!stored.verified.has(archive.file))
      for await (const _ of withProgress(context, stored.stored(archive), archive.bytes));
    await untar(() => withProgress(context, stored.data(archive), archive.source.bytes), inner + suffix, directory);
    return inner + suffix;
  };
  const restored = await whileReading(context, stored, () =>
    extractInto(options.to, posix.basename(options.path), fill),
  ).catch(failedTo(context, `${options.path} could not be extracted`));
  return { path: stored.address, claim, restored };
}
