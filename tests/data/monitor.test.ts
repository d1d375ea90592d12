import { afterEach, describe, expect, it } from 'vitest';
import { PODS, SECRETS, STATEFUL_SETS } from '../../src/client/resources.ts';
import { contextOf } from '../../src/operations/base/context.ts';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { BACKUP_SCHEDULE_CRD } from '../../src/operations/crds/backup-schedule.ts';
import { BACKUP_CRD, RESTORE_CRD } from '../../src/operations/crds/records.ts';
import { Journal } from '../../src/operations/custody/journal.ts';
import { check, Monitor, type OperationContext } from '../../src/operations/index.ts';
import type { MonitorOptions } from '../../src/operations/monitor/monitor.ts';
import { readOnly } from '../../src/operations/monitor/read-only.ts';
import type { ViewQuery } from '../../src/operations/monitor/types.ts';
import { StatusError } from '../../src/schema/status.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';
import { statefulSet } from '../rig/simulated/scenario.ts';

const DB = { namespace: 'default', name: 'db' } as const;
const VIEWS = ['sets', 'timeline', 'members', 'member', 'rollout', 'topology', 'why', 'checks', 'backups'] as const;

let db: DataWorld;
let monitor: Monitor;
/** `VERB RESOURCE[/SUBRESOURCE]` of each request of the monitor. */
let requests: string[];
/** Returns the error for a request, if it is to fail. */
let refuse: (request: string) => Error | undefined;
/** Returns the response to a request, if the world is not to give it. */
let answer: (request: string) => Promise<unknown> | undefined;
let breakWatches: (() => void)[];

afterEach(() => {
  monitor.stop();
  db.stop();
});

const forbidden = (): Error => new StatusError(403, 'Forbidden', 'forbidden');

/** The world's client, with the pod proxy leading to the simulated members. */
function spyingClient(): OperationContext['client'] {
  const { client } = db.world;
  const call =
    (verb: string) =>
    (target, ...rest) => {
      const subresource = verb === 'get' ? rest[1] : undefined;
      const request = `${verb} ${target.resource}${subresource ? `/${subresource}` : ''}`;
      requests.push(request);
      const error = refuse(request);
      if (verb === 'watch') breakWatches.push(() => rest[1].onEnd(new Error('connection reset')));
      else if (error !== undefined) return Promise.reject(error);
      if (request !== 'get pods/proxy/status') return answer(request) ?? client[verb](target, ...rest);
      return client.get(target, rest[0].split(':')[0]).then((pod) => db.transport.http(pod, 8080, 'status'));
    };
  return new Proxy({} as never, { get: (_, verb: string) => (verb === 'logs' ? undefined : call(verb)) });
}

async function start(options: MonitorOptions = {}, refusals: typeof refuse = () => undefined, policy = {}) {
  db = await DataWorld.start({ policy });
  [requests, breakWatches, refuse, answer] = [[], [], refusals, () => undefined];
  // The simulated members do not mount their claims.
  const annotations = { 'perdure.dev/ignore-checks': 'data-not-kept' };
  await db.settle(
    db.world.client.patch({ ...STATEFUL_SETS, namespace: 'default' }, 'db', 'merge', { metadata: { annotations } }),
  );
  await db.pass(20_000);
  monitor = new Monitor(options, { client: spyingClient(), clock: db.world.clock });
  await db.pass(3000);
}

/** Asks for a view twice a second, as a tab does. */
async function watch(query: object, ms = 3000) {
  for (let passed = 0; passed < ms; passed += 500) {
    monitor.view(query as ViewQuery);
    await db.pass(500);
  }
  const { data, error } = monitor.view(query as ViewQuery);
  expect(error).toBeUndefined();
  return data;
}

const row = () => monitor.view({ view: 'sets' }).data!.rows['default/db']!;
const queries = (): number => requests.filter((request) => request.includes('pods/proxy')).length;
const gates = async () =>
  Object.fromEntries((await watch({ view: 'rollout', ...DB })).gates.map((gate) => [gate.kind, gate]));

it('wording: names an unfinished operation, with its command', async () => {
  await start();
  const command = 'perdure move sts/db --zone b -n default';
  const key = { operation: 'change', namespace: 'default', workload: 'db' };
  const journal = new Journal(contextOf(db.world), key, { command, phase: 'prepared', swap: {} });
  await db.settle(journal.lock().then(() => journal.release(true)));
  await db.pass(3000);
  expect(row().cause).toMatchObject({ reason: 'OperationUnfinished', message: expect.stringContaining(command) });
});

it('wording: names an unfinished operation whose StatefulSet is gone, as check does', async () => {
  await start();
  const command = 'perdure restore /backups/gone --in-place --overwrite -n default';
  const key = { operation: 'restore', namespace: 'default', workload: 'gone' };
  const journal = new Journal(contextOf(db.world), key, { command, phase: 'prepared', replaced: {} });
  await db.settle(journal.lock().then(() => journal.release(true)));
  await db.pass(3000);
  expect(monitor.view({ view: 'sets' }).data.unfinished).toEqual([expect.stringContaining(command)]);
  const { findings } = await db.settle(check({}, db.world));
  expect(findings[0]).toMatchObject({ severity: 'warning', set: { name: 'gone' }, ways: [{ commands: [command] }] });
});

describe('safety', () => {
  it('only reads in all views, and reads no Secret', async () => {
    await start();
    await db.setImage(2);
    for (const view of VIEWS) await watch({ view, ...DB, kind: 'StatefulSet', member: 'db-0' });
    await db.configure({ connection: { secret: { name: 'db' } } });
    expect((await watch({ view: 'members', ...DB }, 8000)).querying).toBe('needs-secret');
    const client = readOnly(spyingClient());
    const [pods, secrets] = [PODS, SECRETS].map((resource) => ({ ...resource, namespace: 'default' }));
    const attempts = [
      client.get(secrets, 'db'),
      client.list(secrets),
      client.delete(pods, 'db-0'),
      client.createSub(pods, 'db-0', 'eviction', {}),
      client.exec({ namespace: 'default', pod: 'db-0', container: 'db', command: ['true'] }),
    ];
    for (const attempt of attempts) await expect(attempt).rejects.toThrow();
    expect(requests.filter((request) => !/^(get|list|watch) /.test(request) || /secrets/.test(request))).toEqual([]);
  });

  it('queries members only while their set is open, and once for all tabs', async () => {
    await start();
    for (const view of ['sets', 'topology', 'checks']) await watch({ view });
    expect(queries()).toBe(0);
    await watch({ view: 'members', ...DB }, 30_000);
    const alone = queries();
    expect(alone).toBeGreaterThan(0);
    await db.pass(60_000);
    expect(queries()).toBe(alone);
    for (let passed = 0; passed < 30_000; passed += 500) {
      for (const view of ['members', 'timeline', 'rollout'] as const) monitor.view({ view, ...DB });
      await db.pass(500);
    }
    expect(queries() - alone).toBeLessThan(1.5 * alone);
  });
});

it('records a rollout by ordinal, and marks the time before it started as inferred', async () => {
  await start();
  await db.setImage(2);
  await db.settled(2);
  const { lanes, majority, notes } = (await watch({ view: 'timeline', ...DB, lastMs: 3_600_000 })).history;
  expect(lanes.map(({ name }) => name)).toEqual(['db-0', 'db-1', 'db-2']);
  const updated = lanes.map(({ intervals }) => intervals.find(({ revision }) => revision === 'rev 2').fromMs);
  expect(updated).toEqual(updated.toSorted((a, b) => b - a));
  for (const { intervals } of lanes) {
    expect(intervals[0]).toMatchObject({ inferred: true, revision: 'rev 1' });
    expect(intervals.filter(({ inferred, revision }) => inferred && revision === 'rev 2')).toEqual([]);
    expect(intervals.at(-1)).toMatchObject({ state: 'ready', revision: 'rev 2' });
  }
  expect(majority.map(({ held }) => held)).toEqual([true]);
  expect(notes.map(({ reason }) => reason)).toEqual(expect.arrayContaining(['RolloutComplete', 'RevisionCreated']));
});

describe('the gates of a rollout', () => {
  async function hold(): Promise<void> {
    db.dataOf('db-1').lag = 5000;
    await db.setImage(2);
    await db.phase('Held');
  }

  it('have their numbers, and follow the policy from the lag to the soak time', async () => {
    await start({}, undefined, { rollout: { maxLag: 100, soakSeconds: 60 } });
    await hold();
    const { lag, ...others } = await gates();
    expect(lag).toMatchObject({ state: 'waiting', reason: 'MemberLagging', limit: 100, unit: 'entries' });
    expect(lag.value).toBeGreaterThan(4000);
    expect(Object.values(others).filter(({ state }) => state !== 'passed')).toEqual([]);
    db.dataOf('db-1').lag = 0;
    await db.until('db-2 soaks', async () => (await db.policy()).status?.reason === 'Soaking');
    expect((await gates()).turn).toMatchObject({ state: 'waiting', reason: 'Soaking', limit: 60 });
    const { steps } = await watch({ view: 'rollout', ...DB });
    expect(steps.map(({ name, step }) => `${name} ${step}`)).toEqual(['db-2 done', 'db-1 next', 'db-0 waiting']);
  });

  it('do not pass the lag of a member that is not available either', async () => {
    await start();
    await hold();
    await db.change({ minReadySeconds: 3600 });
    const { health, lag } = await gates();
    expect([health.reason, lag.reason]).toEqual(['MemberNotReady', 'MemberLagging']);
  });

  it('are unknown without queries, except the one that the policy reports', async () => {
    await start({ queryMembers: false });
    await hold();
    const { lag, health, quorum, leader } = await gates();
    expect(lag).toMatchObject({ state: 'waiting', reason: 'MemberLagging', unit: 'entries' });
    expect([health.state, quorum.state, leader.state, queries()]).toEqual(['unknown', 'unknown', 'unknown', 0]);
  });
});

it('shows a failover that only the policy saw, for an hour', async () => {
  await start({}, undefined, { labelRoles: true });
  expect(row()).toMatchObject({ health: 'fine', leaders: ['db-0'] });
  db.leader = 'db-2';
  await db.until('the row shows it', async () => row().failover !== undefined);
  expect(row()).toMatchObject({ leaders: ['db-2'], failover: { from: 'db-0', to: 'db-2' } });
  await db.pass(3_700_000);
  expect(row().failover).toBeUndefined();
});

it('does not take the role that a policy recorded for that of a newer pod', async () => {
  await start({ queryMembers: false });
  db.stopController();
  await db.deletePod('db-0');
  await db.pass(60_000);
  expect([row().ready, row().leaders]).toEqual([3, undefined]);
});

it.each([
  ['nodes', 'unconfirmed', 'ready'],
  ['pods', 'unknown', 'unknown'],
])('calls nothing healthy if %s are forbidden, until they are allowed', async (resource, health, state) => {
  await start({}, (request) => (request === `list ${resource}` ? forbidden() : undefined));
  await watch({ view: 'sets' });
  expect(monitor.view({ view: 'sets' }).status.unreadable).toEqual([{ what: resource, why: 'forbidden' }]);
  expect([row().health, row().cells[0].state]).toEqual([health, state]);
  refuse = () => undefined;
  await db.until('it is healthy', async () => row().health === 'fine');
});

it('calls a set healthy only once its volumes have been measured', async () => {
  let failure: Error | undefined = new Error('no route to the kubelet');
  await start();
  answer = (request) =>
    request.endsWith('stats/summary') ? (failure ? Promise.reject(failure) : Promise.resolve({})) : undefined;
  await db.apply(statefulSet({ name: 'disk', replicas: 1, storage: null }));
  const healths = new Set<string>();
  const disk = () => monitor.view({ view: 'sets' }).data!.rows['default/disk'];
  await db.until('it is ready', async () => disk()?.ready === 1);
  for (let count = 0; count < 60; count++) healths.add(await db.pass(500).then(() => disk()!.health));
  expect([healths.has('fine'), healths.has('unconfirmed')]).toEqual([false, true]);
  failure = undefined;
  await db.pass(12_000);
  expect(disk()!.health).toBe('fine');
});

it('counts only the backups of this very set, whatever else a record holds', async () => {
  await start();
  const { uid } = (await db.settle(db.set())).metadata;
  const status = { holdsUntil: new Date(db.world.clock.now()).toISOString().replace(/\.\d+/, '') };
  const record = (name: string, spec: object, parts?: unknown) => ({
    ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'Backup', metadata: { name } },
    ...{ spec: { statefulSet: 'db', ...spec }, status: { ...status, parts } },
  });
  await db.apply(BACKUP_CRD);
  await db.pass(5000);
  await db.apply([
    record('own', { uid }),
    record('application', { statefulSet: 'shop' }, [{ workload: 'sts/db' }]),
    record('predecessor', { uid: 'other' }),
    record('text', {}, 'sts/db'),
    record('junk', {}, [1, [], { workload: { toString: 1 } }]),
  ]);
  await db.until('they are listed', async () => Boolean(row().backups?.count));
  expect(row().backups).toMatchObject({ count: 2, verifiedMs: undefined });
});

it("addresses a schedule's backup by its claim, and shows a test that fails after one has passed", async () => {
  await start();
  const { uid } = (await db.settle(db.set())).metadata;
  const now = () => new Date(db.world.clock.now()).toISOString().replace(/\.\d+/, '');
  const ours = (kind: string, spec: object, status?: object) => ({
    apiVersion: 'perdure.dev/v1alpha1',
    kind,
    metadata: { name: 'db' },
    spec,
    status,
  });
  await db.apply([BACKUP_CRD, RESTORE_CRD, BACKUP_SCHEDULE_CRD]);
  await db.pass(5000);
  await db.apply([
    ours('BackupSchedule', {
      store: '/backups',
      storeClaim: 'store',
      serviceAccountName: 'db',
      backup: { schedule: '0 3 * * *' },
    }),
    ours(
      'Backup',
      { statefulSet: 'db', uid, path: '/backups/db/one' },
      { holdsUntil: now(), verifiedAt: now(), verifiedBy: ['contents'] },
    ),
  ]);
  await db.until('it is listed', async () => Boolean(row().backups?.verifiedMs));
  const { sets } = await watch({ view: 'backups', ...DB }, 70_000);
  expect(sets[0].commands.test).toBe('perdure restore pvc:store@default/db/one --test');
  expect(row().backups.lastTestFailed).toBe(false);
  await db.apply(ours('Restore', { statefulSet: 'db', test: true }, { phase: 'Failed', startedAt: now() }));
  await db.until('the list shows the failure', async () => row().backups.lastTestFailed);
});

it('draws a lasting lag that only the policy reports as one bar', async () => {
  await start({ queryMembers: false }, undefined, { idleSeconds: 59 });
  db.dataOf('db-1').lag = 5000;
  await db.pass(7 * 60_000);
  const { lag } = (await watch({ view: 'timeline', ...DB })).history.lanes[1];
  expect(lag.filter(({ fromMs }, at) => at > 0 && fromMs !== lag[at - 1].toMs)).toEqual([]);
  expect(lag.at(-1).toMs - lag[0].fromMs).toBeGreaterThan(5 * 60_000);
});

it('reports a lost connection, leaves that time unobserved, and recovers within 5 s', async () => {
  await start();
  refuse = () => new Error('connection refused');
  for (const end of breakWatches) end();
  await db.deletePod('db-2');
  await db.pass(120_000);
  expect(monitor.view({ view: 'sets' }).status).toMatchObject({ connection: 'disconnected' });
  refuse = () => undefined;
  await db.pass(5000);
  expect(monitor.view({ view: 'sets' }).status).toMatchObject({ connection: 'live', unreadable: [] });
  const { majority, lanes } = (await watch({ view: 'timeline', ...DB })).history;
  expect(majority[1].fromMs - majority[0].toMs).toBeGreaterThanOrEqual(120_000);
  expect(lanes[2].intervals.at(-1).pod).toBe((await db.pod('db-2')).metadata.uid);
});

it('does not claim that a set in an unwatched namespace is missing, or that an unknown node is empty', async () => {
  await start({ namespace: 'default' });
  await watch({ view: 'sets' });
  const errorOf = (query: object) => monitor.view(query as ViewQuery).error?.reason;
  expect(errorOf({ view: 'members', namespace: 'other', name: 'db' })).toBe('Unreadable');
  expect(errorOf({ view: 'members', namespace: 'default', name: 'gone' })).toBe('NotFound');
  expect(errorOf({ view: 'topology', node: 'nowhere' })).toBe('NotFound');
});

it('does not warn about members that the user may not query', async () => {
  const message = 'pods "db-0" is forbidden: User "viewer" cannot get resource "pods/proxy" in API group ""';
  await start({}, (request) =>
    request.includes('pods/proxy') ? new StatusError(403, 'Forbidden', message) : undefined,
  );
  await db.settle(db.world.client.delete({ ...DATA_POLICIES, namespace: 'default' }, 'db'));
  await watch({ view: 'members', ...DB }, 8000);
  await watch({ view: 'sets' });
  expect(row().health).toBe('unconfirmed');
});
