// A real PostgreSQL on each cloud's emulator, from `protect` to the loss of its cluster or of all its backups. The
// operator is installed as the README says, so its Jobs load the package and the clouds' libraries on Node.js 22.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, Site } from '../rig/backups/site.ts';
import { installStockOperator } from '../rig/backups/stock-operator.ts';
import { sh, WORKLOADS } from '../rig/backups/transfers.ts';
import { startCli } from '../rig/cli.ts';
import { CLOUDS, EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { EMULATORS } from '../rig/clouds/emulators.ts';
import { fromConda } from '../rig/images/releases.ts';
import { startTap } from '../rig/servers/tap.ts';

const MEGABYTES = Number(process.env.PERDURE_DIRECT_MB ?? 100);
const { fill, digest } = WORKLOADS.postgresql;
/** By default, a log of less than 64 MiB passes through the API server, which is much of a database this small. */
const DIRECT = { PERDURE_TRANSFER: 'direct' };
const YEARLY = ['--schedule=0 0 1 1 *', '--log-schedule=0 0 1 1 *'];

describe.skipIf(!canRun || !hasPostgres || !CLOUDS.every(hasEmulator))(
  'backups in a cloud',
  { timeout: 1_800_000 },
  () => {
    const clouds = CLOUDS.map((name) => new EmulatedCloud(name));
    /** By namespace. */
    const digests: Record<string, string> = {};
    let site: Site;
    beforeAll(() => Promise.all(clouds.map((cloud) => cloud.start())));
    afterAll(() => {
      for (const cloud of clouds) cloud.stop();
    });

    function onNewCluster(): void {
      beforeAll(async () => {
        site = new Site();
        await site.start({ node: fromConda('nodejs=22', 'node') });
        await installStockOperator(site);
        const { subsets } = await site.in('default').json(['get', 'endpoints', 'kubernetes']);
        for (const cloud of clouds) await cloud.listenOn(subsets[0].addresses[0].ip);
      });
      afterAll(() => site.remove());
    }

    /** The command's result, and how many bytes it exchanged with the API server. */
    async function run({ env }: EmulatedCloud, ...args: string[]) {
      const config = readFileSync(site.perdure.kubeconfig, 'utf8');
      const api = new URL(/https:[^\s"]+/.exec(config)[0]);
      let apiBytes = 0;
      const tap = await startTap(api, (chunk) => {
        apiBytes += chunk.length;
      });
      const KUBECONFIG = join(site.home, new URL(tap.origin).port);
      writeFileSync(KUBECONFIG, config.replace(api.origin, tap.origin));
      const { stdout, stderr, code } = await startCli([...args, '-o', 'json'], {
        env: { ...env, ...DIRECT, KUBECONFIG },
      }).done.finally(tap.close);
      if (code !== 0) throw new Error(`${args.join(' ')}: ${stderr}${stdout.slice(-2000)}`);
      return { ...JSON.parse(stdout), apiBytes };
    }

    /** Counts at the store, which includes Jobs. Only what it does not exchange with a helper pod can cross the API server. */
    async function directly(cloud: EmulatedCloud, ...args: string[]) {
      const bytes = { direct: 0, other: 0 };
      const stop = cloud.add(async (asked, next) => {
        const answer = await next();
        if (/large/.test(asked.url.href))
          bytes[EMULATORS[cloud.name].isDirect(asked) ? 'direct' : 'other'] +=
            asked.body.length + (answer.body?.length ?? 0);
        return answer;
      });
      const result = await run(cloud, ...args).finally(stop);
      const percent = (100 * bytes.other) / (bytes.direct + bytes.other);
      console.log(`${cloud.name} ${args[0]}: ${percent.toFixed(2)} % not direct`, { ...bytes, api: result.apiBytes });
      expect(percent).toBeLessThan(1);
      return result;
    }

    async function database(cloud: EmulatedCloud, bucket: string, kind: string, megabytes: number) {
      const [namespace, store] = [`${kind}-${cloud.name}`, cloud.address(`${bucket}/${kind}`)];
      const kube = await site.install(namespace, postgres('db'), { quota: 'a Job and its helper pod run at once' });
      // Without a vacuum now, a later one would write the whole table to the log.
      await sh(kube, `${fill(megabytes)} -c 'vacuum freeze analyze' -c checkpoint`);
      const backup = ['backup', 'sts/db', store, '-n', namespace];
      async function writeAndShip(): Promise<void> {
        await sh(kube, fill(0.01));
        await run(cloud, ...backup, '--log');
        digests[namespace] = await sh(kube, digest);
      }
      return { kube, store, backup, writeAndShip };
    }

    describe('on the first cluster', () => {
      onNewCluster();

      it.concurrent.for(
        clouds,
      )('$name: protects a large database, ships its log and applies retention, under a lock', async (cloud) => {
        const unlock = cloud.lock('large');
        const { kube, store, backup, writeAndShip } = await database(cloud, 'backups', 'large', MEGABYTES);
        const stringData = Object.fromEntries(
          Object.entries({ ...cloud.env, ...DIRECT }).map(([name, value]) => [
            name,
            value.startsWith('/') ? readFileSync(value, 'utf8') : value,
          ]),
        );
        await kube.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, stringData });
        const protection = await directly(
          cloud,
          'protect',
          'sts/db',
          '-n',
          kube.namespace,
          '--store',
          store,
          '--credentials-secret=store',
          '--allow-movers',
          '--yes',
          ...YEARLY,
        );
        expect(protection.backup.state).toBe('verified');
        expect((await run(cloud, 'backup', 'list', store)).backups).toMatchObject([{ state: 'Verified' }]);

        const { path, apiBytes } = await directly(cloud, ...backup);
        expect(apiBytes).toBeLessThan(MEGABYTES * 1e4);
        expect(await run(cloud, ...backup, '--keep=1')).toMatchObject({ deleted: [], locked: [path] });
        await writeAndShip();
        unlock();
        expect(await run(cloud, ...backup, '--keep=1', '--prune-only')).toMatchObject({ deleted: [path] });
      });

      it.concurrent.for(clouds)('$name: loses every object of a versioned bucket', async (cloud) => {
        const { backup, writeAndShip } = await database(cloud, 'versioned', 'wiped', 1);
        await run(cloud, ...backup);
        await writeAndShip();
        await cloud.destroyAll('versioned/wiped');
      });
    });

    describe('on the next cluster', () => {
      onNewCluster();

      it.concurrent.for(clouds)('$name: brings back the large database and its protection', async (cloud) => {
        const namespace = `large-${cloud.name}`;
        const unlock = cloud.lock('large');
        const { protection } = await directly(
          cloud,
          'restore',
          cloud.address('backups/large/db'),
          '--protect',
          '--source-is-gone',
          '--accept=own-credentials',
        ).finally(unlock);
        expect(await sh(site.in(namespace), digest)).toBe(digests[namespace]);
        expect(protection.backup.state).toBe('verified');
      });

      it.concurrent.for(clouds)('$name: restores from the versioned bucket with one command', async (cloud) => {
        const [namespace, store] = [`wiped-${cloud.name}`, cloud.address('versioned/wiped')];
        const asOf = (await run(cloud, 'backup', 'list', store)).advice.split(' ').slice(-2);
        await expect(run(cloud, 'restore', `${store}/db`)).rejects.toThrow(asOf.join(' '));
        expect((await run(cloud, 'backup', 'list', store, ...asOf)).backups).toMatchObject([{ state: 'Stored' }]);

        const restore = ['restore', `${store}/db`, ...asOf];
        const { protection, transfers } = await run(
          cloud,
          ...restore,
          '--protect',
          '--source-is-gone',
          '--accept=own-credentials',
        );
        expect(await sh(site.in(namespace), digest)).toBe(digests[namespace]);
        expect([protection.backup.state, transfers[0].path]).toEqual(['verified', 'direct']);

        await sh(site.in(namespace), fill(0.01));
        await run(cloud, ...restore, '-n', namespace, '--in-place', '--in-cluster', '--yes');
        expect(await sh(site.in(namespace), digest)).toBe(digests[namespace]);
      });
    });
  },
);
