import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kubectl } from '../rig/cluster.ts';
import { psqlIn, restore } from '../rig/databases/commands.ts';
import { diskFlags } from '../rig/harsh.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { Kube } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { Perdure } from '../rig/perdure.ts';

const FIXTURES = join(root, 'tests/promise/backup-format-1');
const IMAGES = ['redis:7.2', 'postgres:15'];
const BASE_BACKUP = 'wal-20261226t041500z';
/** Between the commits of rows 201 to 300 and of rows 301 to 400. */
const MOMENT = '2026-12-26T04:15:08.852111Z';

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

describe.skipIf(!kubectl || !IMAGES.every(canBuild))('backups written by release 21c23a2', () => {
  let perdure: Perdure;
  let store: string;
  beforeAll(async () => {
    store = mkdtempSync(join(tmpdir(), 'perdure-format-1-'));
    execFileSync('tar', ['-xJf', join(FIXTURES, 'store.tar.xz'), '-C', store]);
    perdure = new Perdure();
    await perdure.up(...diskFlags());
    for (const image of IMAGES) await importImage(perdure, image);
  });
  afterAll(async () => {
    await perdure?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  async function restored(namespace: string, backup: string, ...args: string[]): Promise<Kube> {
    const kube = new Kube(kubectl, perdure.kubeconfig, namespace);
    await restore(kube, join(store, backup), ...args);
    return kube;
  }

  async function expectKeys(kube: Kube, set: string): Promise<void> {
    const commands = ['DBSIZE', ...upTo(100).map((n) => `GET key:${n}`), 'SELECT 3', 'DBSIZE', 'LRANGE words 0 -1'];
    const replies = await kube.ok(['exec', '-i', `${set}-0`, '--', 'redis-cli'], { input: commands.join('\n') });
    const expected = ['100', ...upTo(100).map((n) => `${set}-${n}`), 'OK', '1', 'yes', 'no', 'on', 'off', '1_000'];
    expect(replies.trim().split('\n')).toEqual(expected);
  }

  it.concurrent('restores Redis with AOF, and unquoted yes, no, on, off and 1_000 as strings', async () => {
    const kube = await restored('plain', 'plain');
    await expectKeys(kube, 'plain');
    const { data } = await kube.json(['get', 'configmap', 'words']);
    expect(data).toEqual({ yes: 'no', no: 'yes', on: 'off', off: 'on', '1_000': '1_000' });
    const [{ args, env }] = (await kube.json(['get', 'sts', 'plain'])).spec.template.spec.containers;
    expect(args).toEqual(['--appendonly', 'yes', '--protected-mode', 'no']);
    expect(env.map(({ value }) => value)).toEqual(['on', 'off', '1_000']);
  });

  it.concurrent('restores an encrypted backup with its Secret', async () => {
    const kube = await restored('encrypted', 'encrypted', '--key-file', join(FIXTURES, 'test-key.txt'));
    await expectKeys(kube, 'encrypted');
    expect((await kube.json(['get', 'secret', 'password'])).data).toEqual({ password: btoa('fixture') });
  });

  it.concurrent('restores a set with an existing claim', async () => {
    await expectKeys(await restored('claim', 'claim'), 'claim');
  });

  it.concurrent.each([
    ['the base backup alone', 100, [BASE_BACKUP]],
    ['to a point in time', 300, ['wal', '--at', MOMENT]],
    ['to the end of the WAL', 400, ['wal']],
  ])('restores PostgreSQL: %s', async (_, rows, [backup, ...args]) => {
    const kube = await restored(`rows-${rows}`, backup, ...args);
    const expected = upTo(rows).map((n) => `${n}|${createHash('md5').update(String(n)).digest('hex')}`);
    expect((await psqlIn(kube, 'wal-0', 'select * from ledger order by n')).split('\n')).toEqual(expected);
  });
});
