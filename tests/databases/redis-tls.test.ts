import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { statefulSet } from '../rig/backups/site.ts';
import { perdure } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { Operated } from '../rig/databases/operated.ts';
import { fromConda, imagesOf, KEPT } from '../rig/images/releases.ts';
import { install } from '../rig/install.ts';
import { soon } from '../rig/soon.ts';
import { recordIfPassed } from '../rig/trials/result.ts';

const VERSION = '9.1.0';
const valkey = fromConda(`valkey-server=${VERSION}`, 'valkey-server');
const FILES = { 'tls-cert-file': '/tls/tls.crt', 'tls-key-file': '/tls/tls.key', 'tls-ca-cert-file': '/tls/tls.crt' };
const OPTIONS = `--port 0 --tls-port 6380 ${Object.entries(FILES)
  .map(([name, path]) => `--${name} ${path}`)
  .join(' ')}`;
/** Perdure cannot see into a variable. */
const HIDDEN = 'exec valkey-server $OPTIONS --requirepass "$(printenv HIDDEN)"';

const CASES = {
  options: { script: `exec valkey-server ${OPTIONS} --requirepass $HIDDEN` },
  file: { script: 'printf "%s\\n" "$SETTINGS" > /tmp/valkey.conf; exec valkey-server /tmp/valkey.conf' },
  bitnami: {
    script: HIDDEN,
    env: {
      VALKEY_PASSWORD: 'change-me',
      VALKEY_TLS_ENABLED: 'yes',
      VALKEY_TLS_PORT_NUMBER: '6380',
      VALKEY_TLS_CERT_FILE: '/tls/tls.crt',
      VALKEY_TLS_KEY_FILE: '/tls/tls.key',
      VALKEY_TLS_CA_FILE: '/tls/tls.crt',
    },
  },
  policy: {
    script: HIDDEN,
    env: { REDISCLI_AUTH: 'wrong' },
    connection: {
      port: 6380,
      passwordVariable: 'HIDDEN',
      tls: { caFile: '/tls/tls.crt', certFile: '/tls/tls.crt', keyFile: '/tls/tls.key' },
    },
  },
};

function manifests([name, { script, env, connection }]) {
  const settings = { ...FILES, port: 0, 'tls-port': 6380, requirepass: 'change-me' };
  const SETTINGS = Object.entries(settings)
    .map((entry) => entry.join(' '))
    .join('\n');
  const container = {
    ...{ name: 'db', image: 'valkey', command: ['sh', '-c', script] },
    env: Object.entries({ OPTIONS, SETTINGS, HIDDEN: 'change-me', ...env }).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'tls', mountPath: '/tls' }],
  };
  const spec = { containers: [container], volumes: [{ name: 'tls', secret: { secretName: 'tls' } }] };
  const [metadata, labels] = [{ name }, { app: name }];
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
    { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata, spec: { connection } },
  ];
}

const EXCUSES = { writer: 'it tests how the TLS settings are found, which load does not change' };

describe.skipIf(!kubectl || !valkey)('Valkey with TLS only and client certificates', () => {
  recordIfPassed({
    profile: 'redis',
    variant: 'tls',
    folder: 'redis',
    versions: [VERSION],
    tested: ['facts', 'rollout', 'backup'],
  });
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesOf('valkey-tls', { valkey }) });
    const [key, cert] = ['key', 'crt'].map((suffix) => join(KEPT, `valkey-tls.${suffix}`));
    const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=valkey'.split(' ');
    execFileSync('openssl', [...request, '-keyout', key, '-out', cert], { stdio: 'ignore' });
    await cluster.kube.ok(['create', 'secret', 'tls', 'tls', `--cert=${cert}`, `--key=${key}`]);
    const items = Object.entries(CASES).flatMap(manifests);
    await install(cluster.kube, items, EXCUSES);
  });
  afterAll(() => cluster?.remove());

  it.each(Object.keys(CASES))('reports its own version, with the settings from %s', async (name) => {
    const members = async () =>
      JSON.parse(await perdure('why', `sts/${name}`, '--kubeconfig', cluster.kubeconfig, '-o', 'json')).data.members;
    await soon(members, 120_000).toMatchObject([{ role: 'leader', version: VERSION }]);
    expect(JSON.stringify(await members())).not.toContain('change-me');
  });

  it('is updated with its replica, backed up, verified and restored', async ({ onTestFinished }) => {
    const store = mkdtempSync(join(tmpdir(), 'perdure-redis-'));
    onTestFinished(() => rmSync(store, { recursive: true }));
    const script = `[ $HOSTNAME = pair-0 ] || set -- --replicaof pair-0.pair 6380
      exec valkey-server ${OPTIONS} --tls-replication yes --protected-mode no --dir /data --appendonly yes "$@"`;
    const volumeMounts = ['data', 'tls'].map((name) => ({ name, mountPath: `/${name}` }));
    const db = await Operated.in(cluster, 'pair');
    await install(
      db.kube,
      [
        ...statefulSet('pair', {
          replicas: 2,
          container: { image: 'valkey', command: ['sh', '-c', script], volumeMounts },
          pod: { terminationGracePeriodSeconds: 30, volumes: [{ name: 'tls', secret: { secretName: 'tls' } }] },
        }),
        {
          apiVersion: 'perdure.dev/v1alpha1',
          kind: 'DataPolicy',
          metadata: { name: 'pair' },
          spec: { observeSeconds: 2, rollout: { soakSeconds: 1 } },
        },
      ],
      EXCUSES,
    );
    const client = 'valkey-cli --no-raw -p 6380 --tls --cacert /tls/tls.crt --cert /tls/tls.crt --key /tls/tls.key';
    const cli = (namespace: string, pod: string, input: string) =>
      cluster.kube.in(namespace).ok(['exec', '-i', pod, '--', ...client.split(' ')], { input });
    const binary = '"\\x00\\xff\\n"';
    await db.settled(2, VERSION);
    await cli('default', 'pair-0', `SET key ${binary}\n`);

    await db.kube.ok(['rollout', 'restart', 'sts/pair']);
    await soon(db.events).toContain('MemberRecovered pair-0');
    await soon(() => cli('default', 'pair-1', 'ROLE\n')).toContain('"connected"');
    expect(await db.steps()).toBe('1 0');

    const { path } = await backUp(db.kube, 'sts/pair', store, '--with-secrets', '--value-checksums');
    expect(await restore(db.kube, path, '--test')).toMatchObject({ verified: true });
    await restore(db.kube.in('copy'), path);
    for (const pod of ['pair-0', 'pair-1']) await soon(() => cli('copy', pod, 'GET key\n')).toBe(`${binary}\n`);
  });
});
