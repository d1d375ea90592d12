import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { enterWithOthers, type OtherUsers, ownerAmong } from '../../runtimes/process/other-users.ts';
import { onFilesOfOthers } from '../../runtimes/process/others-files.ts';
import type { Step } from '../../runtimes/process/steps.ts';
import { begin } from '../../runtimes/process/tasks.ts';
import { TarReader } from '../tar/reader.ts';
import { decompress } from './decompress.ts';
import { LAYER_LIMITS, type LayerLimits, LayerRecords } from './layer-records.ts';
import { filesOfOthers, type Owners } from './owners.ts';

/**
 * Describes the shim, the native helper program that writes and deletes layer files. `shim` is its path. `root` is
 * whether it runs as root, and so can set the files' owners.
 */
export interface Helper {
  readonly shim: string;
  readonly root: boolean;
}

interface Unpacked {
  /** The digest of the uncompressed archive, which the image configuration uses as the layer's ID. */
  readonly digest: string;
  readonly files: number;
  readonly bytes: number;
  /** The directories that have no entry in the archive. The layer specifies no owner or mode for them. */
  readonly implied: readonly string[];
  readonly owners: Owners;
}

/**
 * Starts the shim. If Perdure is not root, the shim runs as root of a new user namespace, so all files that it creates
 * belong to Perdure's user.
 */
const start = ({ shim, root }: Helper, step: Step) =>
  begin(shim, [...(root ? [] : [['unshare', 'U'] as const, ['map', 0, 0] as const]), step]);

/**
 * Streams a layer archive into an existing, empty directory. Throws if the archive is invalid or too large. The caller
 * must then delete what was written.
 */
export async function unpackLayer(
  source: AsyncIterable<Buffer>,
  folder: string,
  helper: Helper,
  limits: LayerLimits = LAYER_LIMITS,
): Promise<Unpacked> {
  const { child, ended } = start(helper, ['unpack', folder, helper.root ? 1 : 0]);
  const records = new LayerRecords(limits);
  const reader = new TarReader(records);
  const hash = createHash('sha256');
  const send = async (): Promise<void> => {
    let room = true;
    for (const part of records.take()) room = child.stdin.write(part);
    if (!room) await Promise.race([once(child.stdin, 'drain'), ended]);
  };
  try {
    for await (const chunk of decompress(source)) {
      hash.update(chunk);
      reader.push(chunk);
      await send();
    }
    if (!reader.complete) throw new Error('a layer is truncated');
    records.finish();
    await send();
    child.stdin.end();
    await ended;
  } catch (error) {
    child.kill('SIGKILL');
    await ended.catch(() => undefined);
    throw error;
  }
  return {
    digest: `sha256:${hash.digest('hex')}`,
    files: records.files,
    bytes: records.bytes,
    implied: records.implied,
    owners: records.owners,
  };
}

/** The number of files passed to one run of the shim. */
const FILES_PER_BATCH = 50_000;

/**
 * Copies the files that belong to non-root users from a layer into `folder`. The copies get subordinate IDs (subuid(5))
 * as their owners, so that a rootless container sees the owners that the image specifies.
 */
export async function giveToOwners(
  layer: string,
  folder: string,
  owners: Owners,
  helper: Helper,
  others: OtherUsers,
): Promise<void> {
  const files = [...filesOfOthers(layer, owners)];
  for (let at = 0; at < files.length; at += FILES_PER_BATCH) {
    const words = files
      .slice(at, at + FILES_PER_BATCH)
      .flatMap(({ path, owner }) => [...ownerAmong(others, owner), path]);
    const { child, ended } = begin(helper.shim, [
      ...enterWithOthers(others, { uid: 0, gid: 0 }),
      ['give', layer, folder, words],
      ['sync', folder],
    ]);
    child.stdin.end();
    await ended;
  }
}

/** Syncs the file system that contains the directory. */
export async function syncFolder(folder: string, helper: Helper): Promise<void> {
  const { child, ended } = start(helper, ['sync', folder]);
  child.stdin.end();
  await ended;
}

/** Deletes a tree, including files of other users and read-only directories. */
export async function deleteTree(folder: string, helper: Helper): Promise<void> {
  if (await onFilesOfOthers(['delete', folder])) return;
  const { child, ended } = start(helper, ['delete', folder]);
  child.stdin.end();
  await ended;
}
