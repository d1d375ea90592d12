// Opens a BackupSchedule's store in this process.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { OperationError } from '../../base/context.ts';
import { CLOUD_VARIABLES, INSTANCE_CREDENTIALS } from './clouds.ts';
import { openStore } from './index.ts';
import { isRestic, pick, providerOf, type Variables } from './job-settings.ts';
import type { StoreAccess } from './job-variables.ts';
import type { BackupStore } from './store.ts';

const HOST_VARIABLES = [
  'PATH',
  'HOME',
  'TMPDIR',
  'HTTP_PROXY',
  'HTTPS_PROXY',
  'NO_PROXY',
  'http_proxy',
  'https_proxy',
  'no_proxy',
];
const IS_SECRET = /_(SECRET|SECRET_ACCESS_KEY|KEY|TOKEN|SAS|CONNECTION_STRING|APPLICATION_CREDENTIALS|REST_PASSWORD)$/;
const NAMES_A_HOST = /ENDPOINT|_HOST$|_ACCOUNT(_NAME)?$/;

/**
 * The variables with which this process reaches a schedule's store. If the schedule has credentials, only its settings
 * count. Otherwise the user's own credentials are used, and they go only to a host that the user has set too.
 * @throws OperationError if the schedule would choose a program to run, or where the user's credentials go
 */
export function borrowedEnvironment(address: string, given: Variables, own: Environment): Environment {
  const cloud = providerOf(address);
  if (cloud === undefined && !address.startsWith('restic:rest:'))
    throw new OperationError(`${address} is opened only if you name it`);
  const { [INSTANCE_CREDENTIALS]: _, ...variables } = given;
  const hasCredentials = Object.keys(variables).some((name) => IS_SECRET.test(name) && !name.startsWith('PERDURE_'));
  const withoutProfiles = { AWS_CONFIG_FILE: devNull, AWS_SHARED_CREDENTIALS_FILE: devNull };
  const ownCa = cloud === undefined ? {} : pick(own, [CLOUD_VARIABLES[cloud].caFile]);
  if (hasCredentials) return { ...pick(own, HOST_VARIABLES), ...ownCa, ...withoutProfiles, ...variables };
  const host = Object.keys(variables).find((name) => NAMES_A_HOST.test(name) && variables[name] !== own[name]);
  if (host !== undefined) throw new OperationError(`it has no credentials, and another ${host} than this shell`);
  if (isRestic(address)) throw new OperationError('it has no credentials');
  return { ...variables, ...own };
}

/** @param unusable handles a failure to open or list the store */
export async function withBorrowedStore<T>(
  address: string,
  { variables, files }: StoreAccess,
  unusable: (error: unknown) => never,
  work: (store: BackupStore) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'perdure-store-'));
  const open = async (): Promise<BackupStore> => {
    const paths = Object.fromEntries(Object.keys(files).map((name) => [name, join(directory, name)]));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o600 });
    const store = await openStore(address, borrowedEnvironment(address, { ...variables, ...paths }, process.env));
    await store.list('', 1);
    return store;
  };
  try {
    return await work(await open().catch(unusable));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** `work` gets the key as a temporary file. */
export async function withBorrowedKey<T>(key: string, work: (keyFile: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'perdure-key-'));
  try {
    writeFileSync(join(directory, 'key'), key, { mode: 0o600 });
    return await work(join(directory, 'key'));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
