import { DeleteObjectCommand, HeadObjectCommand, ListObjectsV2Command } from '@aws-sdk/client-s3';
import { type Clock, foregroundClock } from '../../../base/clock.ts';
import type { AwsSettings } from './aws-settings.ts';
import { Bucket, type S3Timing } from './s3-client.ts';
import { downloadObject } from './s3-download.ts';
import { partSizes } from './s3-parts.ts';
import { beginUpload, signRange } from './s3-remote.ts';
import { putObject, uploadObject } from './s3-upload.ts';
import { type BackupStore, DESCRIPTION, type Draft, descriptionFirst, type Remote } from './store.ts';

/**
 * Stores backups as objects under a prefix in a bucket. A backup's description is written last, and marks the backup as
 * complete.
 */
export class S3Store implements BackupStore {
  readonly #bucket: Bucket;
  readonly #prefix: string;
  readonly #partBytes: number | undefined;
  readonly #clock: Clock;
  readonly remote: Remote;

  private constructor(bucket: Bucket, prefix: string, partBytes: number | undefined, clock: Clock) {
    this.#bucket = bucket;
    this.#prefix = prefix === '' ? '' : `${prefix}/`;
    this.#partBytes = partBytes;
    this.#clock = clock;
    this.remote = {
      hasTls: bucket.hasTls,
      open: async (files) => ({
        sign: ({ index, ...range }) => signRange(bucket, this.#key(files[index]!.name, files[index]!.file), range),
        close() {},
      }),
    };
  }

  /** @throws OperationError if there are no credentials */
  static async open(
    bucket: string,
    prefix: string,
    settings: AwsSettings,
    timing: S3Timing = { clock: foregroundClock },
  ): Promise<S3Store> {
    return new S3Store(await Bucket.open(bucket, settings, timing), prefix, settings.partBytes, timing.clock);
  }

  address(name: string): string {
    return `s3://${this.#bucket.name}/${this.#prefix}${name}`;
  }

  #key(name: string, file: string): string {
    return `${this.#prefix}${name}/${file}`;
  }

  async list(prefix: string, most?: number): Promise<ReadonlyMap<string, readonly string[]>> {
    const found = new Map<string, string[]>();
    const query = { Bucket: this.#bucket.name, Prefix: `${this.#prefix}${prefix}` };
    let ContinuationToken: string | undefined;
    let MaxKeys = most;
    do {
      const page = await this.#bucket.call(this.#prefix, (client) =>
        client.send(new ListObjectsV2Command({ ...query, ContinuationToken, MaxKeys })),
      );
      for (const { Key = '' } of page.Contents ?? []) {
        const [name = '', ...file] = Key.slice(this.#prefix.length).split('/');
        if (file.length > 0) found.set(name, [...(found.get(name) ?? []), file.join('/')]);
      }
      if (MaxKeys !== undefined) MaxKeys -= page.Contents?.length ?? 0;
      ContinuationToken = page.NextContinuationToken;
      if (page.IsTruncated && !ContinuationToken)
        throw this.#bucket.failure(this.#prefix, new Error('the listing is truncated, and has no continuation token'));
    } while (ContinuationToken && (MaxKeys ?? 1) > 0);
    return found;
  }

  read(name: string, file: string): AsyncIterable<Buffer> {
    return downloadObject(this.#bucket, this.#key(name, file), this.#clock);
  }

  async sizeOf(name: string, file: string): Promise<number> {
    const object = { Bucket: this.#bucket.name, Key: this.#key(name, file) };
    const { ContentLength } = await this.#bucket.call(object.Key, (client) =>
      client.send(new HeadObjectCommand(object)),
    );
    if (ContentLength !== undefined) return ContentLength;
    // Content-Length is missing if a proxy compresses the response, so download the file and count its bytes.
    let bytes = 0;
    for await (const chunk of this.read(name, file)) bytes += chunk.length;
    return bytes;
  }

  async begin(name: string): Promise<Draft> {
    const written: string[] = [];
    const fixed = this.#partBytes;
    return {
      write: async (file, content, expectedBytes) => {
        const sizes = fixed === undefined ? partSizes(expectedBytes) : () => fixed;
        await uploadObject(this.#bucket, this.#key(name, file), content, sizes);
        written.push(file);
      },
      upload: (file, expectedBytes) =>
        beginUpload(this.#bucket, this.#key(name, file), { needsMd5: true, partBytes: fixed, expectedBytes }, () =>
          written.push(file),
        ),
      read: (file) => this.read(name, file),
      finish: (description) => this.replace(name, DESCRIPTION, description),
      // If this draft wrote nothing, delete nothing: any objects under this name belong to another backup.
      discard: () => this.remove(name, written.length === 0 ? [] : [DESCRIPTION, ...written]),
    };
  }

  replace(name: string, file: string, text: string): Promise<void> {
    return putObject(this.#bucket, this.#key(name, file), Buffer.from(text));
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    for (const file of descriptionFirst(files)) {
      const object = { Bucket: this.#bucket.name, Key: this.#key(name, file) };
      await this.#bucket.call(object.Key, (client) =>
        client.send(new DeleteObjectCommand(object)).catch((error: Error) => {
          // Ignore a missing object. Amazon S3 reports success in that case, but Google Cloud Storage returns an error.
          if (error.name !== 'NoSuchKey') throw error;
        }),
      );
    }
  }
}
