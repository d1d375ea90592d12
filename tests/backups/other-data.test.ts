// A Redis master restarts with other data, in ways that nothing has predicted. Its former data must end up in service.
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { explain, recreate } from '../../src/operations/index.ts';
import { canRun } from '../rig/backups/site.ts';
import { kubectl, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { harshNamespace } from '../rig/harsh.ts';
import { Kube } from '../rig/kubectl.ts';
import { retry, until } from '../rig/waiting.ts';

vi.mock('../../src/operations/policy/template-loss.ts', () => ({ lossByTemplate: () => null }));
vi.mock('../../src/operations/changes/gate/side-effects.ts', () => ({
  checkSideEffects: async () => [],
  untilNoSideEffects: async () => {},
}));

const [SAVES, APPENDS] = ['save 1 1', 'save ""\nappendonly yes'];
const SERVE = `mkdir -p /data/other; [ "$HOSTNAME" = db-0 ] || set -- --replicaof db-0.db 6379
exec redis-server /conf/redis.conf --protected-mode no --repl-diskless-sync-delay 0 $(cat /conf/flags) "$@"`;
const WRITE =
  'n=0; while sleep 0.5; do n=$((n + 1)); [ "$(redis-cli -h db-0.db sadd numbers $n 2>/dev/null)" != 1 ] || echo $n; done';
const LEAVE_LOG = `redis-cli set extra 1; redis-cli config set appendonly yes
until grep -qs 'type b' /data/appendonlydir/*.manifest; do sleep 0.2; done; redis-cli config set appendonly no`;
const fill = (value) => `for i = 1, 200 do redis.call('set', 'k' .. i, '${value}') end`;
const COUNT = "local n = 0 for i = 1, 200 do if redis.call('get', 'k' .. i) == 'new' then n = n + 1 end end return n";

/** `edits` adds flags to the ConfigMap in place, so the former pod template does not help. */
const WAYS = {
  'turns the append-only file on': { to: `${SAVES}\nappendonly yes` },
  'turns it on in an edited ConfigMap': { edits: '--appendonly yes' },
  'turns it off beside an older snapshot': { from: APPENDS, to: 'save ""' },
  'turns it on beside an older one': { to: `${SAVES}\nappendonly yes`, hasOldLog: true },
  'evicts its keys': { to: `${SAVES}\nmaxmemory 1\nmaxmemory-policy allkeys-lru` },
  'logs its evictions': { from: APPENDS, to: `${APPENDS}\nmaxmemory 1\nmaxmemory-policy allkeys-lru` },
  'names another snapshot': { to: `${SAVES}\ndbfilename other.rdb` },
  'names another append-only file': { from: APPENDS, to: `${APPENDS}\nappendfilename other.aof` },
  'uses another directory': { to: `${SAVES}\ndir /data/other` },
  'uses a directory that ends with its pod': { to: `${SAVES}\ndir /tmp` },
  'mounts another subPath': { subPath: 'other' },
  'becomes the replica of an empty server': { to: `${SAVES}\nreplicaof client 6379` },
  'deletes its files at the start': { from: APPENDS, first: 'rm -rf /data/* 2>/dev/null' },
  'copies an older snapshot over its own': { from: 'save 3600 1', first: 'cp /data/seed /data/dump.rdb' },
  'cannot start': { first: '[ "$HOSTNAME" != db-0 ] || { rm /data/dump.rdb; exit 1; }' },
};

const EMPTIED = {
  from: APPENDS,
  first: '[ "$HOSTNAME" != db-0 ] || printf "*1\\r\\n\\$8\\r\\nFLUSHALL\\r\\n" >>$(ls /data/*/*.incr.aof)',
};

const TRUNCATED = { from: APPENDS, first: '[ "$HOSTNAME" != db-0 ] || : >$(ls /data/*/*.incr.aof)' };
const RESAVE = `redis-server --dir /data --port 0 --unixsocket /tmp/socket --repl-backlog-ttl 1 &
until redis-cli -s /tmp/socket info | grep repl_backlog_active:0; do sleep 0.2; done
redis-cli -s /tmp/socket shutdown save; wait`;

let cluster = null;
let count = 0;

const configMap = (name, settings, flags = '') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { flags, 'redis.conf': `dir /data\n${settings}\n` },
});
const service = (name) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { clusterIP: 'None', selector: { app: name }, ports: [{ port: 6379 }] },
});

const manifestOf = (spec) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: { ...spec, podManagementPolicy: 'Parallel' },
});

function workload(kind, name, script, { mounts = [], volumes = [], ...more }) {
  const readinessProbe = { tcpSocket: { port: 6379 }, periodSeconds: 1 };
  const containers = [
    { name: 'redis', image: 'redis:7.0', command: ['sh', '-c', script], readinessProbe, volumeMounts: mounts },
  ];
  const template = {
    metadata: { labels: { app: name } },
    spec: { containers, volumes, terminationGracePeriodSeconds: 10 },
  };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: { app: name } }, template, ...more },
  };
}

/** Installs a master and a replica, and returns them with the spec that `way` gives them. */
async function install({ from = SAVES, to = from, edits, first = ':', subPath, hasOldLog }, { onTestFinished }) {
  const namespace = `other-data-${++count}`;
  const kube = new Kube(kubectl, cluster.kubeconfig, namespace);
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } },
  };
  const set = workload('StatefulSet', 'db', SERVE, {
    serviceName: 'db',
    replicas: 2,
    volumeClaimTemplates: [claim],
    mounts: ['data', 'conf', 'tmp'].map((name) => ({ name, mountPath: `/${name}` })),
    volumes: [
      { name: 'conf', configMap: { name: 'a' } },
      { name: 'tmp', emptyDir: {} },
    ],
  });
  const empty = "cd /tmp; exec redis-server --save '' --protected-mode no --repl-diskless-sync-delay 0 >/dev/null";
  const client = workload('Deployment', 'client', `${WRITE} & ${empty}`, {});
  await retry('it is installed', () =>
    kube.apply(...harshNamespace(namespace, [configMap('a', from), service('db'), service('client'), set, client])),
  );
  onTestFinished(() => kube.ok(['delete', 'namespace', namespace, '--wait=false']));
  const sh = async (pod, script) => (await kube.ok(['exec', pod, '--', 'sh', '-c', script])).trim();
  const isLinked = async () => (await sh('db-1', 'redis-cli info replication')).includes('master_link_status:up');
  await until('the replica is connected', isLinked, 180_000);
  // Snapshots record their time in whole seconds.
  await sh(
    'db-0',
    `redis-cli eval "${fill('old')}" 0; until redis-cli save | grep OK; do :; done; cp /data/dump.rdb /data/seed
    ${hasOldLog ? LEAVE_LOG : ''}
    until [ "$(date +%s)" -gt "$(stat -c %Y /data/seed)" ]; do sleep 0.2; done; redis-cli eval "${fill('new')}" 0`,
  );
  await kube.apply(configMap(edits ? 'a' : 'b', to, edits));

  const { spec: before } = await kube.json(['get', 'sts/db']);
  const after = structuredClone(before);
  const {
    containers: [container],
    volumes,
  } = after.template.spec;
  container.command[2] = `${first}\n${SERVE}`;
  container.volumeMounts[0].subPath = subPath;
  volumes[0].configMap.name = edits ? 'a' : 'b';
  const acknowledged = async () => (await kube.ok(['logs', 'deployment/client'])).match(/^\d+$/gm) ?? [];
  const early = await acknowledged();
  const keysOf = async (pod) => Number(await sh(pod, `redis-cli eval "${COUNT}" 0`));
  async function expectFormerData() {
    await until('the replica is connected', isLinked);
    expect([await keysOf('db-0'), await keysOf('db-1')]).toEqual([200, 200]);
    const last = Number((await acknowledged()).at(-1));
    const stored = async () => (await sh('db-1', 'redis-cli smembers numbers')).split('\n');
    await until('new writes reach the replica', async () => (await stored()).some((each) => each > last));
    expect(await stored()).toEqual(expect.arrayContaining(early));
  }
  return { namespace, kube, sh, before, after: JSON.parse(JSON.stringify(after)), keysOf, expectFormerData };
}

describe.skipIf(!canRun)('a Redis master', { concurrent: true }, () => {
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterAll(() => cluster?.remove());

  it.for(Object.keys(WAYS))('that %s in a recreate gets its spec and data back', async (way, test) => {
    const { namespace, kube, before, after, expectFormerData } = await install(WAYS[way], test);
    const manifest = manifestOf(after);
    const options = { namespace, name: 'db', manifest, accept: ['unmounted-files'], timeoutMs: 180_000 };
    const warnings = [];
    const onProgress = ({ message }) => message && warnings.push(message);
    const { message } = await recreate(options, { client: await connect(cluster), onProgress }).catch((error) => error);
    expect(message, warnings.join('\n')).toContain('Its former data is in service again');
    await expectFormerData();
    expect((await kube.json(['get', 'sts/db'])).spec, warnings.join('\n')).toEqual(before);
  });

  it.for([SAVES, 'save 3600 1', APPENDS])('with %j keeps no copy after an ordinary recreate', async (from, test) => {
    const { namespace, after, sh, expectFormerData } = await install({ from }, test);
    await recreate({ namespace, name: 'db', manifest: manifestOf(after) }, { client: await connect(cluster) });
    await expectFormerData();
    expect(await sh('db-0', 'ls -A /data')).not.toContain('perdure');
  });

  /** Presses Ctrl-C once the master has been evicted. Returns a function that runs the command again. */
  async function interrupt({ namespace, after }) {
    const options = { namespace, name: 'db', manifest: manifestOf(after) };
    const [client, cancelled] = [await connect(cluster), new AbortController()];
    const onProgress = ({ reason = '' }) =>
      /^db-0 (is shutting|has not been recreated|is starting)/.test(reason) &&
      cancelled.abort(new Error('interrupted'));
    await expect(recreate(options, { client, onProgress, signal: cancelled.signal })).rejects.toThrow('interrupted');
    return (more = {}) => recreate({ ...options, ...more }, { client });
  }

  it('that starts empty after Ctrl-C gets its data back only with consent', async (test) => {
    const installed = await install(WAYS['names another snapshot'], test);
    const { keysOf, expectFormerData } = installed;
    const rerun = await interrupt(installed);
    await expect(rerun()).rejects.toThrow('--accept later-writes');
    expect([await keysOf('db-0'), await keysOf('db-1')]).toEqual([0, 200]);
    await expect(rerun({ accept: ['later-writes'] })).rejects.toThrow('in service again');
    await expectFormerData();
  });

  async function interruptAnd(script, way, test) {
    const installed = await install(way, test);
    const run = () => installed.sh('db-0', 'redis-cli info server | grep run_id');
    const former = await run();
    const rerun = await interrupt(installed);
    await retry('the master has restarted', async () => expect(await run()).not.toBe(former), 180_000);
    await until('it has loaded its data', async () => (await installed.sh('db-0', 'redis-cli ping')) === 'PONG');
    await installed.sh('db-0', script);
    return { ...installed, rerun };
  }

  const DELETE_MOST = 'redis-cli del $(seq -f k%g 11 200); redis-cli save';
  it.for([
    { from: APPENDS },
    // Without a backlog, as on a server that has no replica, a snapshot does not name its stream.
    { from: SAVES, first: `[ "$HOSTNAME" != db-0 ] || { ${RESAVE}; }` },
  ])('with $from has not lost the keys that clients delete after Ctrl-C', async (way, test) => {
    const { rerun, keysOf } = await interruptAnd(DELETE_MOST, way, test);
    const { warnings } = await rerun({ timeoutMs: 180_000 });
    expect(warnings.join()).toContain('clients have deleted');
    expect([await keysOf('db-0'), await keysOf('db-1')]).toEqual([10, 10]);
  });

  it.for([
    ['is emptied as it starts', EMPTIED, ':'],
    ['truncates its append-only file', TRUNCATED, 'redis-cli del k1'],
  ])('that %s after Ctrl-C has lost data', async ([, way, script], test) => {
    const { rerun } = await interruptAnd(script, way, test);
    await expect(rerun({ timeoutMs: 30_000 })).rejects.toThrow('came back with');
  });

  async function rollOut(way, test) {
    const installed = await install(way, test);
    const { kube, after } = installed;
    const spec = { observeSeconds: 1, rollout: { soakSeconds: 0, maxLag: 1000 } };
    await kube.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec });
    const status = async () => (await kube.json(['get', 'datapolicy/db'])).status;
    await until('the policy has settled', async () => (await status()).phase === 'Settled');
    await kube.ok(['patch', 'sts/db', '--type=merge', '-p', JSON.stringify({ spec: { template: after.template } })]);
    const reports = (code) =>
      retry(
        `the policy reports ${code}`,
        async () => expect(JSON.stringify((await status()).timeline)).toContain(code),
        180_000,
      );
    return { ...installed, status, reports };
  }

  it('keeps no copy after an ordinary rollout', async (test) => {
    const { sh, reports, expectFormerData } = await rollOut({}, test);
    await reports('RolloutComplete');
    await expectFormerData();
    expect(await sh('db-0', 'ls -A /data')).not.toContain('perdure');
  });

  it('that starts empty in a rollout gets its data back', async (test) => {
    const { reports, expectFormerData } = await rollOut(WAYS['turns the append-only file on'], test);
    await reports('DataPutBack');
    await reports('RolloutComplete');
    await expectFormerData();
  });

  it('that is emptied as it starts does not complete a rollout', async (test) => {
    const { kube, reports, status } = await rollOut(EMPTIED, test);
    await reports('LeaderLostData');
    await until('the rollout has ended', async () => ['Held', 'Settled'].includes((await status()).phase), 180_000);
    expect(await status()).toMatchObject({ phase: 'Held', message: expect.stringContaining('came back with') });
    await kube.ok(['annotate', 'datapolicy/db', 'perdure.dev/let-go=acceptData']);
    await reports('RolloutComplete');
  });

  it('that a rollout has moved off its volume returns by the advice of the hold', async (test) => {
    const way = WAYS['uses a directory that ends with its pod'];
    const { kube, reports, status, expectFormerData } = await rollOut(way, test);
    await reports('DataNotPutBack');
    await until('the policy has no permit', async () => !(await status()).permit, 120_000);
    expect(JSON.stringify((await status()).timeline)).not.toContain('db-0 is healthy again');
    await kube.ok(['rollout', 'undo', 'sts/db']);
    for (const member of ['db-1', 'db-0']) {
      await kube.ok(['annotate', '--overwrite', 'datapolicy/db', `perdure.dev/let-go=${member}`]);
      const settings = async () =>
        (await kube.json(['get', 'pod', member])).spec.volumes.find((each) => each.configMap);
      await until(`${member} is updated`, async () => (await settings()).configMap.name === 'a', 120_000);
    }
    await until('the policy has settled', async () => (await status()).phase === 'Settled', 180_000);
    await expectFormerData();
  });

  it('that is emptied as it starts in a recreate is reported by why', async (test) => {
    const { namespace, after } = await install(EMPTIED, test);
    const [db, client] = [{ namespace, name: 'db' }, await connect(cluster)];
    const options = { ...db, manifest: manifestOf(after), timeoutMs: 60_000 };
    await expect(recreate(options, { client })).rejects.toThrow('came back with');
    const { findings } = await explain({ namespace, subject: 'sts/db' }, { client });
    expect(findings.map(({ reason }) => reason)).toContain('LeaderLostData');
  });

  it('whose data a rollout cannot put back is not copied by its replica', async (test) => {
    const { reports, keysOf, status } = await rollOut(WAYS['becomes the replica of an empty server'], test);
    await reports('DataNotPutBack');
    await until('the policy holds', async () => (await status()).phase === 'Held');
    await until('the master has copied the other server', async () => (await keysOf('db-0')) === 0);
    expect(await keysOf('db-1')).toBe(200);
  });
});
