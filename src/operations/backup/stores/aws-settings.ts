import { join } from 'node:path';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { OperationError } from '../../base/context.ts';

const MIB = 1024 * 1024;
const ALGORITHMS = ['AES256', 'aws:kms', 'aws:kms:dsse'] as const;

export interface AwsSettings {
  readonly env: Environment;
  readonly profile: string;
  readonly region: string;
  /** The URL of an S3-compatible store. */
  readonly endpoint: string | undefined;
  /** A CA bundle in PEM format. If it is set, no other CAs are trusted. */
  readonly ca: string | undefined;
  readonly maxAttempts: number | undefined;
  /** The size of every part of an upload, if the user has fixed it. */
  readonly partBytes: number | undefined;
  /** Whether the bucket is named in the path, rather than in the host name. */
  readonly isPathStyle: boolean;
  /** The server-side encryption that uploads ask for, in the SDK's terms. */
  readonly encryption: {
    readonly ServerSideEncryption: (typeof ALGORITHMS)[number] | undefined;
    readonly SSEKMSKeyId: string | undefined;
  };
}

type Section = Readonly<Record<string, string>>;

function sectionsOf(text: string): ReadonlyMap<string, Section> {
  const sections = new Map<string, Record<string, string>>();
  let section: Record<string, string> = {};
  for (const line of text.split(/\r?\n/)) {
    const name = /^\s*\[\s*(?:profile\s+)?(.+?)\s*\]/.exec(line)?.[1];
    if (name !== undefined) {
      section = sections.get(name) ?? {};
      sections.set(name, section);
      continue;
    }
    // The pattern skips indented lines, because they are nested under the setting above them, such as `s3 =`.
    const [, key, value] = /^([\w-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (key !== undefined && value !== undefined) section[key.toLowerCase()] = value;
  }
  return sections;
}

/**
 * Reads AWS settings from the environment and the config files, as the AWS CLI does. An empty variable counts as unset.
 * The SDK's own lookup is not enough: it ignores some of these settings, and Perdure's S3 code needs the values too.
 */
export function awsSettings(env: Environment, home: string, readIfThere: (path: string) => string | null): AwsSettings {
  const profile = env.AWS_PROFILE || 'default';
  const read = (path: string): Section => sectionsOf(readIfThere(path) ?? '').get(profile) ?? {};
  const config = {
    ...read(env.AWS_CONFIG_FILE || join(home, '.aws', 'config')),
    ...read(env.AWS_SHARED_CREDENTIALS_FILE || join(home, '.aws', 'credentials')),
  };
  const endpoint = env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL || config.endpoint_url || undefined;
  if (endpoint !== undefined && !/^https?:\/\/[^/]/.test(endpoint))
    throw new OperationError(`the S3 endpoint ${endpoint} must begin with http:// or https://`);
  const bundle = env.AWS_CA_BUNDLE || config.ca_bundle;
  const ca = bundle ? readIfThere(bundle) : undefined;
  if (ca === null)
    throw new OperationError(`the CA bundle ${bundle} does not exist; check AWS_CA_BUNDLE and ca_bundle`);
  const partMib = integerOf('PERDURE_S3_PART_MIB', env.PERDURE_S3_PART_MIB, 5, 2047);
  const addressing = choiceOf(env, 'PERDURE_S3_ADDRESSING', ['path', 'virtual']);
  return {
    env,
    profile,
    region: env.AWS_REGION || env.AWS_DEFAULT_REGION || config.region || 'us-east-1',
    endpoint: endpoint?.replace(/\/+$/, ''),
    ca,
    maxAttempts: integerOf('AWS_MAX_ATTEMPTS', env.AWS_MAX_ATTEMPTS || config.max_attempts, 1, 10_000),
    partBytes: partMib && partMib * MIB,
    isPathStyle: addressing === undefined ? endpoint !== undefined : addressing === 'path',
    encryption: encryptionIn(env),
  };
}

function choiceOf<T extends string>(env: Environment, name: string, choices: readonly T[]): T | undefined {
  const choice = choices.find((each) => each === env[name]);
  if (env[name] && choice === undefined)
    throw new OperationError(`${name} must be ${choices.join(' or ')}, not "${env[name]}"`);
  return choice;
}

function encryptionIn(env: Environment): AwsSettings['encryption'] {
  const key = env.PERDURE_S3_KMS_KEY || undefined;
  const algorithm = choiceOf(env, 'PERDURE_S3_ENCRYPTION', ALGORITHMS) ?? (key ? 'aws:kms' : undefined);
  if (key && algorithm === 'AES256')
    throw new OperationError('PERDURE_S3_KMS_KEY cannot be combined with PERDURE_S3_ENCRYPTION=AES256');
  return { ServerSideEncryption: algorithm, SSEKMSKeyId: key };
}

export function integerOf(name: string, text: string | undefined, least: number, most: number): number | undefined {
  if (!text) return undefined;
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
  throw new OperationError(`${name} must be an integer from ${least} to ${most}, not "${text}"`);
}
