import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { canRun, KEY_FILE, minioPath, resticPath, S3_KEYS, Site } from '../rig/backups/site.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';

const [restic, minio] = canRun ? [resticPath(), minioPath()] : [];

describe.skipIf(!restic || !minio)('a backup in format 3', () => {
  const site = new Site();
  const at = (...path: string[]): string => join(site.home, ...path);

  beforeAll(async () => {
    execFileSync('tar', ['-xJf', join(root, 'tests/promise/backup-format-3/store.tar.xz'), '-C', site.home]);
    site.env.RESTIC_PASSWORD = 'test';
    await site.start({ 'restic/restic': restic, minio });
  });
  afterAll(() => site.remove());

  /** Puts a repository where movers can reach it. */
  async function upload(name: string): Promise<string> {
    const endpoint = await site.startS3();
    const credentials = { accessKeyId: S3_KEYS.AWS_ACCESS_KEY_ID, secretAccessKey: S3_KEYS.AWS_SECRET_ACCESS_KEY };
    const s3 = new S3Client({
      endpoint,
      credentials,
      region: 'us-east-1',
      forcePathStyle: true,
      defaultsMode: 'standard',
      requestHandler: { httpsAgent: { ca: site.ca.certificate } },
    });
    for (const Key of readdirSync(at(name), { recursive: true }).map((file) => `${name}/${file}`))
      if (statSync(at(Key)).isFile())
        await s3.send(new PutObjectCommand({ Bucket: 'backups', Key, Body: readFileSync(at(Key)) }));
    return `restic:s3:${endpoint}/backups/${name}`;
  }

  it.concurrent.each([
    ['volumes', at, []],
    ['encrypted', at, ['--key-file', KEY_FILE]],
    ['restic-archives', (name) => `restic:${at(name)}`, []],
    ['restic-snapshots', upload, []],
  ])('restores every file from %s', async (name, storeOf, flags) => {
    const { checks } = await site.run('restore', `${await storeOf(name)}/files`, '-n', name, ...flags);
    expect(await site.witness(site.in(name))).toEqual(JSON.parse(readFileSync(at('files.json'), 'utf8')));
    expect(checks.map(({ name, result }) => `${name} ${result}`)).toEqual([
      'checksum passed',
      'files passed',
      'ready passed',
    ]);
  });

  it.skipIf(!has('redis-server')).concurrent('restores an application', async () => {
    await site.run('restore', at('application/shop'), '-n', 'shop');
    const kube = site.in('shop');
    expect(await kube.ok(['exec', 'cache-0', '--', 'redis-cli', 'mget', 'a', 'b'])).toBe('1\n2\n');
    expect(await kube.ok(['exec', 'deploy/web', '--', 'cat', '/uploads/p'])).toBe('picture\n');
    expect((await kube.json(['get', 'configmap', 'settings'])).data).toEqual({ currency: 'EUR' });
  });
});
