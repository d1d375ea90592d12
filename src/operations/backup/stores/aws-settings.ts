import { join } from 'node:path';
import { OperationError } from '../../context.ts';

interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** What a pod is given instead of keys: a token that gets them. */
export interface WebIdentity {
  readonly roleArn: string;
  readonly tokenFile: string;
  /** Of the service that knows the role. */
  readonly endpoint: string;
}

export interface AwsSettings {
  readonly access: AwsKeys | WebIdentity;
  readonly region: string;
  /** Of a store that is not Amazon's. */
  readonly endpoint?: string;
}

/** Where a service of Amazon's listens. */
export const amazonHost = (service: string, region: string): string =>
  `${service}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;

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
    // What is indented belongs to the setting above it, such as `s3 =`.
    const [, key, value] = /^([\w-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (key !== undefined && value !== undefined) section[key.toLowerCase()] = value;
  }
  return sections;
}

/**
 * Credentials, region and endpoint as the AWS command finds them in variables and files
 * (docs.aws.amazon.com/sdkref/latest/guide/settings-reference.html). An empty variable counts as not set.
 */
export function awsSettings(
  env: NodeJS.ProcessEnv,
  home: string,
  readIfThere: (path: string) => string | null,
): AwsSettings {
  const profile = env.AWS_PROFILE || 'default';
  const read = (path: string): Section => sectionsOf(readIfThere(path) ?? '').get(profile) ?? {};
  const config = read(env.AWS_CONFIG_FILE || join(home, '.aws', 'config'));
  const kept = { ...config, ...read(env.AWS_SHARED_CREDENTIALS_FILE || join(home, '.aws', 'credentials')) };
  const region = env.AWS_REGION || env.AWS_DEFAULT_REGION || kept.region || 'us-east-1';
  const addressOf = (own: string | undefined): string | undefined => {
    const endpoint = own || env.AWS_ENDPOINT_URL || kept.endpoint_url || undefined;
    if (endpoint !== undefined && !/^https?:\/\/[^/]/.test(endpoint))
      throw new OperationError(`the endpoint ${endpoint} is no address: it begins with http:// or https://`);
    return endpoint?.replace(/\/+$/, '');
  };
  const endpoint = addressOf(env.AWS_ENDPOINT_URL_S3);
  const { AWS_ROLE_ARN: roleArn, AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile } = env;
  const access =
    keysIn(env.AWS_ACCESS_KEY_ID, env.AWS_SECRET_ACCESS_KEY, env.AWS_SESSION_TOKEN) ??
    (roleArn && tokenFile
      ? { roleArn, tokenFile, endpoint: addressOf(env.AWS_ENDPOINT_URL_STS) ?? `https://${amazonHost('sts', region)}` }
      : keysIn(kept.aws_access_key_id, kept.aws_secret_access_key, kept.aws_session_token));
  if (access === null)
    throw new OperationError(
      `there are no credentials for s3://: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give profile ${profile} both in ~/.aws/credentials. For single sign-on: eval "$(aws configure export-credentials --format env)"`,
    );
  return { access, region, ...(endpoint === undefined ? {} : { endpoint }) };
}

/** Both or none: half of one pair and half of another would be refused without the reason. */
const keysIn = (accessKeyId = '', secretAccessKey = '', sessionToken = ''): AwsKeys | null =>
  accessKeyId === '' || secretAccessKey === ''
    ? null
    : { accessKeyId, secretAccessKey, ...(sessionToken === '' ? {} : { sessionToken }) };
