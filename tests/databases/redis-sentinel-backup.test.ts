import { describe, expect, it } from 'vitest';
import { harmed, perdure } from '../rig/cli.ts';
import { kubectl } from '../rig/cluster.ts';
import type { Database } from '../rig/database.ts';
import { restore } from '../rig/databases/commands.ts';
import { fromConda } from '../rig/images/releases.ts';
import { soon } from '../rig/soon.ts';
import { BackupSource, destroy } from '../rig/trials/backup-source.ts';
import { recordIfPassed } from '../rig/trials/result.ts';
import { imageOf } from '../rig/trials/trial.ts';
import { adapterOf } from '../rig/writer.ts';

const VERSION = '7.4.0';
const image = imageOf(`redis:${VERSION}`, fromConda(`redis-server=${VERSION}`, 'redis-server'));
const cli = (db: Database, ordinal: number, ...commands: string[]) =>
  db.exec(`redis-data-${ordinal}`, ['redis-cli', '--no-raw'], `${commands.join('\n')}\n`);
const BINARY = '"a \\x00\\xff\\n"';

describe.skipIf(!kubectl || !image)('the backup of Redis with separate Sentinels', () => {
  recordIfPassed({
    profile: 'redis-sentinel',
    variant: 'backup',
    folder: 'redis/backup',
    versions: [VERSION],
    tested: ['backup'],
  });
  const rig = new BackupSource({ profile: 'redis-sentinel', set: 'redis-data', images: [image] });
  const sentinel = (ordinal: number, command: string) =>
    rig.source.exec(`redis-sentinel-${ordinal}`, ['redis-cli', '-p', '26379', ...command.split(' ')]);
  const status = () => Promise.all([0, 1, 2].map((ordinal) => sentinel(ordinal, 'INFO sentinel')));
  const naming = (ordinal: number) =>
    Array(3).fill(expect.stringContaining(`ok,address=redis-data-${ordinal}.redis-data:6379,slaves=1,sentinels=3`));
  let [path, acknowledged, replaced] = ['', [], {}];
  async function expectData(db: Database) {
    const queries = [`GET ${BINARY}`, 'GET later', ...acknowledged.map((n) => `GET number:${n}`)];
    const expected = [BINARY, '(nil)', ...acknowledged.map((n) => `"${n}"`)].join('\n');
    for (const ordinal of [0, 1]) await soon(() => cli(db, ordinal, ...queries), 60_000).toBe(expected);
  }

  it('is taken under load from the master that a failover chose, and verified', async () => {
    const { source } = rig;
    await soon(status).toEqual(naming(0));
    await soon(() => sentinel(0, 'SENTINEL FAILOVER main')).toBe('OK');
    await soon(() => cli(source, 0, 'ROLE')).toContain('"connected"');
    await cli(source, 1, `SET ${BINARY} ${BINARY}`, `EVAL "for i = 1, 9000 do redis.call('SET', i, i) end" 0`);
    const env = { SENTINELS: 'redis-sentinel', PASSWORD: 'change-me' };
    await source.writer.start({ adapter: adapterOf('redis'), packages: ['ioredis@5.8.2'], env });
    acknowledged = await source.writer.call('acknowledged');
    const saved = await rig.backUp();
    await source.writer.stop();
    path = saved.path;
    expect(saved).toMatchObject({ spec: { member: 'redis-data-1' }, warnings: [] });
    expect(await restore(source.kube, path, '--test')).toMatchObject({ verified: true });
  });

  it('is refused if the only master that answers is not the one that the Sentinels name', async () => {
    const { source } = rig;
    // The Sentinels keep their connections to the master, and cannot demote the other member.
    await cli(source, 0, 'REPLICAOF NO ONE', 'ACL SETUSER default -slaveof -replicaof');
    await cli(source, 1, 'CONFIG SET requirepass other');
    await expect(rig.backUp()).rejects.toThrow('Sentinel names redis-data-1');
    await cli(source, 1, 'AUTH other', 'CONFIG SET requirepass change-me');
    await cli(source, 0, 'ACL SETUSER default +@all');
    await soon(() => cli(source, 0, 'ROLE')).toContain('"connected"');
  });

  it("is restored only where it cannot find the source's Sentinels", async () => {
    await expect(restore(rig.source.kube, path, '--name=twin')).rejects.toThrow('could join or disturb it');
    await cli(rig.source, 1, 'SET later 1');
    const copy = rig.in('copy');
    await restore(copy.kube, path);
    await expectData(copy);
    expect(await cli(copy, 0, 'PUBSUB CHANNELS')).toBe('(empty array)');
    expect(await status()).toEqual(naming(1));
    await destroy(copy);
  });

  it('is restored in place, although the Sentinels name the second member', async () => {
    const { source } = rig;
    await cli(source, 0, 'CONFIG SET masterauth wrong');
    await cli(source, 1, 'CLIENT KILL TYPE replica', 'SET unreplicated 1');
    replaced = await restore(source.kube, path, '--in-place');
    await expectData(source);
    await soon(status).toEqual(naming(0));
  });

  it('goes back by its safety copy if a stale replica would lead on the former volumes', async () => {
    const { kube } = rig.source;
    await expect(perdure('volumes', 'use', replaced.keptVolumes, '--kubeconfig', kube.kubeconfig)).rejects.toThrow(
      replaced.safetyCopy,
    );
    await restore(kube, replaced.safetyCopy, '--in-place');
    expect(await cli(rig.source, 0, 'GET unreplicated')).toBe('"1"');
  });

  it('names a user that a restore in place has not kept', async () => {
    for (const member of [0, 1]) await cli(rig.source, member, 'ACL SETUSER app on >later');
    const { warnings } = await harmed(restore(rig.source.kube, path, '--in-place'));
    expect(warnings.join()).toMatch(/lacks the later account of app\./);
  });

  it('is restored after the loss of its source', async () => {
    await destroy(rig.source);
    await restore(rig.source.kube, path);
    await expectData(rig.source);
  });
});
