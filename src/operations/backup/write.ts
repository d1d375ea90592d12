import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { allOf } from '../../base/promises.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, unlessCancelled } from '../base/context.ts';
import { Digest, digestOf } from '../workload/transfer/digest.ts';
import { type Compression, supports, ZSTD } from '../workload/transfer/filters.ts';
import type { Member, Values } from '../workload/transfer/member.ts';
import { withProgress } from '../workload/transfer/progress.ts';
import { type Measured, mismatch } from '../workload/transfer/receipt.ts';
import { encrypt } from './age/encrypt.ts';
import { compressed } from './compression.ts';
import { Helpers } from './direct/helpers.ts';
import { saveDirectly } from './direct/save.ts';
import { formatDocuments } from './documents.ts';
import { type Backup, type StoredFile, withoutObjects } from './format.ts';
import { keyIdsOf } from './history/keys.ts';
import { storedForm } from './secret-outlines.ts';
import { AccessDenied, type BackupStore, type Draft, fromStore } from './stores/store.ts';

/** Where a backup goes, and in which form. */
export interface Destination {
  readonly store: BackupStore;
  /** The public keys to encrypt for, or null if the backup is not encrypted. */
  readonly recipients: readonly Buffer[] | null;
  readonly compression?: Compression | undefined;
  /** True if `compression` fell back to gzip because this version of Node.js cannot write zstd. */
  readonly prefersZstd?: boolean;
}

/** A restic repository encrypts by itself. */
export const encrypts = ({ store, recipients }: Destination): boolean =>
  recipients !== null || store.repository !== undefined;

export interface FileSource {
  readonly member: Member | Pick<Member, 'run' | 'text'>;
  readonly command: readonly string[];
  readonly values?: Values;
  readonly onMessages?: (text: string) => void;
  readonly expectedBytes?: number | undefined;
}

/**
 * Wraps a local stream as a `FileSource`, so that it can be stored like a command's output. There is no container to
 * compress it, so any compression happens in this process.
 */
export function streamSource(content: AsyncIterable<Buffer>): FileSource {
  const run: Member['run'] = async (_command, _values, streams) => {
    const digest = new Digest();
    await pipeline(digest.through(content), streams!.output!, { end: false });
    return { ...digest.result(), lines: 0 };
  };
  return { member: { run, text: async () => '' }, command: [] };
}

/** Stores what a command prints as one file of a backup. */
export type WriteFile = (file: string, from: FileSource) => Promise<StoredFile>;

/** Lets the caller start a backup's final tasks early, while data is still being copied. */
interface Ahead {
  /** Reads back the files that have been written so far. */
  readBack(): void;
  /**
   * Starts storing the manifests early if the store is a restic repository, where each write is slow to start. For
   * other stores, it does nothing.
   */
  manifests(manifests: readonly KubeObject[]): void;
}

/** Writes the data of a backup, and describes it. */
type Fill = (
  write: WriteFile,
  ahead: Ahead,
) => Promise<{ readonly backup: Backup; readonly manifests: readonly KubeObject[] }>;

type Writer = Pick<Context, 'signal' | 'report' | 'warn'>;

/** Reads a file back and compares it. Returns false for a write-only store. @throws Error if the content differs */
async function readBack(context: Writer, draft: Draft, file: string, written: Measured): Promise<boolean> {
  let found: Measured;
  try {
    found = await unlessCancelled(
      context.signal,
      draft.digest?.(file) ?? digestOf(withProgress(context, draft.read(file), written.bytes)),
    );
  } catch (error) {
    if (!(error instanceof AccessDenied)) throw error;
    context.warn(
      'next-step',
      `the backup could not be read back, so retention does not count it until a test passes: ${error.message}`,
    );
    return false;
  }
  const wrong = mismatch(written, found);
  if (wrong !== null) throw new Error(`the store does not hold ${file} as it was written: ${wrong}`);
  return true;
}

const storeFailed = (error: Error): Promise<never> => Promise.reject(fromStore(error));

/** Writes a file, and tells the store's failures from those of the content, which a store passes on as its own. */
async function writeTo(draft: Draft, file: string, content: AsyncIterable<Buffer>, expectedBytes?: number) {
  let isReading = false;
  let hasSourceFailed = false;
  async function* observed(): AsyncGenerator<Buffer> {
    try {
      isReading = true;
      for await (const chunk of content) {
        isReading = false;
        yield chunk;
        isReading = true;
      }
    } catch (error) {
      // A store's own error can be thrown into this generator, but only at the `yield`.
      hasSourceFailed = isReading;
      throw error;
    }
  }
  await draft.write(file, observed(), expectedBytes).catch((error: Error) => {
    throw hasSourceFailed ? error : fromStore(error);
  });
}

/** Stores a backup and reads it back. A failure leaves nothing that looks like a backup. */
export async function writeBackup(
  context: Context,
  destination: Destination,
  name: string,
  fill: Fill,
): Promise<Backup> {
  const { store, recipients } = destination;
  let { compression, prefersZstd } = destination;
  const settleCompression = (hasZstd: boolean): Compression | undefined => {
    if (prefersZstd && hasZstd) compression = 'zstd';
    prefersZstd = false;
    return compression;
  };
  const fileOf = (file: string): string => (recipients === null ? file : `${file}.age`);
  const draft = await store.begin(name).catch(storeFailed);
  const put = async (file: string, plain: AsyncIterable<Buffer>, expectedBytes?: number): Promise<Measured> => {
    const digest = new Digest();
    const stored = recipients === null ? plain : encrypt(plain, recipients);
    await writeTo(draft, fileOf(file), digest.through(stored), expectedBytes);
    return digest.result();
  };
  const files: StoredFile[] = [];
  const relay: WriteFile = async (file, { member, command, values, expectedBytes, onMessages }) => {
    settleCompression(false);
    const filter = compression === 'zstd' && (await supports(member, compression)) ? ZSTD : undefined;
    const remaining = filter === undefined ? compression : undefined;
    const output = new PassThrough();
    const writing = pipeline(output, (data) =>
      put(file, compressed(withProgress(context, data), remaining), expectedBytes),
    );
    const saving = member.run(command, values, { output, filter, onMessages }).then(
      ({ bytes, sha256, wire }) => {
        output.end();
        return { source: { bytes, sha256 }, wire };
      },
      (error: Error) => {
        output.destroy(error);
        throw error;
      },
    );
    // The command and the write to the store must both end before the draft is discarded. Whichever fails first makes
    // the other fail with the same error.
    const [written, { source, wire }] = await allOf([writing, saving]);
    const changed = remaining !== undefined || recipients !== null ? null : mismatch(wire ?? source, written);
    if (changed !== null) throw new Error(`the transfer was damaged: ${changed}`);
    files.push({ file, ...written, source });
    return files.at(-1)!;
  };
  const helpers = new Helpers(context);
  const direct = { helpers, store, name, draft, recipients, compression: settleCompression };
  const write: WriteFile = async (file, from) => {
    const { member } = from;
    const saved = 'place' in member ? await saveDirectly(context, direct, fileOf(file), { ...from, member }) : null;
    if (saved === null) return relay(file, from);
    const { isProved, ...written } = saved;
    if (!isProved) files.push({ file, ...written });
    return { file, ...written };
  };
  const stop = new AbortController();
  const quietly = { ...context, signal: AbortSignal.any([context.signal, stop.signal]), report: () => {} };
  let isShown = false;
  const reading: Writer = { ...quietly, report: (progress) => void (isShown && context.report(progress)) };
  let allRead = Promise.resolve(true);
  const readFiles = (): Promise<boolean> => {
    for (const each of files.splice(0))
      allRead = allRead.then((isRead) => isRead && readBack(reading, draft, fileOf(each.file), each));
    return allRead;
  };
  const storeManifests = async (manifests: readonly KubeObject[], isRead: boolean, sealed?: Backup) => {
    const documents = [...(sealed ? [sealed] : []), ...storedForm(manifests, encrypts(destination))];
    // Write a newline if there are no manifests, because restic cannot store an empty file.
    const stored = await put('manifests.yaml', Readable.from([Buffer.from(formatDocuments(documents) || '\n')]));
    if (isRead) await readBack(quietly, draft, fileOf('manifests.yaml'), stored);
    return stored;
  };
  let early: Promise<Measured> | undefined;
  // These only start work early. Its errors are thrown where it is awaited.
  const ahead: Ahead = {
    readBack: () => void readFiles().catch(() => {}),
    manifests(manifests) {
      if (store.repository === undefined || recipients !== null) return;
      early = storeManifests(manifests, true);
      early.catch(() => {});
    },
  };
  try {
    const { backup: described, manifests } = await fill(write, ahead).finally(() => helpers.stop());

    context.report({ kind: 'step', step: 'read-back', description: 'read it back from the store' });
    isShown = true;
    const isRead = (described.status.readBack ?? true) && (await readFiles());
    const form = {
      ...(compression && { compression }),
      ...(recipients !== null && { encryption: 'age' as const, keyIds: keyIdsOf(recipients) }),
    };
    const spec = { ...described.spec, ...form };
    const backup: Backup = { ...described, spec, status: { ...described.status, readBack: isRead } };
    // backup.yaml is never encrypted, so someone without the key could edit it to match other data. To detect that, an
    // encrypted backup keeps a copy of it among the encrypted manifests. A restore compares the two.
    const stored = await (early ?? storeManifests(manifests, isRead, recipients === null ? undefined : backup));
    const readable: Backup =
      recipients === null
        ? { ...backup, status: { ...backup.status, manifestsSha256: stored.sha256 } }
        : withoutObjects(backup);
    context.signal.throwIfAborted();
    await draft.finish(formatDocuments([readable])).catch(storeFailed);
    return readable;
  } catch (error) {
    stop.abort();
    await Promise.allSettled([allRead, early]);
    // A draft that stays is never listed as a backup, and the first error is the one to report.
    await draft.discard().catch(() => {});
    throw error;
  }
}
