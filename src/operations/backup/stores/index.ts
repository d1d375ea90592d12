import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, resolve } from 'node:path';
import { OperationError } from '../../base/context.ts';
import { DirectoryStore } from './directory-store.ts';
import type { BackupStore } from './store.ts';

export { type BackupStore, DESCRIPTION } from './store.ts';

const isAddress = (text: string): boolean => /^(\w+:\/\/|s3:)/.test(text);

function partsOfAddress(address: string): readonly string[] {
  const [bucket = '', ...prefix] = address.slice('s3://'.length).replace(/\/+$/, '').split('/');
  if (!/^s3:\/\/[a-z0-9]/.test(address) || prefix.some((part) => ['', '.', '..'].includes(part)))
    throw new OperationError(
      `${address}: a store must be a directory, s3://BUCKET, s3://BUCKET/PREFIX or restic:REPOSITORY`,
    );
  return [bucket, ...prefix];
}

async function s3Store([bucket = '', ...prefix]: readonly string[]): Promise<BackupStore> {
  const [{ S3Store }, { awsSettings }] = await Promise.all([import('./s3-store.ts'), import('./aws-settings.ts')]);
  return S3Store.open(
    bucket,
    prefix.join('/'),
    awsSettings(process.env, homedir(), (path) => (existsSync(path) ? readFileSync(path, 'utf8') : null)),
  );
}

const RESTIC = 'restic:';

async function resticStore(repository: string): Promise<BackupStore> {
  const { ResticStore } = await import('./restic-store.ts');
  return new ResticStore(repository.replace(/(?<=.)\/+$/, ''), process.env);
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

/** Opens the store at an address, which is a directory, `s3://BUCKET/PREFIX` or `restic:REPOSITORY`. */
export async function openStore(address: string): Promise<BackupStore> {
  refuseClaim(address);
  if (address.startsWith(RESTIC)) return resticStore(address.slice(RESTIC.length));
  return isAddress(address) ? s3Store(partsOfAddress(address)) : new DirectoryStore(address);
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
  const parts = partsOfAddress(address);
  if (parts.length === 1) throw new OperationError(`${address} is a bucket: name a backup in it`);
  return { store: await s3Store(parts.slice(0, -1)), name: parts.at(-1) ?? '' };
}
