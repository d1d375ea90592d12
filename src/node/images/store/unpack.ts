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

/** The native program that works on the files of layers, and whether they may have owners. */
export interface Helper {
  readonly shim: string;
  readonly root: boolean;
}

interface Unpacked {
  /** Of the archive without compression: what an image's configuration calls the layer. */
  readonly digest: string;
  readonly files: number;
  readonly bytes: number;
  /** Folders that it has without a word about their owner and mode. */
  readonly implied: readonly string[];
  readonly owners: Owners;
}

/** Without root the files belong to one user, who is their root inside a namespace. */
const start = ({ shim, root }: Helper, step: Step) =>
  begin(shim, [...(root ? [] : [['unshare', 'U'] as const, ['map', 0, 0] as const]), step]);

/**
 * Writes the files of a layer below a folder that is there and empty, while its archive arrives. Throws Error for what is no
 * layer, or does not fit; what was written by then is for the caller to delete.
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

/** So many files are told of at once. */
const TOLD = 50_000;

/** Copies what of a layer is not root's into a folder, as its owners have it in containers without root. */
export async function giveToOwners(
  layer: string,
  folder: string,
  owners: Owners,
  helper: Helper,
  others: OtherUsers,
): Promise<void> {
  const files = [...filesOfOthers(layer, owners)];
  for (let at = 0; at < files.length; at += TOLD) {
    const words = files.slice(at, at + TOLD).flatMap(({ path, owner }) => [...ownerAmong(others, owner), path]);
    const { child, ended } = begin(helper.shim, [
      ...enterWithOthers(others, { uid: 0, gid: 0 }),
      ['give', layer, folder, words],
      ['sync', folder],
    ]);
    child.stdin.end();
    await ended;
  }
}

/** Resolves once what was written to the file system of a folder survives a power cut. */
export async function syncFolder(folder: string, helper: Helper): Promise<void> {
  const { child, ended } = start(helper, ['sync', folder]);
  child.stdin.end();
  await ended;
}

/** Files of other users and folders nobody may write to are no hindrance. */
export async function deleteTree(folder: string, helper: Helper): Promise<void> {
  if (await onFilesOfOthers(['delete', folder])) return;
  const { child, ended } = start(helper, ['delete', folder]);
  child.stdin.end();
  await ended;
}
