// Failover on public PostgreSQL charts with their real images, in a harsh namespace. See README.md.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { NAMESPACES } from '../../src/client/resources.ts';
import { perdure, startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, startCluster } from '../rig/cluster.ts';
import { connect, Database, parseManifests } from '../rig/database.ts';
import { CLIENTS, harshNamespace } from '../rig/harsh.ts';
import { retry, until } from '../rig/waiting.ts';
import { BARRING_RULE, FAILOVER_SUBJECTS, type FailoverSubject, PASSWORD } from './failover-subjects.ts';
import { CHARTS, Release } from './release.ts';
import type { Values } from './subjects.ts';

const IMAGES = process.env.PERDURE_CHART_IMAGES;
const QUOTA = 'the standbys of a single server need room for two pods';

/** Everything that the user's files, or the chart, have set. */
const SETTINGS = `select name || ' = ' || setting from pg_settings where source in ('configuration file', 'command line')
  and name not in ('synchronous_standby_names', 'wal_keep_size') order by name`;
const RULES = `select concat_ws(' ', type, database, user_name, address, netmask, auth_method, options) from pg_hba_file_rules`;
const COPIED = `select encode(decode(substring(pg_read_file('perdure-leader-settings') from '(\\S*):postgresql.auto.conf'), 'base64'), 'escape')`;
const INIT_RUNS = 'create table if not exists init_runs (); select count(*) from init_runs';

const leaderOf = ({ set }: Release) => `${set}-0`;
const nodeOf = async (release: Release): Promise<string> => (await release.pod(leaderOf(release))).spec.nodeName;

async function sql(release: Release, query: string, member = leaderOf(release)): Promise<string[]> {
  const psql = ['env', `PGPASSWORD=${PASSWORD}`, 'psql', '-XAtq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query];
  return (await release.exec(member, psql)).split('\n');
}

const behaviourOf = async (release: Release) => ({
  settings: await sql(release, SETTINGS),
  rules: await sql(release, RULES),
  initRuns: await sql(release, INIT_RUNS),
});

/** Installs the chart, and starts a writer in another namespace and on another node than the leader. */
async function install(cluster: Cluster, namespace: string, subject: FailoverSubject): Promise<Release> {
  const api = await connect(cluster);
  const env = () => ({ HOST: `${subject.set}.${namespace}.svc`, LOGIN: 'postgres', PASSWORD });
  const release = new Release(cluster, api, namespace, { ...subject, env });
  const clients = `${namespace}-clients`;
  await api.create(NAMESPACES, { metadata: { name: clients, labels: CLIENTS } });
  Object.assign(release, { writer: new Database(cluster, api, { namespace: clients, policy: '', set: '' }).writer });

  const objects = parseManifests(await release.helm('template')).filter(Boolean);
  const rules = harshNamespace(namespace, objects, { quota: QUOTA, ...subject.excuses }).slice(0, -objects.length);
  await release.kube.apply(...rules, ...(subject.objects?.() ?? []));
  await release.helm('install');
  await release.settled();
  await retry('the table exists', () => sql(release, 'create table numbers (n int primary key, text text)'));
  const node = await nodeOf(release);
  await cluster.kube.ok(['cordon', node]);
  await release.startWriter();
  await cluster.kube.ok(['uncordon', node]);
  return release;
}

/** Changes what replication does not carry, so a standby that was copied earlier lacks it. */
async function customize(release: Release, { hasRulesOnVolume }: FailoverSubject): Promise<void> {
  if (hasRulesOnVolume) {
    const [file] = await sql(release, 'show hba_file');
    const prepend = 'rules=$(cat "$2") && printf "%s\\n" "$1" "$rules" >"$2"';
    await release.exec(leaderOf(release), ['sh', '-c', prepend, 'sh', BARRING_RULE, file]);
  }
  await sql(release, "alter system set lock_timeout = '77s'");
  await sql(release, 'select pg_reload_conf()');
  for (const { member } of (await release.status()).failover.standbys)
    await until(`${member} has a copy`, async () => (await sql(release, COPIED, member)).join().includes('77s'));
}

/** Waits until two standbys can take over. */
async function untilArmed(release: Release): Promise<void> {
  const isArmed = async () => {
    const { conditions, failover } = await release.status();
    const { status, message } = conditions.find(({ type }) => type === 'CanFailOver');
    if (status !== 'True') throw new Error(message);
    return failover.standbys.length === 2;
  };
  await until('a failover is possible', isArmed);
  await release.settled();
}

/** The values that end a refusal, in the form of `--set`. */
function valuesIn(printed: string): Values {
  const sections = parse(/^ *\w+:\n.*/ms.exec(printed)?.[0] ?? '{}');
  const flat = Object.entries(sections).flatMap(([section, values]) =>
    Object.entries(values).map(([key, value]) => [
      `${section}.${key.replaceAll('.', '\\.')}`,
      value.replaceAll(',', '\\,'),
    ]),
  );
  return Object.fromEntries(flat);
}

if (!CHARTS || !IMAGES)
  console.warn('Skipped: set PERDURE_CHARTS and PERDURE_CHART_IMAGES. See tests/charts/README.md.');

for (const [name, subject] of Object.entries(FAILOVER_SUBJECTS))
  describe.skipIf(!CHARTS || !IMAGES)(name, () => {
    let cluster: Cluster;
    let release: Release;
    let behaviour: Awaited<ReturnType<typeof behaviourOf>>;
    let hasFailed = false;

    const local = (...args: string[]) => perdure(...args, '--data-dir', cluster.dataDir);
    const protect = () =>
      startCli(['protect', `sts/${release.set}`, '--failover', '--yes', '-n', name, '--kubeconfig', cluster.kubeconfig])
        .done;

    /** Runs something that replaces the leader, and checks that its clients see no other difference than a pause. */
    async function replacingLeader(what: string, action: () => Promise<unknown>): Promise<void> {
      const { writer } = release;
      const node = await nodeOf(release);
      await writer.call('takePause');
      await action();
      await until('the leader runs on another node', async () => (await nodeOf(release)) !== node);
      await writer.advances();
      const { seconds } = await writer.call('takePause');
      console.log(
        `${name}, ${what}: write pause ${seconds.toFixed(1)} s, ${(await writer.totals()).acknowledged} writes`,
      );
      expect(await retry('the data is read', writer.lost), 'lost writes').toEqual([]);
      expect(await behaviourOf(release)).toEqual(behaviour);
    }

    beforeAll(async () => {
      // The fourth node takes the new standby while one is down.
      cluster = await startCluster({ images: imagesFile('failover-charts', []), flags: ['--nodes', '4'] });
      for (const archive of readdirSync(IMAGES)) await local('image', 'load', join(IMAGES, archive));
      release = await install(cluster, name, subject);
    });
    afterAll(() => cluster?.remove());
    // Each test builds on the one before.
    beforeEach(({ skip, onTestFailed }) => {
      skip(hasFailed);
      onTestFailed(async () => {
        hasFailed = true;
        console.log(await release.kube.ok(['get', 'pods,datapolicies,events', '-o', 'wide']));
      });
    });

    it('is armed after at most the change of values that the command prints', async () => {
      const before = await behaviourOf(release);
      if (subject.needsValues) {
        const { code, output, stderr } = await protect();
        const values = valuesIn(stderr);
        expect(code, output).not.toBe(0);
        expect(values, output).not.toEqual({});
        console.log(`${name} needs`, values);
        Object.assign(release.values, values);
        await release.helm('upgrade');
        await release.settled();
      }
      const { code, output } = await protect();
      expect(code, output).toBe(0);
      expect(await retry('the data is read', release.writer.lost), 'lost writes').toEqual([]);

      const { rules, initRuns } = await behaviourOf(release);
      const added = rules.filter((rule) => !before.rules.includes(rule));
      for (const rule of added) expect(rule).toMatch(/^host\w* \{replication\} .* (md5|scram-sha-256)$/);
      expect(rules.filter((rule) => !added.includes(rule))).toEqual(before.rules);
      expect(initRuns).toEqual(before.initRuns);
    });

    it("survives a power cut of the leader's node, with the user's latest settings", async () => {
      await untilArmed(release);
      await customize(release, subject);
      behaviour = await behaviourOf(release);
      const node = await nodeOf(release);
      await replacingLeader('power cut', () => local('fault', 'inject', 'power-off', `node/${node}`));
    });

    it('is armed again while that node is down', async () => {
      await untilArmed(release);
      await local('fault', 'heal', '--all');
    });

    it('switches over', async () => {
      await untilArmed(release);
      await replacingLeader('switchover', () => release.perdure(['switchover', `sts/${release.set}`]));
      await untilArmed(release);
    });

    it('takes a helm upgrade without a restart', async () => {
      expect(await release.restartedBy(() => release.helm('upgrade'))).toEqual([]);
      await untilArmed(release);
      await release.writer.advances();
      expect(await release.writer.lost(), 'lost writes').toEqual([]);
    });

    if (subject.needsValues)
      it('installs from scratch with the changed values', async () => {
        const fresh = await install(cluster, `${name}-fresh`, { ...subject, values: release.values });
        expect(await behaviourOf(fresh)).toMatchObject({ rules: behaviour.rules, initRuns: behaviour.initRuns });
      });
  });
