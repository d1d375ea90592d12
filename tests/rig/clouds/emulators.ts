// How MinIO, Azurite and fake-gcs-server are started. Each gets the buckets `backups` and `versioned`.
import { Agent } from 'node:https';
import { CreateBucketCommand, PutObjectLockConfigurationCommand, S3Client } from '@aws-sdk/client-s3';
import { BlobServiceClient, StorageSharedKeyCredential } from '@azure/storage-blob';
import type { Cloud } from '../../../src/operations/backup/stores/clouds.ts';
import { minioPath, S3_KEYS } from '../backups/site.ts';
import { fromGo, fromNpm } from '../images/releases.ts';
import { azureVersions } from './azure-versions.ts';
import { type Answer, type Asked, forwardTo, jsonAnswer, type Layer, xmlError } from './front.ts';
import { entra, GOOGLE_TOKEN, googleFederation, googleSts, subjectToken } from './sign-in.ts';

export const AZURE_ACCOUNT = { AZURE_STORAGE_ACCOUNT: 'account', AZURE_STORAGE_KEY: btoa('a key for tests') };

interface Emulator {
  /** Null if it cannot be installed. */
  program(): string | null;
  /** It runs in a directory with the files `certificate` and `key`. */
  args(port: number): string;
  readonly env?: Readonly<Record<string, string>>;
  /** Creates the buckets, and returns the layers that lead to the emulator. */
  prepare(port: number, ca: string): Promise<readonly Layer[]>;
  /** What a user sets. */
  variables(origin: string, home: string): Record<string, string>;
  /** The object that a request creates, replaces or deletes. */
  changedBy(asked: Asked): string | undefined;
  /** The cloud's answer to a change of an object that cannot be changed. */
  readonly refusal: Answer;
  /** Whether a helper pod sent the request, rather than the command. */
  isDirect(asked: Asked): boolean;
}

const minio: Emulator = {
  program: minioPath,
  args: (port) => `server --certs-dir none --address 127.0.0.1:${port} data`,
  env: {
    MINIO_ROOT_USER: S3_KEYS.AWS_ACCESS_KEY_ID,
    MINIO_ROOT_PASSWORD: S3_KEYS.AWS_SECRET_ACCESS_KEY,
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
    MINIO_BROWSER: 'off',
    MINIO_CI_CD: 'on',
  },
  async prepare(port) {
    const endpoint = `http://127.0.0.1:${port}`;
    const credentials = { accessKeyId: S3_KEYS.AWS_ACCESS_KEY_ID, secretAccessKey: S3_KEYS.AWS_SECRET_ACCESS_KEY };
    const client = new S3Client({ endpoint, credentials, region: 'us-east-1', defaultsMode: 'standard' });
    await client.send(new CreateBucketCommand({ Bucket: 'backups' }));
    await client.send(new CreateBucketCommand({ Bucket: 'versioned', ObjectLockEnabledForBucket: true }));
    const ObjectLockConfiguration = {
      ObjectLockEnabled: 'Enabled',
      Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } },
    } as const;
    await client.send(new PutObjectLockConfigurationCommand({ Bucket: 'versioned', ObjectLockConfiguration }));
    return [forwardTo(endpoint)];
  },
  variables: (origin, home) => ({ ...S3_KEYS, AWS_ENDPOINT_URL: origin, AWS_CA_BUNDLE: `${home}/ca` }),
  changedBy: ({ method, url }) =>
    (url.searchParams.has('uploadId') ? ['POST'] : ['PUT', 'DELETE']).includes(method) ? url.pathname : undefined,
  // Object Lock refuses neither, but a bucket policy can.
  refusal: xmlError(403, 'AccessDenied'),
  isDirect: ({ headers }) => headers['x-amz-content-sha256'] === 'UNSIGNED-PAYLOAD',
};

const azurite: Emulator = {
  // Later releases need Node.js 22.
  program: () => fromNpm('azurite@3.35.0', 'azurite-blob', '2027-01-01'),
  args: (port) =>
    `--disableTelemetry --silent --skipApiVersionCheck --oauth basic --cert certificate --key key --blobHost 127.0.0.1 --blobPort ${port}`,
  env: { AZURITE_ACCOUNTS: Object.values(AZURE_ACCOUNT).join(':') },
  async prepare(port, ca) {
    const origin = `https://127.0.0.1:${port}`;
    const credential = new StorageSharedKeyCredential(...Object.values(AZURE_ACCOUNT));
    const service = new BlobServiceClient(`${origin}/account`, credential, {
      agent: new Agent({ ca }),
      retryOptions: { maxTries: 1 },
    });
    for (const name of ['backups', 'versioned']) await service.createContainer(name);
    return [entra, azureVersions(service.getContainerClient('versioned')), forwardTo(origin, ca)];
  },
  variables: (origin, home) => ({
    ...AZURE_ACCOUNT,
    AZURE_STORAGE_SERVICE_ENDPOINT: `${origin}/account`,
    PERDURE_CA_BUNDLE: `${home}/ca`,
  }),
  changedBy: ({ method, url }) =>
    ['PUT', 'DELETE'].includes(method) && !url.searchParams.has('blockid') ? url.pathname : undefined,
  refusal: xmlError(409, 'BlobImmutableDueToPolicy'),
  isDirect: ({ url }) => url.searchParams.has('sig'),
};

/** The emulator appends whatever it gets. GCS refuses a gap, and ignores a part that it has. */
function orderedParts(): Layer {
  const uploads = new Map<string, { end: number; answer?: Answer }>();
  return async ({ url, headers, body }, next) => {
    const offset = Number(/^bytes (\d+)-/.exec(headers['content-range'])?.[1]);
    if (Number.isNaN(offset)) return next();
    const { end, answer } = uploads.get(url.search) ?? { end: 0 };
    if (offset !== end) return offset < end ? answer : { status: 400, body: 'a part is missing' };
    uploads.set(url.search, { end: end + body.length, answer: await next() });
    return uploads.get(url.search).answer;
  };
}

const fakeGcs: Emulator = {
  program: () => fromGo('github.com/fsouza/fake-gcs-server', 'v1.56.1', 'fake-gcs-server'),
  args: (port) => `-backend memory -scheme http -host 127.0.0.1 -port ${port}`,
  async prepare(port) {
    const origin = `http://127.0.0.1:${port}`;
    for (const bucket of [{ name: 'backups' }, { name: 'versioned', versioning: { enabled: true } }])
      await fetch(`${origin}/storage/v1/b`, { method: 'POST', body: JSON.stringify(bucket) });
    return [subjectToken, googleSts, orderedParts(), forwardTo(origin)];
  },
  variables: (origin, home) => ({
    ...googleFederation(origin, home),
    PERDURE_GCS_ENDPOINT: origin,
    PERDURE_GCS_STS_ENDPOINT: origin,
    PERDURE_CA_BUNDLE: `${home}/ca`,
  }),
  changedBy({ method, url: { pathname, searchParams: query }, headers }) {
    if (method === 'DELETE') return decodeURIComponent(pathname).split('/o/')[1];
    return query.get('uploadType') === 'multipart' || /\d$/.test(headers['content-range'])
      ? query.get('name')
      : undefined;
  },
  refusal: jsonAnswer(
    {
      error: {
        message: "Object is subject to bucket's retention policy and cannot be deleted, overwritten or archived",
      },
    },
    403,
  ),
  isDirect: ({ headers }) => headers.authorization !== `Bearer ${GOOGLE_TOKEN}`,
};

export const EMULATORS: Readonly<Record<Cloud, Emulator>> = { s3: minio, azure: azurite, gcs: fakeGcs };
