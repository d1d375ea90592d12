// Kills the terminal and the Job's pod of --in-cluster at each step, while a client writes to a real PostgreSQL.
import { chmodSync, copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { JOBS, NODES, PODS } from '../../src/client/resources.ts';
import { cluster, home, install, start } from '../rig/backups/shop.ts';
import { canRun, claimTemplate } from '../rig/backups/site.ts';
import { imagesFile } from '../rig/cluster.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { root } from '../rig/paths.ts';
import { until } from '../rig/waiting.ts';

const IMAGES = ['postgres:13', 'postgres:18'];
const namespace = 'perdure-jobs';
const JOB_MS = 900_000;

/** Resolves with the step at which both were killed, or with undefined if the command has fewer steps. */
async function killAt(step: number | string, shop, args: string[]) {
  const { api, kube } = shop;
  const order = join(home, `${kube.namespace}.step`);
  writeFileSync(order, `${step}`);
  const { child, done } = shop.start([...args, '--in-cluster']);
  let printed = '';
  child.stderr.on('data', (chunk) => {
    printed += chunk;
  });
  const job = () => /kubectl delete job (\S+)/.exec(printed)?.[1];
  const frozenPod = async () => {
    const { items } = await api.list({ ...PODS, namespace }, { labelSelector: `job-name=${job()}` });
    const pod = items[0].metadata.name;
    const at = /frozen at: (.*)/.exec(await api.logs({ namespace, pod, container: items[0].spec.containers[0].name }));
    return at && { pod, at: at[1] };
  };
  const { pod, at } = await until('the step is reached', () => child.exitCode !== null || frozenPod(), JOB_MS);
  rmSync(order);
  if (at === undefined) return void expect((await done).code, printed).toBe(0);
  child.kill('SIGKILL');
  await api.delete({ ...PODS, namespace }, pod, { gracePeriodSeconds: 1 });
  const ending = async () =>
    (await api.get({ ...JOBS, namespace }, job())).status.conditions?.find(({ type }) =>
      /^(Complete|Failed)$/.test(type),
    );
  const { type } = await until('the Job ends', ending, JOB_MS);
  const again = shop.run([...args, '--in-cluster']);
  if (args[0] === 'restore') await expect(again).rejects.toThrow('Job succeeded');
  else expect((await again).warnings.at(-1)).toContain('nothing ran now');
  expect(type).toBe('Complete');
  return at;
}

/** The same under a writer. Only a restore may drop writes: those to the data that has the table `replaced`. */
async function survives(step: number | string, shop, args: string[]) {
  const acknowledged: string[] = [];
  let isOver = false;
  const write = async () => {
    const row = await shop.sql(
      "insert into writes select md5(random()::text) from pg_sleep(1) returning value, to_regclass('replaced')",
    );
    if (row.endsWith('|')) acknowledged.push(row.slice(0, -1));
    return isOver;
  };
  const writing = until('the last write succeeds', write, 2 * JOB_MS);
  const at = await killAt(step, shop, args).finally(() => {
    isOver = true;
  });
  await writing;
  expect(acknowledged.length).toBeGreaterThan(0);
  expect((await shop.sql('table writes')).split('\n'), at).toEqual(expect.arrayContaining(acknowledged));
  console.log(`${args[0]}, ${acknowledged.length} writes kept, ${at ? `killed at: ${at}` : 'not killed'}`);
  return at !== undefined;
}

async function installed(name: string, test) {
  const shop = await install(
    name,
    test,
    (spec) => {
      spec.template.spec.containers[0].image = IMAGES[0];
    },
    { quota: 'its Jobs and its store need pods and a claim of their own', network: 'its Jobs need the API server' },
  );
  await shop.kube.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimTemplate('backups') });
  await shop.sql('create table writes (value text)');
  return { shop, before: await shop.digest() };
}

/** Each prepares a database, and returns the command and a check of its effect. */
const COMMANDS = {
  async restore(shop) {
    await shop.run(['backup', 'sts/db', 'pvc:backups']);
    await shop.sql('create table replaced (); delete from witness');
    return [
      ['restore', 'pvc:backups/db', '--in-place'],
      async () => (await shop.sql("select to_regclass('replaced')")) === '',
    ];
  },
  async move(shop) {
    const nodeOf = async () => (await shop.pod('db-0')).spec.nodeName;
    const [from, { items }] = [await nodeOf(), await shop.api.list(NODES)];
    const to = items.map(({ metadata }) => metadata.name).find((name) => name !== from);
    const args = ['move', 'sts/db', '--member=0', `--node=${to}`, '--accept=downtime', '--transfer=direct'];
    return [args, async () => (await nodeOf()) === to];
  },
  upgrade: async (shop) => [
    ['upgrade', 'sts/db', `--image=${IMAGES[1]}`, '--backup-to=pvc:backups'],
    async () => (await shop.sql('show server_version')).startsWith('18'),
  ],
};

describe.skipIf(!canRun || !IMAGES.every(canBuild))('--in-cluster', { timeout: 7_200_000, concurrent: true }, () => {
  beforeAll(async () => {
    const [hook, bin] = [join(home, 'freeze.cjs'), dirname(process.execPath)];
    chmodSync(home, 0o755);
    copyFileSync(join(root, 'tests/rig/freeze-at-step.cjs'), hook);
    const env = { NODE_OPTIONS: `--require=${hook}` };
    await start({
      images: imagesFile('job-kills', [
        { match: 'node', command: [process.execPath], path: [bin], expose: [home, bin], env },
      ]),
    });
    for (const image of IMAGES) await importImage(cluster.perdure!, image);
  });

  let runs = 0;
  async function isKilledAt(step: number | string, name: string, test): Promise<boolean> {
    const { shop, before } = await installed(`${name}-${runs++}`, test);
    const [args, hasHappened] = await COMMANDS[name](shop);
    const wasKilled = await survives(step, shop, args);
    expect([await shop.digest(), await hasHappened()]).toEqual([before, true]);
    await shop.kube.ok(['delete', 'sts/db']);
    return wasKilled;
  }

  it.for(Object.keys(COMMANDS))('finishes %s, at whichever step it was killed', async (name, test) => {
    let [step, kills] = [0, 0];
    const killInTurn = async () => {
      while (await isKilledAt(++step, name, test)) kills++;
    };
    // A restore has several times as many steps as the others.
    await Promise.all(Array.from({ length: name === 'restore' ? 3 : 1 }, killInTurn));
    expect(kills).toBeGreaterThan(1);
  });

  it.for(Object.keys(COMMANDS))('finishes %s that was killed while the member had no claim', async (name, test) => {
    expect(await isKilledAt('DELETE .*/shop-.*claims/data-db-0($|[?])', name, test)).toBe(true);
  });
});
