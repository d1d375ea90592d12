import { createHash } from 'node:crypto';
import type { Part, Range, SentPart, SignedRequest } from '../../direct/protocol.ts';
import type { AwsSettings } from '../aws-settings.ts';
import {
  type Bucket,
  type Download,
  type Head,
  type ObjectId,
  type Page,
  type PartedUpload,
  type Resume,
  rangeHeader,
  type Timing,
  totalBytes,
  type Version,
} from '../bucket.ts';
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  UploadPartCommand,
} from '../libraries/aws.ts';
import { MAX_PARTS } from '../parts.ts';
import { S3Connection } from './client.ts';
import { signed } from './signing.ts';

/**
 * Whether an object's ETag shows that it consists of exactly these parts. S3 derives it from the MD5 of each part, unless
 * it encrypts the object with KMS.
 */
export function consistsOf({ tag, bytes }: Head, parts: readonly Pick<SentPart, 'md5' | 'bytes'>[]): boolean {
  const md5 = createHash('md5').update(parts.map((part) => part.md5).join(''), 'hex');
  return tag?.replaceAll('"', '') === `${md5.digest('hex')}-${parts.length}` && bytes === totalBytes(parts);
}

export class S3Bucket implements Bucket {
  readonly address: string;
  readonly hasTls: boolean;
  readonly partBytes: number | undefined;
  readonly mayIgnoreConditions: boolean;
  readonly #s3: S3Connection;
  readonly #encryption: AwsSettings['encryption'];

  private constructor(s3: S3Connection, { endpoint, partBytes, encryption }: AwsSettings) {
    this.address = `s3://${s3.name}`;
    this.hasTls = !endpoint?.startsWith('http:');
    this.partBytes = partBytes;
    this.mayIgnoreConditions = endpoint !== undefined;
    this.#s3 = s3;
    this.#encryption = encryption;
  }

  /** @throws OperationError if there are no credentials */
  static async open(name: string, settings: AwsSettings, timing: Timing): Promise<S3Bucket> {
    return new S3Bucket(await S3Connection.open(name, settings, timing), settings);
  }

  #input({ key, version }: ObjectId) {
    return { Bucket: this.#s3.name, Key: key, ...(version && { VersionId: version }) };
  }

  #page<T>(prefix: string, items: readonly T[], isTruncated: boolean | undefined, next: string | undefined): Page<T> {
    if (isTruncated && !next)
      throw this.#s3.failure(prefix, new Error('the listing is truncated, and has no continuation token'));
    return { items, next };
  }

  async keys(Prefix: string, ContinuationToken?: string, MaxKeys?: number): Promise<Page<string>> {
    const input = { Bucket: this.#s3.name, Prefix, ContinuationToken, MaxKeys };
    const page = await this.#s3.call(Prefix, (client) => client.send(new ListObjectsV2Command(input)));
    const keys = (page.Contents ?? []).map(({ Key = '' }) => Key);
    return this.#page(Prefix, keys, page.IsTruncated, page.NextContinuationToken);
  }

  async versions(Prefix: string, token = '{}'): Promise<Page<Version>> {
    const input = { Bucket: this.#s3.name, Prefix, ...JSON.parse(token) };
    const page = await this.#s3.call(Prefix, (client) => client.send(new ListObjectVersionsCommand(input)));
    const { DeleteMarkers = [], Versions = [], NextKeyMarker: KeyMarker, NextVersionIdMarker: VersionIdMarker } = page;
    const versions = [...DeleteMarkers, ...Versions].map(
      ({ Key = '', VersionId, LastModified, IsLatest = false }, index): Version => ({
        key: Key,
        version: VersionId,
        since: Number(LastModified),
        until: index < DeleteMarkers.length ? Number(LastModified) : undefined,
        isCurrent: IsLatest,
      }),
    );
    // Times are in whole seconds, and the SDK loses the order between markers and versions.
    versions.sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent));
    const next = page.IsTruncated && KeyMarker ? JSON.stringify({ KeyMarker, VersionIdMarker }) : undefined;
    return this.#page(Prefix, versions, page.IsTruncated, next);
  }

  async head(object: ObjectId): Promise<Head> {
    const found = await this.#s3.call(object.key, (client) => client.send(new HeadObjectCommand(this.#input(object))));
    const isInArchive =
      ['GLACIER', 'DEEP_ARCHIVE'].includes(found.StorageClass ?? '') || found.ArchiveStatus !== undefined;
    const isArchived = isInArchive && !found.Restore?.includes('ongoing-request="false"');
    return { bytes: found.ContentLength, tag: found.ETag, upload: found.Metadata?.upload, isArchived };
  }

  async get(object: ObjectId, resume?: Resume): Promise<Download> {
    const input = { ...this.#input(object), ...(resume && { Range: `bytes=${resume.offset}-`, IfMatch: resume.tag }) };
    const found = await this.#s3.call(object.key, (client) => client.send(new GetObjectCommand(input)));
    const isPartial = found.$metadata.httpStatusCode === 206;
    return { body: found.Body as AsyncIterable<Buffer>, bytes: found.ContentLength, tag: found.ETag, isPartial };
  }

  async put(key: string, Body: Buffer, upload?: string): Promise<void> {
    const ContentMD5 = createHash('md5').update(Body).digest('base64');
    const input = { ...this.#input({ key }), ...this.#encryption, Body, ContentMD5 };
    if (upload === undefined) await this.#s3.call(key, (client) => client.send(new PutObjectCommand(input)));
    else
      await this.#s3.create(key, (client, condition) =>
        client.send(new PutObjectCommand({ ...input, Metadata: { upload }, ...condition })),
      );
  }

  async begin(key: string, upload: string): Promise<PartedUpload> {
    const [s3, object] = [this.#s3, this.#input({ key })];
    const { UploadId } = await s3.call(key, (client) =>
      client.send(new CreateMultipartUploadCommand({ ...object, ...this.#encryption, Metadata: { upload } })),
    );
    const id = { ...object, UploadId };
    const inputOf = ({ number, bytes, md5 }: Part) => ({
      ...id,
      PartNumber: number,
      ContentLength: bytes,
      ContentMD5: Buffer.from(md5, 'hex').toString('base64'),
    });
    return {
      parting: { needsMd5: true, maxParts: MAX_PARTS },
      sign: (part) => signed(s3, new UploadPartCommand(inputOf(part))),
      async send(part, Body, abortSignal) {
        if (part.number > MAX_PARTS)
          throw s3.failure(
            key,
            new Error(`it needs more than ${MAX_PARTS} parts; set PERDURE_S3_PART_MIB to a larger size`),
          );
        const input = { ...inputOf(part), Body };
        return (await s3.call(key, (client) => client.send(new UploadPartCommand(input), { abortSignal }))).ETag;
      },
      async complete(parts) {
        const MultipartUpload = { Parts: parts.map(({ number, etag }) => ({ PartNumber: number, ETag: etag })) };
        await s3.create(key, (client, condition) =>
          client.send(new CompleteMultipartUploadCommand({ ...id, MultipartUpload, ...condition })),
        );
      },
      proves: consistsOf,
      async abort(abortSignal) {
        await s3.call(key, (client) => client.send(new AbortMultipartUploadCommand(id), { abortSignal }));
      },
    };
  }

  async delete(key: string): Promise<void> {
    await this.#s3.call(key, (client) => client.send(new DeleteObjectCommand(this.#input({ key }))));
  }

  signRange(object: ObjectId, range: Range): Promise<SignedRequest> {
    return signed(this.#s3, new GetObjectCommand({ ...this.#input(object), Range: rangeHeader(range) }));
  }
}
