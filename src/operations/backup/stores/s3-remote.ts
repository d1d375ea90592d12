// Signs the requests with which a pod reads and writes objects itself.
import { createHash } from 'node:crypto';
import { GetObjectCommand, HeadObjectCommand, UploadPartCommand } from '@aws-sdk/client-s3';
import type { Parting, Range, SentPart, SignedRequest } from '../direct/protocol.ts';
import type { Bucket } from './s3-client.ts';
import { MultipartUpload } from './s3-upload.ts';
import type { Upload } from './store.ts';

interface SdkRequest {
  readonly protocol: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Record<string, string>;
}

/** Lets the SDK build and sign a request, and takes it instead of sending it. The signature covers every header. */
async function signed(bucket: Bucket, given: GetObjectCommand | UploadPartCommand): Promise<SignedRequest> {
  const command = given as GetObjectCommand;
  let request!: SdkRequest;
  command.middlewareStack.add(
    (next) => (args) => {
      (args.request as SdkRequest).headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD';
      return next(args);
    },
    { step: 'build' },
  );
  command.middlewareStack.add(
    () => async (args) => {
      request = args.request as SdkRequest;
      return { response: {}, output: { $metadata: {} } };
    },
    { step: 'deserialize', priority: 'high' },
  );
  await bucket.call(command.input.Key!, (client) => client.send(command));
  const { protocol, path, query, headers } = request;
  const search = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  return { url: `${protocol}//${headers.host}${path}?${search.join('&')}`, headers, ca: bucket.ca };
}

export const signRange = (bucket: Bucket, Key: string, { offset, bytes }: Range): Promise<SignedRequest> =>
  signed(bucket, new GetObjectCommand({ Bucket: bucket.name, Key, Range: `bytes=${offset}-${offset + bytes - 1}` }));

interface Head {
  readonly ETag?: string | undefined;
  readonly ContentLength?: number | undefined;
}

/**
 * Whether an object's ETag shows that it consists of exactly these parts. S3 derives it from the MD5 of each part, unless
 * it encrypts the object with KMS.
 */
export function consistsOf({ ETag, ContentLength }: Head, parts: readonly Pick<SentPart, 'md5' | 'bytes'>[]): boolean {
  const md5 = createHash('md5').update(parts.map((part) => part.md5).join(''), 'hex');
  return (
    ETag?.replaceAll('"', '') === `${md5.digest('hex')}-${parts.length}` &&
    ContentLength === parts.reduce((sum, { bytes }) => sum + bytes, 0)
  );
}

export async function beginUpload(
  bucket: Bucket,
  Key: string,
  parting: Parting,
  onStored: () => void,
): Promise<Upload> {
  const upload = await MultipartUpload.begin(bucket, Key);
  let isStored = false;
  return {
    parting,
    sign({ number: PartNumber, bytes: ContentLength, md5 }) {
      const ContentMD5 = Buffer.from(md5, 'hex').toString('base64');
      return signed(bucket, new UploadPartCommand({ ...upload.id, PartNumber, ContentLength, ContentMD5 }));
    },
    async complete(parts) {
      await upload.complete(parts.map(({ number, etag }) => ({ PartNumber: number, ETag: etag })));
      isStored = true;
      onStored();
      const head = bucket.call(Key, (client) => client.send(new HeadObjectCommand({ Bucket: bucket.name, Key })));
      // Write-only credentials cannot read the object, which then stays unconfirmed.
      return consistsOf(await head.catch(() => ({})), parts);
    },
    close: async () => (isStored ? undefined : upload.abort()),
  };
}
