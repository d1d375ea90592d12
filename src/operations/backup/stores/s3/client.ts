import { createEnvironmentAgent } from '../../../../client/http-agent.ts';
import { OperationError } from '../../../base/context.ts';
import { awsCredentials } from '../aws-credentials.ts';
import type { AwsSettings } from '../aws-settings.ts';
import { ObjectExists, type Timing } from '../bucket.ts';
import { STALL_MS } from '../connection.ts';
import { S3Client, type S3ClientConfig } from '../libraries/aws.ts';
import { AccessDenied, LOCKED_IN_GCS, ObjectLocked, ObjectMissing } from '../store.ts';
import { isNotImplemented, retryStrategy } from './retries.ts';

const CONNECT_MS = 30_000;
const QUIET = 'AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED';

/** By S3's error code, or by the status of a response that has none. */
const KINDS: Readonly<Record<string, typeof AccessDenied>> = {
  AccessDenied,
  403: AccessDenied,
  NoSuchKey: ObjectMissing,
  NoSuchUpload: ObjectMissing,
  404: ObjectMissing,
  PreconditionFailed: ObjectExists,
  412: ObjectExists,
};
/** Amazon S3 locks only versions, but some compatible stores refuse to replace or delete a locked name. */
const LOCKED = /ObjectLocked|RetentionPolicyNotMet|WORM protected|protected by object lock/i;

interface SdkError extends Error {
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
}

/**
 * Wraps the SDK's client for one bucket. It switches region if S3 reports that the bucket is in another region, and it
 * adds the object's address to errors.
 */
export class S3Connection {
  readonly name: string;
  readonly ca: string | undefined;
  /** True until the store rejects a conditional write. Some S3-compatible stores do not support them. */
  #hasConditionalWrites = true;
  readonly #config: S3ClientConfig;
  #region: string;
  #client: S3Client;

  private constructor(name: string, { region, ca }: AwsSettings, config: S3ClientConfig) {
    this.name = name;
    this.ca = ca;
    this.#config = config;
    this.#region = region;
    this.#client = quietClient({ ...config, region });
  }

  /** @throws OperationError if there are no credentials */
  static async open(name: string, settings: AwsSettings, { clock, stallMs = STALL_MS }: Timing): Promise<S3Connection> {
    const { env, ca, endpoint, maxAttempts } = settings;
    const common = {
      // Set the SDK's defaults mode explicitly, because the mode `auto` would contact the EC2 metadata service.
      defaultsMode: 'standard',
      requestHandler: {
        httpAgent: createEnvironmentAgent({ secure: false, ca }, env),
        httpsAgent: createEnvironmentAgent({ secure: true, ca }, env),
        connectionTimeout: CONNECT_MS,
        socketTimeout: stallMs,
      },
    } as const;
    const bucket = new S3Connection(name, settings, {
      ...common,
      ...(endpoint === undefined ? {} : { endpoint }),
      forcePathStyle: settings.isPathStyle,
      credentials: await awsCredentials(settings, common),
      retryStrategy: retryStrategy(clock, maxAttempts),
      // Turn off the SDK's optional CRC checksums, because many S3-compatible stores refuse those headers. Uploads
      // carry Content-MD5 instead, which all stores check.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      expectContinueHeader: false,
    });
    await bucket.#client.config.credentials().catch(({ message }: Error) => {
      throw new OperationError(
        `no credentials found for s3://${name}: ${message}\nSet AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or configure the profile ${settings.profile}. For an EC2 instance profile, set AWS_EC2_METADATA_DISABLED=false.`,
      );
    });
    return bucket;
  }

  /** @throws AccessDenied, or an Error whose `cause` is the SDK's error */
  async call<T>(key: string, request: (client: S3Client) => Promise<T>): Promise<T> {
    const region = this.#region;
    try {
      return await request(this.#client).catch((error: SdkError) => {
        const actual = error.$response?.headers?.['x-amz-bucket-region'];
        if (!actual || actual === region || ![301, 307, 400].includes(error.$metadata?.httpStatusCode ?? 0))
          throw error;
        // Switch regions here. The SDK can follow redirects, but would send every part to the wrong region first.
        this.#region = actual;
        this.#client = quietClient({ ...this.#config, region: actual });
        return request(this.#client);
      });
    } catch (error) {
      throw this.failure(key, error);
    }
  }

  /** Like `call`, with a condition that keeps the request from replacing an object. @throws ObjectExists */
  create(
    key: string,
    send: (client: S3Client, condition: { readonly IfNoneMatch?: string }) => Promise<unknown>,
  ): Promise<unknown> {
    return this.call(key, (client) =>
      this.#hasConditionalWrites
        ? send(client, { IfNoneMatch: '*' }).catch((error: Error) => {
            if (!isNotImplemented(error)) throw error;
            this.#hasConditionalWrites = false;
            return send(client, {});
          })
        : send(client, {}),
    );
  }

  failure(key: string, cause: unknown): Error {
    const { name, message, code, $metadata } = cause as SdkError;
    const status = $metadata?.httpStatusCode;
    // The error's name is normally S3's error code. A response to a HEAD request, or from a proxy, has no such code.
    // The name is then generic, so report the HTTP status instead.
    const hasCode = !/^(Unknown|Error|NotFound|\d+)/.test(name);
    const what = status === undefined ? message || code : hasCode ? `${name}: ${message}` : `HTTP ${status}`;
    const isLocked = [LOCKED, LOCKED_IN_GCS].some((pattern) => pattern.test(`${what}`));
    const kind = isLocked ? ObjectLocked : (KINDS[hasCode && status !== 412 ? name : String(status)] ?? Error);
    return new kind(`s3://${this.name}/${key}: ${what}`, { cause });
  }
}

/** Creates a client without the SDK's warning about future support for Node 20. Users cannot act on that warning. */
function quietClient(config: S3ClientConfig): S3Client {
  const before = process.env[QUIET];
  process.env[QUIET] = 'true';
  try {
    return new S3Client(config);
  } finally {
    if (before === undefined) delete process.env[QUIET];
    else process.env[QUIET] = before;
  }
}
