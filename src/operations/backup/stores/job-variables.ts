// Reads how this process reaches a store, so that a Job can do the same.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { OperationError } from '../../base/context.ts';
import { type AwsSettings, awsSettings } from './aws-settings.ts';
import { CLOUD_VARIABLES, type Cloud, cloudOf, INSTANCE_CREDENTIALS } from './clouds.ts';
import { caVariableOf, pick, settingNamesOf, type Variables } from './job-settings.ts';
import { credentialsFor, filesIn, moverAccessTo } from './restic-access.ts';

export interface StoreAccess {
  readonly variables: Variables;
  /** File contents, keyed by the variable that must name the file. */
  readonly files: Variables;
}

const awsIn = (env: Environment): AwsSettings =>
  awsSettings(env, homedir(), (path) => (existsSync(path) ? readFileSync(path, 'utf8') : null));

/** The certificates of the private CA that this process trusts for a store. */
export function storeCa(store: string, env: Environment = process.env): string | undefined {
  const name = caVariableOf(store);
  return cloudOf(store) === 's3' ? awsIn(env).ca : filesIn(env, [name])[name];
}

/** This process's settings for a store, without credentials. */
export const storeSettings = (store: string, env: Environment = process.env): Variables =>
  pick(env, settingNamesOf(store));

async function ofRestic(repository: string, env: Environment): Promise<StoreAccess> {
  const access = await moverAccessTo(repository, env);
  if (access === null) throw new OperationError(`a Job cannot reach the repository ${repository}`);
  const { RESTIC_REPOSITORY: _, ...variables } = access.variables;
  const forMovers = pick(env, [INSTANCE_CREDENTIALS, 'PERDURE_MOVER_SERVICE_ACCOUNT']);
  return { variables: { ...variables, ...forMovers }, files: access.files };
}

async function ofAws(store: string, env: Environment): Promise<Variables> {
  const { region, endpoint } = awsIn(env);
  return { ...(await credentialsFor(store, env)), AWS_REGION: region, ...(endpoint && { AWS_ENDPOINT_URL: endpoint }) };
}

async function ofBucket(store: string, cloud: Cloud, env: Environment): Promise<StoreAccess> {
  const { credentials, caFile, credentialFiles, tokenFiles } = CLOUD_VARIABLES[cloud];
  const ca = storeCa(store, env);
  // A web identity for S3 is exchanged for keys here, so its token is not needed.
  const [keys, files] =
    cloud === 's3'
      ? [await ofAws(store, env), {}]
      : [pick(env, credentials), filesIn(env, [...credentialFiles, ...tokenFiles])];
  return {
    variables: { ...storeSettings(store, env), ...keys },
    files: { ...files, ...(ca && { [caFile]: ca }) },
  };
}

/** These only say whose credentials to look for. */
const IDS = ['AZURE_TENANT_ID', 'AZURE_CLIENT_ID'];

function hasCredentials(cloud: Cloud, { variables, files }: StoreAccess): boolean {
  const { credentials, credentialFiles, tokenFiles } = CLOUD_VARIABLES[cloud];
  const names = [...credentials, ...credentialFiles, ...tokenFiles].filter((name) => !IDS.includes(name));
  return variables[INSTANCE_CREDENTIALS] === 'true' || names.some((name) => name in variables || name in files);
}

/**
 * The variables and files with which a Job reaches a bucket or a restic repository as this process does. Null if this
 * process has only a login that cannot be copied, such as that of `az login`.
 * @throws OperationError if no pod can reach the store, or a file cannot be read
 */
export async function storeAccess(store: string, env: Environment = process.env): Promise<StoreAccess | null> {
  const cloud = cloudOf(store);
  if (cloud === undefined) return ofRestic(store.slice('restic:'.length), env);
  const access = await ofBucket(store, cloud, env);
  return hasCredentials(cloud, access) ? access : null;
}

export const expires = ({ variables, files }: StoreAccess): boolean =>
  ['AWS_SESSION_TOKEN', 'GOOGLE_ACCESS_TOKEN', 'OS_AUTH_TOKEN', 'AZURE_FEDERATED_TOKEN_FILE'].some(
    (name) => name in variables || name in files,
  );
