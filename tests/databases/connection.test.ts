// Connection settings, `perdure profile try` and a policy over two StatefulSets, with real servers.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { perdure } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { Operated } from '../rig/databases/operated.ts';
import { install } from '../rig/install.ts';
import { has } from '../rig/process.ts';
import { soon } from '../rig/soon.ts';

const PASSWORD = 'only-in-a-secret';
const EXCUSES = { writer: 'it tests logins and the order of an update, which a lag would change' };
const API = 'perdure.dev/v1alpha1';

describe.skipIf(kubectl === undefined)('a DataPolicy', () => {
  let cluster: Cluster;
  const directory = mkdtempSync(join(tmpdir(), 'perdure-connection-'));
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(directory, { recursive: true });
  });

  const tryProfile = (...args) =>
    perdure('profile', 'try', ...args, '--kubeconfig', cluster.kubeconfig).catch(
      ({ code, stdout }) => `exit ${code}: ${stdout}`,
    );
  const login = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'login' },
    stringData: { password: PASSWORD, user: 'ops' },
  };

  function workload(name, replicas, container, volumes = []) {
    const labels = { set: name };
    const volumeMounts = [
      { name: 'data', mountPath: '/data' },
      ...volumes.map((each) => ({ name: each.name, mountPath: `/${each.name}` })),
    ];
    const spec = {
      terminationGracePeriodSeconds: 5,
      containers: [{ name: 'db', ...container, volumeMounts }],
      volumes,
    };
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const set = {
      serviceName: name,
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    };
    return [
      { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { clusterIP: 'None', selector: labels } },
      {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name },
        spec: { ...set, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] },
      },
    ];
  }

  it.skipIf(!has('redis-server'))(
    'logs in to a primary and its replicas with a Secret, and updates the replicas first',
    async () => {
      // A literal password in the arguments is never discovered.
      const options = ['--dir', '/data', '--appendonly', 'yes', '--requirepass', PASSWORD, '--masterauth', PASSWORD];
      const redis = (...more) => ({ image: 'redis:7', command: ['redis-server', ...options, ...more] });
      const spec = { sets: ['replicas', 'primary'], observeSeconds: 1, idleSeconds: 1, rollout: { soakSeconds: 0 } };
      await install(
        cluster.kube,
        [
          login,
          ...workload('primary', 1, redis()),
          ...workload('replicas', 2, redis('--replicaof', 'primary-0.primary', '6379')),
          { apiVersion: API, kind: 'DataPolicy', metadata: { name: 'cache' }, spec },
        ],
        EXCUSES,
      );
      const db = await Operated.in(cluster, 'cache');
      await soon(() => db.facts('silent')).toEqual(Array(3).fill(expect.stringContaining('NOAUTH')));
      expect(await tryProfile('sts/primary')).toMatch(/^exit 1: primary-0\n {2}exec in db: .*\n {4}error: NOAUTH/);

      await db.configure({ connection: { secret: { name: 'login' } } });
      await soon(() => db.facts('role')).toEqual(['leader', 'follower', 'follower']);
      await db.kube.ok(['exec', 'primary-0', '--', 'redis-cli', '-a', PASSWORD, 'SET', 'order', '1']);
      await soon(() => db.facts('mayStop')).toEqual([true, true, true]);
      const tried = await tryProfile('replicas', '-o', 'json');
      expect(JSON.parse(tried).queries[0].answer).toContain('redis_version:');
      expect(tried + JSON.stringify(await db.status())).not.toContain(PASSWORD);
      expect(await db.kube.ok(['get', '--raw', '/metrics'])).toContain(
        'perdure_member_role{namespace="default",pod="primary-0",policy="cache",role="leader",shard=""} 1',
      );

      await db.kube.ok(['rollout', 'restart', 'sts/replicas', 'sts/primary']);
      await soon(db.events).toContain('MemberRecovered primary-0');
      // An update is approved again if the write of the partition conflicts, so its event can repeat.
      const updated = (await db.events())
        .filter((event) => /^(UpdatingMember|MemberRecovered)/.test(event))
        .filter((event, index, all) => event.startsWith('UpdatingMember') && event !== all[index - 1]);
      expect(updated).toEqual(['replicas-1', 'replicas-0', 'primary-0'].map((name) => `UpdatingMember ${name}`));

      const { path } = await backUp(db.kube, 'sts/primary', join(directory, 'store'), '--with-secrets');
      const copy = await Operated.in(cluster, 'cache', 'copy');
      await restore(copy.kube, path);
      expect(await copy.kube.ok(['exec', 'primary-0', '--', 'redis-cli', '-a', PASSWORD, 'GET', 'order'])).toBe('1\n');
    },
  );

  it.skipIf(!has('curl') || !has('openssl'))("sends a DataProfile's HTTP queries with TLS and a password", async () => {
    const pem = (name) => {
      const [key, certificate] = ['key', 'crt'].map((type) => join(directory, `${name}.${type}`));
      const names = 'subjectAltName=DNS:orders-0,DNS:orders-0.orders.default.svc.cluster.local';
      const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext ${names}`;
      execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', certificate], { stdio: 'ignore' });
      return { [`${name}.key`]: readFileSync(key, 'utf8'), [`${name}.crt`]: readFileSync(certificate, 'utf8') };
    };
    const server = `const read = (name) => require('fs').readFileSync('/certs/' + name);
      require('https').createServer({ key: read('server.key'), cert: read('server.crt') }, ({ headers }, response) => {
        if (headers.authorization !== 'Basic ${btoa(`ops:${PASSWORD}`)}') response.statusCode = 401;
        response.end('{"state":"PRIMARY"}');
      }).listen(8443)`;
    const connection = {
      port: 8443,
      timeoutSeconds: 30,
      secret: { name: 'login', usernameKey: 'user' },
      tls: { caFile: '/certs/server.crt' },
    };
    const container = {
      image: 'node',
      command: ['node', '-e', server],
      readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 1 },
    };
    await install(
      cluster.kube,
      [
        login,
        {
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { name: 'certs' },
          stringData: { ...pem('server'), ...pem('other') },
        },
        ...workload('orders', 1, container, [{ name: 'certs', secret: { secretName: 'certs' } }]),
        { apiVersion: API, kind: 'DataPolicy', metadata: { name: 'orders' }, spec: { connection } },
      ],
      EXCUSES,
    );
    const db = await Operated.in(cluster, 'orders');
    const file = join(directory, 'orders.yaml');
    const observe = [
      { http: { port: 80, path: 'status' }, facts: { role: { json: '.state', map: { PRIMARY: 'leader' } } } },
    ];
    writeFileSync(
      file,
      JSON.stringify({ apiVersion: API, kind: 'DataProfile', metadata: { name: 'orders' }, spec: { observe } }),
    );
    await soon(() => tryProfile('orders', '-f', file), 60_000).toMatch(
      /\{"state":"PRIMARY"\}\n {2}facts\n {4}role: leader\n/,
    );
    await db.configure({ connection: { tls: { caFile: '/certs/other.crt' } } });
    expect(await tryProfile('orders', '-f', file)).toMatch(/^exit 1: [\s\S]*certificate/);
    await db.configure({ connection: { tls: { insecureSkipVerify: true }, secret: { passwordKey: 'user' } } });
    expect(await tryProfile('orders', '-f', file)).toMatch(/^exit 1: [\s\S]*401/);
  });
});
