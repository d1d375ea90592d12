import { exec } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { promisify } from 'node:util';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { readText } from '../../../client/manifests/read-text.ts';
import { OperationError } from '../../base/context.ts';
import type { MoverAccess } from '../../movers/mover.ts';
import { INSTANCE_CREDENTIALS } from './clouds.ts';
import { pick, type Variables } from './job-settings.ts';

/**
 * For each restic backend that a pod can reach, this matches the environment variables that are passed on to the pod.
 * The names come from restic's manual.
 */
const BACKENDS: Readonly<Record<string, RegExp>> = {
  s3: /^AWS_(DEFAULT_REGION|ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)$|^RESTIC_AWS_/,
  rest: /^RESTIC_REST_/,
  azure: /^AZURE_(ACCOUNT_|ENDPOINT_|AUTHORITY_HOST|CLIENT_ID|CLIENT_SECRET|TENANT_ID)/,
  gs: /^GOOGLE_(PROJECT_ID|ACCESS_TOKEN)$/,
  b2: /^B2_/,
  swift: /^(OS|ST)_/,
};
const GENERAL = /^RESTIC_(COMPRESSION|PACK_SIZE|KEY_HINT|READ_CONCURRENCY)$/;
const FILES = ['RESTIC_CACERT', 'RESTIC_TLS_CLIENT_CERT'];
const CREDENTIAL_FILES: Readonly<Record<string, readonly string[]>> = {
  gs: ['GOOGLE_APPLICATION_CREDENTIALS'],
  azure: ['AZURE_FEDERATED_TOKEN_FILE'],
};
/**
 * The variables that supply credentials for a backend. If none of them is set, the backend's SDK requests credentials
 * from the cloud's metadata service.
 */
const EXPLICIT_CREDENTIALS: Readonly<Record<string, readonly string[]>> = {
  gs: ['GOOGLE_APPLICATION_CREDENTIALS', 'GOOGLE_ACCESS_TOKEN'],
  azure: ['AZURE_ACCOUNT_KEY', 'AZURE_ACCOUNT_SAS', 'AZURE_CLIENT_SECRET'],
};
const LOOPBACK = /^\w+:(https?:\/\/)?(localhost|127\.[\d.]+|\[::1\])([:/]|$)/;

const backendOf = (repository: string): string => /^(\w+):/.exec(repository)?.[1] ?? 'local';

/** With only some of these, Azure's SDK goes on to the metadata service. */
const AZURE_WORKLOAD_IDENTITY = ['AZURE_FEDERATED_TOKEN_FILE', 'AZURE_CLIENT_ID', 'AZURE_TENANT_ID'];

function needsMetadata(backend: string, env: Environment): boolean {
  if (backend === 'azure' && AZURE_WORKLOAD_IDENTITY.every((name) => env[name])) return false;
  return EXPLICIT_CREDENTIALS[backend]?.every((name) => !env[name]) ?? false;
}

/** The contents of the files that these variables name. @throws OperationError */
export const filesIn = (env: Environment, names: readonly string[]): Variables =>
  Object.fromEntries(
    Object.entries(pick(env, names)).map(([name, path]) => {
      try {
        return [name, readFileSync(path, 'utf8')];
      } catch (error) {
        // The value is not shown, because it may be a key that was meant to be in a file.
        throw new OperationError(`${name} must name a readable file (${(error as NodeJS.ErrnoException).code})`);
      }
    }),
  );

/**
 * Checks that restic will neither prompt for a password nor contact a metadata service unasked. Also rejects a
 * repository address that contains a password.
 * @throws OperationError
 */
export function checkSettings(repository: string, env: Environment): void {
  if (/^\w+:\w+:\/\/[^/@]*:[^/@]*@/.test(repository))
    throw new OperationError(
      'the address of the repository contains a password, and is recorded with each backup. Use RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD',
    );
  if (!env.RESTIC_PASSWORD && !env.RESTIC_PASSWORD_FILE && !env.RESTIC_PASSWORD_COMMAND)
    throw new OperationError(
      'a restic repository needs a password. Set RESTIC_PASSWORD, RESTIC_PASSWORD_FILE or RESTIC_PASSWORD_COMMAND',
    );
  const names = EXPLICIT_CREDENTIALS[backendOf(repository)];
  if (names !== undefined && needsMetadata(backendOf(repository), env) && env[INSTANCE_CREDENTIALS] !== 'true')
    throw new OperationError(
      `${repository} needs credentials. Set ${names.join(' or ')}; or ${INSTANCE_CREDENTIALS}=true to let restic use the cloud's metadata service`,
    );
}

/**
 * Returns the environment variables that give restic its S3 credentials, or no variables for other backends. The keys
 * are looked up as for Perdure's own S3 store, because restic's lookup would fall back to the EC2 metadata service.
 */
export async function credentialsFor(repository: string, env: Environment): Promise<Variables> {
  if (backendOf(repository) !== 's3') return {};
  const [{ awsCredentials }, { awsSettings }] = await Promise.all([
    import('./aws-credentials.ts'),
    import('./aws-settings.ts'),
  ]);
  const settings = awsSettings(env, homedir(), (path) => (existsSync(path) ? readFileSync(path, 'utf8') : null));
  const provider = await awsCredentials(settings, { region: settings.region });
  const keys = await Promise.resolve(typeof provider === 'function' ? provider() : provider).catch((error: Error) => {
    throw new OperationError(`${repository} needs S3 credentials: ${error.message}`);
  });
  return {
    AWS_ACCESS_KEY_ID: keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
    ...(keys.sessionToken && { AWS_SESSION_TOKEN: keys.sessionToken }),
    ...(env.AWS_REGION && { AWS_DEFAULT_REGION: env.AWS_REGION }),
  };
}

/** Reads the repository password, using restic's own order of precedence. */
export async function passwordIn(env: Environment = process.env): Promise<string> {
  const { RESTIC_PASSWORD_COMMAND: command, RESTIC_PASSWORD_FILE: file } = env;
  if (command) return (await promisify(exec)(command, { env })).stdout.trim();
  if (!file) return env.RESTIC_PASSWORD ?? '';
  // A password file may have random bytes.
  return readText(readFileSync(file), { fatal: false }).trim();
}

/**
 * The settings with which a mover pod reaches the repository. Null for a repository that only this host reaches: a
 * directory, loopback, SFTP or rclone.
 */
export async function moverAccessTo(repository: string, env: Environment): Promise<MoverAccess | null> {
  const address = env.PERDURE_MOVER_REPOSITORY || repository;
  const backend = backendOf(address);
  const own = BACKENDS[backend];
  if (own === undefined || LOOPBACK.test(address)) return null;
  checkSettings(address, env);
  const given = Object.entries({ ...env, ...(await credentialsFor(address, env)) }).filter(
    (entry): entry is [string, string] => Boolean(entry[1]) && /^\w+$/.test(entry[0]),
  );
  const readFiles = (): Variables => filesIn(env, [...FILES, ...(CREDENTIAL_FILES[backend] ?? [])]);
  return {
    variables: {
      ...Object.fromEntries(given.filter(([name]) => own.test(name) || GENERAL.test(name))),
      RESTIC_REPOSITORY: address,
      RESTIC_PASSWORD: await passwordIn(env),
    },
    files: readFiles(),
    ...(backend === 'azure' && { renewFiles: readFiles }),
    ...(env.PERDURE_RESTIC_IMAGE && { image: env.PERDURE_RESTIC_IMAGE }),
    ...(needsMetadata(backend, env) && { identity: { account: env.PERDURE_MOVER_SERVICE_ACCOUNT || undefined } }),
    ...(backend === 's3' && { renew: () => credentialsFor(address, env) }),
  };
}
