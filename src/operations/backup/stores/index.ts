import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, resolve } from 'node:path';
import { foregroundClock } from '../../../base/clock.ts';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { OperationError } from '../../base/context.ts';
import type { Bucket, Timing } from './bucket.ts';
import { BUCKET_FORMS, type Cloud, cloudOf } from './clouds.ts';
import { DirectoryStore } from './directory-store.ts';
import type { BackupStore } from './store.ts';

export { type BackupStore, DESCRIPTION } from './store.ts';

const isAddress = (text: string): boolean => /^(\w+:\/\/|(s3|az|gs):)/.test(text);

interface BucketAddress {
  readonly cloud: Cloud;
  readonly bucket: string;
  readonly path: readonly string[];
}

function parseAddress(address: string): BucketAddress {
  const cloud = cloudOf(address);
  const [, , bucket = '', ...path] = address.replace(/\/+$/, '').split('/');
  if (cloud === undefined || !/^[a-z0-9]/.test(bucket) || path.some((part) => ['', '.', '..'].includes(part)))
    throw new OperationError(`${address}: a store must be a directory, ${BUCKET_FORMS} or restic:REPOSITORY`);
  return { cloud, bucket, path };
}

/** Each cloud's library is loaded on first use. */
const BUCKETS: Readonly<Record<Cloud, (name: string, env: Environment, timing: Timing) => Promise<Bucket>>> = {
  async s3(name, env, timing) {
    const [{ S3Bucket }, { awsSettings }] = await Promise.all([import('./s3/bucket.ts'), import('./aws-settings.ts')]);
    const settings = awsSettings(env, homedir(), (path) => (existsSync(path) ? readFileSync(path, 'utf8') : null));
    return S3Bucket.open(name, settings, timing);
  },
  azure: async (...args) => (await import('./azure/bucket.ts')).AzureBucket.open(...args),
  gcs: async (...args) => (await import('./gcs/bucket.ts')).GcsBucket.open(...args),
};

/** @throws OperationError if the address or a setting is not valid, or there are no credentials */
export async function openObjectStore(
  address: string,
  env: Environment = process.env,
  timing: Timing = { clock: foregroundClock },
): Promise<BackupStore> {
  const { cloud, bucket, path } = parseAddress(address);
  const { ObjectStore } = await import('./object-store.ts');
  return new ObjectStore(await BUCKETS[cloud](bucket, env, timing), path.join('/'), timing.clock);
}

const RESTIC = 'restic:';

async function resticStore(repository: string, env: Environment = process.env): Promise<BackupStore> {
  const { ResticStore } = await import('./restic-store.ts');
  return new ResticStore(repository.replace(/(?<=.)\/+$/, ''), env);
}

/** Whether opening this address could run a program, or send a password, that the address itself chooses. */
export const needsTrust = (address: string): boolean => address.startsWith(RESTIC);

/** Whether an address names a claim. A local directory of that name takes precedence. */
export const isClaimAddress = (address: string): boolean =>
  address.startsWith('pvc:') && !existsSync(address.split('/')[0]!);

/** Without this check, a claim would be treated as a local path, and the store would appear to be empty. */
function refuseClaim(address: string): void {
  if (isClaimAddress(address))
    throw new OperationError(`${address} is a claim, which needs a pod. Open it with withStore or withBackup`);
}

/** Opens the store at an address, which is a directory, a prefix in a bucket, or `restic:REPOSITORY`. */
export async function openStore(address: string, env: Environment = process.env): Promise<BackupStore> {
  refuseClaim(address);
  if (address.startsWith(RESTIC)) return resticStore(address.slice(RESTIC.length), env);
  return isAddress(address) ? openObjectStore(address, env) : new DirectoryStore(address);
}

/** The store that a backup is in, and the name of the backup. */
export async function storeOf(address: string): Promise<{ readonly store: BackupStore; readonly name: string }> {
  refuseClaim(address);
  if (address.startsWith(RESTIC)) {
    const [, repository, name] = /^restic:(.+)\/([^/]+)\/*$/.exec(address) ?? [];
    if (repository === undefined || name === undefined)
      throw new OperationError(`${address} names no backup. Use restic:REPOSITORY/NAME`);
    return { store: await resticStore(repository), name };
  }
  if (!isAddress(address)) {
    const path = resolve(address);
    return { store: new DirectoryStore(dirname(path)), name: basename(path) };
  }
  const name = parseAddress(address).path.at(-1);
  if (name === undefined) throw new OperationError(`${address} is a bucket: name a backup in it`);
  return { store: await openObjectStore(address.replace(/[^/]+\/*$/, '')), name };
}
