import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { perdure } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { mongoImage } from '../rig/databases/mongodb.ts';
import { install, makeRoomToScale } from '../rig/install.ts';
import { has } from '../rig/process.ts';
import { soon } from '../rig/soon.ts';
import { eventually } from '../rig/waiting.ts';

const VERSION = '8.0.23';
const image = mongoImage(VERSION);

const WITH_TLS = `cd /tmp
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout key.pem -out ca.pem
cat key.pem ca.pem > server.pem
mkdir -p /data/db
cat > mongod.conf <<YAML
net:
  port: 27555 # not the default
  tls:
    mode: requireTLS
    CAFile: "/tmp/ca.pem"
    certificateKeyFile: /tmp/server.pem
storage:
  dbPath: /data/db
  directoryPerDB: true
YAML
exec mongod --auth --config=/tmp/mongod.conf`;

describe.skipIf(!kubectl || !image || !has('openssl'))('MongoDB outside a replica set', () => {
  let cluster: Cluster;
  let directory: string;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'perdure-mongodb-'));
    writeFileSync(join(directory, 'images.yaml'), JSON.stringify({ images: [image] }));
    cluster = await startCluster({ images: join(directory, 'images.yaml') });
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(directory, { recursive: true, force: true });
  });

  function start(name: string, script: string, env: object[] = []) {
    const labels = { app: name };
    const volumeMounts = [{ name: 'data', mountPath: '/data/db' }];
    const containers = [{ name, image: `mongo:${VERSION}`, command: ['sh', '-ec', script], env, volumeMounts }];
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const spec = {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    };
    return install(cluster.kube, [{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec }], {
      writer: 'it tests how set-ups are recognised',
    });
  }
  const member = async (name: string) =>
    JSON.parse(await perdure('why', `sts/${name}`, '--kubeconfig', cluster.kubeconfig, '-o', 'json')).data?.members[0];

  it('discovers the port and mutual TLS of a standalone server, and restores its backup', async () => {
    const { kube } = cluster;
    await start('alone', WITH_TLS, [{ name: 'MONGO_INITDB_ROOT_PASSWORD', value: `a "b" $c'` }]);
    await soon(async () => (await member('alone'))?.silent).toContain('Authentication failed');
    const script = `const pwd = process.env.MONGO_INITDB_ROOT_PASSWORD;
      db.createUser({ user: 'root', pwd, roles: ['root'] }); db.auth('root', pwd);
      db.getSiblingDB('shop').items.insertMany([{}, {}, {}]);`;
    const tls = [
      '--tls',
      '--tlsCAFile=/tmp/ca.pem',
      '--tlsCertificateKeyFile=/tmp/server.pem',
      '--tlsAllowInvalidHostnames',
    ];
    await kube.ok(['exec', 'alone-0', '--', 'mongosh', '--port=27555', ...tls, 'admin', '--eval', script]);
    expect(await member('alone')).toMatchObject({
      ...{ role: 'leader', version: VERSION, format: '8.0', healthy: { value: true } },
      mayLeave: { why: { reason: 'MongoStandalone' } },
    });
    const { path, status } = await backUp(kube, 'sts/alone', join(directory, 'store'));
    expect(status.consistency).toBe('live');
    expect(
      await restore(kube, path, '--test', '--database', 'shop', '--query', 'db.items.countDocuments() === 3'),
    ).toMatchObject({
      verified: true,
      notRestored: expect.arrayContaining([expect.objectContaining({ name: 'a single point in time' })]),
    });
    await kube.ok(['delete', 'sts/alone']);
  });

  it.for(['shardsvr', 'configsvr'])('keeps the majority of a %s set, and does not dump it', async (role) => {
    const { kube } = cluster;
    await start(role, `exec mongod --${role} --replSet ${role} --dbpath /data/db --bind_ip_all`);
    await makeRoomToScale(kube, role, 3);
    await kube.ok(['scale', `sts/${role}`, '--replicas=3']);
    await kube.ok(['rollout', 'status', `sts/${role}`]);
    const port = role === 'shardsvr' ? 27018 : 27019;
    const { items } = await kube.json(['get', 'pods', `--selector=app=${role}`]);
    const members = items.map(({ status }, _id) => ({
      _id,
      host: `${status.podIP}:${port}`,
      priority: _id < 2 ? 1 : 0,
    }));
    const script = `rs.initiate(${JSON.stringify({ _id: role, members })}); while (!db.hello().primary) sleep(500)`;
    await eventually(() => kube.ok(['exec', `${role}-0`, '--', 'mongosh', `--port=${port}`, '--eval', script]));
    await soon(() => member(role), 60_000).toMatchObject({
      voters: 3,
      healthy: { value: true },
      mayStop: { value: true },
    });
    await expect(backUp(kube, `sts/${role}`, join(directory, 'store'))).rejects.toThrow('sharded cluster');
    expect((await backUp(kube, `sts/${role}`, join(directory, 'store'), '--volumes=only')).status).toMatchObject({
      inventory: {
        complete: false,
        notSaved: expect.arrayContaining([expect.objectContaining({ name: 'the rest of the sharded cluster' })]),
      },
    });
    await kube.ok(['scale', `sts/${role}`, '--replicas=2']);
    await kube.ok(['delete', `pod/${role}-2`, '--now', '--ignore-not-found']);
    await soon(async () => (await member(role)).mayStop?.why?.reason, 60_000).toBe('MongoElectionMajority');
    await kube.ok(['delete', `sts/${role}`]);
  });

  it('takes neither a mongos for a member nor a config server for a whole database', async () => {
    const configServer = `mongod --configsvr --replSet config --dbpath /data/db --port 27019 --fork --logpath /tmp/log
      mongosh --quiet --port 27019 --eval 'rs.initiate({ _id: "config", configsvr: true, members: [{ _id: 0, host: "localhost:27019" }] })'`;
    await start('router', `${configServer}\nexec mongos --configdb config/localhost:27019 --port 27017`);
    await soon(async () => (await member('router'))?.silent).toContain('mongos');
    await start('config', `${configServer}\nexec sleep infinity`);
    await soon(async () => (await member('config'))?.role).toBe('leader');
    await expect(backUp(cluster.kube, 'sts/config', join(directory, 'store'))).rejects.toThrow('sharded cluster');
  });
});
