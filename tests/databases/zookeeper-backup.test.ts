import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { kubectl } from '../rig/cluster.ts';
import { restore } from '../rig/databases/commands.ts';
import { ZOOKEEPER_CLIENT, zookeeperImage } from '../rig/databases/zookeeper.ts';
import { BackupSource, destroy } from '../rig/trials/backup-source.ts';
import { WITH_DURABLE_WRITE } from '../rig/trials/restore-trial.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const [OLD, NEW] = ['3.8.4', '3.9.3'];
const images = [OLD, NEW].map(zookeeperImage);
const ODD = '/ü "odd" $name';
const host = (namespace: string, ordinal = 0) => `zookeeper-${ordinal}.zookeeper.${namespace}`;

describe.skipIf(!kubectl || images.includes(null))('the backup of ZooKeeper', () => {
  recordIfPassed({
    profile: 'zookeeper',
    variant: 'backup',
    folder: 'zookeeper/backup',
    versions: [OLD, NEW],
    tested: ['backup'],
  });
  const rig = new BackupSource({
    profile: 'zookeeper',
    images,
    // Addresses as charts write them, and the log in another directory.
    adapt({ kind, data }) {
      if (kind !== 'ConfigMap') return;
      data['zoo.cfg'] =
        `${data['zoo.cfg'].replaceAll(':2888', '.default.svc.cluster.local:2888')}dataLogDir=/data/log\n`;
    },
  });
  const call = (name: string, ...args: unknown[]) => rig.source.writer.call(name, ...args);
  let [path, acknowledged, odd] = ['', [], undefined];
  async function expectData(namespace: string) {
    for (const member of [0, 1, 2].map((ordinal) => host(namespace, ordinal))) {
      const names = await call('children', member, '/');
      expect(acknowledged.filter((n) => !names.includes(`number-${n}`))).toEqual([]);
      expect(names).not.toContain('later');
      expect(await call('describe', member, ODD)).toEqual(odd);
    }
  }

  it('is taken under load, and verified', async () => {
    await rig.source.writer.start(ZOOKEEPER_CLIENT);
    await rig.source.settled();
    await call('create', host('default'), ODD, '00ff0a0d0000');
    odd = await call('describe', host('default'), ODD);
    await call('suspend');
    await call('burst', 500);
    await call('resume', 10);
    acknowledged = await call('acknowledged');
    const saved = await rig.backUp();
    await call('suspend');
    path = saved.path;
    expect(saved).toMatchObject({ warnings: [], status: { inventory: { notSaved: [] } } });
    expect(await restore(rig.source.kube, path, '--test')).toMatchObject({
      verified: true,
      checks: WITH_DURABLE_WRITE,
    });
  });

  it('is restored beside its source as another ensemble, but not in the same namespace', async () => {
    await expect(restore(rig.source.kube, path, '--name=twin')).rejects.toThrow('could join or disturb it');
    await call('create', host('default'), '/later', '00');
    await restore(rig.in('copy').kube, path);
    await expectData('copy');
    await call('create', host('copy'), '/only', '00');
    expect(await call('children', host('default'), '/')).not.toContain('only');
    await destroy(rig.in('copy'));
  });

  it('is scaled to zero if its ensemble turns out to be in another namespace', async () => {
    const manifests = join(path, 'manifests.yaml');
    const saved = readFileSync(manifests, 'utf8');
    onTestFinished(() => writeFileSync(manifests, saved));
    writeFileSync(manifests, saved.replaceAll('.default.svc', '.other.svc'));
    const copy = rig.in('stray');
    await expect(restore(copy.kube, path, '--source-is-gone')).rejects.toThrow('not a restored pod');
    expect(await copy.kube.ok(['get', 'sts/zookeeper', '-o', 'jsonpath={.spec.replicas}'])).toBe('0');
    await destroy(copy);
  });

  it('is restored in place', async () => {
    await restore(rig.source.kube, path, '--in-place', '--no-safety-copy');
    await expectData('default');
  });

  it('is refused if the snapshots are truncated', async () => {
    for (const ordinal of [0, 1, 2])
      await rig.source.exec(`zookeeper-${ordinal}`, ['sh', '-c', 'truncate -s 200 /data/version-2/snapshot.*']);
    await expect(rig.backUp()).rejects.toThrow('are truncated');
  });

  it('is restored with the next version after the loss of its source', async () => {
    await destroy(rig.source);
    const manifests = join(path, 'manifests.yaml');
    writeFileSync(manifests, readFileSync(manifests, 'utf8').replaceAll(OLD, NEW));
    expect(await restore(rig.source.kube, path)).toMatchObject({ verified: true });
    await expectData('default');
  });
});
