import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { DirectoryStore } from '../../src/operations/backup/stores/directory-store.ts';
import { openObjectStore } from '../../src/operations/backup/stores/index.ts';
import type { BackupStore } from '../../src/operations/backup/stores/store.ts';
import { S3, s3Lacks } from '../rig/servers/s3.ts';

const MIB = 1024 * 1024;
/** More than fits into one part of an upload, in chunks that end nowhere near its borders. */
const chunks = Array.from({ length: 12 }, (_, index) => Buffer.alloc(MIB + 7, index));
async function* from(parts: readonly (Buffer | Error)[]) {
  for (const part of parts) {
    if (part instanceof Error) throw part;
    yield part;
  }
}
const read = async (store: BackupStore, name: string, file: string): Promise<Buffer> => {
  const parts: Buffer[] = [];
  for await (const part of store.read(name, file)) parts.push(part);
  return Buffer.concat(parts);
};

const directory = mkdtempSync(join(tmpdir(), 'perdure-store-'));
let s3: S3;
const stores: readonly [string, string | null, () => Promise<BackupStore>][] = [
  ['a directory', null, async () => new DirectoryStore(directory)],
  ['S3', s3Lacks, () => openObjectStore(`s3://${s3.bucket}/a b/ü+%`, { ...s3.env, PERDURE_S3_PART_MIB: '5' })],
];

beforeAll(async () => {
  if (s3Lacks === null) s3 = await S3.start();
});
afterAll(() => {
  s3?.stop();
  rmSync(directory, { recursive: true });
});

describe.for(stores)('%s as a store', ([, lacks, open]) => {
  it.skipIf(lacks !== null)(
    `keeps what is finished, and of the rest nothing${lacks ? ` (${lacks})` : ''}`,
    async () => {
      const store = await open();
      const draft = await store.begin('db-1');
      await draft.write('data', from(chunks));
      expect((await store.list('db-1')).get('db-1') ?? []).not.toContain('backup.yaml');
      await draft.finish('kind: Backup');
      const files = (await store.list('db')).get('db-1')!;
      expect([...files].sort()).toEqual(['backup.yaml', 'data']);
      expect((await read(store, 'db-1', 'data')).equals(Buffer.concat(chunks))).toBe(true);

      const failing = await store.begin('db-2');
      await failing.write('manifests.yaml', from([Buffer.from('a')]));
      await expect(failing.write('data', from([...chunks, new Error('gone')]))).rejects.toThrow('gone');
      await failing.discard();
      expect([...(await store.list('')).keys()]).toEqual(['db-1']);
      if (s3 !== undefined) expect(await s3.unfinished()).toBe(0);

      await store.replace('db-1', 'backup.yaml', 'verified');
      expect((await read(store, 'db-1', 'backup.yaml')).toString()).toBe('verified');
      await store.remove('db-1', files);
      expect((await store.list('')).size).toBe(0);
      await expect(read(store, 'db-1', 'data')).rejects.toThrow(/db-1\/data/);
    },
  );
});

it.skipIf(s3Lacks !== null)('S3 takes the keys that a pod gets for its token', async () => {
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'a token\n');
  const role = { AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backups', AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile };
  const env = { AWS_ENDPOINT_URL: s3.env.AWS_ENDPOINT_URL, AWS_CA_BUNDLE: s3.env.AWS_CA_BUNDLE, ...role };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const store = await openObjectStore(`s3://${s3.bucket}`, env);
  await store.replace('db-3', 'backup.yaml', 'kept');
  expect((await read(store, 'db-3', 'backup.yaml')).toString()).toBe('kept');
});

it.skipIf(s3Lacks !== null)('S3 is not trusted without its CA', async () => {
  const env = { ...s3.env, AWS_CA_BUNDLE: '', AWS_MAX_ATTEMPTS: '1' };
  await expect(openObjectStore(`s3://${s3.bucket}`, env).then((store) => store.list(''))).rejects.toThrow(
    /certificate/,
  );
});
