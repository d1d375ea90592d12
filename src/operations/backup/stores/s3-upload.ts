import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  HeadObjectCommand,
  PutObjectCommand,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import type { Bucket } from './s3-client.ts';
import { MAX_PARTS, partsOf } from './s3-parts.ts';

/** Cleaning up must not keep the user from the error that caused it. */
const ABORT_MS = 10_000;

const withChecksum = (Body: Buffer) => ({ Body, ContentMD5: createHash('md5').update(Body).digest('base64') });

/** Two backups that start in the same second have the same name; the second must not replace the first one's data. */
async function unlessItExists(send: (condition: { readonly IfNoneMatch?: string }) => Promise<unknown>): Promise<void> {
  await send({ IfNoneMatch: '*' }).catch((error: Error) => {
    // Some S3-compatible stores have no conditional writes.
    if (error.name === 'NotImplemented') return send({});
    throw error.name === 'PreconditionFailed'
      ? new Error('another backup has this name; run the command again')
      : error;
  });
}

const putOf = (bucket: Bucket, Key: string, body: Buffer) => ({ Bucket: bucket.name, Key, ...withChecksum(body) });

export async function putObject(bucket: Bucket, Key: string, body: Buffer): Promise<void> {
  await bucket.call(Key, (client) => client.send(new PutObjectCommand(putOf(bucket, Key, body))));
}

function createObject(bucket: Bucket, Key: string, body: Buffer): Promise<void> {
  return bucket.call(Key, (client) =>
    unlessItExists((condition) => client.send(new PutObjectCommand({ ...putOf(bucket, Key, body), ...condition }))),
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
      sending.catch(() => {});
    }
    await sending;
    await upload?.complete();
  } catch (error) {
    await upload?.abort();
    throw error;
  }
}

class MultipartUpload {
  readonly #bucket: Bucket;
  readonly #id: { readonly Bucket: string; readonly Key: string; readonly UploadId: string | undefined };
  readonly #parts: CompletedPart[] = [];
  readonly #stop = new AbortController();
  #bytes = 0;

  private constructor(bucket: Bucket, Key: string, UploadId: string | undefined) {
    this.#bucket = bucket;
    this.#id = { Bucket: bucket.name, Key, UploadId };
  }

  static async begin(bucket: Bucket, Key: string): Promise<MultipartUpload> {
    const { UploadId } = await bucket.call(Key, (client) =>
      client.send(new CreateMultipartUploadCommand({ Bucket: bucket.name, Key })),
    );
    return new MultipartUpload(bucket, Key, UploadId);
  }

  async add(body: Buffer): Promise<void> {
    const { Key } = this.#id;
    const PartNumber = this.#parts.length + 1;
    if (PartNumber > MAX_PARTS)
      throw this.#bucket.failure(
        Key,
        new Error(`it needs more than ${MAX_PARTS} parts; set PERDURE_S3_PART_MIB to a larger size`),
      );
    const input = { ...this.#id, PartNumber, ...withChecksum(body) };
    const { ETag } = await this.#bucket.call(Key, (client) =>
      client.send(new UploadPartCommand(input), { abortSignal: this.#stop.signal }),
    );
    this.#parts.push({ PartNumber, ETag });
    this.#bytes += body.length;
  }

  async complete(): Promise<void> {
    const { Bucket, Key } = this.#id;
    await this.#bucket.call(Key, async (client) => {
      try {
        const input = { ...this.#id, MultipartUpload: { Parts: this.#parts } };
        await unlessItExists((condition) =>
          client.send(new CompleteMultipartUploadCommand({ ...input, ...condition })),
        );
      } catch (error) {
        // An earlier attempt may have succeeded, and its response been lost.
        if ((error as Error).name !== 'NoSuchUpload') throw error;
        const stored = await client.send(new HeadObjectCommand({ Bucket, Key })).catch(() => null);
        if (stored?.ContentLength !== this.#bytes) throw error;
      }
    });
  }

  async abort(): Promise<void> {
    this.#stop.abort();
    const options = { abortSignal: AbortSignal.timeout(ABORT_MS) };
    await this.#bucket
      .call(this.#id.Key, (client) => client.send(new AbortMultipartUploadCommand(this.#id), options))
      .catch(() => {});
  }
}
