import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  HeadObjectCommand,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { systemRandom, uuid } from '../../../base/random.ts';
import type { Bucket } from './s3-client.ts';
import { MAX_PARTS, partsOf } from './s3-parts.ts';
import { isNotImplemented, statusOf } from './s3-retries.ts';

/** The timeout for aborting a failed upload, so that cleanup does not hold up the original error. */
const ABORT_MS = 10_000;

const withChecksum = (Body: Buffer) => ({ Body, ContentMD5: createHash('md5').update(Body).digest('base64') });

/** A random ID that is stored with an object, to show which upload wrote it. */
const newMetadata = () => ({ upload: uuid(systemRandom) });
type UploadMetadata = ReturnType<typeof newMetadata>;

/**
 * Writes an object only if it does not exist. Two backups that start in the same second have the same name; the second
 * must not replace the first one's data.
 */
function unlessItExists(
  bucket: Bucket,
  Key: string,
  { upload }: UploadMetadata,
  send: (client: S3Client, condition: { readonly IfNoneMatch?: string }) => Promise<unknown>,
): Promise<unknown> {
  const create = (client: S3Client): Promise<unknown> =>
    bucket.hasConditionalWrites
      ? send(client, { IfNoneMatch: '*' }).catch((error: Error) => {
          if (!isNotImplemented(error)) throw error;
          bucket.hasConditionalWrites = false;
          return create(client);
        })
      : send(client, {});
  return bucket.call(Key, (client) =>
    create(client).catch(async (error: Error) => {
      const exists = error.name === 'PreconditionFailed' || statusOf(error) === 412;
      if (!exists && error.name !== 'NoSuchUpload') throw error;
      // Check whether this upload wrote the existing object. That happens if an earlier attempt succeeded but its
      // response was lost.
      const stored = await client.send(new HeadObjectCommand({ Bucket: bucket.name, Key })).catch(() => null);
      if (stored?.Metadata?.upload === upload) return;
      if (!exists) throw error;
      const cause = stored === null ? 'it exists already, and cannot be read' : 'another backup has this name';
      throw new Error(`${cause}; run the command again`);
    }),
  );
}

const putOf = (bucket: Bucket, Key: string, body: Buffer) => ({ Bucket: bucket.name, Key, ...withChecksum(body) });

export async function putObject(bucket: Bucket, Key: string, body: Buffer): Promise<void> {
  await bucket.call(Key, (client) => client.send(new PutObjectCommand(putOf(bucket, Key, body))));
}

async function createObject(bucket: Bucket, Key: string, body: Buffer): Promise<void> {
  const Metadata = newMetadata();
  await unlessItExists(bucket, Key, Metadata, (client, condition) =>
    client.send(new PutObjectCommand({ ...putOf(bucket, Key, body), Metadata, ...condition })),
  );
}

/** Creates an object from a stream of unknown length, sending one part while the next fills. A failure leaves no unfinished upload. */
export async function uploadObject(
  bucket: Bucket,
  Key: string,
  content: AsyncIterable<Buffer>,
  sizeOf: (index: number) => number,
): Promise<void> {
  let upload: MultipartUpload | undefined;
  let sending = Promise.resolve();
  try {
    for await (const { bytes, isLast } of partsOf(content, sizeOf)) {
      if (upload === undefined && isLast) return await createObject(bucket, Key, bytes);
      upload ??= await MultipartUpload.begin(bucket, Key);
      await sending;
      sending = upload.add(bytes);
      // The next `await sending` throws the error.
      sending.catch(() => {});
    }
    await sending;
    await upload?.complete();
  } catch (error) {
    await upload?.abort();
    throw error;
  }
}

export class MultipartUpload {
  readonly #bucket: Bucket;
  readonly id: { readonly Bucket: string; readonly Key: string; readonly UploadId: string | undefined };
  readonly #parts: CompletedPart[] = [];
  readonly #stop = new AbortController();
  readonly #metadata: UploadMetadata;

  private constructor(bucket: Bucket, Key: string, UploadId: string | undefined, metadata: UploadMetadata) {
    this.#metadata = metadata;
    this.#bucket = bucket;
    this.id = { Bucket: bucket.name, Key, UploadId };
  }

  static async begin(bucket: Bucket, Key: string): Promise<MultipartUpload> {
    const Metadata = newMetadata();
    const { UploadId } = await bucket.call(Key, (client) =>
      client.send(new CreateMultipartUploadCommand({ Bucket: bucket.name, Key, Metadata })),
    );
    return new MultipartUpload(bucket, Key, UploadId, Metadata);
  }

  async add(body: Buffer): Promise<void> {
    const { Key } = this.id;
    const PartNumber = this.#parts.length + 1;
    if (PartNumber > MAX_PARTS)
      throw this.#bucket.failure(
        Key,
        new Error(`it needs more than ${MAX_PARTS} parts; set PERDURE_S3_PART_MIB to a larger size`),
      );
    const input = { ...this.id, PartNumber, ...withChecksum(body) };
    const { ETag } = await this.#bucket.call(Key, (client) =>
      client.send(new UploadPartCommand(input), { abortSignal: this.#stop.signal }),
    );
    this.#parts.push({ PartNumber, ETag });
  }

  async complete(Parts: CompletedPart[] = this.#parts): Promise<void> {
    const input = { ...this.id, MultipartUpload: { Parts } };
    await unlessItExists(this.#bucket, input.Key, this.#metadata, (client, condition) =>
      client.send(new CompleteMultipartUploadCommand({ ...input, ...condition })),
    );
  }

  async abort(): Promise<void> {
    this.#stop.abort();
    const options = { abortSignal: AbortSignal.timeout(ABORT_MS) };
    // An upload that stays creates no object, and the error that caused the abort is the one to report.
    await this.#bucket
      .call(this.id.Key, (client) => client.send(new AbortMultipartUploadCommand(this.id), options))
      .catch(() => {});
  }
}
