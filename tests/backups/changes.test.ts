// resize, move and recreate of a real PostgreSQL are killed after each API write. psql is the witness. It also runs on the test bed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { CONFIG_MAPS, STORAGE_CLASSES } from '../../src/client/resources.ts';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { cluster, home, install, LANES, STRIDE, start } from '../rig/backups/shop.ts';
import { canRun } from '../rig/backups/site.ts';

const claimSpec = async (shop) => (await shop.kube.json(['get', 'pvc', 'data-db-0'])).spec;
const templateSpec = async (shop) => (await shop.sets())[0].spec.volumeClaimTemplates[0].spec;
const bothMatch = (shop, fields) => async () =>
  expect([await claimSpec(shop), await templateSpec(shop)]).toMatchObject([fields, fields]);

/** Each returns a command that has something to do in this round, and how to check its effect. */
const COMMANDS = {
  async move(shop, round) {
    const storageClassName = `class-${process.pid}-${round}`;
    const { provisioner } = cluster.storage ?? { provisioner: 'perdure.dev/local' };
    await shop.api.create(STORAGE_CLASSES, {
      metadata: { name: storageClassName },
      provisioner,
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    return [['move', 'sts/db', '--storage-class', storageClassName], bothMatch(shop, { storageClassName })];
  },
  // It shrinks, because the bed has no driver that expands volumes.
  async resize(shop, round) {
    const storage = `${1000 - round}Mi`;
    return [['resize', 'sts/db', '--to', storage], bothMatch(shop, { resources: { requests: { storage } } })];
  },
  async recreate(shop, round) {
    const [[{ spec }], { metadata }] = [await shop.sets(), await shop.pod('db-0')];
    for (const labels of [spec.selector.matchLabels, spec.template.metadata.labels]) labels.round = `${round}`;
    const file = join(home, `${round}.json`);
    writeFileSync(file, JSON.stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec }));
    return [
      ['recreate', '-f', file],
      async () =>
        expect([(await shop.sets())[0].spec, (await shop.pod('db-0')).metadata.uid]).toEqual([spec, metadata.uid]),
    ];
  },
};

const deletingClaims = (spec) => {
  spec.persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete', whenScaled: 'Delete' };
};

describe.skipIf(!canRun || !hasPostgres)('a change', { timeout: 3_600_000 }, () => {
  beforeAll(() => start());

  it('keeps the archived log of the StatefulSet that it recreates', async (test) => {
    const shop = await install('log', test, deletingClaims);
    await shop.save();
    await shop.write();
    await expect(shop.run(['resize', 'sts/db', '--to', '9Mi', '--dry-run'])).rejects.toThrow('would fill');
    await shop.sql('alter system set max_connections = 77');
    await expect(shop.run(['resize', 'sts/db', '--to', '900Mi'])).rejects.toThrow('untried changes to max_connections');
    await shop.sql('alter system reset max_connections');
    await shop.run(['resize', 'sts/db', '--to', '900Mi']);
    const logged = await shop.write();
    await shop.run(['backup', 'sts/db', shop.store, '--log']);
    await shop.write();
    await shop.restore();
    expect(await shop.digest()).toBe(logged);
    await shop.expectTidy();
  });

  it.for(Object.keys(COMMANDS))('is finished by a second run after a kill at any write: %s', async (name, test) => {
    let [count, kills] = [0, 0];
    const lane = async (index: number) => {
      const shop = await install(`${name}-${index}`, test, deletingClaims);
      for (;;) {
        count += STRIDE;
        const write = count;
        const [[command, check], written] = [await COMMANDS[name](shop, write), await shop.write()];
        if ((await shop.run(command, write)) !== null) return;
        kills++;
        await shop.run(command);
        expect(await shop.digest(), `write ${write}`).toBe(written);
        await check();
        await shop.expectTidy();
        expect(await shop.names(CONFIG_MAPS), `write ${write}`).toEqual(['kube-root-ca.crt']);
      }
    };
    await Promise.all(Array.from({ length: LANES }, (_, index) => lane(index)));
    console.log(`${name} was killed after ${kills} different writes`);
    expect(kills).toBeGreaterThanOrEqual(Math.floor(12 / STRIDE));
  });
});
