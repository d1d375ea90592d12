// Upgrades of real databases under a DataPolicy and write load. Each database's own client is the witness.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { STORAGE_CLASSES } from '../../src/client/resources.ts';
import { compare } from '../../src/operations/databases/upgrade-paths.ts';
import { canRun } from '../rig/backups/site.ts';
import { recordUpgrade } from '../rig/backups/upgrades.ts';
import { perdure } from '../rig/cli.ts';
import { imagesFile, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { mysqlImage } from '../rig/databases/mysql.ts';
import { retry } from '../rig/waiting.ts';
import { mysql, sql } from '../troubles/databases/mysql.ts';
import { storageClassOf } from '../troubles/manifests.ts';
import { Stage } from '../troubles/stage.ts';
import { UPGRADE_PATHS, type UpgradePath } from './upgrade-paths.ts';

const WRITE_EVERY_MS = 500;

async function stageFor(path: UpgradePath, { skip, onTestFinished }) {
  const { subject, prefix, from, to, install, flags: always = [] } = path;
  const archive = path.archive?.();
  const images = [from, to].map((version) => install(prefix + version, version)).filter((each) => each !== undefined);
  if ([...images, archive].includes(null)) skip();
  const cluster = await startCluster({ images: imagesFile(`upgrade-${subject.name}`, images) });
  const store = mkdtempSync(join(tmpdir(), 'perdure-upgrade-'));
  onTestFinished(() => cluster.remove().then(() => rmSync(store, { recursive: true })));
  if (archive) await cluster.perdure.command(['image', 'import', archive, prefix + to]);
  const stage = new Stage(cluster, await connect(cluster), { ...subject, image: prefix + from });
  await stage.api.create(STORAGE_CLASSES, storageClassOf(cluster, false));
  await stage.install();
  const where = [
    '--kubeconfig',
    cluster.kubeconfig,
    '-n',
    stage.kube.namespace,
    '--backup-to',
    store,
    '--yes',
    ...always,
  ];
  const upgrade = async (set: string, version: string, ...flags: string[]) =>
    JSON.parse(await perdure('upgrade', `sts/${set}`, '--image', prefix + version, ...where, ...flags, '-o', 'json'));
  return { stage, upgrade };
}

async function expectVersion(stage: Stage, sets: readonly string[], version: string, more = {}) {
  for (const set of sets) {
    const members = (await stage.why(set)).data.members.filter(({ name }) => name.replace(/-\d+$/, '') === set);
    expect(new Set(members.map((each) => compare(each.version, version)))).toEqual(new Set([0]));
    expect(members).toMatchObject(members.map(() => more));
  }
}

/** Runs the printed command. Returns the database that it leaves, which may be in another namespace. */
async function goBack(stage: Stage, command: string): Promise<Stage> {
  const [, ...args] = command.split(' ');
  const [, namespace] = / -n (\S+)/.exec(command);
  const isElsewhere = namespace !== stage.kube.namespace;
  if (isElsewhere) {
    // The backup has no Secrets, and the host has room for only one cluster.
    const { items } = await stage.kube.json(['get', 'secrets']);
    await stage.remove();
    const secrets = items.map(({ metadata: { name }, ...secret }) => ({ ...secret, metadata: { name } }));
    await stage.kube.ok(['create', 'namespace', namespace]);
    if (secrets.length > 0) await stage.cluster.kube.in(namespace).apply(...secrets);
  }
  await perdure(...args, '--kubeconfig', stage.cluster.kubeconfig, ...(args[0] === 'restore' ? ['--yes'] : []));
  if (!isElsewhere) return stage;
  const restored = new Stage(stage.cluster, stage.api, stage.subject, namespace);
  await restored.writer.startIdle(stage.subject.client);
  return restored;
}

describe.skipIf(!canRun)('an upgrade loses no write, and its way back works', { timeout: 3_600_000 }, () => {
  it.for(Object.keys(UPGRADE_PATHS))('profile %s;', async (name, test) => {
    const path = UPGRADE_PATHS[name];
    const { subject, from, to, format, sets = Object.keys(subject.sets).toReversed() } = path;
    const { stage, upgrade } = await stageFor(path, test);
    const before = await stage.witness.acknowledged();
    await stage.writer.call('resume', WRITE_EVERY_MS);
    const results = [];
    for (const set of sets) results.push(await upgrade(set, to));
    await stage.writer.call('suspend');
    await stage.healthy();
    await expectVersion(stage, sets, to, format && { format });
    const ways = results.flatMap(({ wayBack }) => wayBack ?? []);
    console.log(`${name}:`, JSON.stringify({ ...(await stage.writer.totals()), ways }));

    if (name === 'kafka') {
      const describe = ['kafka-features.sh', '--bootstrap-server=localhost:9092', 'describe'];
      expect(await stage.exec(stage.members[0], describe)).toMatch(/kraft\.version.*FinalizedVersionLevel: 0/);
    }
    if (format) await expect(upgrade(stage.set, from)).rejects.toThrow('cannot read its data');
    // RabbitMQ's backup has no messages.
    if (name === 'rabbitmq') expect(ways).toEqual([]);
    else {
      // Once the last StatefulSet has changed the data format, only a backup leads back. The first is the oldest.
      const { name: set, wayBack } = results.find((each) => each.wayBack?.losesWrites) ?? results[0];
      const back = await goBack(stage, wayBack.command);
      await retry('it has the former version', () => expectVersion(back, [set], from));
      await retry('it has the former data', async () =>
        expect((await back.readAll()).map(Number)).toEqual(expect.arrayContaining(before)),
      );
      await back.witness.acceptsWrites('after the way back');
    }
    recordUpgrade(name, from, to);
  });

  it('under Patroni, switches over to the first member of an ordered set, and keeps the settings', async (test) => {
    const { subject, to } = UPGRADE_PATHS.patroni;
    const adapt = (object) => {
      subject.adapt(object);
      if (object.kind === 'DataPolicy') object.spec.rollout.allowDowntime = true;
      if (object.kind !== 'StatefulSet') return;
      Object.assign(object.spec, { podManagementPolicy: 'OrderedReady', replicas: 2 });
      object.spec.volumeClaimTemplates[0].spec.accessModes = ['ReadWriteOnce'];
    };
    const path = { ...UPGRADE_PATHS.patroni, subject: { ...subject, adapt, sets: { pg: 2 } } };
    const { stage, upgrade } = await stageFor(path, test);
    const switchover = ['switchover', 'sts/pg', '--kubeconfig', stage.cluster.kubeconfig, '-n', stage.kube.namespace];
    await stage.exec('pg-0', ['patronictl', 'edit-config', '--force', '--pg', 'work_mem=7MB']);
    await retry('pg-1 leads', () => perdure(...switchover, '--to=1', '--yes'));
    await stage.healthy();
    await stage.writer.call('resume', WRITE_EVERY_MS);
    await retry('it may be upgraded', () => upgrade('pg', to, '--dry-run'));
    await upgrade('pg', to, '--no-rehearsal');
    await stage.writer.call('suspend');
    await stage.healthy();
    await expectVersion(stage, ['pg'], to);
    expect(await stage.exec('pg-1', ['psql', '-XAt', '-U', 'postgres', '-c', 'show work_mem'])).toContain('7MB');
  });
});

it.skipIf(!canRun)('an upgrade of MySQL locks out no account', async ({ skip, onTestFinished }) => {
  const image = mysqlImage('8.4.2');
  if (image === null) skip();
  const cluster = await startCluster({ images: imagesFile('upgrade-accounts', [image]) });
  onTestFinished(() => cluster.remove());
  const adapt = (object) => {
    mysql.adapt(object);
    if (object.kind === 'StatefulSet') object.spec.template.spec.containers[0].args.push('--mysql-native-password=ON');
  };
  const stage = new Stage(cluster, await connect(cluster), { ...mysql, image: 'mysql:8.4.2', adapt });
  await stage.api.create(STORAGE_CLASSES, storageClassOf(cluster, false));
  await stage.install();
  const where = ['--kubeconfig', cluster.kubeconfig, '-n', stage.kube.namespace, '--dry-run', '--accept=downtime'];
  const plan = (...more: string[]) => perdure('upgrade', 'sts/mysql', '--image=mysql:9.6.0', ...where, ...more);
  await sql(stage, 'mysql-0', "CREATE USER app IDENTIFIED WITH mysql_native_password BY 'secret'");
  await expect(plan()).rejects.toThrow("'app'@'%' could no longer log in");
  expect(await plan('--accept=locked-accounts')).toContain("Note: 'app'@'%'");
  await sql(stage, 'mysql-0', "ALTER USER app IDENTIFIED WITH caching_sha2_password BY 'secret'");
  await retry('the replicas have the change', () => plan());
});
