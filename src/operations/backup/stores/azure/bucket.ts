import { createHash } from 'node:crypto';
import type { Environment } from '../../../../client/http-proxy-url.ts';
import type { Part, Range, SignedRequest } from '../../direct/protocol.ts';
import {
  type Bucket,
  type Download,
  type Head,
  ObjectExists,
  type ObjectId,
  type Page,
  type PartedUpload,
  type Resume,
  rangeHeader,
  type Timing,
  totalBytes,
  type Version,
} from '../bucket.ts';
import { caIn } from '../connection.ts';
import type { BlockBlobClient, ContainerClient } from '../libraries/azure-blob.ts';
import { type Call, type Failure, retriedCalls } from '../retries.ts';
import { AccessDenied, ObjectLocked, ObjectMissing } from '../store.ts';
import { blobService } from './service.ts';
import { type SignUrl, urlSigner } from './signing.ts';

const KINDS: Readonly<Record<string, Failure['kind']>> = {
  AuthorizationPermissionMismatch: AccessDenied,
  UnauthorizedBlobOverwrite: AccessDenied,
  BlobImmutableDueToPolicy: ObjectLocked,
  BlobImmutableDueToLegalHold: ObjectLocked,
  BlobAlreadyExists: ObjectExists,
  ConditionNotMet: ObjectExists,
  BlobNotFound: ObjectMissing,
};

interface SdkError extends Error {
  readonly statusCode?: number;
  readonly code?: string;
  readonly details?: { readonly errorCode?: string };
}

function interpret({ statusCode: status, details, code = details?.errorCode ?? '', message }: SdkError): Failure {
  // The later lines have only the request's ID and time.
  const text = [code || (status && `HTTP ${status}`), message.split('\n')[0]].filter(Boolean).join(': ');
  return { status, message: text, kind: KINDS[code], isTransient: code === 'Md5Mismatch' || undefined };
}

const md5Of = (body: Buffer | string): Buffer => createHash('md5').update(body).digest();

/** Azure checks each block against its MD5. With that in the ID, a list of IDs commits exactly the data that was sent. */
const blockId = ({ number, md5 }: Pick<Part, 'number' | 'md5'>): string =>
  btoa(`${String(number).padStart(6, '0')}-${md5}`);

/** An account with a hierarchical namespace lists its directories as empty blobs. */
const isDirectory = ({ metadata }: { readonly metadata?: Record<string, string> }): boolean =>
  metadata?.hdi_isfolder === 'true';

const onlyCreate = (upload: string) => ({ metadata: { upload }, conditions: { ifNoneMatch: '*' } });

/** A container of Azure Blob Storage. */
export class AzureBucket implements Bucket {
  readonly address: string;
  readonly hasTls: boolean;
  readonly #container: ContainerClient;
  readonly #call: Call;
  readonly #sign: SignUrl;
  readonly #ca: string | undefined;
  #hasDirectories = false;

  private constructor(address: string, container: ContainerClient, call: Call, sign: SignUrl, ca: string | undefined) {
    this.address = address;
    this.hasTls = container.url.startsWith('https:');
    this.#container = container;
    this.#call = call;
    this.#sign = sign;
    this.#ca = ca;
  }

  /** @throws OperationError if the account or its credentials are missing */
  static async open(name: string, env: Environment, { clock, stallMs }: Timing): Promise<AzureBucket> {
    const [address, ca] = [`az://${name}`, caIn(env)];
    const service = await blobService(address, env, ca, stallMs);
    const call = retriedCalls(address, clock, interpret);
    const sign = urlSigner(service, name, env.AZURE_STORAGE_ACCOUNT ?? '', clock, call);
    return new AzureBucket(address, service.getContainerClient(name), call, sign, ca);
  }

  #blob({ key, version }: ObjectId): BlockBlobClient {
    const blob = this.#container.getBlockBlobClient(key);
    return version ? blob.withVersion(version).getBlockBlobClient() : blob;
  }

  #list(prefix: string, includeVersions: boolean, token?: string, most?: number) {
    const paging = { ...(token && { continuationToken: token }), ...(most && { maxPageSize: most }) };
    return this.#call(prefix, async () => {
      const pages = this.#container.listBlobsFlat({ prefix, includeVersions, includeMetadata: true }).byPage(paging);
      for await (const { segment, continuationToken } of pages) {
        this.#hasDirectories ||= segment.blobItems.some(isDirectory);
        return { blobs: segment.blobItems.filter((each) => !isDirectory(each)), next: continuationToken };
      }
      throw new Error('the listing has no page');
    });
  }

  async keys(prefix: string, token?: string, most?: number): Promise<Page<string>> {
    const { blobs, next } = await this.#list(prefix, false, token, most);
    return { items: blobs.map(({ name }) => name), next };
  }

  /** A version's ID is the time of its creation. Azure does not record when a blob was deleted. */
  async versions(prefix: string, token?: string): Promise<Page<Version>> {
    const { blobs, next } = await this.#list(prefix, true, token);
    const items = blobs.map(({ name, versionId, isCurrentVersion = !versionId, properties }) => ({
      key: name,
      version: versionId,
      since: Date.parse(versionId ?? '') || Number(properties.lastModified),
      isCurrent: isCurrentVersion,
    }));
    return { items: items.reverse(), next };
  }

  async head(object: ObjectId): Promise<Head> {
    const { contentLength, etag, metadata, accessTier } = await this.#call(object.key, () =>
      this.#blob(object).getProperties(),
    );
    return { bytes: contentLength, tag: etag, upload: metadata?.upload, isArchived: accessTier === 'Archive' };
  }

  async get(object: ObjectId, resume?: Resume): Promise<Download> {
    const options = { maxRetryRequests: 0, conditions: resume?.tag ? { ifMatch: resume.tag } : {} };
    const found = await this.#call(object.key, () => this.#blob(object).download(resume?.offset, undefined, options));
    const body = found.readableStreamBody as AsyncIterable<Buffer>;
    return { body, bytes: found.contentLength, tag: found.etag, isPartial: found.contentRange !== undefined };
  }

  async put(key: string, body: Buffer, upload?: string): Promise<void> {
    const options = { blobHTTPHeaders: { blobContentMD5: md5Of(body) }, ...(upload && onlyCreate(upload)) };
    await this.#call(key, () => this.#blob({ key }).upload(body, body.length, options));
  }

  /** There is nothing to abort: Azure deletes uncommitted blocks after a week. */
  async begin(key: string, upload: string): Promise<PartedUpload> {
    const blob = this.#blob({ key });
    const sign = async (part: Pick<Part, 'number' | 'md5'>): Promise<SignedRequest> => ({
      url: `${await this.#sign({ key }, 'w')}&comp=block&blockid=${encodeURIComponent(blockId(part))}`,
      headers: { 'content-md5': Buffer.from(part.md5, 'hex').toString('base64') },
      ca: this.#ca,
    });
    return {
      // Azure refuses an empty block.
      parting: { needsMd5: true, skipsEmpty: true },
      probe: async () => ({
        ...(await sign({ number: 0, md5: md5Of('0').toString('hex') })),
        method: 'PUT',
        body: '0',
      }),
      sign,
      send: async (part, body, abortSignal) => {
        const options = { transactionalContentMD5: Buffer.from(part.md5, 'hex'), abortSignal };
        await this.#call(key, () => blob.stageBlock(blockId(part), body, body.length, options), abortSignal);
        return undefined;
      },
      complete: async (parts) => {
        await this.#call(key, () => blob.commitBlockList(parts.map(blockId), onlyCreate(upload)));
      },
      proves: (head, parts) => head.upload === upload && head.bytes === totalBytes(parts),
    };
  }

  async delete(key: string): Promise<void> {
    await this.#call(key, () => this.#blob({ key }).delete());
    // Azure refuses to delete a directory that is not empty.
    if (this.#hasDirectories && key.includes('/'))
      await this.#blob({ key: key.slice(0, key.lastIndexOf('/')) })
        .delete()
        .catch(() => {});
  }

  async signRange(object: ObjectId, range: Range): Promise<SignedRequest> {
    return { url: await this.#sign(object, 'r'), headers: { range: rangeHeader(range) }, ca: this.#ca };
  }
}
