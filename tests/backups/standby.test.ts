// A database that goes to a second cluster and back, and that is lost. Each database uses another cloud's emulator.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { canRun } from '../rig/backups/site.ts';
import { ENGINES, Pair, type SideName, startSides } from '../rig/backups/two-clusters.ts';
import { EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { steps } from '../rig/steps.ts';
import { until } from '../rig/waiting.ts';

const CASES = [
  ['postgresql', 's3'],
  ['mariadb', 'azure'],
  ['mysql', 'gcs'],
].filter(([name]) => process.env.PERDURE_DATABASES?.split(',').includes(name) ?? true);

/** Admits all clients, and has a rule that tells its versions apart. */
const policyFor = (version: number) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'db' },
  spec: { podSelector: { matchLabels: { app: 'db' } }, ingress: [{}, { ports: [{ port: 9000 + version }] }] },
});

const say = (text: string) => process.stdout.write(`${text}\n`);

describe.skipIf(!canRun)('a standby in another cluster', () => {
  let clusters: Awaited<ReturnType<typeof startSides>>;
  beforeAll(async () => {
    clusters = await startSides();
  });
  afterAll(() => clusters?.remove());

  for (const [name, cloudName] of CASES)
    describe.skipIf(!hasEmulator(cloudName))(`of ${name}, through ${cloudName}`, () => {
      const cloud = new EmulatedCloud(cloudName);
      const { settings, unlogged } = ENGINES[name];
      let pair: Pair;
      const step = steps(() => pair.describe());
      const volumes = async () => [await pair.volumes('prod'), await pair.volumes('dr')];

      beforeAll(async () => {
        await cloud.start();
        pair = new Pair(name, ENGINES[name], cloud, clusters.sides);
        await pair.install();
        pair.startWriting();
      });
      afterAll(async () => {
        await pair?.remove();
        cloud.stop();
      });

      step('is loaded, and takes no writes', async () => {
        await pair.protect();
        await pair.addStandby('dr');
        expect(pair.since(0).sides).toEqual(['prod']);
      });

      step('is rehearsed on a copy', async () => {
        const before = await volumes();
        const rehearsal = ['restore', `${pair.store}/db`, '--key-file', pair.keyFile, '--protect', '--test'];
        const { code, output } = await pair.spawn('dr', rehearsal).done;
        // A log piece may lack a full measurement of a busy MySQL, or of a MariaDB on a slow host.
        const isUncompared = name !== 'postgresql' && output.includes('was not compared in full');
        expect(code, output).toBe(isUncompared ? 2 : 0);
        expect(await volumes()).toEqual(before);
      });

      async function refusesUnlogged([logged, notLogged]: string[], said: RegExp, ...more: string[]): Promise<void> {
        await pair.sql('prod', `${logged} SET sql_log_bin = 0; ${notLogged}`);
        const began = Date.now();
        await expect(pair.run('prod', ...pair.switchover('dr'), ...more)).rejects.toThrow(said);
        expect(pair.since(began).sides).toEqual(['prod']);
        await pair.backUp('prod');
        await pair.untilCaughtUp('dr');
      }

      const dryRun = () => pair.run('prod', ...pair.switchover('dr'), '--dry-run');

      step('is refused with other files on its volume', async () => {
        const inPod = (...command: string[]) => pair.kube('prod').ok(['exec', 'db-0', '--', ...command]);
        await inPod('sh', '-c', 'echo invoice >/data/upload.pdf');
        await expect(dryRun()).rejects.toThrow(/upload\.pdf would stay.*--accept unmounted-files/s);
        await inPod('rm', '/data/upload.pdf');
      });

      step('is refused while no schedule ships the log', async () => {
        const { log } = (await pair.kube('prod').json(['get', 'backupschedule', 'db'])).spec;
        const setLog = (value: object | null) =>
          pair
            .kube('prod')
            .ok(['patch', 'backupschedule', 'db', '--type=merge', '-p', JSON.stringify({ spec: { log: value } })]);
        await setLog(null);
        await expect(dryRun()).rejects.toThrow('no BackupSchedule ships its log');
        await pair.run('prod', 'backup', 'sts/db', pair.store, '-n', name, '--key-file', pair.keyFile, '--log');
        await expect(pair.addStandby('dr', '--dry-run')).rejects.toThrow('ships no log');
        await setLog(log);
      });

      if (name === 'postgresql')
        step(
          'is refused with unlogged rows in a closed database, or settings that it could not start with',
          async () => {
            await pair.sql(
              'prod',
              `create database closed;\n\\c closed\ncreate unlogged table u as select 1;
            \\c postgres\nalter database closed allow_connections false;`,
            );
            await expect(dryRun()).rejects.toThrow(/database closed.*--accept volatile-data/s);
            await pair.sql('prod', 'drop database closed; alter system set ssl = on; select pg_reload_conf();');
            await expect(dryRun()).rejects.toThrow(/would not start again.*--accept side-effects/s);
            await pair.sql('prod', 'alter system reset ssl; select pg_reload_conf();');
          },
        );

      if (unlogged) {
        step('is refused with a table that cannot be compared', async () => {
          await pair.sql('prod', 'CREATE TABLE shop.plain (n INT) ENGINE = MyISAM; INSERT INTO shop.plain VALUES (1);');
          await expect(pair.run('prod', ...pair.switchover('dr'))).rejects.toThrow(/shop.*plain.*--accept other-data/s);
          await pair.sql('prod', 'DROP TABLE shop.plain;');
        });
        step('is refused without unlogged changes to accounts and definitions, until the next backup', () =>
          refusesUnlogged(
            unlogged.catalog,
            /leaver.*routine shop.two.*indexes of table shop.notes/s,
            '--accept',
            'other-data',
          ),
        );
      }

      for (const [index, to] of (['dr', 'prod', 'dr', 'prod'] as SideName[]).entries())
        step(`takes over in ${to} without a loss or a copy (${index + 1})`, async () => {
          const from = to === 'dr' ? 'prod' : 'dr';
          const [before, began, hooked] = [await volumes(), Date.now(), join(pair.home, `hook-${index}-`)];
          if (settings) await pair.sql(from, settings.change(from));
          await pair.kube(from).apply(policyFor(index));
          const retention = { count: 20 + index };
          await pair
            .kube(from)
            .ok(['patch', 'backupschedule', 'db', '--type=merge', '-p', JSON.stringify({ spec: { retention } })]);
          await pair.run(from, ...pair.switchover(to), '--on-serving', `touch ${hooked}$PERDURE_CONTEXT`);
          await pair.untilWritten(to);
          const { sides, pause } = pair.since(began);
          say(`${name}: a pause of ${pause} s, and ${pair.acknowledged.length} writes so far`);
          expect({ sides, lost: await pair.lostIn(to) }).toEqual({ sides: [from, to], lost: [] });
          expect(await volumes()).toEqual(before);
          expect(existsSync(hooked + to)).toBe(true);
          expect((await pair.kube(to).json(['get', 'networkpolicy', 'db'])).spec).toMatchObject(policyFor(index).spec);
          expect((await pair.kube(to).json(['get', 'backupschedule', 'db'])).spec.retention).toMatchObject(retention);
          if (settings) expect(await pair.sql(to, settings.read)).toBe(settings.expected(from));
        });

      step('is refused while the other cluster has a NetworkPolicy that was deleted here', async () => {
        await pair.kube('prod').apply({ ...policyFor(9), metadata: { name: 'other' } });
        await pair.kube('prod').ok(['delete', 'networkpolicy', 'db']);
        const began = Date.now();
        await expect(pair.run('prod', ...pair.switchover('dr'))).rejects.toThrow(
          /NetworkPolicy db .*--accept open-network/,
        );
        expect(pair.since(began).sides).toEqual(['prod']);
        await pair.kube('prod').apply(policyFor(3));
      });

      step('follows on the old volumes', async () => {
        const before = await volumes();
        await pair.untilCaughtUp('dr');
        expect(await volumes()).toEqual(before);
      });

      if (unlogged)
        step('is refused without an unlogged row, and keeps the volume on which it has led', async () => {
          const [led] = await pair.volumes('dr');
          await refusesUnlogged(unlogged.row, /it differs from its source/);
          expect(await pair.volumes('dr')).toEqual(expect.arrayContaining([led]));
          expect(await pair.run('dr', 'volumes', 'kept', '-n', name)).toContain('writes that no log has');
        });

      let lost: Awaited<ReturnType<Pair['lostIn']>>;

      step('is promoted once its source is cut off from the store', async () => {
        const recover = ['restore', `${pair.store}/db`, '--key-file', pair.keyFile, '--protect'];
        const holdsUntil = async () =>
          (await pair.kube('prod').json(['get', 'backupschedule', 'db'])).status.holdsUntil;
        const before = await holdsUntil();
        const shipped = await until(
          'the log is shipped',
          async () => (await holdsUntil()) !== before && holdsUntil(),
          200_000,
        );
        await until(
          'the next run is near, which is the worst moment',
          () => Date.now() > Date.parse(shipped) + 52_000,
          90_000,
        );
        await pair.cutOff('prod');
        const lostAt = Date.now();
        // The last cut-over is recent.
        for (const more of [['--dry-run'], []])
          await expect(pair.run('dr', ...recover, '--source-is-gone', ...more)).rejects.toThrow(
            '--accept lost-commits',
          );
        await pair.run('dr', ...recover, '--source-is-gone', '--accept', 'lost-commits');
        lost = await pair.lostIn('dr');
        say(`${name}: ${Math.max(0, lostAt - lost[0].time) / 1000} s of writes are missing`);
        const firstLost = pair.acknowledged.indexOf(lost[0]);
        expect(lost[0].time).toBeGreaterThanOrEqual(Date.parse(shipped));
        expect(
          pair.acknowledged
            .slice(firstLost)
            .filter(({ side }) => side === 'prod')
            .slice(0, lost.length),
        ).toEqual(lost);
      });

      step('holds the source when that returns, and keeps its writes', async () => {
        const before = await pair.volumes('prod');
        await pair.prepare('prod');
        // A suspended schedule must not keep it from seeing the claim.
        await pair
          .kube('prod')
          .ok(['patch', 'backupschedule', 'db', '--type=merge', '-p', '{"spec":{"suspend":true}}']);
        const kept = () => pair.spawn('prod', ['volumes', 'kept', '-n', name]).done.then(({ stdout }) => stdout);
        await until('it is held', async () => (await kept()).includes('only on these volumes'), 300_000);
        await until(
          'the hold has finished',
          async () => (await pair.kube('prod').json(['get', 'sts', 'db'])).spec.replicas === 0,
        );
        await pair
          .kube('prod')
          .ok(['patch', 'backupschedule', 'db', '--type=merge', '-p', '{"spec":{"suspend":false}}']);
        const heldAt = Date.now();
        await pair
          .kube('prod')
          .ok(['scale', 'sts/db', '--replicas=1'])
          .catch(() => {});
        await pair.untilCaughtUp('prod');
        expect(pair.since(heldAt + 5000).sides).toEqual(['dr']);
        expect(await pair.volumes('prod')).toEqual(expect.arrayContaining(before));
      });

      step('goes back to the old cluster', async () => {
        const forked = await pair.lostIn('dr');
        await pair.run('dr', ...pair.switchover('prod'));
        await pair.untilWritten('prod');
        expect(await pair.lostIn('prod')).toEqual(forked);
      });
    });
});
