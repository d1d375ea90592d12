import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { IMPORT } from '../../src/operations/databases/rabbitmq/backup/driver.ts';
import { perdure } from '../rig/cli.ts';
import { kubectl } from '../rig/cluster.ts';
import type { Database } from '../rig/database.ts';
import { restore } from '../rig/databases/commands.ts';
import { declaration, OTHER_VERSION, rabbitmqImage, VERSION } from '../rig/databases/rabbitmq.ts';
import { soon } from '../rig/soon.ts';
import { BackupSource, destroy } from '../rig/trials/backup-source.ts';
import { recordIfPassed } from '../rig/trials/result.ts';
import { adapterOf } from '../rig/writer.ts';

const image = rabbitmqImage(VERSION, { RABBITMQ_CTL_ERL_ARGS: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none' });
const ctl = (db: Database, words: string, input?: string) =>
  db.exec('rabbitmq-1', ['rabbitmqctl', ...words.split(' ')], input);
const [vhost, name] = ['ü/shop', 'ö "odd" $name'];
const queue = (type: string) => ({
  vhost,
  name: type,
  durable: true,
  auto_delete: false,
  arguments: { 'x-queue-type': type },
});
const SEED = {
  vhosts: [{ name: vhost, metadata: { description: 'é', tags: ['a'], default_queue_type: 'classic' } }],
  users: [{ name, password: 'secret', tags: ['monitoring'] }],
  permissions: [{ vhost, user: name, configure: '^a', write: '.*', read: '' }],
  policies: [{ vhost, name, pattern: '^c', 'apply-to': 'queues', priority: 3, definition: { 'max-length': 9 } }],
  queues: ['classic', 'stream'].map(queue),
  exchanges: [
    { vhost, name, type: 'topic', durable: true, auto_delete: false, internal: false, arguments: {} },
    { vhost, name: 'innér', type: 'fanout', durable: true, auto_delete: false, internal: true, arguments: { a: 'b' } },
  ],
  bindings: [
    { vhost, source: name, destination: 'innér', destination_type: 'exchange', routing_key: '#', arguments: {} },
    { vhost, source: name, destination: 'classic', destination_type: 'queue', routing_key: '#.é', arguments: { a: 1 } },
  ],
};
async function definitions(db: Database) {
  // After any import, RabbitMQ 3 prints an unset default queue type as "undefined".
  const all = JSON.parse(await ctl(db, '-s export_definitions -'), (key, value) =>
    key === 'default_queue_type' && value === 'undefined' ? undefined : value,
  );
  return Object.keys(SEED).map((kind) => new Set(all[kind]));
}

describe.skipIf(!kubectl || !image)('the backup of RabbitMQ', () => {
  recordIfPassed({
    profile: 'rabbitmq',
    variant: OTHER_VERSION ? `backup-${VERSION}` : 'backup',
    folder: 'rabbitmq/backup',
    versions: [VERSION],
    tested: ['backup'],
  });
  const rig = new BackupSource({
    profile: 'rabbitmq',
    images: [image],
    adapt({ kind, spec, data }) {
      if (kind === 'StatefulSet') {
        spec.replicas = 2;
        spec.template.spec.containers[0].image = `rabbitmq:${VERSION}`;
      }
      if (kind === 'ConfigMap') data['rabbitmq.conf'] = data['rabbitmq.conf'].replace(/.*nodes\.3.*\n/, '');
    },
  });
  let [online, stopped, expected] = ['', '', []];

  it('has the definitions of a running cluster, and says that it has no messages', async () => {
    const { source } = rig;
    await source.kube.ok(['delete', 'datapolicy', '--all']);
    await soon(() => source.changing()).toEqual([]);
    await ctl(source, 'eval', declaration('numbers', 'quorum'));
    await source.exec('rabbitmq-1', IMPORT, JSON.stringify(SEED));
    expected = await definitions(source);
    const env = { PASSWORD: 'change-me', NO_STREAM: 'true' };
    await source.writer.start({ adapter: adapterOf('rabbitmq'), packages: ['amqplib@0.10.9'], env });
    const saved = await rig.backUp();
    await source.writer.call('suspend');
    online = saved.path;
    expect(saved.status.inventory.notSaved.map((each) => each.name)).toContain('messages');
    expect(await restore(source.kube, online, '--test')).toMatchObject({
      evidence: 'values',
      text: expect.stringContaining('with definitions (no messages)'),
    });
  });

  it('is not restored in place, and is no way back from an upgrade', async () => {
    const { kube } = rig.source;
    await expect(restore(kube, online, '--in-place', '--accept=locked-accounts')).rejects.toThrow(
      'would discard all messages',
    );
    const plan = await perdure(
      'upgrade',
      'sts/rabbitmq',
      `--image=rabbitmq:${VERSION}0`,
      `--backup-to=${rig.store()}`,
      '--dry-run',
      '--accept=downtime',
      '--kubeconfig',
      kube.kubeconfig,
      '-o',
      'json',
    );
    expect(plan).toContain('the backup has only definitions and no messages');
    expect(plan).not.toContain('restoring the backup');
  });

  it('is restored beside its source as another cluster', async () => {
    await expect(restore(rig.source.kube, online, '--name=twin')).rejects.toThrow('could join or disturb it');
    const copy = rig.in('copy');
    await restore(copy.kube, online);
    expect(await definitions(copy)).toEqual(expected);
    expect(await ctl(copy, `list_exchanges -p ${vhost} type internal`)).toContain('fanout\ttrue');
    expect((await ctl(rig.source, 'eval rabbit_nodes:list_members().')).match(/\w+\.svc/g)).toEqual([
      'default.svc',
      'default.svc',
    ]);
    await destroy(copy);
  });

  it('is refused while a node is down', async () => {
    await rig.source.scale(1);
    await soon(rig.source.pods).toHaveLength(1);
    await expect(rig.backUp()).rejects.toThrow('is down or cut off');
  });

  it('has the messages of a stopped cluster', async () => {
    const { source } = rig;
    await source.scale(0);
    await soon(source.pods).toEqual([]);
    stopped = (await rig.backUp()).path;
    await source.scale(2);
    await soon(() => source.changing()).toEqual([]);
    const { retention } = await rig.backUp(rig.store(), '--keep=1', '--accept=partial-backup');
    expect([existsSync(stopped), retention.backups[0].change.reason]).toEqual([true, 'SmallerScope']);

    const moved = restore(rig.in('moved').kube, stopped, '--source-is-gone', '--dry-run');
    await expect(moved).rejects.toThrow(/node name.*--accept other-data/);

    await destroy(source);
    await restore(source.kube, stopped);
    await source.scale(2);
    const acknowledged = (await source.writer.call('acknowledged')).map(String);
    await soon(() => source.writer.call('peek', 'numbers')).toEqual(expect.arrayContaining(acknowledged));
  });
});
