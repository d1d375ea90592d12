// The commands that a mover pod runs on one volume.

import { parsedObject } from '../../../base/json.ts';
import { compact, FLUSH } from '../../databases/shell/script.ts';
import { lostAndFound, unreadableText } from '../../movers/lost-and-found.ts';
import type { Mover } from '../../movers/mover.ts';
import { VOLUMES } from '../../movers/mover-pod.ts';
import type { Omission } from '../../workload/survey.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import type { ResticSnapshot } from '../format.ts';
import { RETRIES_FULL_STORE, resticErrors, resticPattern } from '../stores/restic-output.ts';
import { fromStore } from '../stores/store.ts';
import type { WriteFile } from '../write.ts';
import resticScript from './restic.sh?raw' with { type: 'text' };
import tar from './tar.sh?raw' with { type: 'text' };

const tarScript = FLUSH + tar;

const script = (text: string, ...args: readonly string[]): readonly string[] => [
  'sh',
  '-c',
  compact(text),
  'sh',
  ...args,
];

const restic = (mover: Mover, ...args: readonly string[]): Promise<string> =>
  mover.text(script(resticScript, ...args)).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    const message = resticErrors(error.message);
    // A line that names a path in the mover is about its own scratch space or the claim, not about the repository.
    const remote = message.split('\n').filter((line) => !/[\s"]\/(mover|tmp|volumes)\//.test(line));
    throw new CommandFailed(`restic: ${message}`, { cause: fromStore(new Error(remote.join('\n'))) });
  });

/** Up to this capacity, a store's buffers are small even for a full volume, so measuring it is not worth the time. */
const UNMEASURED_BYTES = 100 * 2 ** 30;

/** Estimates the size of a volume's archive. An S3 store sizes its buffers by it. */
async function archiveBytes(mover: Mover, volume: string, capacity: number): Promise<number> {
  if (capacity <= UNMEASURED_BYTES) return capacity;
  const kibibytes = Number.parseInt(await mover.text(script(tarScript, 'used', volume)), 10);
  return Number.isNaN(kibibytes) ? capacity : kibibytes * 1024;
}

/**
 * Saves a volume as a tar archive. In the result, `hasChanged` is true if a file changed while tar was reading the
 * volume.
 */
export async function saveArchive(mover: Mover, volume: string, claim: string, write: WriteFile, capacity: number) {
  const archive = await write(`volume.${claim}.tar`, {
    member: mover,
    command: script(tarScript, 'save', volume),
    expectedBytes: await archiveBytes(mover, volume, capacity),
  });
  const [status, entries = 0, fileBytes] = (await mover.text(script(tarScript, 'saved', volume)))
    .trim()
    .split(/\s+/)
    .map(Number);
  return { archive, entries, ...(fileBytes !== undefined && { fileBytes }), hasChanged: status !== 0 };
}

/**
 * The command that unpacks a tar archive (`load`) or compares it with the volume (`compare`). `compare` fails if a file
 * differs in content, type, mode, owner, time or link.
 */
export const archiveCommand = (action: 'load' | 'compare', volume: string): readonly string[] =>
  script(tarScript, action, volume);

/** Checks that the mover can reach the repository, and records what the repository already holds. */
export const beginSnapshots = (mover: Mover): Promise<unknown> => restic(mover, 'begin');

/** Verifies the data that was added to the repository since `beginSnapshots`, by reading it all back. */
export const readNewPacks = (mover: Mover): Promise<unknown> => restic(mover, 'read-back');

/** Reads and checks all data of these snapshots. */
export const readWholeSnapshots = (mover: Mover, snapshots: readonly string[]): Promise<unknown> =>
  restic(mover, 'read-whole', ...snapshots);

/** Counts the blobs that are in `snapshots` but not in `base`. Returns null if they cannot be counted. */
export async function countBlobsBeyond(
  mover: Mover,
  base: readonly string[],
  snapshots: readonly string[],
): Promise<number | null> {
  const both = [...base, ...snapshots];
  const printed = await restic(mover, 'count', base.join(' '), both.join(' ')).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    return '';
  });
  const [all, old] = printed.split('\n').map((line) => parsedObject<Record<string, number>>(line));
  // restic skips a snapshot that it cannot load, and still exits with 0.
  if (all?.snapshots_count !== both.length || (old?.snapshots_count ?? 0) !== base.length) return null;
  return all.total_blob_count === undefined ? null : all.total_blob_count - (old?.total_blob_count ?? 0);
}

/** A new snapshot, and how many blobs restic uploaded for it. */
export interface Upload {
  readonly snapshot: string;
  readonly host: string;
  readonly blobs: number;
}

interface SnapshotOrder {
  /**
   * The host name that restic records in the snapshot. restic skips the files that have not changed since the last
   * snapshot with the same host name and paths.
   */
  readonly host: string;
  readonly tags: readonly string[];
  /** Each path starts with the name of a volume. */
  readonly paths: readonly string[];
  readonly excludedPaths: readonly string[];
  /** Patterns for file or directory names that are excluded at any depth. */
  readonly excludedNames?: readonly string[];
}

export async function saveSnapshot(
  mover: Mover,
  order: SnapshotOrder,
): Promise<ResticSnapshot & { entries: number; upload: Upload }> {
  const { host, tags, paths, excludedPaths, excludedNames = [] } = order;
  const patterns = [...excludedPaths.map((path) => resticPattern(`${VOLUMES}/${path}`)), ...excludedNames];
  const excludes = patterns.flatMap((pattern) => ['--exclude', pattern]);
  const printed = await restic(
    mover,
    'save',
    RETRIES_FULL_STORE,
    '--host',
    host,
    '--tag',
    tags.join(),
    ...excludes,
    '--',
    ...paths,
  );
  const summary = parsedObject<Record<string, number>>(printed.trim().split('\n').at(-1) ?? '') ?? {};
  const snapshot = String(summary.snapshot_id);
  if (!/^[0-9a-f]{8,64}$/.test(snapshot)) throw new Error('restic reported no snapshot');
  const count = (kind: string): number =>
    ['new', 'changed', 'unmodified'].reduce((sum, state) => sum + (summary[`${kind}_${state}`] ?? 0), 0);
  return {
    snapshot,
    addedBytes: summary.data_added_packed ?? summary.data_added ?? 0,
    fileBytes: summary.total_bytes_processed ?? 0,
    entries: count('files') + count('dirs'),
    upload: { snapshot, host, blobs: (summary.data_blobs ?? 0) + (summary.tree_blobs ?? 0) },
  };
}

/**
 * Restores a restic snapshot onto the mover's volumes. With `verify`, restic then reads the restored files, and
 * compares them with the snapshot.
 */
export const loadSnapshot = (mover: Mover, snapshot: string, volumes: readonly string[], verify: boolean) =>
  restic(mover, 'load', snapshot, verify ? '--verify' : '', ...volumes);

const BELOW_ROOT = 'cd "$1" && find . -mindepth 1 -maxdepth 1 ! -name lost+found';

export const isEmpty = async (mover: Mover, volume: string): Promise<boolean> =>
  (await mover.text(script(`${BELOW_ROOT} -print -quit`, `${VOLUMES}/${volume}`))) === '';

/** What a copy of a volume leaves out. lost+found belongs to its file system, and a restore may be unable to write there. */
export async function omissionsOf(mover: Mover, volume: string, claim: string): Promise<readonly Omission[]> {
  const found = await lostAndFound(mover, `${VOLUMES}/${volume}`);
  if (found === 'empty') return [];
  const hasFiles = `claim ${claim} has files in lost+found, which is not copied. Move them to another directory`;
  return [{ name: volume, reason: found === 'files' ? hasFiles : unreadableText(claim) }];
}
