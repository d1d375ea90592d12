import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { perdure } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { readManifests } from '../rig/database.ts';
import { backUp, psqlIn, restore, type Saved } from '../rig/databases/commands.ts';
import { fromConda } from '../rig/images/releases.ts';
import { install, startClient } from '../rig/install.ts';
import type { Kube } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const EXAMPLE = join(root, 'examples', 'patroni');
const PATRONI = '/usr/bin/patroni';
const VERSIONS = ['15.17', '15.18'];
const servers = existsSync(PATRONI) ? VERSIONS.map((version) => fromConda(`postgresql=${version}`, 'postgres')) : [];
const lacks =
  servers.length === 0 ? ' (needs: apt install patroni)' : servers.includes(null) ? ' (needs micromamba)' : '';

interface Row {
  readonly n: number;
  readonly sent: number;
  readonly acknowledged?: number;
}

const EXCUSES = {
  quota: "the example's CronJobs need more than the spare room",
  network: 'the example brings its own NetworkPolicy, which does not limit the egress that its CronJobs need',
};

const WRITER = {
  ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' } },
  spec: {
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        ...{ name: 'writer', image: 'debian' },
        command: [
          '/usr/bin/python3',
          '-c',
          readFileSync(new URL('../rig/writers/write-rows.py', import.meta.url), 'utf8'),
        ],
        env: Object.entries({ PGHOST: 'pg-primary', PGUSER: 'postgres', PGPASSWORD: 'change-me' }).map(
          ([name, value]) => ({ name, value }),
        ),
      },
    ],
  },
};
const MEMBERS = 'app.kubernetes.io/instance=pg';

const eventually = <T>(look: () => Promise<T>) => expect.poll(look, { interval: 1500, timeout: 420_000 });
const field = (kube: Kube, what: string, path: string): Promise<string> =>
  kube.ok(['get', ...what.split(' '), '-o', `jsonpath={${path}}`]);
const leader = (kube: Kube): Promise<string> => field(kube, 'configmap pg-leader', '.metadata.annotations.leader');
const sql = async (kube: Kube, text: string): Promise<string> => psqlIn(kube, await leader(kube), text);
const rowsIn = async (kube: Kube): Promise<ReadonlySet<number>> =>
  new Set((await sql(kube, 'table ledger')).split('\n').map(Number));

/** So many members, all but one of which follow, and one of those synchronously. */
async function settled(kube: Kube, members: number): Promise<void> {
  const following =
    "select count(*), count(*) filter (where sync_state = 'sync') from pg_stat_replication where state = 'streaming'";
  await eventually(() => sql(kube, following)).toBe(`${members - 1}|1`);
  await eventually(() => field(kube, 'sts pg', ".status['replicas','readyReplicas']")).toBe(`${members} ${members}`);
  await eventually(() => field(kube, 'datapolicy pg', ".status['phase','message']")).toMatch(/^Settled/);
}

it('perdure check has nothing to say of examples/patroni', async () => {
  await expect(perdure('check', '-f', EXAMPLE, '--fail-on', 'note')).resolves.toContain('1 StatefulSet');
});

describe.skipIf(kubectl === undefined || lacks !== '')(`Patroni in three zones, under write load${lacks}`, () => {
  recordIfPassed({
    profile: 'patroni',
    folder: 'patroni',
    versions: VERSIONS,
    tested: ['facts', 'rollout', 'drain', 'scale-down', 'backup', 'pitr'],
  });
  let home: string;
  let store: string;
  let images: string;
  let cluster: Cluster;
  let kube: Kube;
  let written: readonly Row[] = [];
  let base: Saved;
  let log: Saved;
  /** Between two switchovers. */
  let moment: string;
  let hasFailed = false;

  const acknowledgedBy = (time: number): readonly Row[] =>
    written.filter(({ acknowledged = Infinity }) => acknowledged < time);
  /** Writing goes on, and the leader has every row that was ever acknowledged. */
  async function nothingIsLost(): Promise<void> {
    const now = Date.now();
    await eventually(async () => {
      written = (await kube.ok(['logs', 'writer']))
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
      return acknowledgedBy(Infinity).length - acknowledgedBy(now).length;
    }).toBeGreaterThan(10);
    const found = await rowsIn(kube);
    expect(acknowledgedBy(Infinity).filter(({ n }) => !found.has(n))).toEqual([]);
  }
  /** All that was acknowledged by then and nothing that was sent later, of which there is some. */
  async function holdsExactly(where: Kube, until: string): Promise<number> {
    const [found, time] = [await rowsIn(where), Date.parse(until)];
    const [before, after] = [acknowledgedBy(time), written.filter(({ sent }) => sent > time + 1)];
    expect(Math.min(before.length, after.length)).toBeGreaterThan(10);
    expect(before.filter(({ n }) => !found.has(n))).toEqual([]);
    expect(after.filter(({ n }) => found.has(n))).toEqual([]);
    return found.size;
  }

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'perdure-patroni-'));
    [store, images] = [join(home, 'store'), join(home, 'images.yaml')];
    const entries = servers.map((server, index) => ({
      match: `example/patroni:${VERSIONS[index]}`,
      command: [PATRONI],
      path: [join(server!, '..')],
      expose: [join(server!, '../..')],
    }));
    writeFileSync(images, JSON.stringify({ images: entries }));
    cluster = await startCluster({ images });
    ({ kube } = cluster);
    await install(kube, readManifests(join(EXAMPLE, 'patroni.yaml')), EXCUSES);
  });
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'a step before it failed');
    onTestFailed(async () => {
      hasFailed = true;
      console.log((await kube.try(['get', 'datapolicy', 'pg', '-o', 'yaml'])).stdout);
    });
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it('runs a member in each zone, and is backed up', async () => {
    await settled(kube, 3);
    await sql(kube, 'create table ledger (n int primary key)');
    await startClient(kube, WRITER);
    expect(new Set((await field(kube, `pods -l ${MEMBERS}`, '.items[*].spec.nodeName')).split(' ')).size).toBe(3);
    await nothingIsLost();
    base = await backUp(kube, 'sts/pg', store, '--with-secrets');
    expect(base).toMatchObject({ status: { version: '150017', format: '15' }, warnings: [] });
  });

  it('is rolled to the next minor version', async () => {
    await kube.ok(['set', 'image', 'sts/pg', `patroni=example/patroni:${VERSIONS[1]}`]);
    for (const pod of ['pg-2', 'pg-1', 'pg-0'])
      await eventually(() => psqlIn(kube, pod, 'show server_version')).toBe(VERSIONS[1]);
    await settled(kube, 3);
    await nothingIsLost();
    await backUp(kube, 'sts/pg', store, '--log');
  });

  it('shrinks from five to three, with its leader among those that leave', async () => {
    await kube.ok(['scale', 'sts/pg', '--replicas=5']);
    await settled(kube, 5);
    const patronictl = (...args: readonly string[]) =>
      kube.try(['exec', 'pg-0', '--', 'patronictl', ...args, '--force']);
    // Only a synchronous standby can take over.
    await patronictl('edit-config', '-s', 'synchronous_node_count=4');
    await eventually(() => field(kube, 'configmap pg-sync', '.metadata.annotations.sync_standby')).toContain('pg-4');
    await patronictl('switchover', '--candidate', 'pg-4');
    // The new leader writes to the same ConfigMap, and patronictl gives up at a conflict.
    await eventually(async () => (await patronictl('edit-config', '-s', 'synchronous_node_count=1')).code).toBe(0);
    await settled(kube, 5);
    expect(await leader(kube)).toBe('pg-4');
    moment = new Date().toISOString();
    await nothingIsLost();
    await eventually(async () => (await kube.try(['scale', 'sts/pg', '--replicas=3'])).stderr).not.toMatch(/error/i);
    await settled(kube, 3);
    expect(await field(kube, 'datapolicy pg', '.status.timeline')).toMatch(/switchover from pg-4/);
    await nothingIsLost();
  });

  it('hands over when the node of its leader is drained', async () => {
    const led = await leader(kube);
    const node = await field(kube, `pod ${led}`, '.spec.nodeName');
    await kube.ok(['drain', node, '--delete-emptydir-data', '--pod-selector', MEMBERS]);
    await settled(kube, 3);
    expect(await leader(kube)).not.toBe(led);
    expect(await field(kube, `pods -l ${MEMBERS}`, '.items[*].spec.nodeName')).not.toContain(node);
    await kube.ok(['uncordon', node]);
    await nothingIsLost();
    expect((await backUp(kube, 'sts/pg', store, '--log')).status.log.term).toBeGreaterThanOrEqual(
      base.status.log.term + 4,
    );
  });

  it('is backed up and tested by the CronJobs of the example, and notices nothing of the test', async () => {
    const state = async () => [await leader(kube), await sql(kube, 'select pid from pg_stat_replication order by 1')];
    const before = await state();
    const unscheduled = readFileSync(join(EXAMPLE, 'backups.yaml'), 'utf8').replaceAll(
      '  schedule:',
      '  suspend: true\n$&',
    );
    await cluster.kube
      .in('')
      .ok(['apply', '-f', '-', '-f', join(root, 'charts/perdure-operator/definitions')], { input: unscheduled });
    for (const job of ['backup', 'backup-log', 'restore-test']) {
      await kube.ok(['create', 'job', `--from=cronjob/${job}`, job]);
      await eventually(() => field(kube, `job ${job}`, '.status.conditions')).toMatch(/Complete|Failed/);
      // Patroni needs the API server, so its restore test warns of those ports.
      const log = (await kube.ok(['logs', `job/${job}`])).replace(/^! .* open for the API server$/m, '');
      // The volume with the socket is not saved, so the backup does not claim to have all data.
      expect(log).toMatch(/^[^!]*(database contents|the log) until \d[^!]*$/);
    }
    expect(JSON.parse(await field(kube, 'restores', '.items[0].status'))).toMatchObject({
      phase: 'Succeeded',
      logPieces: 1,
    });
    const tested = await field(kube, 'restores', '.items[0].spec.backup');
    expect(await field(kube, `backup ${tested}`, '.status.verifiedAt')).not.toBe('');
    await eventually(() =>
      field(kube, 'sts,pods,pvc,configmaps,services -n restore-tests', '.items[*].metadata.name'),
    ).toBe('kube-root-ca.crt');
    await eventually(() => field(kube, 'pv', '..claimRef.namespace')).not.toContain('restore-tests');
    expect(await state()).toEqual(before);
  });

  it('is restored on a second cluster from the store alone, with the RPO and RTO that are printed', async () => {
    await backUp(kube, 'sts/pg', store, '--with-secrets');
    await nothingIsLost();
    log = await backUp(kube, 'sts/pg', store, '--log');
    await nothingIsLost();
    await cluster.remove();
    cluster = await startCluster({ images });
    kube = cluster.kube.in('shop');

    const ordered = Date.now();
    const { holdsUntil, startedAt, rpoSeconds, rtoSeconds, text } = await restore(kube, `${store}/pg`);
    const ended = Date.now();
    const count = await holdsExactly(kube, holdsUntil);
    expect(Date.parse(holdsUntil)).toBeGreaterThanOrEqual(Date.parse(log.status.holdsUntil));
    expect(rpoSeconds).toBe((Date.parse(startedAt) - Date.parse(holdsUntil)) / 1000);
    const made = Date.parse(await field(kube, 'namespace shop', '.metadata.creationTimestamp')) + 1000;
    const serving = Number(await sql(kube, 'select extract(epoch from pg_postmaster_start_time()) * 1000'));
    const inOrder = [ordered, Date.parse(startedAt), made, serving, Date.parse(startedAt) + rtoSeconds * 1000, ended];
    expect(inOrder).toEqual(inOrder.toSorted((a, b) => a - b));
    expect(text).toMatch(
      new RegExp(`after ${Math.round(rtoSeconds)} s \\(RTO\\), with .*contents until ${holdsUntil}`),
    );

    await settled(kube, 3);
    const asClient = 'host=pg-primary user=postgres password=change-me';
    expect(
      await kube.ok([
        'exec',
        'pg-2',
        '--',
        'psql',
        asClient,
        '-Atqc',
        'insert into ledger values (0); show server_version',
      ]),
    ).toBe(`${VERSIONS[1]}\n`);
    const times = acknowledgedBy(Infinity).map(({ acknowledged = 0 }) => acknowledged);
    const pause = Math.max(...times.slice(1).map((time, index) => time - times[index]!));
    console.log(
      `${text}\n${count} rows of ${times.length} acknowledged, ${log.status.log.term} timelines, longest pause ${Math.round(pause)} ms`,
    );
  });

  it('is restored to a moment between two switchovers, where its former members have left their lock', async () => {
    await kube.ok(['delete', 'datapolicy/pg', 'sts/pg', '--cascade=foreground']);
    await kube.ok(['delete', 'pvc', '--all']);
    await restore(kube, `${store}/pg`, '--at', moment);
    await holdsExactly(kube, moment);
    await settled(kube, 3);
  });
});
