// The day-two commands on the real control plane, with simulated nodes, time and data.

import { hash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { outputOf } from '../../bench/scenarios/operator/databases.ts';
import { sleep } from '../../src/base/clock.ts';
import { NO_EVENTS } from '../../src/client/events.ts';
import { InformerFactory } from '../../src/client/informer-factory.ts';
import { waysToEndUpgrade } from '../../src/operations/base/facts/unfinished-upgrade.ts';
import { lastingUid } from '../../src/operations/base/set-identity.ts';
import { changeMembers } from '../../src/operations/changes/change-members.ts';
import { restart } from '../../src/operations/changes/gate/restart.ts';
import { cutOver } from '../../src/operations/changes/upgrade/conversion/cut-over.ts';
import { planStart } from '../../src/operations/changes/upgrade/conversion/plan.ts';
import { withImage } from '../../src/operations/changes/upgrade/template.ts';
import { DATA_POLICY_CRD } from '../../src/operations/crds/data-policy.ts';
import { DATA_PROFILE_CRD } from '../../src/operations/crds/data-profile.ts';
import { readLedger } from '../../src/operations/custody/ledger.ts';
import { successorOf } from '../../src/operations/custody/swap/bindings.ts';
import { recordOf } from '../../src/operations/custody/volume-sets/store.ts';
import { amendSizes } from '../../src/operations/growth/amend.ts';
import {
  explain,
  listKeptVolumes,
  listVolumes,
  move,
  rebuild,
  recreate,
  releaseVolumes,
  resize,
  switchover,
  upgrade,
  useVolumes,
} from '../../src/operations/index.ts';
import { END_OF_OUTPUT, memberTransport } from '../../src/operations/members/transport.ts';
import { DATA_POLICIES, DataPolicies, Guard } from '../../src/operations/policy/index.ts';
import { readRequest, SimulatedContainers } from '../../src/simulator/backup/containers.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { crashLooping, intercepted, isWrite, killed } from '../rig/simulated/interrupt.ts';

const { STATEFUL_SETS, PODS, CONFIG_MAPS, NAMESPACES, NODES, EVENTS } = resources;
const { PERSISTENT_VOLUME_CLAIMS: CLAIMS, PERSISTENT_VOLUMES: VOLUMES } = resources;

let cluster: TestCluster;
let namespace: string;
let serial = 0;
/** How many writes each PersistentVolume holds, and how many each member has acknowledged. */
let [disks, acknowledged] = [{}, {}];
let database: { leader: string; lag: object; switchovers: number };
let mostDown = 0;
/** The client of the running operation, without its faults. */
let reader = null;

// Simulated pods run no tar. copy.test.ts and tests/troubles cover the copy itself.
vi.mock('../../src/operations/changes/volumes/copy.ts', () => {
  async function volumeAt(client, { mover, path }) {
    const { spec } = await client.get(here(PODS), mover.name);
    const { name } = spec.containers[0].volumeMounts.find(({ mountPath }) => mountPath === path);
    const { claimName } = spec.volumes.find((each) => each.name === name).persistentVolumeClaim;
    return (await client.get(here(CLAIMS), claimName)).spec.volumeName;
  }
  const digestOf = async (side) => disks[await volumeAt(reader, side)];
  async function copy({ client }, { from, to }) {
    disks[await volumeAt(client, to)] = disks[await volumeAt(client, from)];
    return digestOf(from);
  }
  return { checkRoom: async () => {}, copyLive: copy, finishCopy: copy, digestOf, isWhollyRead: async () => true };
});
vi.mock('../../src/operations/changes/upgrade/conversion/converter.ts', () => ({
  startConverter: async () => ({ convert: async () => ({}), stop: async () => {} }),
}));

const here = (resource) => ({ ...resource, namespace });
const get = (resource, name = 'db') => cluster.client.get(here(resource), name);
const list = async (resource) => (await cluster.client.list(here(resource))).items;
const names = async (resource) => (await list(resource)).map(({ metadata }) => metadata.name);
const uids = async (resource) => (await list(resource)).map(({ metadata }) => metadata.uid);
const add = (apiVersion, kind, name, rest) =>
  cluster.apply({ apiVersion, kind, metadata: { name, namespace }, ...rest });

const storageClass = (name, more = {}) => ({
  ...{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name } },
  ...{ provisioner: 'perdure.dev/local', volumeBindingMode: 'WaitForFirstConsumer', ...more },
});

function workload({
  size = '2Gi',
  className = undefined,
  labels = { app: 'db' },
  annotations = undefined,
  mounts = { data: '/data' },
  image = 'app:1',
  pod = {},
  ...spec
} = {}) {
  const volumeMounts = Object.entries(mounts).map(([name, mountPath]) => ({ name, mountPath }));
  const claim = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: className,
    resources: { requests: { storage: size } },
  };
  return JSON.parse(
    JSON.stringify({
      ...{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' } },
      spec: {
        ...{ serviceName: 'db', replicas: 2, selector: { matchLabels: labels } },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
        volumeClaimTemplates: volumeMounts.map(({ name }) => ({ metadata: { name }, spec: claim })),
        template: {
          metadata: { labels, annotations },
          spec: { containers: [{ name: 'db', image, volumeMounts }], ...pod },
        },
        ...spec,
      },
    }),
  );
}
const LEDGER = { image: 'ledger-store:1', replicas: 3 };

const applyAsHelm = (set, client = cluster.client) =>
  client.patch(here(STATEFUL_SETS), 'db', 'apply', set, undefined, { fieldManager: 'helm' });
const ready = () =>
  cluster.waitFor(here(STATEFUL_SETS), 'db', ({ spec, status }) => status.readyReplicas === spec.replicas);

/** Each running member takes a write. */
async function write(client = cluster.client) {
  const pods = (await client.list(here(PODS))).items.filter(({ metadata }) => /^db-\d$/.test(metadata.name));
  const running = pods.filter(({ status }) => status.containerStatuses?.[0].state.running);
  for (const { metadata } of running) {
    const { volumeName } = (await client.get(here(CLAIMS), `data-${metadata.name}`)).spec;
    disks[volumeName] = (disks[volumeName] ?? 0) + 1;
    acknowledged[metadata.name] = (acknowledged[metadata.name] ?? 0) + 1;
  }
  mostDown = Math.max(mostDown, Object.keys(acknowledged).length - running.length);
}

/** Members answer as those of ledger-store do, and write before each write of the operation. */
const withDatabase = (context) =>
  intercepted(async (call, verb, args) => {
    const member = `${args[1]}`.split(':')[0];
    if (args[2] === 'proxy/status')
      return {
        role: member === database.leader ? 'leader' : 'follower',
        term: 1,
        lastIndex: 100 - (database.lag[member] ?? 0),
      };
    if (args[2] === 'proxy/hand-over')
      return Object.assign(database, { leader: args[3].to, switchovers: database.switchovers + 1 });
    // A simulated pod that is never restarted completes at once.
    if (args[1]?.kind === 'Pod') args[1].spec.restartPolicy = 'Always';
    if (isWrite(verb, args)) await write(context.client);
    return call();
  })(context);

const run = (operation, options = {}, change = (context) => context) =>
  cluster.operate((context) => {
    reader = context.client;
    return operation({ namespace, name: 'db', ...options }, change(withDatabase(context)));
  });

/** Calls `act` before the first request that `matches`. */
const ahead = (matches, act) => (context) => {
  let isDone = false;
  return intercepted(async (call, verb, args) => {
    if (!isDone && matches(verb, args) && !args.at(-1)?.dryRun) {
      isDone = true;
      await act(context.client);
    }
    return call();
  })(context);
};

async function install({ claims = {}, ...settings } = {}) {
  await cluster.client.delete(NAMESPACES, namespace ?? 'none').catch(() => {});
  namespace = `shop-${serial++}`;
  [disks, acknowledged, mostDown, database] = [{}, {}, 0, { leader: 'db-0', lag: {}, switchovers: 0 }];
  await cluster.client.create(NAMESPACES, { metadata: { name: namespace } });
  for (const [name, spec] of Object.entries(claims)) await add('v1', 'PersistentVolumeClaim', name, { spec });
  await applyAsHelm(workload(settings));
  await ready();
  await write();
}

/** Runs a DataPolicy whose members respond through `members`. Returns `members`, with the policy's guard on evictions. */
async function addPolicy(members, hasStarted = ({ history }) => history?.length > 0) {
  await cluster.apply(DATA_POLICY_CRD);
  await add('perdure.dev/v1alpha1', 'DataPolicy', 'db', { spec: {} });
  const guard = await cluster.operate(async (context) => {
    const { client, clock } = context;
    const common = { client, clock, transport: memberTransport(members(context).client, clock) };
    await new DataPolicies({ ...common, informers: new InformerFactory(client, clock), events: NO_EVENTS }).start();
    return new Guard(common);
  });
  await cluster.waitFor(here(DATA_POLICIES), 'db', ({ status }) => hasStarted(status ?? {}));
  return (context) =>
    intercepted(async (call, _verb, [target, name, subresource, , options]) => {
      if (subresource === 'eviction')
        await guard.judge({ kind: 'evict', object: await context.client.get(target, name), user: 'user', ...options });
      return call();
    })(members(context));
}

async function expectWhole(members = Object.keys(acknowledged)) {
  await cluster.advance(30_000);
  await ready();
  for (const member of members)
    expect(disks[(await get(CLAIMS, `data-${member}`)).spec.volumeName], `${member} in ${namespace}`).toBe(
      acknowledged[member],
    );
  expect([mostDown <= 1, cluster.doubles], namespace).toEqual([true, []]);
}

async function expectTidy({ isRebuilt = false } = {}) {
  for (const { name } of await run(listKeptVolumes))
    await run(releaseVolumes, { name, accept: isRebuilt || name.endsWith('-new') ? ['only-copy'] : [] });
  await cluster.advance(5000);
  const members = Object.keys(acknowledged);
  const volumes = (await cluster.client.list(VOLUMES)).items.filter(
    ({ spec }) => spec.claimRef.namespace === namespace,
  );
  const claims = (await get(STATEFUL_SETS)).spec.volumeClaimTemplates.flatMap(({ metadata }) =>
    members.map((each) => `${metadata.name}-${each}`),
  );
  expect([await names(CLAIMS), await names(PODS), await names(CONFIG_MAPS)], namespace).toEqual([
    claims,
    members,
    ['kube-root-ca.crt'],
  ]);
  expect(
    volumes.map(({ spec }) => spec.persistentVolumeReclaimPolicy),
    namespace,
  ).toEqual(claims.map(() => 'Delete'));
  expect((await list(PODS)).flatMap(({ metadata }) => metadata.finalizers ?? [])).toEqual([]);
}

/** Helm's next upgrade, with the new values, neither conflicts nor changes the StatefulSet. */
async function expectApplies(settings) {
  const [{ spec }, pods] = [await get(STATEFUL_SETS), await uids(PODS)];
  await applyAsHelm(workload(settings));
  await cluster.advance(20_000);
  expect([(await get(STATEFUL_SETS)).spec, await uids(PODS)], namespace).toEqual([spec, pods]);
}

async function expectRefused(operation, options, message) {
  const readOnly = intercepted((call, verb, args) =>
    isWrite(verb, args) ? Promise.reject(new Error('it wrote')) : call(),
  );
  await expect(run(operation, options, readOnly)).rejects.toThrow(message);
}

const freeNode = async () => {
  const used = (await list(PODS)).map(({ spec }) => spec.nodeName);
  return (await cluster.client.list(NODES)).items
    .map(({ metadata }) => metadata.name)
    .find((name) => !used.includes(name));
};

beforeEach(async () => {
  cluster = await startCluster({ nodes: 3 });
  await cluster.apply([storageClass('fast'), storageClass('network', { parameters: { scope: 'cluster' } })]);
});
afterEach(() => cluster.stop());

const RELABELLED = { labels: { app: 'store' }, podManagementPolicy: 'Parallel' };
const NEW_IMAGE = { image: 'app:2', store: false };
const WITH_LOGS = { mounts: { data: '/data', logs: '/logs' } };

describe('killed after any write, a second run finishes', { timeout: 1_200_000 }, () => {
  const fields = async (read) => [...new Set((await list(CLAIMS)).map(read))];
  it.each([
    { title: 'resize', operation: resize, options: { to: '5Gi' }, after: { size: '5Gi' }, keepsPods: true },
    {
      title: 'move',
      operation: move,
      from: { replicas: 1 },
      options: { storageClass: 'fast' },
      after: { className: 'fast' },
    },
    {
      title: 'recreate with a selector',
      operation: recreate,
      options: { manifest: workload(RELABELLED) },
      after: RELABELLED,
      keepsPods: true,
    },
    {
      title: 'recreate with a claim',
      operation: recreate,
      options: { manifest: workload(WITH_LOGS) },
      after: WITH_LOGS,
    },
    { title: 'rebuild', operation: rebuild, from: LEDGER, options: { member: 'db-1' } },
    { title: 'upgrade', operation: upgrade, options: NEW_IMAGE, after: { image: 'app:2' } },
    { title: 'switchover', operation: switchover, from: LEDGER, keepsPods: true },
  ])('$title', async ({ operation, from, options, after = {}, keepsPods }) => {
    let count = 0;
    for (let wasKilled = true; wasKilled; ) {
      await install(from);
      const [pods, { metadata }] = [await uids(PODS), await get(STATEFUL_SETS)];
      wasKilled = await run(killed(++count, operation), options);
      await cluster.advance(20_000);
      await write();
      if ((await names(CONFIG_MAPS)).includes('perdure-change-db')) await run(operation, options);
      await expectWhole(operation === rebuild ? ['db-0', 'db-2'] : undefined);
      if (operation === rebuild || operation === move)
        expect(await run(listKeptVolumes), `write ${count}`).toMatchObject([{ state: 'Kept' }]);
      await expectTidy({ isRebuilt: operation === rebuild });
      await expectApplies({ ...from, ...after });
      expect([
        await fields(({ status }) => status.capacity.storage),
        await fields(({ spec }) => spec.storageClassName),
      ]).toEqual([[after.size ?? '2Gi'], [after.className ?? 'standard']]);
      expect([lastingUid(await get(STATEFUL_SETS)), database.switchovers]).toEqual([
        metadata.uid,
        Number(operation === switchover),
      ]);
      if (keepsPods) expect(await uids(PODS), `write ${count}`).toEqual(pods);
    }
    expect(count).toBeGreaterThan(5);
  });
});

describe('resize', () => {
  it('prints its plan without a write, and stops at the confirmation', async () => {
    await install();
    const { steps, downtime, done } = await run(resize, { to: '3Gi', dryRun: true });
    expect([steps.map(({ name }) => name), downtime, done]).toEqual([['expand', 'recreate'], 'none', false]);
    await expectRefused(resize, { to: '3Gi', confirm: async () => false }, 'cancelled');
    await expectApplies({});
  });

  it('shrinks by moving, and records it as events', async () => {
    await install();
    await add('v1', 'Service', 'db', { spec: { clusterIP: 'None', selector: { app: 'db' } } });
    const { restarts, keptVolumes } = await run(resize, { to: '1Gi' });
    expect(restarts.map(({ member }) => member)).toEqual(['db-1', 'db-0']);
    await expectWhole();
    const { volumes } = await run(listVolumes);
    expect(volumes.map(({ state, size, owner }) => `${state} ${size} ${owner}`)).toEqual(
      keptVolumes.toReversed().flatMap((name) => ['InUse 1Gi sts/db', `Kept 2Gi ${name}`]),
    );
    expect((await list(EVENTS)).map(({ reason }) => reason)).toEqual(
      expect.arrayContaining(['ChangeStarted', 'ChangeComplete']),
    );
    await expectRefused(useVolumes, { name: keptVolumes[0] }, 'lacks later writes');
    expect(
      (await cluster.explain('sts/db', namespace)).findings.filter(
        ({ severity }) => !['risk', 'note'].includes(severity),
      ),
    ).toEqual([]);
  });

  it('lets Helm roll back to each former size, and to no other', async () => {
    await install();
    const annotations = { 'meta.helm.sh/release-name': 'db' };
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { metadata: { annotations } });
    for (const to of ['5Gi', '3Gi']) await run(resize, { to });
    const old = await get(STATEFUL_SETS);
    function admitted(size) {
      const next = structuredClone(old);
      next.spec.volumeClaimTemplates[0].spec.resources.requests.storage = size;
      for (const { section, field, value } of amendSizes({ old, next, subresource: '' })?.changes ?? [])
        next[section][field] = value;
      return next;
    }
    for (const size of ['2048Mi', '5Gi']) expect(admitted(size)).toEqual(old);
    for (const size of ['1Gi', '9Gi'])
      await expect(cluster.client.update(here(STATEFUL_SETS), admitted(size))).rejects.toThrow('is invalid');
  });

  it('lets Helm roll back without a webhook if the template is kept', async () => {
    await install();
    await run(resize, { to: '3Gi', keepTemplate: true });
    expect((await list(CLAIMS)).map(({ status }) => status.capacity.storage)).toEqual(['3Gi', '3Gi']);
    await expectApplies({});
  });

  it('refuses what could not finish', async () => {
    await install({ className: 'fast' });
    await expectRefused(resize, { to: '50' }, 'not a size');
    await expectRefused(resize, { to: '3Gi' }, 'pass --move');
    await add('v1', 'ResourceQuota', 'disk', { spec: { hard: { 'requests.storage': '9Gi' } } });
    await cluster.advance(5000);
    await expectRefused(resize, { to: '3Gi', move: true }, '6Gi more is needed');
  });

  it('refuses if a quota has no room for the records of the kept volumes', async () => {
    await install();
    await add('v1', 'ResourceQuota', 'maps', { spec: { hard: { 'count/configmaps': '3' } } });
    await cluster.advance(5000);
    await expectRefused(resize, { to: '3Gi', move: true }, 'count/configmaps to 3; 1 is used, and 4 more is needed');
  });

  it('leaves the pods with a controller if the old manifest is applied in between', async () => {
    await install();
    const pods = await uids(PODS);
    const gitOps = ahead(
      (verb, [{ resource }]) => verb === 'create' && resource === 'statefulsets',
      (client) => applyAsHelm(workload(), client),
    );
    await expect(run(resize, { to: '3Gi' }, gitOps)).rejects.toThrow('Suspend its GitOps controller');
    await expectWhole();
    await expectTidy();
    expect(await uids(PODS)).toEqual(pods);
  });
});

describe('a claim that the pod template names', () => {
  // `write` looks for the claim `data-MEMBER`.
  const NAME = 'data-db-0';
  async function installNamed() {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '2Gi' } } };
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: NAME } }];
    await install({ claims: { [NAME]: spec }, replicas: 1, volumeClaimTemplates: [], pod: { volumes } });
  }

  it('grows, shrinks and moves, and leaves the StatefulSet as it is', async () => {
    await installNamed();
    const { metadata } = await get(STATEFUL_SETS);
    expect((await run(resize, { to: '3Gi' })).restarts).toEqual([]);
    expect((await get(CLAIMS, NAME)).status.capacity.storage).toBe('3Gi');
    await run(resize, { to: '1Gi', claim: NAME });
    const { risks } = await run(move, { storageClass: 'fast' });
    expect(risks).toContain(`set class fast in the manifest of ${NAME} too, or its next apply is rejected`);
    const { spec } = await get(CLAIMS, NAME);
    expect([spec.resources.requests.storage, spec.storageClassName]).toEqual(['1Gi', 'fast']);
    expect(disks[spec.volumeName]).toBe(acknowledged['db-0']);
    expect((await get(STATEFUL_SETS)).metadata.uid).toBe(metadata.uid);
  });

  it('is not copied while several members share it', async () => {
    await installNamed();
    await expectRefused(resize, { to: '1Gi', claim: 'other' }, `no volumeClaimTemplate or claim other; it has ${NAME}`);
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 2 } });
    await ready();
    await expectRefused(resize, { to: '1Gi' }, 'Scale to one member first');
    await expectRefused(move, { storageClass: 'fast' }, 'Scale to one member first');
  });
});

describe('with a storage driver', () => {
  const PROVISIONER = 'volume.kubernetes.io/storage-provisioner';

  it('that refuses a second mount, a claim is copied while its member is down', async () => {
    await install({ replicas: 1 });
    await cluster.client.patch(here(CLAIMS), 'data-db-0', 'merge', {
      metadata: { annotations: { [PROVISIONER]: 'local.csi.openebs.io' } },
    });
    const mountsOnce = intercepted(async (call, verb, [, pod]) => {
      if (
        verb === 'create' &&
        pod.spec?.volumes?.some((each) => each.persistentVolumeClaim?.claimName === 'data-db-0') &&
        pod.metadata.name.endsWith('-mover')
      )
        expect((await reader.get(here(PODS), 'db-0')).status.containerStatuses[0].state.running).toBeUndefined();
      return call();
    });
    await run(move, { storageClass: 'fast' }, mountsOnce);
    await expectWhole();
  });

  it.for([
    ['has just reported', 0, true],
    ['reported before this expansion', -60_000, false],
  ])('whose node %s that it needs a new mount, resize acts on that only if it is news', async ([
    ,
    offsetMs,
    isPrompt,
  ]) => {
    await install({ replicas: 1 });
    const [pod] = await uids(PODS);
    const timeAt = (ms) => new Date(cluster.now() + ms).toISOString().replace(/\.\d+/, '');
    const conditions = [{ type: 'FileSystemResizePending', lastTransitionTime: timeAt(0) }];
    const involvedObject = { kind: 'PersistentVolumeClaim', name: 'data-db-0', namespace };
    await add('v1', 'Event', 'failed', {
      involvedObject,
      reason: 'VolumeResizeFailed',
      lastTimestamp: timeAt(offsetMs),
    });
    const pending = (each) =>
      each?.metadata?.name === 'data-db-0'
        ? { ...each, status: { phase: 'Bound', capacity: { storage: '2Gi' }, conditions } }
        : each;
    const untilRemounted = intercepted(async (call, verb) => {
      const answer = await call();
      if (!(await reader.list(here(PODS))).items.some(({ metadata }) => metadata.uid === pod)) return answer;
      return verb === 'list' ? { ...answer, items: answer.items.map(pending) } : pending(answer);
    });
    const resized = run(resize, { to: '3Gi', timeoutMs: 120_000 }, untilRemounted);
    if (isPrompt) expect((await resized).restarts).toHaveLength(1);
    else await expect(resized).rejects.toThrow('has not expanded the file system');
  });

  it('that expands only offline, resize advises --move, which works', async () => {
    await install({ replicas: 1 });
    const message = 'rpc error: code = FailedPrecondition desc = volume is published';
    const status = {
      phase: 'Bound',
      capacity: { storage: '2Gi' },
      conditions: [{ type: 'ControllerResizeError', message }],
    };
    const { volumeName } = (await get(CLAIMS, 'data-db-0')).spec;
    const stalled = (each) => (each?.spec?.volumeName === volumeName ? { ...each, status } : each);
    const offline = intercepted(async (call, verb) => {
      const answer = await call();
      return verb === 'list' ? { ...answer, items: answer.items.map(stalled) } : stalled(answer);
    });
    await expect(run(resize, { to: '3Gi' }, offline)).rejects.toThrow(/while it is in use.*--move/);
    await run(resize, { to: '3Gi', move: true }, offline);
    await expectWhole();
    expect((await get(CLAIMS, 'data-db-0')).spec.volumeName).not.toBe(volumeName);
  });

  it("that finds claims by node, each claim names its volume's node after a move", async () => {
    await install({ replicas: 1, className: 'fast' });
    const [from, node] = [(await get(PODS, 'db-0')).spec.nodeName, await freeNode()];
    await run(move, { member: 'db-0', node });
    expect((await list(CLAIMS)).map(({ metadata }) => metadata.annotations)).toMatchObject(
      [node, from].map((each) => ({ 'volume.kubernetes.io/selected-node': each, [PROVISIONER]: 'perdure.dev/local' })),
    );
  });
});

describe('move', () => {
  const atEviction = (_verb, args) => args[2] === 'eviction';
  const atSwap = (verb, args) => verb === 'patch' && JSON.stringify(args[3]).includes('outgoing');

  it('takes the followers first, and switches the leader over', async () => {
    await install(LEDGER);
    database.leader = 'db-2';
    const { restarts, downtime } = await run(move, { storageClass: 'fast' });
    expect([restarts.map(({ member }) => member), downtime, database.switchovers]).toEqual([
      ['db-1', 'db-0', 'db-2'],
      'switchover',
      1,
    ]);
    await expectWhole();
  });

  it('leaves members on their nodes if only the class changes, also with ReadWriteOncePod', async () => {
    const spec = { accessModes: ['ReadWriteOncePod'], resources: { requests: { storage: '2Gi' } } };
    await install({ volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }] });
    const nodes = async () => (await list(PODS)).map((pod) => pod.spec.nodeName);
    const before = await nodes();
    await run(move, { storageClass: 'fast' });
    await expectWhole();
    expect(await nodes()).toEqual(before);
  });

  it.each([1, 2])('fails if the first of %d members crash-loops on its new volume', async (replicas) => {
    await install({ replicas });
    const member = `db-${replicas - 1}`;
    const before = await uids(PODS);
    const crashing = intercepted(async (call, verb, args) => {
      const answer = structuredClone(await call());
      if (verb === 'get' && args[1] === member && !before.includes(answer.metadata.uid))
        for (const each of answer.status.containerStatuses ?? [])
          each.restartCount = Math.floor((cluster.now() - Date.parse(answer.metadata.creationTimestamp)) / 8000);
      return answer;
    });
    await expect(run(move, { storageClass: 'fast' }, crashing)).rejects.toThrow(`${member} keeps crashing since`);
    expect((await uids(PODS)).slice(0, -1)).toEqual(before.slice(0, -1));
  });

  it('fails if the last member stops being Ready while it is watched', async () => {
    await install({ replicas: 1 });
    let isWatched = false;
    const unready = intercepted(async (call, verb, args) => {
      const answer = structuredClone(await call());
      if (isWatched && verb === 'get' && args[1] === 'db-0') answer.status.conditions = [];
      return answer;
    });
    const onProgress = ({ reason }) => (isWatched ||= /stay up/.test(reason));
    await expect(
      run(move, { storageClass: 'fast', timeoutMs: 120_000 }, (context) => ({ ...unready(context), onProgress })),
    ).rejects.toThrow('db-0 is Ready');
  });

  it('keeps a retained volume retained, and names the claims that it leaves behind', async () => {
    await install({ replicas: 3, persistentVolumeClaimRetentionPolicy: {} });
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 2 } });
    await cluster.advance(60_000);
    const volumeOf = async (ordinal) => (await get(CLAIMS, `data-db-${ordinal}`)).spec.volumeName;
    const policyOf = async (ordinal) =>
      (await cluster.client.get(VOLUMES, await volumeOf(ordinal))).spec.persistentVolumeReclaimPolicy;
    await cluster.client.patch(VOLUMES, await volumeOf(0), 'merge', {
      spec: { persistentVolumeReclaimPolicy: 'Retain' },
    });
    const { warnings } = await run(move, { storageClass: 'fast' });
    expect([await policyOf(0), await policyOf(1)]).toEqual(['Retain', 'Delete']);
    expect(warnings).toContainEqual(expect.stringContaining('data-db-2 keeps its class'));
  });

  it('takes a member off a cordoned node', async () => {
    await install();
    const node = await freeNode();
    await cluster.client.patch(NODES, (await get(PODS, 'db-0')).spec.nodeName, 'merge', {
      spec: { unschedulable: true },
    });
    await run(move, { node, member: '0' });
    await expectWhole();
    expect((await get(PODS, 'db-0')).spec.nodeName).toBe(node);
    expect((await run(move, { node, member: '0' })).steps).toEqual([]);
  });

  it.for([
    [{ pods: '3' }, true],
    [{ 'requests.memory': '160Mi' }, true],
    [{ pods: '4' }, false],
  ])('moves to another node under a quota of %j', async ([hard, isOffline]) => {
    const resources = { requests: { memory: '64Mi' } };
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    await install({ pod: { containers: [{ name: 'db', image: 'app:1', resources, volumeMounts }] } });
    await add('v1', 'ResourceQuota', 'tight', { spec: { hard } });
    await cluster.advance(5000);
    const node = await freeNode();
    const { risks } = await run(move, { node, member: '0' });
    await expectWhole();
    expect((await get(PODS, 'db-0')).spec.nodeName).toBe(node);
    expect(risks.some((risk) => risk.includes('ResourceQuota tight'))).toBe(isOffline);
  });

  it('refuses if a stopped member makes no room for the second mover, unless one mover is enough', async () => {
    await install();
    await add('v1', 'ResourceQuota', 'tight', { spec: { hard: { 'count/pods': '3' } } });
    await cluster.advance(5000);
    await expectRefused(move, { node: await freeNode(), member: '0' }, /two mover pods.*tight limits count\/pods/);
    await run(move, { storageClass: 'fast' });
    await expectWhole();
  });

  it('stops no member for a node that was cordoned during the copy', async () => {
    await install();
    const node = await freeNode();
    const cordon = ahead(
      (verb, [{ resource }, pod]) => verb === 'create' && resource === 'pods' && pod.spec.nodeName,
      (client) => client.patch(NODES, node, 'merge', { spec: { unschedulable: true } }),
    );
    await expect(run(move, { node, member: '0', timeoutMs: 30_000 }, cordon)).rejects.toThrow('cordoned');
    await expectTidy();
    expect(mostDown).toBe(0);
  });

  it.each(['healthy', 'broken'])('returns a %s member that cannot be scheduled with its new volume', async (state) => {
    await install();
    if (state === 'broken') await cluster.pod('db-0', namespace).notReady();
    await cluster.advance(30_000);
    const node = await freeNode();
    const cordon = ahead(atEviction, (client) => client.patch(NODES, node, 'merge', { spec: { unschedulable: true } }));
    await expect(run(move, { node, member: '0' }, cordon)).rejects.toThrow('on its old volumes again');
    await expectWhole();
    if (state === 'healthy') await expectTidy();
  });

  it('stops no member for a place that its anti-affinity forbids, or that the volume is not tied to', async () => {
    const apart = [{ topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'db' } } }];
    await install({
      pod: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } } },
    });
    await expectRefused(move, { node: (await get(PODS, 'db-1')).spec.nodeName, member: '0' }, 'anti-affinity');
    await expect(run(move, { node: await freeNode(), member: '0', storageClass: 'network' })).rejects.toThrow(
      'not tied to node',
    );
    await expectTidy();
    expect(mostDown).toBe(0);
  });

  it('is refused if it would break a topology spread constraint', async () => {
    const spread = {
      topologyKey: 'kubernetes.io/hostname',
      maxSkew: 1,
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: { app: 'db' } },
    };
    await install({ pod: { topologySpreadConstraints: [spread] } });
    await expectRefused(move, { node: (await get(PODS, 'db-1')).spec.nodeName, member: '0' }, 'spread constraint');
    expect((await run(move, { node: await freeNode(), member: '0' })).restarts).toHaveLength(1);
  });

  it('does not swap in a copy that the member has outrun, after a user has let it go', async () => {
    await install();
    const letGo = ahead(atSwap, (client) =>
      client.patch(here(PODS), 'db-1', 'merge', { metadata: { finalizers: null } }),
    );
    await expect(run(move, { storageClass: 'fast' }, letGo)).rejects.toThrow('on its old volumes');
    await expectWhole();
    await expectTidy();
  });

  it('is not disturbed by a controller that applies the old manifest', async () => {
    await install();
    await run(
      move,
      { node: await freeNode(), member: '0' },
      ahead(atSwap, (client) => applyAsHelm(workload(), client)),
    );
    await expectWhole();
  });

  it('keeps the data of a member that an autoscaler removes under it', async () => {
    await install();
    const { volumeName } = (await get(CLAIMS, 'data-db-1')).spec;
    const scale = ahead(atSwap, (client) =>
      client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 1 } }),
    );
    await expect(run(move, { storageClass: 'fast' }, scale)).rejects.toThrow('scaled away');
    await expectWhole(['db-0']);
    expect(await run(listKeptVolumes)).toMatchObject([{ state: 'Kept', claims: [{ volume: volumeName }] }]);
  });

  it('is undone only on request if the member was Ready while nothing watched it', async () => {
    await install();
    const { uid } = (await get(PODS, 'db-1')).metadata;
    const breaking = intercepted(async (call, verb, args) => {
      const answer = await call();
      if (verb === 'get' && args[1] === 'db-1' && answer.metadata.uid !== uid) throw new Error('it does not start');
      return answer;
    });
    await expect(run(move, { storageClass: 'fast' }, breaking)).rejects.toThrow('it does not start');
    await cluster.client.delete(here(CONFIG_MAPS), 'perdure-change-db');
    await cluster.pod('db-1', namespace).notReady();
    await cluster.advance(30_000);
    const [{ name, claims }] = await run(listKeptVolumes);
    await expect(run(releaseVolumes, { name })).rejects.toThrow('--accept only-copy');
    await expectRefused(useVolumes, { name }, 'may have accepted writes');
    const { kept } = await run(useVolumes, { name, accept: ['replica-data', 'later-writes'] });
    expect((await get(CLAIMS, 'data-db-1')).spec.volumeName).toBe(claims[0].volume);
    await expect(run(releaseVolumes, { name: kept })).rejects.toThrow('may have data');
    await run(releaseVolumes, { name: kept, accept: ['only-copy'] });
    await expectTidy();
  });

  it('is refused while the database or a budget needs the member', async () => {
    await install(LEDGER);
    database.lag = { 'db-1': 9, 'db-2': 9 };
    await expectRefused(move, { storageClass: 'fast', member: '0' }, 'db-0 may not stop now');
    database.lag = {};
    await add('policy/v1', 'PodDisruptionBudget', 'all', { spec: { maxUnavailable: 0, selector: {} } });
    await expectRefused(move, { storageClass: 'fast' }, 'disruption budget all');
  });

  it('excludes other operations on the set', async () => {
    await install();
    const [name] = (await run(move, { storageClass: 'fast', member: '1' })).keptVolumes;
    const errors = [];
    const rivals = (context) =>
      ahead(atEviction, async () => {
        errors.push(
          await resize({ namespace, name: 'db', to: '1Gi' }, context).catch(String),
          await releaseVolumes({ namespace, name }, context).catch(String),
        );
      })(context);
    await run(move, { storageClass: 'fast' }, rivals);
    expect(errors).toEqual([expect.stringContaining('is running'), expect.stringContaining('has not finished')]);
  });
});

describe('recreate', () => {
  it('is named by why while the StatefulSet is missing', async () => {
    await install();
    let said = '';
    const ask = ahead(
      (verb, [{ resource }]) => resource === 'statefulsets' && verb === 'create',
      async (client) => {
        said = await explain({ subject: 'sts/db', namespace }, { client }).catch(({ message }) => message);
      },
    );
    await run(resize, { to: '3Gi' }, ask);
    expect(said).toMatch(/"perdure resize .*has not finished/);
  });

  it.each([
    [{ mounts: { storage: '/data' } }, 'no longer find their files at /data'],
    [{ mounts: { data: '/data', wal: '/data/wal' } }, 'no longer find their files at /data/wal'],
    [{ size: '3Gi', image: 'app:2' }, 'changes the image'],
    [{ serviceName: 'other' }, 'create the Service other'],
    [{ selector: { matchLabels: { app: 'none' } } }, 'would be rejected'],
  ])('refuses %j', async (settings, message) => {
    await install();
    await expectRefused(recreate, { manifest: workload(settings) }, message);
  });

  it.each([
    [{ matchLabels: { app: 'db' } }],
    [{ matchExpressions: [{ key: 'tier', operator: 'DoesNotExist' }] }],
  ])('removes only the pod labels that left the template, with the selector %j', async (selector) => {
    await install({ labels: { app: 'db', tier: 'old' } });
    await cluster.client.patch(here(PODS), 'db-0', 'merge', { metadata: { labels: { role: 'leader' } } });
    const before = await uids(PODS);
    await run(recreate, { manifest: workload({ selector }) });
    const { app, tier, role } = (await get(PODS, 'db-0')).metadata.labels;
    expect([app, tier, role]).toEqual(['db', undefined, 'leader']);
    expect(await uids(PODS)).toEqual(before);
  });

  it('restarts the members for another Service, grows their claims, and never scales', async () => {
    await install();
    await add('v1', 'Service', 'other', { spec: { clusterIP: 'None', selector: { app: 'db' } } });
    await run(recreate, { manifest: workload({ serviceName: 'other', size: '3Gi', replicas: 1 }) });
    await expectWhole();
    expect((await list(PODS)).map(({ spec }) => spec.subdomain)).toEqual(['other', 'other']);
    expect((await get(CLAIMS, 'data-db-1')).status.capacity.storage).toBe('3Gi');
  });
});

it('switches over only to a follower that has caught up', async () => {
  await install(LEDGER);
  database.lag = { 'db-2': 1 };
  await expectRefused(switchover, { to: 'db-2' }, 'db-2');
  database.lag = {};
  expect([(await run(switchover, { to: '2' })).leader, (await run(switchover, { to: 'db-2' })).steps]).toEqual([
    'db-2',
    [],
  ]);
});

it('lists claims that are scaled away, and volumes that have outlived theirs', async () => {
  await install({ replicas: 3, className: 'standard-retain', persistentVolumeClaimRetentionPolicy: {} });
  await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 1 } });
  await cluster.client.delete(here(CLAIMS), 'data-db-2');
  await cluster.advance(120_000);
  const { volumes } = await run(listVolumes);
  expect(volumes.map(({ claim, state }) => `${claim} ${state}`)).toEqual([
    'data-db-0 InUse',
    'data-db-1 Orphaned',
    'data-db-2 Released',
  ]);
  expect(volumes[1]).toMatchObject({ usage: null, daysUntilFull: null });
});

it('takes the empty volume back from a replica that starts as a second leader', async () => {
  await install(LEDGER);
  const { volumeName } = (await get(CLAIMS, 'data-db-1')).spec;
  const initialising = (context) =>
    intercepted(async (call, _, args) => {
      const isEmpty =
        args[1] === 'db-1:8080' && (await context.client.get(here(CLAIMS), 'data-db-1')).spec.volumeName !== volumeName;
      return isEmpty ? { role: 'leader', term: 1, lastIndex: 0 } : call();
    })(context);
  await expect(run(rebuild, { member: '1' }, initialising)).rejects.toThrow('second leader');
  expect((await get(CLAIMS, 'data-db-1')).spec.volumeName).toBe(volumeName);
  const [{ name }] = await run(listKeptVolumes);
  await expect(run(releaseVolumes, { name })).rejects.toThrow('may have data');
});

it('releases the volume that a rebuild has replaced only by force', async () => {
  await install(LEDGER);
  await cluster.advance(600_000);
  const [name] = (await run(rebuild, { member: '1' })).keptVolumes;
  expect((await cluster.explain('sts/db', namespace)).findings.map(({ reason }) => reason)).not.toContain(
    'MemberClaimRecreated',
  );
  await expect(run(releaseVolumes, { name })).rejects.toThrow('--accept only-copy');
});

it('restarts no member of a set whose leader was changed by hand, unless its roles are vouched for', async () => {
  await install(LEDGER);
  database.leader = 'db-1';
  const withoutTerms = intercepted(async (call, _, args) =>
    args[2] === 'proxy/status' ? { ...(await call()), term: undefined } : call(),
  );
  const options = { storageClass: 'fast', dryRun: true };
  await expect(run(move, options, withoutTerms)).rejects.toThrow('--accept role-reset');
  expect((await run(move, { ...options, accept: ['role-reset'] }, withoutTerms)).downtime).toBe('writes');
});

it.each([
  ['upgrade', upgrade, { image: 'ledger-store:2', store: false }],
  ['switchover', switchover, {}],
])('%s waits for a replica that lags for a moment', async (_, operation, options) => {
  await install(LEDGER);
  database.lag = { 'db-1': 90 };
  const catchesUp = (context) => {
    context.clock.setTimer(2500, () => Object.assign(database, { lag: {} }));
    return context;
  };
  expect((await run(operation, options, catchesUp)).done).toBe(true);
});

it('stops no member beside a crash loop, even if the change may override a DataPolicy', async () => {
  await install();
  const step = {
    name: 'restart',
    description: '',
    run: (within) => restart(within, 'db-1', { answers: ['StopUnknown'] }),
  };
  const change = (options, context) =>
    changeMembers(context, options, {
      details: { operation: 'rotate' },
      command: 'rotate',
      plan: async () => ({ steps: [step] }),
    });
  await expect(run(change, { timeoutMs: 20_000 }, crashLooping('db-0'))).rejects.toThrow('crashed repeatedly');
});

describe('upgrade', () => {
  it("repeats a custom profile's afterRollout until it is done, once all members have the new image", async () => {
    await install({ replicas: 3 });
    await cluster.apply(DATA_PROFILE_CRD);
    const position = { json: '.lastIndex' };
    const facts = { role: { json: '.role' }, received: position, applied: position };
    const afterRollout = { http: { port: 8080, path: 'rebalance', post: {} }, until: { json: '.done' } };
    await add('perdure.dev/v1alpha1', 'DataProfile', 'app', {
      spec: { images: ['app'], observe: [{ http: { port: 8080, path: 'status' }, facts }], actions: { afterRollout } },
    });
    const imagesAtCalls = [];
    const rebalancing = intercepted(async (call, _verb, args) => {
      if (args[2] !== 'proxy/rebalance') return call();
      imagesAtCalls.push((await reader.list(here(PODS))).items.map(({ spec }) => spec.containers[0].image));
      return { done: imagesAtCalls.length === 2 };
    });
    await run(upgrade, NEW_IMAGE, rebalancing);
    expect(imagesAtCalls).toEqual(Array(2).fill(Array(3).fill(NEW_IMAGE.image)));
  });

  const images = async () => (await list(PODS)).map(({ spec }) => spec.containers[0].image);
  const atSecondEviction = (_verb, args) => args[2] === 'eviction' && args[1] === 'db-0';

  it('is refused for an unhealthy database, and for an image of another program', async () => {
    await install(LEDGER);
    await expectRefused(upgrade, { image: 'redis:8', store: false }, 'not recognized');
    database.lag = { 'db-1': 90 };
    await expectRefused(upgrade, { image: 'ledger-store:2', store: false }, 'needs healthy members');
  });

  it('changes nothing if the backup fails', async () => {
    const store = { address: () => 'nowhere', list: () => Promise.reject(new Error('unreachable')) };
    await install();
    await expect(run(upgrade, { ...NEW_IMAGE, store })).rejects.toThrow(/was not changed.*unreachable/);
    await expectApplies({});
  });

  it('stays where it failed, and goes back from there', async () => {
    await install();
    await expect(
      run(
        upgrade,
        NEW_IMAGE,
        ahead(atSecondEviction, () => Promise.reject(new Error('planted'))),
      ),
    ).rejects.toThrow('planted');
    await cluster.advance(60_000);
    expect(await images()).toEqual(['app:1', 'app:2']);
    await expectRefused(upgrade, { ...NEW_IMAGE, image: 'app:3' }, 'unfinished');
    expect((await run(upgrade, { ...NEW_IMAGE, image: 'app:1' })).restarts).toMatchObject([{ member: 'db-1' }]);
    expect((await get(STATEFUL_SETS)).spec.updateStrategy.type).toBe('RollingUpdate');
    await expectApplies({});
  });

  it('tells how to end it while it is unfinished, and restores the strategy after another client set a third image', async () => {
    await install();
    const failing = ahead(atSecondEviction, () => Promise.reject(new Error('planted')));
    await expect(run(upgrade, NEW_IMAGE, failing)).rejects.toThrow('planted');
    await cluster.advance(60_000);
    expect(waysToEndUpgrade(await get(STATEFUL_SETS)).map(({ commands }) => commands[0])).toEqual(
      ['app:2', 'app:1'].map((image) => `perdure upgrade sts/db --image ${image} -n ${namespace}`),
    );
    const template = { spec: { containers: [{ name: 'db', image: 'app:3' }] } };
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'strategic', { spec: { template } });
    for (const name of ['db-0', 'db-1']) await cluster.client.delete(here(PODS), name);
    await cluster.advance(120_000);
    await run(upgrade, { ...NEW_IMAGE, image: 'app:4' });
    expect([await images(), (await get(STATEFUL_SETS)).spec.updateStrategy.type]).toEqual([
      ['app:4', 'app:4'],
      'RollingUpdate',
    ]);
  });

  describe('gives the update strategy back', () => {
    const SLOW = { annotations: { 'simulate.perdure.dev/ready-after': '40s' } };
    const strategy = async () => (await get(STATEFUL_SETS)).spec.updateStrategy;
    const failingAt = (member) =>
      ahead(
        (_verb, args) => args[2] === 'eviction' && args[1] === member,
        () => Promise.reject(new Error('planted')),
      );
    async function expectRollsOut(settings) {
      await applyAsHelm(workload({ ...settings, image: 'app:3' }));
      await cluster.advance(180_000);
      expect(new Set(await images())).toEqual(new Set(['app:3']));
    }

    it('with the former image, if no member has restarted', async () => {
      await install();
      const [{ spec }, pods] = [await get(STATEFUL_SETS), await uids(PODS)];
      await expect(run(upgrade, NEW_IMAGE, failingAt('db-1'))).rejects.toThrow('planted');
      await cluster.advance(30_000);
      expect([(await get(STATEFUL_SETS)).spec, await uids(PODS)]).toEqual([spec, pods]);
      await expectRollsOut({});
    });

    it('unless a member gets the new image just before the template is put back', async () => {
      await install();
      const racing = (context) =>
        ahead(
          (verb, args) => verb === 'patch' && args[3].spec?.template?.spec.containers[0].image === 'app:1',
          async (client) => {
            await client.delete(here(PODS), 'db-1', { gracePeriodSeconds: 0 });
            await new Promise((resolve) => context.clock.setTimer(10_000, resolve));
          },
        )(failingAt('db-1')(context));
      await expect(run(upgrade, NEW_IMAGE, racing)).rejects.toThrow('planted');
      await cluster.client.delete(here(PODS), 'db-1');
      await cluster.advance(60_000);
      expect([await images(), await strategy()]).toEqual([['app:1', 'app:2'], { type: 'OnDelete' }]);
    });

    it('after Ctrl-C in the last restart', async () => {
      await install();
      const abort = new AbortController();
      const cancelled = (context) => ({
        ...ahead(atSecondEviction, () => abort.abort())(context),
        signal: abort.signal,
      });
      await expect(run(upgrade, NEW_IMAGE, cancelled)).rejects.toThrow();
      expect(await images()).toEqual(['app:2', 'app:2']);
      await expectRollsOut({});
    });

    it.each(['app:1', 'app:2'])('if the only member is not Ready, and then goes to %s', async (image) => {
      await install({ ...SLOW, replicas: 1 });
      const before = await strategy();
      await expect(run(upgrade, { ...NEW_IMAGE, timeoutMs: 20_000 })).rejects.toThrow('db-0 is Ready');
      expect(await strategy()).toEqual(before);
      await run(upgrade, { ...NEW_IMAGE, image });
      expect([await images(), await strategy()]).toEqual([[image], before]);
      expect((await get(STATEFUL_SETS)).metadata.annotations?.['perdure.dev/upgrade']).toBeUndefined();
    });

    it('unless its partition would start an upgraded member on the former image', async () => {
      await install({ ...SLOW, replicas: 1, updateStrategy: { rollingUpdate: { partition: 1 } } });
      await expect(run(upgrade, { ...NEW_IMAGE, timeoutMs: 20_000 })).rejects.toThrow('db-0 is Ready');
      expect(await strategy()).toEqual({ type: 'OnDelete' });
    });

    it.each(['ledger-store:1', 'ledger-store:2'])('to a DataPolicy, and takes it again to go to %s', async (image) => {
      await install({ ...LEDGER, ...SLOW });
      await addPolicy(withDatabase, ({ phase }) => phase === 'Settled');
      const options = { image: 'ledger-store:2', store: false };
      await expect(run(upgrade, { ...options, timeoutMs: 20_000 })).rejects.toThrow('db-2 is Ready');
      database.lag = { 'db-2': 90 };
      await cluster.advance(90_000);
      expect(await strategy()).toMatchObject({ type: 'RollingUpdate', rollingUpdate: { partition: 2 } });
      expect(await images()).toEqual([LEDGER.image, LEDGER.image, options.image]);
      const caughtUp = ahead(
        (_verb, args) => args[3]?.spec?.updateStrategy,
        () => Object.assign(database, { lag: {} }),
      );
      await run(upgrade, { ...options, image }, caughtUp);
      await cluster.advance(60_000);
      expect([await images(), (await strategy()).rollingUpdate.partition]).toEqual([Array(3).fill(image), 1_000_000]);
    });

    it('unless Ctrl-C has stopped it halfway under a DataPolicy', async () => {
      await install({ ...LEDGER, ...SLOW });
      await addPolicy(withDatabase, ({ phase }) => phase === 'Settled');
      const abort = new AbortController();
      const onProgress = ({ reason }) => reason === 'db-2 is starting' && abort.abort();
      const cancelled = (context) => ({ ...context, signal: abort.signal, onProgress });
      await expect(run(upgrade, { image: 'ledger-store:2', store: false }, cancelled)).rejects.toThrow();
      await cluster.advance(180_000);
      expect(await images()).toEqual([LEDGER.image, LEDGER.image, 'ledger-store:2']);
    });

    it('unless a DataPolicy cannot continue in its order', async () => {
      await install({ ...LEDGER, ...SLOW });
      database.leader = 'db-2';
      await addPolicy(withDatabase, ({ phase }) => phase === 'Settled');
      await expect(run(upgrade, { image: 'ledger-store:2', store: false, timeoutMs: 20_000 })).rejects.toThrow('db-1');
      expect(await strategy()).toEqual({ type: 'OnDelete' });
    });
  });

  it('reports no success if a controller applies the old manifest', async () => {
    await install();
    const gitOps = ahead(atSecondEviction, (client) => applyAsHelm(workload(), client));
    await expect(run(upgrade, NEW_IMAGE, gitOps)).rejects.toThrow('another client changed the image');
    await expectWhole();
  });
});

describe('after a run that failed', () => {
  const SLOW = { annotations: { 'simulate.perdure.dev/ready-after': '40s' } };
  const HURRIED = { timeoutMs: 20_000 };
  const FAST = { storageClass: 'fast' };
  const stepsOf = async (operation, options) =>
    (await run(operation, { ...options, dryRun: true })).steps.map(({ name }) => name);

  async function moveSlowMember() {
    await install({ ...SLOW, replicas: 1 });
    await expect(run(move, { ...FAST, ...HURRIED })).rejects.toThrow('db-0 is Ready');
    return (await run(listKeptVolumes))[0].name;
  }

  it('a member that was never Ready can go back to its old volume', async () => {
    const name = await moveSlowMember();
    expect((await run(useVolumes, { name, dryRun: true })).plan.steps).toMatchObject([{ name: 'swap' }]);
    expect((await get(CLAIMS, 'data-db-0')).spec.storageClassName).toBe('fast');
    await run(useVolumes, { name });
    expect((await get(CLAIMS, 'data-db-0')).spec.storageClassName).toBe('standard');
    await cluster.advance(5000);
    await expectTidy();
  });

  it.each([
    ['has failed', () => cluster.pod('db-0', namespace).notReady()],
    ['has been recreated', () => cluster.client.delete(here(PODS), 'db-0')],
  ])('a member that started late and %s since does not go back', async (_, disturb) => {
    const name = await moveSlowMember();
    await ready();
    await disturb();
    await cluster.advance(20_000);
    await expectRefused(useVolumes, { name }, 'may have accepted writes');
  });

  it('a move succeeds only once the member is healthy', async () => {
    await moveSlowMember();
    await expect(run(move, { ...FAST, timeoutMs: 2000 })).rejects.toThrow('db-0 is Ready');
    await run(move, FAST);
    expect(await stepsOf(move, FAST)).toEqual([]);
    await expectTidy();
  });

  it('a recreation succeeds only once the last member is healthy', async () => {
    await install({ ...SLOW, replicas: 1 });
    const manifest = workload({ ...SLOW, ...WITH_LOGS });
    await expect(run(recreate, { manifest, ...HURRIED })).rejects.toThrow('db-0 is Ready');
    await expect(run(recreate, { manifest, timeoutMs: 2000 })).rejects.toThrow('db-0 is Ready');
    await run(recreate, { manifest });
    expect((await get(STATEFUL_SETS)).spec.updateStrategy.type).toBe('RollingUpdate');
  });

  it('a recreation with OnDelete restarts the remaining members', async () => {
    const updateStrategy = { type: 'OnDelete' };
    await install({ updateStrategy });
    const manifest = workload({ ...SLOW, updateStrategy, podManagementPolicy: 'Parallel' });
    await expect(run(recreate, { manifest, ...HURRIED })).rejects.toThrow('db-1 is Ready');
    await ready();
    expect((await run(recreate, { manifest })).restarts).toMatchObject([{ member: 'db-0' }]);
    expect(await stepsOf(recreate, { manifest })).toEqual([]);
  });

  it('an upgrade does not finish while a member is in a crash loop', async () => {
    await install({ ...SLOW, replicas: 1 });
    await expect(run(upgrade, { ...NEW_IMAGE, ...HURRIED })).rejects.toThrow('db-0 is Ready');
    await ready();
    await expect(run(upgrade, { ...NEW_IMAGE, ...HURRIED }, crashLooping('db-0'))).rejects.toThrow(
      'crashed repeatedly',
    );
  });

  const POSTGRES = { image: 'postgres:17.2', mounts: { data: '/var/lib/postgresql/data' } };
  /** Members respond as a healthy PostgreSQL does. `edit` gets the output and the pod, and returns the response. */
  const asPostgres = (edit) => (context) =>
    intercepted(async (call, verb, [{ pod, command }, streams]) => {
      if (verb !== 'exec') return call();
      // The check of the sort order finds no index that depends on it.
      if (command.at(-1) === 'perdure')
        return new SimulatedContainers(context.client, context.clock).exec({ namespace, pod, command }, streams);
      const output = command.join().includes('coalesce(name, error)') ? END_OF_OUTPUT : outputOf(pod, command.join());
      streams.output.write(await edit(output, await context.client.get(here(PODS), pod), context.client));
    })(context);

  const delayed = (output) => output.replace('"delayed":false', '"delayed":true');
  const withOwnSlot = (output, { metadata }) =>
    metadata.name === 'db-1' ? output.replace('"slots":[', '"slots":[{"name":"cdc","bytes":0,"unique":true}') : output;

  it.each([
    ['replica-data', 'db-1 is paused or delayed', { replicas: 2 }, {}],
    ['replica-data', 'logical replication slot cdc', { replicas: 2 }, {}, withOwnSlot],
    [
      'replication-progress',
      'position of replication origin pgl,',
      { replicas: 1 },
      { origins: ['replication origin pgl'] },
    ],
  ])('a major upgrade needs --accept %s', async (risk, message, settings, server, edit = delayed) => {
    await install({ ...POSTGRES, ...settings });
    const members = (context) =>
      intercepted(async (call, verb, [{ command }, streams]) => {
        if (verb !== 'exec' || command.at(-1) !== 'perdure') return call();
        const [, tag, ...words] = (await readRequest(streams.input)).words;
        const answers = {
          'row data data': `data\tdata\t${POSTGRES.mounts.data}\n`,
          pg_replication_origin: JSON.stringify({ logical: [], ...server }),
        };
        const [, answer = ''] = Object.entries(answers).find(([part]) => words.join().includes(part)) ?? [];
        await new Promise((resolve) => streams.output.write(answer, resolve));
        const receipt = ['exit 0', 'copied', `size 0 ${answer.length}`, `sha256 ${hash('sha256', answer)}`];
        streams.errors.write(receipt.map((line) => `${tag} ${line}\n`).join(''));
        await new Promise((resolve) => context.clock.setTimer(100, resolve));
      })(asPostgres(edit)(context));
    const plan = (accept) => run(upgrade, { image: 'postgres:18.1', store: false, dryRun: true, accept }, members);
    await expect(plan([])).rejects.toThrow(new RegExp(`^nothing was changed.*${message}.*--accept ${risk}`));
    expect(await plan([risk]).then(JSON.stringify, String)).not.toContain(`--accept ${risk}`);
  });

  /** Each volume of db-0 holds another database, as if it had been reinitialized. */
  const emptied = asPostgres(async (output, _pod, client) => {
    const { volumeName } = (await client.get(here(CLAIMS), 'data-db-0')).spec;
    return output.replace('"identity":"db"', `"identity":"${volumeName}"`);
  });

  it("a leader's loss of data protects the other members and their old volumes", async () => {
    await install(POSTGRES);
    await expect(run(move, { ...FAST, ...HURRIED }, emptied)).rejects.toThrow('accept its loss');
    const { name } = (await run(listKeptVolumes)).find(({ reason }) => reason.startsWith('db-1'));
    await expect(run(useVolumes, { name, accept: ['replica-data', 'later-writes'] }, emptied)).rejects.toThrow(
      'has served',
    );
    await expect(run(releaseVolumes, { name })).rejects.toThrow('has lost data');
  });

  it('a loss of data is remembered until the member is back on its old volume', async () => {
    await install({ ...POSTGRES, replicas: 1 });
    const manifest = workload({ ...POSTGRES, ...SLOW, podManagementPolicy: 'Parallel' });
    for (const operation of [move, move, recreate])
      await expect(run(operation, { ...FAST, ...HURRIED, manifest }, emptied)).rejects.toThrow('accept its loss');
    const [{ name }] = await run(listKeptVolumes);
    await expect(run(releaseVolumes, { name })).rejects.toThrow('--accept only-copy');
    await expect(run(useVolumes, { name }, emptied)).rejects.toThrow('--accept later-writes');
    await run(useVolumes, { name, accept: ['replica-data', 'later-writes'] }, emptied);
    const { history, losses } = await readLedger(cluster, { namespace, name: 'db' });
    expect(history).toEqual([]);
    expect(losses.flatMap(({ volumes }) => volumes)).not.toContain((await get(CLAIMS, 'data-db-0')).spec.volumeName);
  });

  it('the only member can go back if it later crashes on its new volume', async () => {
    await install({ replicas: 1 });
    const [name] = (await run(move, FAST)).keptVolumes;
    const annotations = { 'simulate.perdure.dev/crash-loop.db': 'true' };
    await cluster.client.patch(here(PODS), 'db-0', 'merge', { metadata: { annotations } });
    await cluster.advance(120_000);
    await expectRefused(useVolumes, { name }, '--accept later-writes');
    await run(useVolumes, { name, accept: ['replica-data', 'later-writes'] });
    expect((await get(CLAIMS, 'data-db-0')).spec.storageClassName).toBe('standard');
  });

  it('old volumes are needed again if the new ones are deleted', async () => {
    await install({ ...POSTGRES, replicas: 1 });
    const [name] = (await run(move, FAST, asPostgres(String))).keptVolumes;
    await cluster.client.delete(here(CLAIMS), 'data-db-0');
    await cluster.client.delete(here(PODS), 'db-0');
    await cluster.advance(30_000);
    await ready();
    await expect(run(releaseVolumes, { name })).rejects.toThrow('no longer has the volume');
    await run(useVolumes, { name, accept: ['replica-data', 'later-writes'] }, asPostgres(String));
    expect((await get(CLAIMS, 'data-db-0')).spec.storageClassName).toBe('standard');
  });

  it('going back fails if the member starts with other data than its old volumes had', async () => {
    await install({ ...POSTGRES, replicas: 1 });
    const [name] = (await run(move, FAST, asPostgres(String))).keptVolumes;
    const impatient = (context) => ({
      ...emptied(context),
      onProgress: ({ message }) => message?.includes('copy the members') && stop.abort(new Error('lost')),
      signal: stop.signal,
    });
    const stop = new AbortController();
    await expect(run(useVolumes, { name, accept: ['replica-data', 'later-writes'] }, impatient)).rejects.toThrow(
      'lost',
    );
    await expect(run(releaseVolumes, { name: (await run(listKeptVolumes))[0].name })).rejects.toThrow(
      '--accept only-copy',
    );
  });

  it('an upgrade does not give the leader an image that ran the wrong version', async () => {
    await install(POSTGRES);
    const mislabelled = asPostgres((output, { spec }) =>
      spec.containers[0].image === POSTGRES.image ? output : output.replace('17.2', '16.4'),
    );
    for (const _ of [1, 2])
      await expect(run(upgrade, { image: 'postgres:17.3', store: false }, mislabelled)).rejects.toThrow(
        'db-1 runs version 16.4',
      );
    expect((await get(PODS, 'db-0')).spec.containers[0].image).toBe(POSTGRES.image);
  });

  it('a recreation that broke a member is undone, and why advises that where it is not', async () => {
    await install(POSTGRES);
    const annotations = { 'simulate.perdure.dev/crash-loop': 'true' };
    const broken = asPostgres((output, { metadata }) =>
      metadata.annotations?.['simulate.perdure.dev/crash-loop']
        ? Promise.reject(new Error('container not found'))
        : output,
    );
    const manifest = workload({ ...POSTGRES, annotations, podManagementPolicy: 'Parallel' });
    await expect(run(recreate, { manifest }, broken)).rejects.toThrow(/db-1 keeps crashing.*is undone/s);
    const { spec, status } = await get(STATEFUL_SETS, 'db');
    expect([spec.podManagementPolicy, spec.updateStrategy.type, status.readyReplicas]).toEqual([
      'OrderedReady',
      'RollingUpdate',
      2,
    ]);
    await expect(run(recreate, { manifest, accept: ['broken-connections'] }, broken)).rejects.toThrow(
      'db-1 keeps crashing',
    );
    await cluster.advance(10_000);
    const advice = JSON.stringify(await cluster.explain('sts/db', namespace));
    expect(advice).toContain('former image or manifest');
    expect(advice).not.toMatch(/ParallelStartCrashLoop|delete pod db-0/);
    expect((await run(recreate, { manifest: workload(POSTGRES) }, broken)).restarts).toMatchObject([
      { member: 'db-1' },
    ]);
  });

  const reinitialized = asPostgres((output, { metadata }) =>
    metadata.name === 'db-0' ? output.replace('"identity":"db"', '"identity":"other"') : output,
  );

  it.each([1, 2])('old volumes are released only if the leader of %d members still has its data', async (replicas) => {
    await install({ ...POSTGRES, replicas });
    const [name] = (await run(move, FAST, asPostgres(String))).keptVolumes;
    await expect(run(releaseVolumes, { name }, reinitialized)).rejects.toThrow(
      /may have lost data.*--accept only-copy/,
    );
    const silent = asPostgres(() => Promise.reject(new Error('denied')));
    await expect(run(releaseVolumes, { name }, silent)).rejects.toThrow(/could not be checked.*--accept only-copy/);
    expect((await run(releaseVolumes, { name }, asPostgres(String))).deleted).toHaveLength(1);
  });

  it("a member goes back under a DataPolicy's recorded loss, which ends that loss", async () => {
    await install({ ...POSTGRES, replicas: 1 });
    const guarded = await addPolicy(emptied);
    await expect(run(move, { ...FAST, ...HURRIED }, guarded)).rejects.toThrow('accept its loss');
    await cluster.waitFor(here(DATA_POLICIES), 'db', ({ status }) => status.history[0].lost !== undefined);
    const [{ name }] = await run(listKeptVolumes);
    await expect(run(useVolumes, { name }, guarded)).rejects.toThrow('--accept later-writes');
    const { kept } = await run(useVolumes, { name, accept: ['replica-data', 'later-writes'] }, guarded);
    expect((await get(CLAIMS, 'data-db-0')).spec.storageClassName).toBe('standard');
    await cluster.waitFor(here(DATA_POLICIES), 'db', ({ status }) => status.history[0].lost === undefined);
    expect(Object.keys((await get(DATA_POLICIES)).metadata.annotations)).toEqual(['perdure.dev/watched-journal']);
    await expect(run(releaseVolumes, { name: kept }, guarded)).rejects.toThrow('may have data');
  });

  it('a workload does not go back while a replica is paused', async () => {
    await install(POSTGRES);
    const live = await get(STATEFUL_SETS);
    const bindings = [{ claim: await get(CLAIMS, 'data-db-0'), volume: { name: 'old' } }];
    const set = { namespace, id: 'x-old', workload: live, workloadUid: live.metadata.uid };
    await cluster.client.create(
      here(CONFIG_MAPS),
      recordOf({ ...set, kind: 'workload', phase: 'kept', createdAt: '', bindings, templates: [], objects: [] }),
    );
    const paused = asPostgres((output) => output.replace('"paused":false', '"paused":true'));
    await expect(run(useVolumes, { name: 'db-x-old' }, paused)).rejects.toThrow(
      /paused on db-1.*--accept replica-data/,
    );
  });

  it.each([[[]], [['role-reset']]])('two leaders fail a change even if one steps down, given %j', async (accept) => {
    await install(POSTGRES);
    let claims = 3;
    const split = asPostgres((output, { metadata }) =>
      metadata.annotations?.leads && output.includes('"follower"') && claims-- > 0
        ? output.replace('"follower"', '"leader"')
        : output,
    );
    const manifest = workload({ ...POSTGRES, annotations: { leads: 'true' }, podManagementPolicy: 'Parallel' });
    const outcome = await run(recreate, { manifest, accept }, split).then(({ warnings }) => warnings.join(), String);
    expect(outcome).toContain('db-1 started as a leader while another member led');
    expect(outcome.includes('--accept role-reset')).toBe(accept.length === 0);
  });

  it.each([
    ['its manager has replaced it', 20_000, 20_000],
    ['it is clear that nothing replaces it', Number.POSITIVE_INFINITY, 90_000],
  ])('a leader without a switchover stays down until %s', async (_, failoverMs, downMs) => {
    const settings = { image: 'bitnami/postgresql-repmgr:17', mounts: POSTGRES.mounts, replicas: 2 };
    await install({ ...settings, annotations: {} });
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', {
      metadata: { annotations: { 'perdure.dev/data-profile': 'postgresql' } },
    });
    const times = {};
    const managed = (context) => {
      const members = asPostgres((output, { metadata }) => {
        const isReplaced = context.clock.now() - times.evicted > failoverMs;
        if (!isReplaced || !output.includes('"role"')) return output;
        const other = metadata.name === 'db-0' ? 'db-1' : 'db-0';
        return outputOf(other, END_OF_OUTPUT).replaceAll(metadata.name, other);
      })(context);
      return intercepted(async (call, _verb, args) => {
        if (args[2] === 'eviction' && !args.at(-1)?.dryRun) times.evicted ??= context.clock.now();
        if (JSON.stringify(args[3] ?? '').includes('deleteFromPrimitiveList')) times.released ??= context.clock.now();
        return call();
      })(members);
    };
    const steps = [{ name: 'restart', description: 'restart db-0', run: (within) => restart(within, 'db-0') }];
    const change = { details: { operation: 'recreate' }, command: 'perdure test', plan: async () => ({ steps }) };
    await run((options, context) => changeMembers(context, options, change), {}, managed);
    expect(times.released - times.evicted).toBeGreaterThan(downMs);
    expect(times.released - times.evicted).toBeLessThan(downMs + 15_000);
  });

  it('the leader keeps its log while a follower is down, and no longer', async () => {
    await install({ ...POSTGRES, replicas: 2 });
    const events = [];
    const members = (context) =>
      intercepted(async (call, verb, args) => {
        if (args[2] === 'eviction' && !args.at(-1)?.dryRun) events.push(`evict ${args[1]}`);
        if (verb !== 'exec' || args[0].command.at(-1) !== 'perdure') return call();
        const [{ pod }, { input, output }] = args;
        for await (const text of input) {
          if (`${text}` === 'end\n') break;
          if (!`${text}`.includes('pg_create_physical_replication_slot')) continue;
          events.push(`keep on ${pod}`);
          output.write('begun\n');
        }
        const { status } = await context.client.get(here(STATEFUL_SETS), 'db');
        events.push(`release with ${status.readyReplicas} Ready`);
        output.write('ended\nintact\n');
      })(asPostgres((output) => output)(context));
    const manifest = workload({ ...POSTGRES, replicas: 2, annotations: { a: 'b' }, podManagementPolicy: 'Parallel' });
    const { warnings } = await run(recreate, { manifest }, members);
    expect(events).toEqual(['keep on db-0', 'evict db-1', 'release with 2 Ready', 'evict db-0']);
    expect(warnings.join()).not.toContain('its log');
  });

  it.each([
    [8000, 'db-0 is in the plan'],
    [3_600_000, 'nothing was changed'],
  ])('a leader that takes %i ms to answer is given time, within a limit', async (delayMs, outcome) => {
    await install(POSTGRES);
    let [began, ended] = [0, 0];
    const slow = (context) => {
      began = context.clock.now();
      return asPostgres(async (output, { metadata }) => {
        if (metadata.name === 'db-0') await sleep(context.clock, delayMs);
        ended = context.clock.now();
        return output;
      })(context);
    };
    const manifest = workload({ ...POSTGRES, annotations: { a: 'b' }, podManagementPolicy: 'Parallel' });
    const planned = run(recreate, { manifest, dryRun: true }, slow);
    expect(await planned.then(() => 'db-0 is in the plan', String)).toContain(outcome);
    if (delayMs > 8000) expect(ended - began).toBeLessThan(120_000);
  });

  it('a recreation that left two leaders says how to undo it', async () => {
    await install(POSTGRES);
    const split = asPostgres((output, { metadata }) =>
      metadata.annotations?.leads ? output.replace('"follower"', '"leader"') : output,
    );
    const manifest = workload({ ...POSTGRES, annotations: { leads: 'true' }, podManagementPolicy: 'Parallel' });
    await expect(run(recreate, { manifest }, split)).rejects.toThrow(/second leader.*kubectl edit sts\/db/);
    const undo = () => run(recreate, { manifest: workload(POSTGRES) }, split);
    await expect(undo()).rejects.toThrow(/nothing was changed.*kubectl edit sts\/db/);
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'json', [
      { op: 'remove', path: '/spec/template/metadata/annotations' },
    ]);
    await cluster.client.delete(here(PODS), 'db-1');
    await cluster.advance(60_000);
    await undo();
    expect((await get(STATEFUL_SETS)).spec).toMatchObject({
      podManagementPolicy: 'OrderedReady',
      updateStrategy: { type: 'RollingUpdate' },
    });
  });

  it.each([
    ['crash-loop', 'db-1 keeps crashing'],
    ['image-error', 'db-1 is in (ErrImagePull|ImagePullBackOff)'],
  ])('a recreation that broke a member (%s) is refused under a DataPolicy, but can be undone', async (fault, why) => {
    await install(POSTGRES);
    const annotation = `simulate.perdure.dev/${fault}`;
    const guarded = await addPolicy(
      asPostgres((output, { metadata }) =>
        metadata.annotations?.[annotation] ? Promise.reject(new Error('container not found')) : output,
      ),
    );
    const manifest = workload({ ...POSTGRES, annotations: { [annotation]: 'true' }, podManagementPolicy: 'Parallel' });
    await expect(run(recreate, { manifest, timeoutMs: 300_000 }, guarded)).rejects.toThrow(
      new RegExp(`${why}.*is undone`, 's'),
    );
    await cluster.advance(30_000);
    await expect(
      run(recreate, { manifest, timeoutMs: 300_000, accept: ['broken-connections'] }, guarded),
    ).rejects.toThrow(new RegExp(why));
    await cluster.advance(10_000);
    await expect(run(recreate, { manifest, ...HURRIED }, guarded)).rejects.toThrow(
      new RegExp(`nothing was changed.*${why}`),
    );
    const { restarts } = await run(recreate, { manifest: workload(POSTGRES) }, guarded);
    expect(restarts).toMatchObject([{ member: 'db-1' }]);
  });

  it('a rebuild resumes only the same claims, and not days later', async () => {
    await install({ ...SLOW, ...LEDGER, ...WITH_LOGS, podManagementPolicy: 'Parallel' });
    const options = { member: '1', claims: ['data'] };
    await expect(run(rebuild, { ...options, ...HURRIED })).rejects.toThrow('db-1 is Ready');
    await ready();
    expect(await stepsOf(rebuild, options)).toEqual(['sync']);
    expect(await stepsOf(rebuild, { ...options, claims: ['data', 'logs'] })).toEqual(['rebuild']);
    const { metadata, data } = (await list(CONFIG_MAPS)).find((each) => each.data.set);
    const set = JSON.stringify({ ...JSON.parse(data.set), createdAt: new Date(cluster.now() - 2 * 86_400_000) });
    await cluster.client.patch(here(CONFIG_MAPS), metadata.name, 'merge', { data: { set } });
    expect(await stepsOf(rebuild, options)).toEqual(['rebuild']);
  });
});

describe('a restart with side effects is refused', () => {
  it('if they arise after the plan was made', async () => {
    await install();
    const { metadata, spec } = await get(PODS, 'db-0');
    const cordon = ahead(
      (_verb, args) => args[2] === 'eviction',
      (client) => client.patch(NODES, spec.nodeName, 'merge', { spec: { unschedulable: true } }),
    );
    await expect(run(upgrade, { ...NEW_IMAGE, timeoutMs: 60_000 }, cordon)).rejects.toThrow('no node that db-0');
    expect((await get(PODS, 'db-0')).metadata.uid).toBe(metadata.uid);
  });

  it('if the pod could not come back', async () => {
    await install();
    const manifest = workload({
      podManagementPolicy: 'Parallel',
      pod: { volumes: [{ name: 'x', configMap: { name: 'gone' } }] },
    });
    await expectRefused(recreate, { manifest }, 'needs ConfigMap gone');
    await cluster.client.patch(NODES, (await get(PODS, 'db-0')).spec.nodeName, 'merge', {
      spec: { unschedulable: true },
    });
    await expectRefused(upgrade, NEW_IMAGE, 'no node that db-0');
    await add('v1', 'ResourceQuota', 'cpu', { spec: { hard: { 'requests.cpu': '1' } } });
    await cluster.advance(5000);
    await expectRefused(upgrade, NEW_IMAGE, 'would be rejected');
  });

  it('if admission of the new pod cannot be tested', async () => {
    await install();
    const broken = intercepted((call, verb, [{ resource }]) =>
      verb === 'create' && resource === 'pods' ? Promise.reject(new Error('failed calling webhook')) : call(),
    );
    await expect(run(upgrade, { ...NEW_IMAGE, dryRun: true }, broken)).rejects.toThrow(
      'not known whether admission accepts a new pod: failed calling webhook',
    );
  });

  it('if the template drops a toleration that the pod needs, but not if admission added it', async () => {
    const toleration = (key) => ({ key, operator: 'Exists' });
    await install({ replicas: 1, pod: { tolerations: [toleration('template')] } });
    const added = [{ op: 'add', path: '/spec/tolerations/-', value: toleration('admission') }];
    const { spec } = await cluster.client.patch(here(PODS), 'db-0', 'json', added);
    const taint = (key) =>
      cluster.client.patch(NODES, spec.nodeName, 'merge', { spec: { taints: [{ key, effect: 'NoSchedule' }] } });
    const request = { manifest: workload({ podManagementPolicy: 'Parallel' }), accept: ['downtime'], dryRun: true };
    await taint('template');
    await expectRefused(recreate, request, 'no node that db-0');
    await taint('admission');
    expect((await run(recreate, request)).steps.map(({ name }) => name)).toContain('restart');
  });

  it('if it would bring another image, unless that is accepted', async () => {
    await install({ updateStrategy: { type: 'OnDelete' } });
    await applyAsHelm(workload({ updateStrategy: { type: 'OnDelete' }, image: 'app:2' }));
    await cluster.advance(5000);
    await expectRefused(move, { storageClass: 'fast' }, "from app:1 to the template's app:2");
    expect((await run(move, { storageClass: 'fast', accept: ['side-effects'], dryRun: true })).risks.join()).toContain(
      'app:2',
    );
  });
});

describe('the cut-over of a major upgrade', { timeout: 1_200_000 }, () => {
  const [OLD, NEW] = ['ledger-store:1', 'ledger-store:2'].map((image) => ({ image, replicas: 1 }));
  async function plan({ context, options: { manager } }, planned) {
    const claims = [successorOf(await context.client.get(here(CLAIMS), 'data-db-0'))];
    const order = {
      planned,
      claims,
      emptyClaims: [],
      conversion: { volumes: ['data'], primary: 'db-0', manager },
      room: { readerWaits: false, converterWaits: false },
      upgraded: (set) => withImage(set, OLD.image, NEW.image),
    };
    const isDone = planned.set.spec.template.spec.containers[0].image === NEW.image;
    return { steps: [...(isDone ? [] : [{ run: (within) => cutOver(within, order, {}) }]), ...planStart(NEW).steps] };
  }
  const major = (options, context) =>
    changeMembers(context, options, { details: { operation: 'upgrade' }, command: 'upgrade', plan });

  it('is finished by a second run after a kill at any write', async () => {
    let count = 0;
    for (let wasKilled = true; wasKilled; ) {
      await install(OLD);
      wasKilled = await run(killed(++count, major));
      await cluster.advance(20_000);
      await write();
      const { keptVolumes } = await run(major);
      await expectWhole();
      // If the first run had deleted its journal, the second run does not name the old volumes.
      const [old = expect.stringMatching(/-old$/)] = keptVolumes;
      expect(await run(listKeptVolumes), `write ${count}`).toMatchObject([{ name: old, state: 'Kept' }]);
      await expectTidy();
      await expectApplies(NEW);
    }
    expect(count).toBeGreaterThan(30);
  });

  it('is undone if a failover manager changed the leader while the members stopped', async () => {
    await install(OLD);
    let reads = 0;
    const manager = { tenureIn: () => ({ leader: 'db-0', since: `${reads++}` }) };
    await expect(run(major, { manager })).rejects.toThrow('there was a failover');
    await expectWhole();
    await expectTidy();
    await expectApplies(OLD);
  });

  it('is undone if the old version has taken a write since the copy', async () => {
    await install(OLD);
    const { volumeName } = (await get(CLAIMS, 'data-db-0')).spec;
    const lateWrite = ahead(
      (verb, [{ resource }]) => verb === 'delete' && resource === 'statefulsets',
      () => [disks[volumeName]++, acknowledged['db-0']++],
    );
    const messages = [];
    const listening = (context) => ({ ...lateWrite(context), onProgress: ({ message }) => messages.push(message) });
    await expect(run(major, {}, listening)).rejects.toThrow('while it was stopped');
    const kept = await run(listKeptVolumes);
    expect(kept).toMatchObject([{ name: expect.stringMatching(/-new$/) }]);
    expect(messages.join()).toContain(`perdure volumes release ${kept[0].name}`);
    await expectWhole();
    await expectTidy();
    await expectApplies(OLD);
  });
});
