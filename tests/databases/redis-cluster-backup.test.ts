import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { KEY_FILE } from '../rig/backups/site.ts';
import { startCli } from '../rig/cli.ts';
import { kubectl } from '../rig/cluster.ts';
import type { Database } from '../rig/database.ts';
import { restore } from '../rig/databases/commands.ts';
import { fromConda } from '../rig/images/releases.ts';
import { has } from '../rig/process.ts';
import { soon } from '../rig/soon.ts';
import { BackupSource, destroy } from '../rig/trials/backup-source.ts';
import { recordIfPassed } from '../rig/trials/result.ts';
import { imageOf } from '../rig/trials/trial.ts';
import { adapterOf } from '../rig/writer.ts';

const VERSION = '9.1.0';
const image = imageOf(`valkey/valkey:${VERSION}`, fromConda(`valkey-server=${VERSION}`, 'valkey-server'));
const cli = (db: Database, ordinal: number, ...commands: string[]) =>
  db.exec(
    `redis-cluster-${ordinal}`,
    ['sh', '-c', "valkey-cli -c --no-raw | grep -v '^-> '"],
    `${commands.join('\n')}\n`,
  );
const idsIn = async (db: Database) => (await cli(db, 0, 'CLUSTER NODES')).match(/^\w{40}/gm).sort();

/** Pairs of a write and its read. Each tag is in another shard. */
const VALUES = ['a', 'b', 'c'].flatMap((tag) => [
  [`SET "{${tag}} \\x00\\xff\\n" "\\x00\\r\\n\\xfe"`, `GET "{${tag}} \\x00\\xff\\n"`],
  [`HSET {${tag}}hash é "\\x01"`, `HGETALL {${tag}}hash`],
  [`ZADD {${tag}}sorted 0.1 x -inf y`, `ZRANGE {${tag}}sorted 0 -1 WITHSCORES`],
  [`XADD {${tag}}stream 7-1 f v`, `XRANGE {${tag}}stream - +`],
  [`SET {${tag}}expiring 1 EXAT 4000000000`, `EXPIRETIME {${tag}}expiring`],
  [`EVAL "for i = 1, 5000 do redis.call('SET', KEYS[1] .. i, i) end" 1 {${tag}}`, `GET {${tag}}5000`],
]);
const read = (db: Database) => cli(db, 0, ...VALUES.map(([, query]) => query));

describe.skipIf(!kubectl || !image || !has('restic'))('the backup of a Redis Cluster', () => {
  recordIfPassed({
    profile: 'redis-cluster',
    variant: 'backup',
    folder: 'redis/backup',
    versions: [VERSION],
    tested: ['backup'],
  });
  const rig = new BackupSource({ profile: 'redis-cluster', images: [image] });
  let [values, path, acknowledged] = ['', '', []];
  async function expectData(db: Database) {
    expect(await read(db)).toBe(values);
    const numbers = await cli(db, 0, ...acknowledged.map((n) => `GET number:${n}`));
    expect(numbers.split('\n')).toEqual(acknowledged.map((n) => `"${n}"`));
    for (const ordinal of [3, 4, 5]) expect(await cli(db, ordinal, 'ROLE')).toContain('"connected"');
  }

  it('is taken under load, and replaces an older one', async () => {
    const { source } = rig;
    await source.kube.ok(['wait', '--for=condition=Complete', 'job/redis-cluster-create', '--timeout=200s']);
    const env = { CLUSTER: 'redis-cluster', PASSWORD: 'change-me' };
    await source.writer.start({ adapter: adapterOf('redis'), packages: ['ioredis@5.8.2'], env });
    expect(await cli(source, 0, ...VALUES.map(([write]) => write))).not.toContain('error');
    values = await read(source);
    await rig.backUp();
    acknowledged = await source.writer.call('acknowledged');
    const saved = await rig.backUp(rig.store(), '--keep=1');
    await source.writer.call('suspend');
    path = saved.path;
    expect(saved).toMatchObject({ spec: { formatVersion: 4 }, warnings: [] });
    expect(readdirSync(rig.store())).toEqual([basename(path)]);
  });

  it('is refused while a slot migrates or has no master', async () => {
    const { source } = rig;
    const target = await cli(source, 1, 'CLUSTER MYID');
    await cli(source, 0, `CLUSTER SETSLOT 7 MIGRATING ${target}`);
    await expect(rig.backUp()).rejects.toThrow('is migrating slot 7');
    await cli(source, 0, 'CLUSTER SETSLOT 7 STABLE');

    await cli(source, 1, 'CLIENT PAUSE 600000 WRITE');
    expect(await cli(source, 0, `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE ${target}`)).toBe('OK');
    await expect(rig.backUp()).rejects.toThrow('slots are migrating');
    await cli(source, 0, 'CLUSTER CANCELSLOTMIGRATIONS');
    await cli(source, 1, 'CLIENT UNPAUSE');

    for (const ordinal of [0, 3, 4, 5, 1, 2]) await cli(source, ordinal, 'CLUSTER DELSLOTS 7');
    await expect(rig.backUp()).rejects.toThrow('1 slots are not assigned');
    await cli(source, 0, 'CLUSTER ADDSLOTS 7');
    for (const ordinal of [0, 1, 2]) await soon(() => cli(source, ordinal, 'CLUSTER INFO')).toContain('state:ok');
    expect(readdirSync(rig.store())).toEqual([basename(path)]);
  });

  it("is refused while a master has keys of another's slot, and lists the users of every master", async () => {
    const { source } = rig;
    const slot = 3300;
    const importing = `CLUSTER SETSLOT ${slot} IMPORTING ${await cli(source, 0, 'CLUSTER MYID')}`;
    const inSlot = (command: string) =>
      source.exec(
        'redis-cluster-2',
        ['valkey-cli'],
        `${importing}\nASKING\n${command}\nCLUSTER SETSLOT ${slot} STABLE\n`,
      );
    await inSlot('SET {b}stray 1');
    await expect(rig.backUp()).rejects.toThrow(`redis-cluster-2 has keys in slot ${slot}`);
    await inSlot('DEL {b}stray');
    await cli(source, 2, 'ACL SETUSER app');
    expect((await rig.backUp()).status.inventory.notSaved).toContainEqual(
      expect.objectContaining({ name: 'ACL user app' }),
    );
    await cli(source, 2, 'ACL DELUSER app');
  });

  it('is encrypted, and verified by its values', async () => {
    // A master's pings advance its offset, as writes do.
    for (const ordinal of [0, 1, 2, 3, 4, 5])
      await cli(rig.source, ordinal, 'CONFIG SET repl-ping-replica-period 3000 repl-timeout 6000');
    const key = `--key-file=${KEY_FILE}`;
    const saved = await rig.backUp(rig.store('encrypted'), key, '--value-checksums');
    const tested = await restore(rig.source.kube, saved.path, key, '--test', '--query', 'GET {a}17');
    expect(tested.verified).toBe(true);
    expect(tested.checks.find(({ name }) => name === 'contents').detail).toContain('the values of 3 match');
  });

  it('is restored from restic beside its source, as another cluster', async () => {
    vi.stubEnv('RESTIC_PASSWORD', 'test');
    vi.stubEnv('RESTIC_CACHE_DIR', rig.store('cache'));
    const [copy, ids] = [rig.in('copy'), await idsIn(rig.source)];
    await restore(copy.kube, (await rig.backUp(`restic:${rig.store('restic')}`)).path);
    await expectData(copy);
    await cli(copy, 0, 'SET only here');
    expect(await cli(rig.source, 0, 'GET only')).toBe('(nil)');
    expect(await idsIn(rig.source)).toEqual(ids);
    expect(new Set([...ids, ...(await idsIn(copy))]).size).toBe(12);
    await destroy(copy);
  });

  it('is restored in place', async () => {
    await cli(rig.source, 0, 'DEL {a}hash', 'SET later 1');
    const { kube } = rig.source;
    // It ends with its pod, and so never writes to the restored cluster.
    const write = ['exec', 'redis-cluster-0', '--', ...'valkey-cli -c -r -1 -i 0.01 incr {b}n'.split(' ')];
    const counting = kube.ok(write, { timeoutMs: 600_000 }).catch(({ stdout }) => stdout);
    await soon(() => cli(rig.source, 0, 'EXISTS {b}n')).toBe('(integer) 1');
    const replaced = await restore(kube, path, '--in-place');
    expect(replaced).toMatchObject({ verified: true, safetyCopy: expect.any(String) });
    const last = Number((await counting).match(/^\d+$/gm).at(-1));
    const before = rig.in('before');
    await restore(before.kube, replaced.safetyCopy);
    expect(Number(JSON.parse(await cli(before, 0, 'GET {b}n')))).toBeGreaterThanOrEqual(last);
    await destroy(before);
    await expectData(rig.source);
    expect(await cli(rig.source, 0, 'GET later')).toBe('(nil)');
  });

  it('is restored after the loss of its source, by a command that is killed and resumed', async () => {
    await destroy(rig.source);
    const copy = rig.in('resumed');
    const first = startCli(['restore', path, '-n', 'resumed', '--kubeconfig', copy.kube.kubeconfig]);
    await soon(async () => (await idsIn(copy)).length).toBeGreaterThan(1);
    first.child.kill('SIGKILL');
    await first.done;
    const { uid } = (await copy.pod('redis-cluster-0')).metadata;
    expect(await restore(copy.kube, path)).toMatchObject({ verified: true });
    expect((await copy.pod('redis-cluster-0')).metadata.uid).toBe(uid);
    await expectData(copy);
  });
});
