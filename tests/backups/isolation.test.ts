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
import { retry, until } from '../rig/waiting.ts';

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
    'log_line_prefix=<%h> ',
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
      {
        ...common,
        name: 'init',
        command: sh(`${configure}; (umask 0; touch /archive/$HERE); ${write('init', address)}`),
      },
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
    const log = await kube.ok(['logs', 'db-0', '-c', 'main']);
    // Other programs write to the same log, so an entry need not begin its line.
    const others = [...log.matchAll(/<([^<>]*)> LOG: +(?:replication )?connection (?:received|authorized).*/g)]
      .filter(([, host]) => !['[local]', '127.0.0.1', '::1', ownAddress].includes(host))
      .map(([entry]) => entry);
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
    await retry('the source has seen each way', async () => {
      const { connections, writes } = await seenBySource();
      const unseen = WAYS.filter((way) => !connections.includes(`application_name=${way}`));
      expect({ unseen, writes }).toEqual({ unseen: [], writes: 'hook init probe sidecar' });
    });
    expect((await seenBySource()).archive).toEqual(['copy', 'shop']);
  });
});

describe.skipIf(!canRun)('a copy that has the addresses of its source in its data', () => {
  const site = new Site();
  const store = join(site.home, 'store');
  // The server writes a line for each connection before it answers.
  const server = `import socket
listener = socket.create_server(('', 8080))
log = open('/tmp/connections', 'a', 1)
while True:
    with listener.accept()[0]: log.write('connection\\n')`;
  const client = `import socket, sys, threading
def call(host):
    try: connection = socket.create_connection((host, 8080), 3)
    except OSError: return
    connection.settimeout(None)
    connection.recv(1)
for host in sys.stdin.read().split(): threading.Thread(target=call, args=[host]).start()`;
  const NAMES = ['db', 'db-0.db'].flatMap((host) =>
    ['', '.shop', '.shop.svc', '.shop.svc.cluster.local'].map((domain) => host + domain),
  );
  /** Host aliases cover neither an IP address nor a name with a final dot. */
  const OTHERS = ['$(hostname -i)', 'db.shop.svc.cluster.local.'];
  const inPod = (namespace: string, pod: string, script: string) =>
    site.in(namespace).ok(['exec', pod, '--', ...sh(script), client]);
  const TAKE_COUNT = 'wc -l </tmp/connections; : >/tmp/connections';

  /** How many connections the source gets if a pod calls each address in a file of its data. */
  async function connections(namespace: string, pod: string, file: string): Promise<number> {
    await inPod(namespace, pod, `python3 -c "$0" </data/${file}`);
    return Number(await inPod('shop', 'db-0', TAKE_COUNT));
  }

  beforeAll(async () => {
    await site.start();
    const readinessProbe = { exec: { command: ['test', '-e', '/tmp/connections'] }, periodSeconds: 1 };
    const objects = statefulSet('db', { container: { command: ['python3', '-c', server], readinessProbe } });
    // As in most charts, one label of the selector does not depend on the name.
    objects[1].spec.selector.matchLabels.component = 'server';
    await site.deploy('shop', objects);
    await inPod('shop', 'db-0', `echo ${NAMES.join(' ')} >/data/names; echo ${OTHERS.join(' ')} >/data/others`);
    await site.run('backup', 'sts/db', store, '-n', 'shop');
  });
  afterAll(() => site.remove());

  it('has names that all lead to the source', async () => {
    expect(await connections('shop', 'db-0', 'names')).toBe(NAMES.length);
  });

  it.for([
    ['copy', 'db'],
    ['shop', 'twin'],
  ])('does not connect to it as %s/%s', async ([namespace, name]) => {
    await site.run('restore', join(store, 'db'), '-n', namespace, ...(name === 'db' ? [] : ['--name', name]));
    const from = (file: string) => connections(namespace, `${name}-0`, file);
    expect([await from('names'), await from('others')]).toEqual([0, 0]);

    await site.in(namespace).ok(['scale', `sts/${name}`, '--replicas=2']);
    await until(
      'the members of the copy reach each other',
      async () => {
        await inPod(namespace, `${name}-0`, `echo ${name}-1.${name} | python3 -c "$0"`);
        return Number(await inPod(namespace, `${name}-1`, TAKE_COUNT)) > 0;
      },
      60_000,
    );

    // Without the policy, this is a cluster that enforces none.
    await site.in(namespace).ok(['delete', 'networkpolicy', `perdure-copy-${name}`]);
    await expect.poll(() => from('others'), { timeout: 60_000 }).toBe(OTHERS.length);
    expect(await from('names')).toBe(0);
  });
});
