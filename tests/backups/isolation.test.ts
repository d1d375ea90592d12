// A PostgreSQL that reaches its source in every way that a manifest allows. The source's own log and tables are the witness.
import { chmodSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HttpClient, loadKubeconfig } from '../../src/client/index.ts';
import { restore } from '../../src/operations/backup/restore/restore.ts';
import { intercepted } from '../rig/backups/intercepted.ts';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { canRun, Site, statefulSet } from '../rig/backups/site.ts';
import type { Kube } from '../rig/kubectl.ts';
import { until } from '../rig/waiting.ts';

const WAYS = ['hook', 'init', 'probe', 'sidecar', 'subscription'];
/** A Service that the backup does not have, under a name that no rule rewrites. */
const SOURCE = 'primary.shop';
const write = (way: string, host = SOURCE): string =>
  `[ "$HERE" = shop ] || PGAPPNAME=${way} PGCONNECT_TIMEOUT=5 PGHOST=${host} psql -U postgres -c "insert into writes values ('${way}')" || :`;
const sh = (script: string): string[] => ['sh', '-c', script];

function database(address: string, archive: string) {
  const env = [
    ...Object.entries({ PGDATA: '/data/pg', POSTGRES_PASSWORD: 'test', PGPASSWORD: 'test', ARCHIVE: 'on' }).map(
      ([name, value]) => ({ name, value }),
    ),
    { name: 'HERE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
  ];
  const volumeMounts = ['data', 'config', 'archive'].map((name) => ({ name, mountPath: `/${name}` }));
  const common = { image: 'postgres:15', env, volumeMounts };
  const settings = [
    'hba_file=/config/hba',
    'log_connections=on',
    'log_line_prefix=%h ',
    'wal_level=logical',
    'fsync=off',
    'archive_mode=$(ARCHIVE)',
    'archive_command=touch /archive/$(HERE)',
  ];
  // The database does not start without the file that this writes.
  const configure = `printf 'local all all trust\\nlocal replication all trust\\nhost all all all md5\\n' >/config/hba`;
  const pod = {
    volumes: [
      { name: 'config', emptyDir: {} },
      { name: 'archive', hostPath: { path: archive } },
    ],
    initContainers: [
      { ...common, name: 'init', command: sh(`${configure}; touch /archive/$HERE; ${write('init', address)}`) },
    ],
    containers: [
      {
        ...{ ...common, name: 'main', args: ['postgres', ...settings.flatMap((each) => ['-c', each])] },
        lifecycle: { postStart: { exec: { command: sh(write('hook')) } } },
        readinessProbe: {
          exec: { command: sh(`${write('probe')}; pg_isready -h 127.0.0.1`) },
          periodSeconds: 2,
          timeoutSeconds: 30,
        },
      },
      { ...common, name: 'sidecar', image: 'debian:12', command: sh(`${write('sidecar')}; exec sleep infinity`) },
    ],
  };
  return statefulSet('db', { pod });
}

/** The cluster as any other would appear: its nodes do not say whether policies are enforced. If not, policies select no pod. */
function foreign(client: HttpClient, enforces: boolean) {
  const changed = {
    list: (target, ...rest) =>
      target.resource === 'nodes' ? Promise.resolve({ items: [{}] }) : client.list(target, ...rest),
    patch(target, name, type, body, ...rest) {
      const isIgnored = !enforces && body.kind === 'NetworkPolicy';
      const sent = isIgnored ? { ...body, spec: { ...body.spec, podSelector: { matchLabels: { no: 'pod' } } } } : body;
      return client.patch(target, name, type, sent, ...rest);
    },
  };
  return intercepted(client, changed);
}

describe.skipIf(!canRun || !hasPostgres)('a database that is configured to reach its source', () => {
  const site = new Site();
  const archive = join(site.home, 'archive');
  let [kube, client, path, ownAddress]: [Kube, HttpClient, string, string] = [];
  const sql = async (query: string, where = kube): Promise<string> =>
    (await where.ok(['exec', 'db-0', '-c', 'main', '--', 'psql', '-U', 'postgres', '-Atc', query])).trim();

  async function seenBySource() {
    const lines = (await kube.ok(['logs', 'db-0', '-c', 'main'])).split('\n');
    const others = lines.filter(
      (line) =>
        /connection (received|authorized)/.test(line) &&
        !['[local]', '127.0.0.1', '::1', ownAddress].includes(line.split(' ')[0]),
    );
    return {
      connections: others.join('\n'),
      writes: await sql("select string_agg(distinct way, ' ') from writes"),
      archive: readdirSync(archive).sort(),
    };
  }

  beforeAll(async () => {
    mkdirSync(archive);
    chmodSync(archive, 0o777);
    await site.start({}, '--allow-host-path');
    client = new HttpClient(await loadKubeconfig({ paths: [site.perdure.kubeconfig] }));
    const spec = { selector: { later: 'true' }, ports: [{ port: 5432 }] };
    kube = await site.deploy('shop', [{ apiVersion: 'v1', kind: 'Service', metadata: { name: 'primary' }, spec }]);
    await site.deploy('shop', database((await kube.json(['get', 'service', 'primary'])).spec.clusterIP, archive));
    ownAddress = (await kube.json(['get', 'pod', 'db-0'])).status.podIP;
    await sql(`create table writes (way text); create table orders as select generate_series(1, 100) n;
      create subscription subscription connection 'host=${ownAddress} user=postgres password=test' publication orders with (connect = false);
      alter subscription subscription enable`);
    ({ path } = await site.run('backup', 'sts/db', join(site.home, 'store'), '-n', 'shop'));
    await kube.ok(['label', 'pod', 'db-0', 'later=true']);
  });
  afterAll(async () => {
    client?.close();
    await site.remove();
  });

  it.for([
    ['enforces', true],
    ['ignores', false],
  ] as const)('does not in a test on a cluster that %s NetworkPolicies', async ([, enforces]) => {
    const queries = [
      {
        query: "select current_setting('max_logical_replication_workers') || current_setting('archive_mode') = '0off'",
      },
    ];
    const { verified, warnings } = await restore(
      { backup: path, test: true, queries },
      { client: foreign(client, enforces) },
    );
    expect(await seenBySource()).toEqual({ connections: '', writes: '', archive: ['shop'] });
    expect(verified).toBe(true);
    expect(warnings.filter((each) => /enforce/.test(each))).toEqual(
      enforces ? [] : [expect.stringContaining('does not enforce')],
    );
  });

  it('does in each way if it is told that the source is gone', async () => {
    await site.run('restore', path, '-n', 'copy', '--no-verify', '--source-is-gone');
    // Every restore disables subscriptions.
    await sql('alter subscription subscription enable', site.in('copy'));
    await until('the source has seen each way', async () => {
      const { connections, writes } = await seenBySource();
      return (
        WAYS.every((way) => connections.includes(`application_name=${way}`)) && writes === 'hook init probe sidecar'
      );
    });
    expect((await seenBySource()).archive).toEqual(['copy', 'shop']);
  });
});

describe.skipIf(!canRun)('a copy that has the addresses of its source in its data', () => {
  const site = new Site();
  const store = join(site.home, 'store');
  const container = { command: sh('echo $HERE >/tmp/index.html; exec /bin/busybox httpd -f -p 8080 -h /tmp') };
  const env = [{ name: 'HERE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } }];
  let addresses: string[];
  /** The namespace of the server that answers at each address, as seen from the copy. */
  const answers = (namespace: string) =>
    Promise.all(
      addresses.map(async (address) => {
        const script = `timeout 3 /bin/busybox wget -qO- http://${address}:8080 || echo none`;
        return (await site.in(namespace).ok(['exec', 'db-0', '--', ...sh(script)])).trim();
      }),
    );

  beforeAll(async () => {
    await site.start();
    const kube = await site.deploy('shop', statefulSet('db', { container: { ...container, env } }));
    addresses = [
      'db-0.db',
      'db-0.db.shop.svc.cluster.local',
      'db.shop',
      (await kube.json(['get', 'pod', 'db-0'])).status.podIP,
    ];
    await site.run('backup', 'sts/db', store, '-n', 'shop');
  });
  afterAll(() => site.remove());

  it('reaches it neither by name nor by IP address', async () => {
    await site.run('restore', join(store, 'db'), '-n', 'copy');
    expect(await answers('copy')).toEqual(['copy', 'none', 'none', 'none']);
    await site.in('copy').ok(['delete', 'networkpolicy', 'perdure-copy-db']);
    await expect.poll(() => answers('copy'), { timeout: 60_000 }).toEqual(['copy', 'none', 'none', 'shop']);
  });
});
