// Which variables a pod needs for each kind of store. This file reads nothing.
import { CLOUD_VARIABLES, type Cloud, cloudOf } from './clouds.ts';

export type Variables = Readonly<Record<string, string>>;

export const isRestic = (store: string): boolean => store.startsWith('restic:');

const RESTIC_CLOUDS: Readonly<Record<string, Cloud>> = { s3: 's3', azure: 'azure', gs: 'gcs' };

/** The cloud that holds a bucket or a restic repository. */
export const providerOf = (store: string): Cloud | undefined =>
  isRestic(store) ? RESTIC_CLOUDS[store.split(':')[1] ?? ''] : cloudOf(store);

/** The variable that names the file with the store's CAs. */
export const caVariableOf = (store: string): string =>
  isRestic(store) ? 'RESTIC_CACERT' : CLOUD_VARIABLES[cloudOf(store) ?? 's3'].caFile;

/** The variables that name a file, for any store. */
export const FILE_VARIABLES: ReadonlySet<string> = new Set([
  ...Object.values(CLOUD_VARIABLES).flatMap(({ caFile, credentialFiles }) => [caFile, ...credentialFiles]),
  'RESTIC_CACERT',
  'RESTIC_TLS_CLIENT_CERT',
  'RESTIC_PASSWORD_FILE',
]);

const RESTIC_SETTINGS: Readonly<Record<Cloud, readonly string[]>> = {
  s3: ['AWS_REGION', 'AWS_DEFAULT_REGION'],
  azure: ['AZURE_ACCOUNT_NAME', 'AZURE_ENDPOINT_SUFFIX'],
  gcs: ['GOOGLE_PROJECT_ID'],
};

export const pick = (env: Readonly<Record<string, string | undefined>>, names: readonly string[]): Variables =>
  Object.fromEntries(names.flatMap((name) => (env[name] ? [[name, env[name]]] : [])));

/** The variables that are not secret, and that a store needs with any identity. */
export function settingNamesOf(store: string): readonly string[] {
  const cloud = providerOf(store);
  if (cloud === undefined) return [];
  return isRestic(store) ? RESTIC_SETTINGS[cloud] : CLOUD_VARIABLES[cloud].settings;
}
