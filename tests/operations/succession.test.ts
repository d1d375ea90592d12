// New workloads beside a protected database, or in its place, on the simulated cluster of the sequence search.
import { expect, it } from 'vitest';
import { PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS } from '../../src/client/resources.ts';
import { DATA_POLICIES } from '../../src/operations/policy/index.ts';
import { refusalReason } from '../../src/operations/policy/refusal.ts';
import { statefulSet } from '../sequences/chart.ts';
import { NAMESPACE } from '../sequences/database.ts';
import { Scene } from '../sequences/scene.ts';

const here = (resource) => ({ ...resource, namespace: NAMESPACE });
const REFUSED = 'ReplacesDatabase';
const EMPTY = 'AddsEmptyServer';

/** A server as another chart would render it. Its data directory is `directory` below the mount. */
function workload({
  kind = 'StatefulSet',
  name = 'pg',
  claim = 'own',
  subPath,
  directory = '',
  release = 'db',
  app = name,
  annotations,
  ...container
}) {
  const labels = release ? { 'app.kubernetes.io/instance': release } : {};
  const volume = claim === 'template' ? 'data' : 'files';
  const sources = { none: { emptyDir: {} }, old: { persistentVolumeClaim: { claimName: 'data-db-0' } } };
  const source = sources[claim] ?? (kind === 'Deployment' && { persistentVolumeClaim: { claimName: name } });
  const main = {
    name: 'server',
    image: 'postgres:16.1',
    volumeMounts: [{ name: volume, mountPath: '/mnt', subPath }],
    ...container,
    env: Object.entries({ PGDATA: `/mnt/${directory}`, ...container.env }).map(([key, value]) => ({
      name: key,
      value,
    })),
  };
  const template = {
    metadata: { labels: { ...labels, app } },
    spec: { containers: [main], volumes: source ? [{ name: volume, ...source }] : [] },
  };
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const ofSet = { serviceName: name, volumeClaimTemplates: source ? [] : [{ metadata: { name: volume }, spec }] };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, labels, annotations },
    spec: { selector: { matchLabels: { app } }, template, ...(kind === 'StatefulSet' && ofSet) },
  };
}

async function withDatabase(play, { engine = 'postgresql', neighbours = [] } = {}) {
  const scene = await Scene.start(1, { engine, replicas: 1 }, undefined, { everyKind: true });
  const { client, clock } = scene.world;
  const own = statefulSet('db', scene.values, scene.setup);
  const [container] = own.spec.template.spec.containers;
  container.env.push({ name: 'PGDATA', value: '/data' }, { name: 'POSTGRES_DB', value: 'shop' });
  const verdict = (object, dryRun = true) =>
    scene.apply(object, { dryRun }).then(
      () => 'admitted',
      (error) => refusalReason(error)?.reason ?? error.message,
    );
  const policy = () => client.get(here(DATA_POLICIES), 'db');
  const patchPolicy = (patch) => client.patch(here(DATA_POLICIES), 'db', 'merge', patch);
  const override = (name) => patchPolicy({ metadata: { annotations: { 'perdure.dev/let-go': name } } });
  const remove = (resource = STATEFUL_SETS, name = 'db') =>
    client.delete(here(resource), name).then(() => scene.pass(20_000));
  const run = async () => {
    await scene.install();
    for (const each of [own, ...neighbours]) await scene.apply(each);
    await scene.pass(30_000);
    await scene.act({ action: 'add-policy' });
    await scene.pass(10_000);
    await play({ scene, own, container, verdict, policy, patchPolicy, override, remove });
  };
  await clock.settle(run()).finally(() => scene.stop());
}

const CHOICES = {
  kind: ['StatefulSet', 'Deployment'],
  name: ['db', 'pg'],
  claim: ['template', 'own', 'old', 'none'],
  subPath: [undefined, 'sub'],
  directory: ['', 'pgdata'],
};
const CHARTS = Object.entries(CHOICES).reduce(
  (all, [key, values]) => all.flatMap((chart) => values.map((value) => ({ ...chart, [key]: value }))),
  [{}],
);
const isNamesake = ({ kind, name }) => kind === 'StatefulSet' && name === 'db';
const opensOldFiles = (chart) =>
  (chart.claim === 'old' || (chart.claim === 'template' && isNamesake(chart))) && !chart.subPath && !chart.directory;

it.for([
  'runs',
  'is scaled to 0',
  'is deleted',
])('admits a server of the release only on the old files, when the database %s', (state) =>
  withDatabase(async ({ scene, own, verdict, remove }) => {
    const onOldFiles = state === 'runs' ? 'SharesDataDirectory' : 'admitted';
    if (state === 'is scaled to 0')
      await scene.apply({ ...own, spec: { ...own.spec, replicas: 0 } }).then(() => scene.pass(20_000));
    if (state === 'is deleted') await remove();
    for (const chart of CHARTS.filter((each) => state === 'is deleted' || !isNamesake(each)))
      expect(await verdict(workload(chart)), JSON.stringify(chart)).toBe(opensOldFiles(chart) ? onOldFiles : REFUSED);
  }));

it('admits only the same StatefulSet on the files of an orphaned member', () =>
  withDatabase(async ({ scene, own, verdict }) => {
    await scene.world.client.delete(here(STATEFUL_SETS), 'db', { propagationPolicy: 'Orphan' });
    await scene.pass(20_000);
    expect([await verdict(workload({ claim: 'old' })), await verdict(own)]).toEqual([
      'SharesDataDirectory',
      'admitted',
    ]);
  }));

it('recognizes an image of an unknown name by where it mounts its volume', () =>
  withDatabase(async ({ verdict }) => {
    const mounting = (mountPath) => {
      const set = workload({ image: 'corp/hardened:1' });
      set.spec.template.spec.containers[0].volumeMounts[0].mountPath = mountPath;
      return verdict(set);
    };
    expect([await mounting('/var/lib/postgresql/data'), await mounting('/uploads')]).toEqual([REFUSED, 'admitted']);
  }));

it('tells a replacement from what belongs beside the database', () =>
  withDatabase(async ({ verdict, remove }) => {
    const tool = { kind: 'Deployment', claim: 'none', command: ['sleep', 'infinity'] };
    const charts = [
      [{ name: 'db-read' }, 'admitted'],
      [{ env: { POSTGRES_MASTER_HOST: 'db.shop.svc' } }, 'admitted'],
      [{ command: ['sh', '-c', 'pg_basebackup -h db-0.db; exec postgres'] }, 'admitted'],
      [{ env: { POSTGRES_DB: 'keycloak' } }, 'admitted', REFUSED],
      [{ name: 'db-auth-postgresql', image: 'bitnami/postgresql:17', env: { POSTGRES_DB: 'keycloak' } }, 'admitted'],
      [{ release: 'other', image: 'bitnami/postgresql:17', env: { POSTGRES_DB: 'keycloak' } }, 'admitted'],
      [{ name: 'db-postgresql', image: 'bitnami/postgresql:17', env: { POSTGRES_DB: 'app' } }, REFUSED],
      [{ release: 'other' }, 'admitted'],
      [{ image: 'redis:7' }, 'admitted'],
      [tool, 'admitted'],
      [{ ...tool, claim: 'old', directory: 'pgdata' }, 'admitted'],
      [{ kind: 'Deployment', name: 'db', image: 'shop:1' }, 'admitted'],
      [{ annotations: { 'perdure.dev/restore': 'token' } }, 'admitted'],
      [{ release: '' }, 'admitted', REFUSED],
      [{ name: 'db-primary', env: { POSTGRES_DB: 'shop' } }, REFUSED],
      [{ env: { POSTGRES_DB: 'postgres', POSTGRES_USER: 'db' } }, REFUSED],
      [{ release: 'other', app: 'db' }, REFUSED],
      [{ app: 'db', name: 'db-ro' }, REFUSED],
      [{ app: 'db', env: { PGHOST: 'db' } }, REFUSED],
      [{ app: 'db', name: 'db-ro', args: ['-cwal_level=replica', '-chot_standby=on'] }, REFUSED],
      [{ app: 'db', command: ['sh', '-c', 'pg_basebackup -h db-0.db; exec postgres'] }, 'admitted'],
      [{ app: 'db', name: 'db-ro', command: ['/scripts/start.sh'] }, 'admitted'],
      [{ app: 'db', kind: 'Deployment', claim: 'none', image: 'pgbouncer:1', env: { PGHOST: 'db' } }, 'admitted'],
      [{ image: 'pgvector/pgvector:pg16' }, REFUSED],
      [{ image: 'harbor-db:2', annotations: { 'perdure.dev/data-profile': 'postgresql' } }, REFUSED],
      [{ image: 'bitnamilegacy/postgresql:16.1.0', claim: 'old' }, REFUSED],
    ];
    for (const [chart, expected] of charts)
      expect(await verdict(workload(chart)), JSON.stringify(chart)).toBe(expected);
    await remove();
    for (const [chart, before, expected = before] of charts)
      expect(await verdict(workload(chart)), JSON.stringify(chart)).toBe(expected);
  }));

const service = (name, selector) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector, ports: [{ port: 5432 }] },
});

it('refuses a server that any Service of the database would select', () =>
  withDatabase(async ({ scene, own, verdict }) => {
    own.spec.template.metadata.labels = { ...own.spec.template.metadata.labels, tier: 'data' };
    await scene.apply(own);
    const other = workload({ release: 'other' });
    other.spec.template.metadata.labels.tier = 'data';
    expect(await verdict(other)).toBe('admitted');
    await scene.apply(service('orders', { tier: 'data' }));
    expect(await verdict(other)).toBe(REFUSED);
  }));

it('refuses a member that would start empty, unless it may be a replica or is declared independent', () =>
  withDatabase(async ({ scene, own, container, verdict }) => {
    container.args = [];
    const scaled = (spec, annotations) =>
      verdict({ ...own, metadata: { ...own.metadata, annotations }, spec: { ...own.spec, ...spec } });
    expect([await scaled({ replicas: 2 }), await scaled({ ordinals: { start: 1 } })]).toEqual([EMPTY, EMPTY]);
    expect(await scaled({ replicas: 2 }, { 'perdure.dev/independent-members': 'true' })).toBe('admitted');
    container.envFrom = [{ configMapRef: { name: 'settings' } }];
    for (const [mode, expected] of Object.entries({ master: EMPTY, slave: 'admitted' })) {
      const data = { POSTGRES_REPLICATION_MODE: mode };
      await scene.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data });
      expect(await scaled({ replicas: 2 })).toBe(expected);
    }
  }));

it('lets a release with several servers be installed again', () => {
  const neighbours = [workload({ name: 'second' }), workload({ kind: 'Deployment', name: 'scratch', claim: 'none' })];
  return withDatabase(
    async ({ own, verdict, remove }) => {
      for (const name of ['db', 'second']) await remove(STATEFUL_SETS, name);
      await remove({ ...STATEFUL_SETS, resource: 'deployments' }, 'scratch');
      for (const each of [...neighbours, own]) expect(await verdict(each, false)).toBe('admitted');
    },
    { neighbours },
  );
});

it('lets a second database that was added later be installed again before the first', () =>
  withDatabase(async ({ scene, verdict, remove }) => {
    const second = workload({ env: { POSTGRES_DB: 'keycloak' } });
    expect(await verdict(second, false)).toBe('admitted');
    await scene.pass(20_000);
    for (const name of ['db', 'pg']) await remove(STATEFUL_SETS, name);
    expect(await verdict(second)).toBe('admitted');
  }));

it('uses an override for one name, remembers it, and keeps it through a dry run', () =>
  withDatabase(async ({ verdict, policy, override, remove }) => {
    await override('pg');
    expect([await verdict(workload({})), await verdict(workload({ name: 'third' }))]).toEqual(['admitted', REFUSED]);
    expect(await verdict(workload({}), false)).toBe('admitted');
    const { metadata, status } = await policy();
    expect([metadata.annotations, status.timeline.at(-1).reason]).toEqual([undefined, 'ReplacementAllowed']);
    await remove(STATEFUL_SETS, 'pg');
    expect(await verdict(workload({}))).toBe('admitted');
  }));

it.for([
  ['its claim is deleted', ({ remove }) => remove(PERSISTENT_VOLUME_CLAIMS, 'data-db-0')],
  ['its policy is deleted', ({ remove }) => remove(DATA_POLICIES)],
  ['its policy allows data loss', ({ patchPolicy }) => patchPolicy({ spec: { rollout: { allowDataLoss: true } } })],
])('lets a database be replaced once %s', ([, end]) =>
  withDatabase(async (database) => {
    await database.remove();
    await end(database);
    expect(await database.verdict(workload({ name: 'db' }))).toBe('admitted');
  }));

it('refuses a Redis that would load another file', () =>
  withDatabase(
    async ({ own, container, verdict, remove }) => {
      await remove();
      expect(await verdict(own)).toBe('admitted');
      container.args = ['--appendonly', 'yes'];
      expect(await verdict(own)).toBe(REFUSED);
    },
    { engine: 'redis' },
  ));

it.for([
  ['with its data', { keeps: true }, 'healthy'],
  ['with other data', {}, 'failing'],
  ['from a restore', { annotations: { 'perdure.dev/restore': 'token' } }, 'healthy'],
  ['after an override', { isOverridden: true }, 'healthy'],
])('judges a StatefulSet that comes back on its claim %s', ([, { keeps, annotations, isOverridden }, state]) =>
  withDatabase(async ({ scene, own, container, policy, override, remove }) => {
    await remove();
    if (!keeps) for (const volume of scene.database.volumes.values()) volume.data = null;
    if (isOverridden) {
      container.env.find(({ name }) => name === 'PGDATA').value = '/data/new';
      await override('db');
    }
    const { metadata } = await scene.apply({ ...own, metadata: { ...own.metadata, annotations } });
    await scene.pass(60_000);
    expect((await policy()).status).toMatchObject({ health: { state }, history: [{ setUid: metadata.uid }] });
  }));

const server = (set) => set.spec.template.spec.containers[0];
const pgdata = (set) => server(set).env.find(({ name }) => name === 'PGDATA');

/** The database, a change of its template, and whether the data survives that change. */
const EDITS = {
  'another data directory': ['postgresql', (set) => Object.assign(pgdata(set), { value: '/data/new' }), false],
  'a new major version': ['postgresql', (set) => Object.assign(server(set), { image: 'postgres:18.6' }), false],
  'an emptyDir over the log': [
    'postgresql',
    (set) => {
      set.spec.template.spec.volumes = [...(set.spec.template.spec.volumes ?? []), { name: 'wal', emptyDir: {} }];
      server(set).volumeMounts.push({ name: 'wal', mountPath: '/data/pg_wal' });
    },
    false,
  ],
  'appendonly turned on': ['redis', (set) => Object.assign(server(set), { args: ['--appendonly', 'yes'] }), false],
  'a patch release': ['postgresql', (set) => Object.assign(server(set), { image: 'postgres:16.9' }), true],
  'another variable': ['redis', (set) => server(set).env.push({ name: 'TZ', value: 'UTC' }), true],
};

/** Each step applies the old or the new template with that number of replicas, or deletes the StatefulSet. */
const ROUTES = ['new:1 new:0 new:1', 'old:0 new:0 new:1', 'old:0 new:1', 'new:0 new:1', 'delete new:1'];

it.for(Object.keys(EDITS))('judges %s, however the former pod goes away', (name) => {
  const [engine, edit, isSafe] = EDITS[name];
  return withDatabase(
    async ({ scene, own, verdict, remove }) => {
      const templates = { old: own, new: structuredClone(own) };
      edit(templates.new);
      const outline = ({ containers: [{ image, args, env, volumeMounts }] }) =>
        JSON.stringify([image, args, env.map(({ value }) => value), volumeMounts.length]);
      const member = () => scene.database.object('core/pods', 'db-0');
      const old = outline(member().spec);
      const take = async (step) => {
        if (step === 'delete') return remove();
        const [template, replicas] = step.split(':');
        const set = templates[template];
        const answer = await verdict({ ...set, spec: { ...set.spec, replicas: Number(replicas) } }, false);
        if (isSafe || template === 'old') expect(answer, step).toBe('admitted');
        for (let second = 0; second < 40; second++) {
          await scene.pass(1000);
          if (!isSafe && member()) expect(outline(member().spec), step).toBe(old);
        }
      };
      for (const route of isSafe ? ROUTES.slice(1, 2) : ROUTES) {
        for (const step of route.split(' ')) await take(step);
        if (!isSafe) await take('old:1');
        expect(outline(member().spec) === old, route).toBe(!isSafe);
      }
    },
    { engine },
  );
});

it('lets through the template on which the data last served, after a start without that data', () =>
  withDatabase(async ({ scene, own, verdict, policy, override }) => {
    const moved = structuredClone(own);
    pgdata(moved).value = '/data/new';
    await scene.apply({ ...moved, spec: { ...moved.spec, replicas: 0 } });
    await scene.pass(20_000);
    for (const volume of scene.database.volumes.values()) volume.data = null;
    expect(await verdict(moved)).toBe('StartsWithoutData');
    await override('db');
    await scene.apply(moved);
    await scene.pass(60_000);
    expect((await policy()).status.health.state).toBe('failing');
    await scene.apply(own);
    await scene.pass(60_000);
    expect(scene.database.object('core/pods', 'db-0').spec.containers[0].env).toContainEqual(pgdata(own));
  }));
