// Certificates that last ten minutes are renewed three times, while each database's own client verifies them.
import { X509Certificate } from 'node:crypto';
import { dirname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Issuer } from '../rig/certificates.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { connect, Database } from '../rig/database.ts';
import { mariadbImage } from '../rig/databases/mysql.ts';
import { fromConda } from '../rig/images/releases.ts';
import { install } from '../rig/install.ts';
import { imageOf } from '../rig/trials/trial.ts';
import { eventually } from '../rig/waiting.ts';

const MINUTE = 60_000;
const [CA, CERT, KEY] = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => `/tls/${name}`);
const etcd = fromConda('etcd=3.4.16', 'etcd');
const redis = (directory: string) => ({
  image: 'redis:7',
  port: 6379,
  start: `exec redis-server --dir /data --appendonly yes --protected-mode no --port 0 --tls-port 6379 --tls-auth-clients no --tls-cert-file ${directory}/tls.crt --tls-key-file ${directory}/tls.key --tls-ca-cert-file ${CA}`,
  client: `redis-cli --tls --cacert ${CA} SET a 1 | grep -x OK`,
});
const SERVERS = {
  postgresql: {
    image: 'postgres:15',
    port: 5432,
    start: `[ -e $PGDATA ] || initdb --no-sync -U postgres -A trust; exec postgres -k /tmp -c ssl=on -c ssl_cert_file=${CERT} -c ssl_key_file=${KEY}`,
    client: `psql 'host=127.0.0.1 user=postgres sslmode=verify-full sslrootcert=${CA}' -c 'select 1'`,
  },
  mariadb: {
    image: mariadbImage()?.match,
    port: 3306,
    start: `[ -e /data/db ] || mariadb-install-db --no-defaults --datadir=/data/db --auth-root-authentication-method=normal
      exec mariadbd --no-defaults --datadir=/data/db --socket=/tmp/mysql.sock --pid-file=/tmp/pid --ssl-cert=${CERT} --ssl-key=${KEY}`,
    client: `mariadb --no-defaults -h 127.0.0.1 -u root --ssl-ca=${CA} --ssl-verify-server-cert -e 'select 1'`,
  },
  redis: redis('/tls'),
  etcd: {
    image: 'quay.io/coreos/etcd:v3.4.16',
    port: 2379,
    start: `exec etcd --data-dir=/data/db --listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls=https://localhost:2379 --cert-file=${CERT} --key-file=${KEY}`,
    client: `etcdctl --endpoints=https://localhost:2379 --cacert=${CA} --command-timeout=60s --dial-timeout=60s put a 1`,
  },
  // As charts do to give the key another owner. Only a restart helps.
  copied: { ...redis('/tmp'), start: `cp /tls/tls.* /tmp; ${redis('/tmp').start}` },
  lapsed: redis('/tls'),
  unwatched: redis('/tls'),
};
const RELOADING = ['postgresql', 'mariadb', 'redis', 'etcd'];

function manifests(name: string, { image, port, start }) {
  const [metadata, labels] = [{ name: 'db' }, { app: 'db' }];
  const container = {
    name: 'db',
    image,
    command: ['sh', '-c', start],
    env: [{ name: 'PGDATA', value: '/data/db' }],
    ports: [{ containerPort: port }],
    readinessProbe: { tcpSocket: { port }, periodSeconds: 10, timeoutSeconds: 10 },
    volumeMounts: ['data', 'tls'].map((volume) => ({ name: volume, mountPath: `/${volume}` })),
  };
  const volumes = [{ name: 'tls', secret: { secretName: 'tls', defaultMode: 0o640 } }];
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  const template = { metadata: { labels }, spec: { containers: [container], volumes } };
  const policy = {
    connection: { timeoutSeconds: 60 },
    ...(name !== 'unwatched' && { certificates: { reload: true } }),
  };
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata,
      spec: { selector: { matchLabels: labels }, template, volumeClaimTemplates: [claim] },
    },
    { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata, spec: policy },
  ];
}

describe.skipIf(!kubectl || !etcd || !mariadbImage())('renewed certificates', () => {
  const issuer = new Issuer();
  const databases: Record<string, Database> = {};
  let cluster: Cluster;

  /** Returns the serial number. */
  async function renew(name: string, change = {}): Promise<string> {
    const stringData = { ...issuer.issue('db', Date.now() - 1000, Date.now() + 10 * MINUTE), ...change };
    await databases[name].kube.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'tls' }, stringData });
    return new X509Certificate(stringData['tls.crt']).serialNumber;
  }
  const verify = (name: string) => databases[name].exec('db-0', ['sh', '-c', SERVERS[name].client]);
  const uidOf = async (name: string) => (await databases[name].pod('db-0')).metadata.uid;
  const presented = async (name: string) => (await databases[name].why()).data.members[0].certificate?.serial;

  beforeAll(async () => {
    const images = imagesFile('certificates', [
      imageOf(SERVERS.etcd.image, etcd, { path: [dirname(etcd)] }),
      mariadbImage(),
    ]);
    cluster = await startCluster({ images });
    const api = await connect(cluster);
    for (const [namespace, server] of Object.entries(SERVERS)) {
      databases[namespace] = new Database(cluster, api, { namespace, policy: 'db', set: 'db' });
      await install(databases[namespace].kube, manifests(namespace, server));
      await renew(namespace);
    }
    for (const name of Object.keys(SERVERS)) await eventually(() => verify(name));
  });
  afterAll(async () => {
    issuer.remove();
    await cluster?.remove();
  });

  it.concurrent.each(RELOADING)('are served by %s without a restart', { timeout: 40 * MINUTE }, async (name) => {
    const [uid, failures] = [await uidOf(name), []];
    let verified = 0;
    for (let round = 0; round < 3; round++) {
      const [serial, due] = [await renew(name), Date.now() + 6 * MINUTE];
      // The former certificate expires during each round.
      while (Date.now() < due) {
        await verify(name).then(
          () => verified++,
          (error) => failures.push(error.message),
        );
        await pause(10_000);
      }
      expect(await presented(name)).toBe(serial);
    }
    console.log(`${name}: ${verified} verified connections, ${failures.length} failed`);
    expect([failures, await uidOf(name)]).toEqual([[], uid]);
  });

  it.concurrent('restart a server that has a copy, but not for a wrong key', { timeout: 40 * MINUTE }, async () => {
    const [db, uid] = [databases.copied, await uidOf('copied')];
    await renew('copied', { 'tls.key': issuer.issue('db', 0, 1000)['tls.key'] });
    await eventually(async () => expect((await db.status()).reason).toBe('RenewedKeyMismatch'));
    expect(await uidOf('copied')).toBe(uid);
    const serial = await renew('copied');
    const served = expect.objectContaining({ reason: 'CertificateServed', params: { member: 'db-0', serial } });
    await eventually(async () => expect((await db.status()).timeline).toContainEqual(served), 8 * MINUTE);
    expect(await uidOf('copied')).not.toBe(uid);
    await verify('copied');
  });

  it.concurrent('are loaded after the former one has expired', { timeout: 40 * MINUTE }, async () => {
    const uid = await uidOf('lapsed');
    const brief = await renew('lapsed', issuer.issue('db', Date.now() - 1000, Date.now() + 3 * MINUTE));
    await eventually(async () => expect(await presented('lapsed')).toBe(brief));
    await eventually(() => expect(verify('lapsed')).rejects.toThrow());
    await renew('lapsed');
    await eventually(() => verify('lapsed'));
    expect(await uidOf('lapsed')).toBe(uid);
  });

  it.concurrent('are only reported without the opt-in', { timeout: 40 * MINUTE }, async () => {
    const [db, before] = [databases.unwatched, await presented('unwatched')];
    await renew('unwatched');
    await eventually(async () => expect(JSON.stringify(await db.why())).toContain('CertificateNotReloaded'));
    const metrics = () => cluster.kube.ok(['get', '--raw', '/metrics']);
    const outdated = /^perdure_member_certificate_outdated\{namespace="unwatched"/m;
    await eventually(async () => expect(await metrics()).toMatch(outdated), 8 * MINUTE);
    expect(await presented('unwatched')).toBe(before);
  });
});
