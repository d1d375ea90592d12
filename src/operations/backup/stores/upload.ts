// Creates objects, and never replaces one. Two backups that start in the same second have the same name, and the second
// must not replace the first one's data.
import { createHash } from 'node:crypto';
import { systemRandom, uuid } from '../../../base/random.ts';
import type { SentPart } from '../direct/protocol.ts';
import { type Bucket, ObjectExists, type PartedUpload, totalBytes } from './bucket.ts';
import { partSizes, partsOf } from './parts.ts';
import { ObjectLocked, ObjectMissing, type Upload } from './store.ts';

/** The timeout for aborting a failed upload, so that cleanup does not hold up the original error. */
const ABORT_MS = 10_000;

/** An upload that stays creates no object, and the error that caused the abort is the one to report. */
const abort = async (parted: PartedUpload | undefined): Promise<void> =>
  parted?.abort?.(AbortSignal.timeout(ABORT_MS)).catch(() => {});

/** Ignores a conflict with an object that this upload wrote itself, in an attempt whose response was lost. */
const unlessOwn =
  (bucket: Bucket, key: string, upload: string) =>
  async (error: unknown): Promise<void> => {
    const exists = error instanceof ObjectExists || error instanceof ObjectLocked;
    if (!exists && !(error instanceof ObjectMissing)) throw error;
    const stored = await bucket.head({ key }).catch(() => null);
    if (stored?.upload === upload) return;
    if (!exists) throw error;
    const cause = stored === null ? 'it exists already, and cannot be read' : 'another backup has this name';
    throw new ObjectExists(`${bucket.address}/${key}: ${cause}; run the command again`);
  };

/** @throws ObjectExists */
export function createObject(bucket: Bucket, key: string, body: Buffer): Promise<void> {
  const upload = uuid(systemRandom);
  return bucket.put(key, body, upload).catch(unlessOwn(bucket, key, upload));
}

/** Creates an object from a stream of unknown length, sending one part while the next fills. A failure aborts the upload. */
export async function uploadObject(
  bucket: Bucket,
  key: string,
  content: AsyncIterable<Buffer>,
  expectedBytes?: number,
): Promise<void> {
  const [upload, stop, sizeOf] = [uuid(systemRandom), new AbortController(), partSizes(expectedBytes)];
  const sent: SentPart[] = [];
  let parted: PartedUpload | undefined;
  let sending: Promise<unknown> = Promise.resolve();
  try {
    for await (const { bytes: body, isLast } of partsOf(content, (index) => bucket.partBytes ?? sizeOf(index))) {
      if (parted === undefined && isLast) return await bucket.put(key, body, upload);
      parted ??= await bucket.begin(key, upload);
      await sending;
      const md5 = parted.parting.needsMd5 ? createHash('md5').update(body).digest('hex') : '';
      const part = { number: sent.length + 1, offset: totalBytes(sent), bytes: body.length, md5, isLast };
      sending = parted.send(part, body, stop.signal).then((etag) => sent.push({ ...part, etag }));
      // The next `await sending` throws the error.
      sending.catch(() => {});
    }
    await sending;
    await parted?.complete(sent);
  } catch (error) {
    stop.abort();
    await unlessOwn(
      bucket,
      key,
      upload,
    )(error).catch(async (failure: unknown) => {
      await abort(parted);
      throw failure;
    });
  }
}

/** Begins an object whose parts a pod sends. */
export async function uploadFromPod(
  bucket: Bucket,
  key: string,
  expectedBytes: number | undefined,
  onStored: () => void,
): Promise<Upload> {
  const upload = uuid(systemRandom);
  const parted = await bucket.begin(key, upload);
  let isStored = false;
  return {
    parting: { ...parted.parting, partBytes: bucket.partBytes, expectedBytes },
    sign: parted.sign,
    probe: parted.probe,
    async complete(parts) {
      await parted.complete(parts).catch(unlessOwn(bucket, key, upload));
      isStored = true;
      onStored();
      // Write-only credentials cannot read the object, which then stays unconfirmed.
      const head = await bucket.head({ key }).catch(() => null);
      return head !== null && parted.proves(head, parts);
    },
    async close() {
      if (isStored) return;
      await abort(parted);
      // In GCS, the last part creates the object, even if the command that produced the data then fails.
      if (parted.parting.isOrdered && (await bucket.head({ key }).catch(() => null))?.upload === upload) onStored();
    },
  };
}
