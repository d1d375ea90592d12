// `restore --in-place` and `volumes use` on the real control plane, with simulated nodes and time.

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { BACKUP_SCHEDULES, RUN_NOW_ANNOTATION } from '../../src/operations/base/backup-schedule.ts';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { BACKUP_SCHEDULE_CRD } from '../../src/operations/crds/backup-schedule.ts';
import { DATA_POLICY_CRD } from '../../src/operations/crds/data-policy.ts';
import { afterSafetyCopy } from '../../src/operations/custody/decide.ts';
import { readLedger, updateLedger } from '../../src/operations/custody/ledger.ts';
import { historyIn } from '../../src/operations/custody/losses.ts';
import {
  backup,
  listKeptVolumes,
  planRestore,
  releaseVolumes,
  restore,
  useVolumes,
} from '../../src/operations/index.ts';
import { forbidden } from '../../src/schema/status.ts';
import { SIMULATED_PROFILE } from '../../src/simulator/backup/rows.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { keyFileWith } from '../rig/backups/keys.ts';
import { intercepted, isWrite, killed, STRIDE } from '../rig/simulated/interrupt.ts';

const { STATEFUL_SETS, DEPLOYMENTS, PODS, CONFIG_MAPS, SECRETS, NAMESPACES, NODES } = resources;
const { PERSISTENT_VOLUME_CLAIMS: CLAIMS, PERSISTENT_VOLUMES: VOLUMES } = resources;
const SAVED = { rows: ['saved'], replica: [], setting: 'saved', password: 'saved' };
const LATER = { rows: ['saved', 'later'], replica: ['copy'], setting: 'later', password: 'later' };
const keyFile = keyFileWith(0);
const labels = { app: 'db' };
const CLAIM = {
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
};
const DELETING = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' } };
const APART = {
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } },
    ],
  },
};

const configuration = (value: string) => [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'db' }, data: { value } },
  { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, data: { value: btoa(value) } },
];
const workload = (spec = {}, pod = {}, annotations = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', annotations: { 'perdure.dev/data-profile': 'simulated' } },
  spec: {
    serviceName: 'db',
    replicas: 2,
    selector: { matchLabels: labels },
    volumeClaimTemplates: [CLAIM],
    ...spec,
    template: {
      metadata: { labels, annotations },
      spec: {
        containers: [
          {
            name: 'db',
            image: 'db:1',
            envFrom: [{ configMapRef: { name: 'db' } }, { secretRef: { name: 'db' } }],
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
        ...pod,
      },
    },
  },
});

let cluster: TestCluster;
let namespace: string;
let serial = 0;
beforeEach(async () => {
  cluster = await startCluster({ nodes: 3 });
});
afterEach(() => cluster.stop());

const here = (resource) => ({ ...resource, namespace });
const get = (resource, name = 'db') => cluster.client.get(here(resource), name);
const list = async (resource) => (await cluster.client.list(here(resource))).items;
const names = async (resource) => (await list(resource)).map(({ metadata }) => metadata.name);
const RESOURCES = {
  StatefulSet: STATEFUL_SETS,
  Deployment: DEPLOYMENTS,
  ConfigMap: CONFIG_MAPS,
  Secret: SECRETS,
  PersistentVolumeClaim: CLAIMS,
};
async function applyAsHelm(...objects) {
  for (const each of objects)
    await cluster.client.patch(here(RESOURCES[each.kind]), each.metadata.name, 'apply', each, undefined, {
      fieldManager: 'helm',
      force: each.metadata.name.startsWith('perdure-'),
    });
}
const ready = () =>
  cluster.waitFor(
    here(STATEFUL_SETS),
    'db',
    ({ spec, status }) => spec.replicas > 1 && status.readyReplicas === spec.replicas,
  );
const rows = (pod = 'db-0') => cluster.pod(pod, namespace).rows();
const run = (operation, options, change = (context) => context) =>
  cluster.operate((context) => operation({ namespace, ...options }, change(context)));
async function notesOf(operation, options) {
  const notes: string[] = [];
  const onProgress = ({ kind, message }) => kind === 'note' && notes.push(message);
  await run(operation, options, (context) => ({ ...context, onProgress }));
  return notes.join('\n');
}
const save = (options = {}) =>
  run(backup, { name: 'db', store: cluster.store, withSecrets: true, keyFile, ...options });
// Simulated pods run no tar, so tests/backups covers the safety copy.
// With the backup's Secrets, a swap has the most objects to replace and to put back.
const inPlace = () => ({
  backup: { store: cluster.store, name: 'db' },
  keyFile,
  inPlace: true,
  oldSecrets: true,
  safetyCopy: false,
});
const kept = () => run(listKeptVolumes, {});

/** Restores in place, and records a safety copy of the replaced volumes as that step would. */
async function restoreWithCopy(change = undefined) {
  const result = await run(restore, inPlace(), change);
  const volumes = (await kept()).find(({ name }) => name === result.keptVolumes).claims.map(({ volume }) => volume);
  await run((place, context) => updateLedger(context, place, (ledger) => afterSafetyCopy(ledger, volumes)), {
    name: 'db',
  });
  return result;
}

async function newNamespace() {
  await cluster.client.delete(NAMESPACES, namespace ?? 'none').catch(() => {});
  cluster.store.files.clear();
  namespace = `shop-${serial++}`;
  await cluster.client.create(NAMESPACES, { metadata: { name: namespace } });
}

/** A set whose backup has SAVED, and that has LATER now. */
async function install(set = workload()) {
  await newNamespace();
  await applyAsHelm(...configuration('saved'), set);
  await ready();
  (await rows()).push('saved');
  await save();
  (await rows()).push('later');
  (await rows('db-1')).push('copy');
  await applyAsHelm(...configuration('later'));
}

async function inService() {
  await ready();
  const [setting, password] = [(await get(CONFIG_MAPS)).data.value, atob((await get(SECRETS)).data.value)];
  return { rows: await rows(), replica: await rows('db-1'), setting, password };
}

/** Once the kept volumes are released, nothing else remains, and no volume is retained. */
async function expectTidy() {
  for (const { name } of await kept()) await run(releaseVolumes, { name, accept: ['only-copy'] });
  await cluster.advance(5000);
  const volumes = (await cluster.client.list(VOLUMES)).items.filter(
    ({ spec }) => spec.claimRef.namespace === namespace,
  );
  expect(
    [
      await names(CLAIMS),
      await names(PODS),
      await names(CONFIG_MAPS),
      volumes.map(({ spec }) => spec.persistentVolumeReclaimPolicy),
    ],
    namespace,
  ).toEqual([
    ['data-db-0', 'data-db-1'],
    ['db-0', 'db-1'],
    ['db', 'kube-root-ca.crt'],
    ['Delete', 'Delete'],
  ]);
}

const onStep = (name: string, act) => (context) => ({ ...context, onProgress: ({ step }) => step === name && act() });
const failingAt = (name: string) =>
  onStep(name, () => {
    throw new Error('planted');
  });

/** Resolves with false if the operation ends before that write. */
const killedAfter = (count: number, operation, options, change = (context) => context) =>
  run(killed(count, operation), options, change);

/** What the manual tells a user to do to get the old data back. */
async function goBack() {
  const oldest = (await kept()).find(({ reason }) => reason.startsWith('replaced by a restore'));
  if (oldest !== undefined) await run(useVolumes, { name: oldest.name });
}

it('loads while the old data is in service, and keeps that until it is released', async () => {
  await install();
  const before = await get(PODS, 'db-0');
  const plan = await run(planRestore, inPlace());
  const steps = [];
  let atSwap: unknown;
  const { keptVolumes, verified } = await run(restore, inPlace(), (context) => ({
    ...context,
    onProgress: ({ kind, step }) => {
      if (kind === 'step') steps.push(step);
      if (step === 'swap') atSwap = Promise.all([get(PODS, 'db-0'), get(CONFIG_MAPS).then(({ data }) => data.value)]);
    },
  }));
  expect(steps).toEqual(plan.steps.map(({ name }) => name));
  expect([verified, await atSwap, await inService()]).toEqual([true, [before, 'later'], SAVED]);
  expect(await kept()).toMatchObject([
    { name: keptVolumes, state: 'Kept', claims: [{ size: '1Gi' }, { size: '1Gi' }] },
  ]);
  expect(JSON.stringify(await list(CONFIG_MAPS))).not.toContain(btoa('later'));

  const back = await run(useVolumes, { name: keptVolumes });
  expect(await inService()).toEqual(LATER);
  await applyAsHelm(...configuration('next'), workload({ minReadySeconds: 1 }));
  await run(useVolumes, { name: back.kept });
  expect(await inService()).toEqual(SAVED);
  await expectTidy();
  expect(await names(SECRETS)).toEqual(['db']);
});

describe('after every write', { timeout: 1_200_000 }, () => {
  it('a killed restore is finished by the next, and the old data is kept', async () => {
    let count = 1;
    for (; ; count += STRIDE) {
      await install(workload(DELETING));
      if (!(await killedAfter(count, restore, inPlace()))) break;
      await run(restore, inPlace());
      expect(await inService(), `write ${count}`).toEqual(SAVED);
      await goBack();
      expect(await inService(), `write ${count}`).toEqual(LATER);
      await expectTidy();
    }
    expect(count).toBeGreaterThan(45);
  });

  it('a restore that is killed, also while it undoes itself, leaves the old data at most one command away', async () => {
    let count = 1;
    for (; ; count += STRIDE) {
      await install(workload(DELETING));
      if (!(await killedAfter(count, restore, inPlace(), failingAt('check')))) break;
      await cluster.advance(30_000);
      await goBack();
      expect(await inService(), `write ${count}`).toEqual(LATER);
      expect((await get(STATEFUL_SETS)).spec).toMatchObject(DELETING);
      // The volumes of the unfinished restore may have taken writes, so they have no proof.
      for (const { name } of await kept()) await run(releaseVolumes, { name, accept: ['only-copy'] });
      await run(restore, inPlace());
      expect(await inService(), `write ${count}`).toEqual(SAVED);
      await expectTidy();
    }
    expect(count).toBeGreaterThan(70);
  });

  it('a restore whose response is lost ends on the old data or the restored data', async () => {
    for (let count = 1, made = 1; made >= count - STRIDE; count += STRIDE) {
      await install();
      made = 0;
      const losing = intercepted(async (call, verb, args) => {
        const result = await call();
        if (isWrite(verb, args) && ++made === count) throw new Error('connection reset');
        return result;
      });
      let hasPassed = false;
      await run(restore, inPlace(), (context) => losing(onStep('finish', () => (hasPassed = true))(context))).catch(
        () => {},
      );
      expect(await inService(), `write ${count}`).toEqual(hasPassed ? SAVED : LATER);
    }
  });

  it('a killed return to kept volumes is finished by the next, and loses neither version', async () => {
    for (let count = 1; ; count += STRIDE) {
      await install();
      const { keptVolumes: name } = await run(restore, inPlace());
      await ready();
      if (!(await killedAfter(count, useVolumes, { name }))) break;
      await goBack();
      expect(await inService(), `write ${count}`).toEqual(LATER);
      await run(useVolumes, { name: (await kept())[0].name });
      expect(await inService(), `write ${count}`).toEqual(SAVED);
    }
  });
});

it.for(['checksum', 'prepare', 'start-loader', 'load', 'swap'])('restarts nothing if step %s fails', async (step) => {
  await install();
  const before = await list(PODS);
  await expect(run(restore, inPlace(), failingAt(step))).rejects.toThrow('planted');
  expect([await inService(), await list(PODS), await kept()]).toEqual([LATER, before, []]);
  await expectTidy();
});

it('changes nothing without quota for the new claims', async () => {
  await install();
  const spec = { hard: { persistentvolumeclaims: '3' } };
  await cluster.apply({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'db', namespace }, spec });
  await cluster.advance(1000);
  await expect(run(restore, inPlace())).rejects.toThrow(/exceeded quota.*--overwrite/);
  expect(await inService()).toEqual(LATER);
  await expectTidy();
});

it('asks beforehand whether a quota has room for its records', async () => {
  await install();
  const allow = async (spare) => {
    const spec = { hard: { configmaps: `${(await names(CONFIG_MAPS)).length + spare}` } };
    await cluster.apply({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'db', namespace }, spec });
    await cluster.advance(1000);
  };
  await allow(3);
  await expect(run(planRestore, inPlace())).rejects.toThrow('keeps its records in ConfigMaps');
  await allow(4);
  await run(restore, inPlace());
  expect(await inService()).toEqual(SAVED);
});

it('gives the loader the configuration of the backup, and hides the running members from it', async () => {
  await install(workload({}, { initContainers: [{ name: 'clone', image: 'db:1' }] }));
  let seen: unknown;
  const look = async () => {
    const { containers, hostAliases } = (await get(PODS, 'db-restore')).spec;
    return [(await get(CONFIG_MAPS, containers[0].envFrom[0].configMapRef.name)).data.value, hostAliases[0].hostnames];
  };
  await run(
    restore,
    inPlace(),
    onStep('load', () => (seen = look())),
  );
  expect(await seen).toEqual(['saved', expect.arrayContaining(['db-1.db', `db-0.db.${namespace}.svc.cluster.local`])]);
});

it('restores members that occupy every node and must keep apart', async () => {
  await install(workload({ replicas: (await cluster.client.list(NODES)).items.length }, { affinity: APART }));
  await run(restore, inPlace());
  expect(await inService()).toEqual(SAVED);
});

it('stops a set whose members all crash', async () => {
  await install();
  for (const name of await names(PODS))
    await cluster.client.patch(here(PODS), name, 'merge', {
      metadata: { annotations: { 'simulate.perdure.dev/crash-loop.db': 'true' } },
    });
  await cluster.waitFor(here(STATEFUL_SETS), 'db', ({ status }) => !status.readyReplicas);
  await run(restore, inPlace());
  expect(await inService()).toEqual(SAVED);
});

it('keeps the writes of an unfinished restore that has been in service for hours, and starts over only at the next run', async () => {
  await install();
  await expect(run(restore, inPlace(), failingAt('finish'))).rejects.toThrow('planted');
  (await rows()).push('since');
  await cluster.advance(2 * 3_600_000);
  await expect(run(restore, inPlace())).rejects.toThrow('Nothing was loaded');
  expect(await rows()).toContain('since');
  await run(restore, inPlace());
  expect(await inService()).toEqual(SAVED);
});

it('fails if a replica cannot start on the restored data', async () => {
  await install();
  const template = { metadata: { annotations: { 'simulate.perdure.dev/crash-loop.db': 'true' } } };
  const breaking = intercepted((call, verb, args) => {
    if (verb === 'patch' && args[3].spec?.replicas === 2) args[3].spec.template = template;
    return call();
  });
  await expect(run(restore, inPlace(), breaking)).rejects.toThrow('check members failed');
  await goBack();
  expect(await inService()).toEqual(LATER);
});

it.each([
  {},
  { overwrite: true, safetyCopy: true },
])('stops no member if one is on a dead node, with %o', async (more) => {
  await install();
  const { nodeName } = (await get(PODS, 'db-1')).spec;
  await cluster.node(nodeName).crash();
  await cluster.advance(70_000);
  await expect(run(restore, { ...inPlace(), ...more })).rejects.toThrow(
    `nothing was changed: node ${nodeName} is not Ready`,
  );
  expect((await get(STATEFUL_SETS)).spec.replicas).toBe(2);
});

it.each([
  ['load', {}],
  ['checksum', { overwrite: true, safetyCopy: true }],
])('stops no member if a node has died during step %s, and still counts as Ready', async (dyingAt, more) => {
  await install();
  const { uid } = (await get(PODS, 'db-0')).metadata;
  let isDead = false;
  const logs = async ({ pod }) => {
    if (isDead && pod === 'db-1') throw new Error('dial tcp: connect: no route to host');
    return '';
  };
  const dying = (context) => ({
    ...context,
    client: Object.assign(intercepted((call) => call())(context).client, { logs }),
    onProgress({ step }) {
      isDead ||= step === dyingAt;
    },
  });
  await expect(run(restore, { ...inPlace(), ...more }, dying)).rejects.toThrow(/node \S+ does not answer/);
  expect((await get(PODS, 'db-0')).metadata.uid).toBe(uid);
});

it('names a pod that does not stop, and swaps nothing under it', async () => {
  await install();
  const hold = (finalizers) => cluster.client.patch(here(PODS), 'db-1', 'merge', { metadata: { finalizers } });
  await hold(['example.com/stuck']);
  const warnings = [];
  const listening = (context) => ({ ...context, onProgress: ({ message }) => warnings.push(message) });
  await expect(run(restore, inPlace(), listening)).rejects.toThrow('why pod/db-1');
  expect(warnings.join()).toContain('db-1 has outlived its grace period');
  await hold(null);
  expect(await inService()).toEqual(LATER);
});

it('leaves a cordoned node', async () => {
  await install(workload({}, { affinity: APART }));
  await cluster.client.patch(NODES, (await get(PODS, 'db-0')).spec.nodeName, 'merge', {
    spec: { unschedulable: true },
  });
  await expect(run(restore, { ...inPlace(), overwrite: true, safetyCopy: true })).rejects.toThrow(
    /nothing was changed.*cordoned/,
  );
  await run(restore, inPlace());
  expect(await inService()).toEqual(SAVED);
});

it('names no kept volumes and no safety copy if the claims had lost their volumes', async () => {
  await install();
  await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 0 } });
  for (const { spec } of await list(CLAIMS)) {
    await cluster.client.delete(VOLUMES, spec.volumeName);
    await cluster.client.patch(VOLUMES, spec.volumeName, 'merge', { metadata: { finalizers: null } });
  }
  await cluster.advance(20_000);
  const result = await run(restore, { ...inPlace(), safetyCopy: true });
  expect([result.keptVolumes, result.safetyCopy, await inService()]).toEqual([undefined, undefined, SAVED]);
});

it('keeps the volume of a claim that was being deleted', async () => {
  await install();
  await cluster.client.delete(here(CLAIMS), 'data-db-0');
  await run(restore, inPlace());
  await goBack();
  expect(await inService()).toEqual(LATER);
});

it('takes the stale claims of former members out of service', async () => {
  await install();
  await applyAsHelm(workload({ replicas: 3 }));
  await ready();
  expect((await run(restore, inPlace())).warnings.join()).toMatch(/has 3 replicas.*backup's 2/);
  expect([(await names(CLAIMS)).includes('data-db-2'), (await kept())[0].claims.length]).toEqual([false, 3]);
});

it('loses nothing, whenever a GitOps controller applies the workload again', { timeout: 600_000 }, async () => {
  for (let count = 15, made = count; made >= count - STRIDE; count += STRIDE) {
    await install();
    made = 0;
    const syncing = (context) =>
      intercepted(async (call, verb, args) => {
        const result = await call();
        if (isWrite(verb, args) && ++made === count)
          await context.client.patch(here(STATEFUL_SETS), 'db', 'apply', workload(), undefined, {
            fieldManager: 'helm',
            force: true,
          });
        return result;
      })(context);
    const result = await run(restore, inPlace(), syncing).catch(() => null);
    expect(await inService(), `write ${count}`).toEqual(result === null ? LATER : SAVED);
    await goBack();
    expect(await inService(), `write ${count}`).toEqual(LATER);
  }
});

it('refuses a claim that a finished pod still holds', async () => {
  await install();
  const spec = {
    restartPolicy: 'Never',
    containers: [{ name: 'dump', image: 'db:1' }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-1' } }],
  };
  await cluster.client.create(here(PODS), { metadata: { name: 'dump' }, spec: { ...spec, schedulerName: 'none' } });
  await cluster.client.patch(here(PODS), 'dump', 'merge', { status: { phase: 'Succeeded' } }, 'status');
  await expect(run(restore, inPlace())).rejects.toThrow('pod dump also uses claim data-db-1');
});

it('overwrites a static volume only on request', async () => {
  await install();
  await cluster.client.patch(VOLUMES, (await get(CLAIMS, 'data-db-1')).spec.volumeName, 'merge', {
    metadata: { annotations: null },
  });
  await expect(run(restore, inPlace())).rejects.toThrow(/static volume.*--overwrite/);
  const { steps } = await run(planRestore, { ...inPlace(), overwrite: true, safetyCopy: true });
  expect([steps[1].name, steps[2].name]).toEqual(['safety-copy', 'clear']);
});

it('swaps the claim of a Deployment', async () => {
  await newNamespace();
  const set = workload({}, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] });
  const { selector, template } = set.spec;
  const objects = [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...CLAIM },
    { ...set, kind: 'Deployment', spec: { selector, template } },
  ];
  const served = async () => {
    await cluster.waitFor(here(DEPLOYMENTS), 'db', ({ status }) => status.readyReplicas === 1);
    return rows((await names(PODS))[0]);
  };
  await applyAsHelm(...configuration('saved'), ...objects);
  (await served()).push('saved');
  await save({ kind: 'Deployment' });
  (await served()).push('later');
  await run(restore, inPlace());
  await applyAsHelm(...objects);
  expect(await served()).toEqual(SAVED.rows);
  await goBack();
  expect(await served()).toEqual(LATER.rows);
});

describe('kept volumes', () => {
  let name: string;
  beforeEach(async () => {
    await install();
    name = (await restoreWithCopy()).keptVolumes;
    await ready();
  });

  it('are not released while their replacement is down or being deleted', async () => {
    await cluster.client.delete(here(CLAIMS), 'data-db-0');
    await expect(run(releaseVolumes, { name })).rejects.toThrow('no longer has the volume');
    await cluster.client.delete(here(STATEFUL_SETS), 'db');
    await expect(run(releaseVolumes, { name })).rejects.toThrow('may have its only usable data');
    expect((await run(releaseVolumes, { name, accept: ['only-copy'] })).deleted).toHaveLength(2);
  });

  it('stop nothing if one of them is gone', async () => {
    await cluster.client.delete(here(CLAIMS), (await kept())[0].claims[1].name);
    await cluster.advance(5000);
    const before = await list(PODS);
    await expect(run(useVolumes, { name })).rejects.toThrow('is incomplete');
    expect([await list(PODS), await kept()]).toMatchObject([before, [{ state: 'Incomplete' }]]);
  });
});

describe('restored volumes that served after the restore was killed', () => {
  beforeEach(async () => {
    await install();
    const killedBeforeForgetting = (options, context) =>
      new Promise((resolve, reject) => {
        let isDead = false;
        const dying = intercepted((call, verb, args) => {
          isDead ||= verb === 'delete' && /^perdure-volumes-.*-new$/.test(args[1]);
          return isDead ? new Promise(() => resolve(true)) : call();
        });
        restore(options, dying(context)).catch(reject);
      });
    await run(killedBeforeForgetting, inPlace());
    await applyAsHelm(workload());
    await ready();
    (await rows()).push('since');
  });

  async function expectBothVersions() {
    expect(await inService()).toEqual(LATER);
    expect(await kept()).toMatchObject([{ state: 'Kept' }]);
    await run(useVolumes, { name: (await kept())[0].name });
    await applyAsHelm(workload());
    expect((await inService()).rows).toEqual(['saved', 'since']);
  }

  it('are kept if the workload was deleted', async () => {
    await cluster.client.delete(here(STATEFUL_SETS), 'db');
    await goBack();
    await expectBothVersions();
  });

  it('are kept if the resumed restore fails', async () => {
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 0 } });
    const rejecting = intercepted((call, verb, args) =>
      verb === 'patch' && args[2] === 'apply' && isWrite(verb, args) ? Promise.reject(new Error('planted')) : call(),
    );
    await expect(run(restore, inPlace(), rejecting)).rejects.toThrow('was rejected: planted');
    await expectBothVersions();
  });

  it('are kept, and stay out of service, if a restore follows an interrupted return', async () => {
    await cluster.client.delete(here(STATEFUL_SETS), 'db');
    const { name } = (await kept()).find((each) => each.name.endsWith('-old'));
    expect(await killedAfter(4, useVolumes, { name })).toBe(true);
    await expect(run(restore, inPlace(), failingAt('load'))).rejects.toThrow('planted');
    await expectBothVersions();
  });
});

describe('a second return to kept volumes, after the workload was scaled up again', () => {
  let name: string;
  async function failOnce() {
    await install(workload(DELETING));
    name = (await run(restore, inPlace())).keptVolumes;
    await ready();
    const scalingUp = intercepted((call, verb, args) => {
      if (verb === 'patch' && args[3].spec?.replicas === 0) args[3].spec.replicas = 2;
      return call();
    });
    await expect(run(useVolumes, { name }, scalingUp)).rejects.toThrow('was scaled up again');
  }

  it('saves the present spec and Secret, also if it is killed', { timeout: 600_000 }, async () => {
    for (let count = 1; count <= 7; count++) {
      await failOnce();
      await cluster.client.patch(here(SECRETS), 'db', 'merge', { data: { value: btoa('next') } });
      await cluster.client.patch(here(STATEFUL_SETS), 'db', 'json', [
        { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'db:2' },
      ]);
      await killedAfter(count, useVolumes, { name });
      const back = await run(useVolumes, { name });
      expect(await inService(), `write ${count}`).toEqual(LATER);
      await run(useVolumes, { name: back.kept });
      expect(await inService(), `write ${count}`).toEqual({ ...SAVED, password: 'next' });
      expect((await get(STATEFUL_SETS)).spec).toMatchObject({
        ...DELETING,
        template: { spec: { containers: [{ image: 'db:2' }] } },
      });
      await expectTidy();
    }
  });

  it('checks again that the claims can be swapped', async () => {
    await failOnce();
    await cluster.client.patch(here(CLAIMS), 'data-db-0', 'merge', { metadata: { finalizers: ['example.com/hold'] } });
    await expect(run(useVolumes, { name })).rejects.toThrow('has the finalizer example.com/hold');
    expect(await inService()).toEqual(SAVED);
  });
});

describe('a database with data that its claims may lack', () => {
  let { spec } = SIMULATED_PROFILE;
  const changeProfile = (change) => (spec = { ...spec, ...change });
  const withProfile = intercepted((call, verb, [{ resource }]) =>
    verb === 'list' && resource === 'dataprofiles'
      ? Promise.resolve({ items: [{ ...SIMULATED_PROFILE, spec }] })
      : call(),
  );
  /** Makes the members report the row `persistent:VALUE` as the fact `persistent`. */
  async function reportPersistence(value: string) {
    const facts = { persistent: { match: 'persistent:(true|false)' } };
    changeProfile({ observe: [...spec.observe, { exec: { command: ['simulated', 'read'] }, facts }] });
    (await rows()).push(`persistent:${value}`);
  }
  async function moveToEmptyDir() {
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'json', [
      { op: 'add', path: '/spec/template/spec/volumes', value: [{ name: 'tmp', emptyDir: {} }] },
      { op: 'add', path: '/spec/template/spec/containers/0/volumeMounts/0', value: { name: 'tmp', mountPath: '/tmp' } },
    ]);
    await cluster.advance(120_000);
  }
  let name: string;
  beforeEach(async () => {
    spec = SIMULATED_PROFILE.spec;
    await install();
    name = (await run(restore, inPlace())).keptVolumes;
    await ready();
  });

  it.for([
    ['does not persist its data', () => reportPersistence('false')],
    ['is not known whether', () => reportPersistence('unknown')],
    ['keeps data in /tmp', moveToEmptyDir],
    ['did not report where', () => changeProfile({ backup: { ...spec.backup, survey: ['simulated', 'broken'] } })],
  ] as const)('is stopped only with --accept if it %s', async ([reason, arrange]) => {
    await arrange();
    const before = [await list(PODS), await kept()];
    await expect(run(useVolumes, { name }, withProfile)).rejects.toThrow(
      new RegExp(`${reason}.*perdure backup sts/db.*--accept volatile-data`),
    );
    expect([await list(PODS), await kept()]).toEqual(before);
    await run(useVolumes, { name, accept: ['replica-data', 'volatile-data', 'later-writes'] }, withProfile);
    expect(await inService()).toEqual(LATER);
  });

  it('is stopped if its leader persists its data', async () => {
    await reportPersistence('true');
    await run(useVolumes, { name }, withProfile);
    expect(await inService()).toEqual(LATER);
  });

  it('does not block the way back while it is down', async () => {
    await reportPersistence('false');
    for (const pod of await names(PODS))
      await cluster.client.patch(here(PODS), pod, 'merge', {
        metadata: { annotations: { 'simulate.perdure.dev/crash-loop.db': 'true' } },
      });
    await cluster.waitFor(here(STATEFUL_SETS), 'db', ({ status }) => !status.readyReplicas);
    await run(useVolumes, { name }, withProfile);
    expect(await inService()).toEqual(LATER);
  });

  it('only causes a warning during an unfinished swap', async () => {
    await reportPersistence('false');
    await killedAfter(4, useVolumes, { name, accept: ['replica-data', 'volatile-data', 'later-writes'] });
    expect((await run(useVolumes, { name }, withProfile)).warnings.join()).toContain('does not persist its data');
  });
});

async function recordLoss() {
  const status = JSON.stringify({ history: [{ setUid: (await get(STATEFUL_SETS)).metadata.uid, lost: {} }] });
  await applyAsHelm({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'perdure-history-db' },
    data: { status },
  });
}

describe('before it overwrites a database that has lost data', () => {
  /** Runs the restore until it would copy the claims, and returns its warnings. */
  async function overwrite(change = (context) => context) {
    const warnings = [];
    const failing = intercepted((call, verb, args) =>
      verb === 'create' && args[0].resource === 'pods' && isWrite(verb, args)
        ? Promise.reject(new Error('planted'))
        : call(),
    );
    const listening = (context) => ({
      ...failing(change(context)),
      onProgress: ({ message }) => warnings.push(message),
    });
    await expect(run(restore, { ...inPlace(), safetyCopy: true, overwrite: true }, listening)).rejects.toThrow(
      'planted',
    );
    return warnings.join();
  }
  beforeEach(async () => {
    await install();
    await run(restore, inPlace());
    await ready();
    await recordLoss();
  });

  it.each([
    ['is on record', () => {}],
    ['record is damaged', () => cluster.client.patch(here(CONFIG_MAPS), 'perdure-history-db', 'merge', { data: null })],
    ['is that of a deleted workload', () => cluster.client.delete(here(STATEFUL_SETS), 'db')],
  ])('protects the kept volumes if the loss %s', async (_, arrange) => {
    await arrange();
    await cluster.advance(60_000);
    await overwrite();
    await expect(run(releaseVolumes, (await kept())[0])).rejects.toThrow('may have data');
  });

  it('stops nothing if the ledger cannot be written', async () => {
    const denied = intercepted((call, verb, [target, object]) =>
      verb === 'update' && object.metadata.name === 'perdure-history-db'
        ? Promise.reject(forbidden(target, 'db', 'denied'))
        : call(),
    );
    const before = await list(PODS);
    await expect(run(restore, { ...inPlace(), safetyCopy: true, overwrite: true }, denied)).rejects.toThrow('denied');
    expect(await list(PODS)).toEqual(before);
  });
});

it('finishes a restore, with a warning, if the new data cannot be recorded', async () => {
  await install();
  let isFinishing = false;
  const failing = intercepted((call, verb, args) =>
    isFinishing && verb === 'update' && args[1].metadata.name === 'perdure-history-db'
      ? Promise.reject(new Error('planted'))
      : call(),
  );
  const { warnings, keptVolumes: name } = await restoreWithCopy((context) =>
    failing(onStep('finish', () => (isFinishing = true))(context)),
  );
  expect(warnings.join()).toContain('could not be recorded (planted)');
  expect(await inService()).toEqual(SAVED);
  await expect(run(releaseVolumes, { name })).rejects.toThrow('--accept only-copy');
});

it('protects all kept volumes when it replaces a database that has lost data', async () => {
  await install();
  await restoreWithCopy();
  await ready();
  await recordLoss();
  await restoreWithCopy();
  await ready();
  const sets = await kept();
  expect(sets).toHaveLength(2);
  for (const { name } of sets) await expect(run(releaseVolumes, { name })).rejects.toThrow('may have data');
});

it('does not switch to a backup that was taken during an unfinished restore', async () => {
  await install();
  await expect(run(restore, inPlace(), failingAt('finish'))).rejects.toThrow('planted');
  await cluster.advance(5000);
  expect((await save()).warnings).toContainEqual(expect.stringContaining('has not finished'));
  await expect(run(restore, inPlace())).rejects.toThrow('during an unfinished restore');
});

it('does not take an unreadable DataPolicy as evidence that no data was lost', async () => {
  const denied = intercepted((call, _verb, [target]) =>
    target.resource === 'datapolicies' ? Promise.reject(forbidden(target, 'db', 'denied')) : call(),
  );
  await install();
  const { keptVolumes: name } = await restoreWithCopy();
  await ready();
  await expect(run(releaseVolumes, { name }, denied)).rejects.toThrow(/may not read DataPolicies.*--accept only-copy/);
  const back = await run(useVolumes, { name }, denied);
  await ready();
  await expect(run(releaseVolumes, { name: back.kept })).rejects.toThrow('may have data');
});

describe.each(['DataPolicy', 'ConfigMap'])('a loss that a %s records', (kind) => {
  const status = async () => ({
    history: [{ setUid: (await get(STATEFUL_SETS)).metadata.uid, member: 'db-0', lost: { reason: 'LeaderRewound' } }],
  });
  const stored = async () => {
    if (kind === 'DataPolicy') return (await get(DATA_POLICIES)).status;
    const ledger = await run(({ namespace }, context) => readLedger(context, { namespace, name: 'db' }), {});
    const volumes = [(await get(CLAIMS, 'data-db-0')).spec.volumeName];
    return { history: historyIn(ledger, volumes, (await get(STATEFUL_SETS)).metadata.uid) };
  };

  it('returns with the old volumes', async () => {
    await install();
    if (kind === 'DataPolicy') {
      await cluster.apply(DATA_POLICY_CRD);
      await cluster.apply({ apiVersion: 'perdure.dev/v1alpha1', kind, metadata: { name: 'db', namespace }, spec: {} });
      await cluster.client.patch(here(DATA_POLICIES), 'db', 'merge', { status: await status() }, 'status');
    } else {
      const data = { status: JSON.stringify(await status()) };
      await cluster.client.create(here(CONFIG_MAPS), { metadata: { name: 'perdure-history-db' }, data });
    }
    await expect(run(restore, inPlace(), failingAt('check'))).rejects.toThrow('planted');
    await goBack();
    expect([await inService(), await stored()]).toMatchObject([LATER, await status()]);
    await run(restore, inPlace());
    expect(await stored()).not.toMatchObject(await status());
    await goBack();
    expect([await inService(), await stored()]).toMatchObject([LATER, await status()]);
  });
});

it('saves the spec of a workload that was recreated during an unfinished swap', async () => {
  await install();
  const { keptVolumes: name } = await run(restore, inPlace());
  await ready();
  const failing = intercepted((call, verb, [{ resource }]) =>
    verb === 'create' && resource === 'statefulsets' ? Promise.reject(new Error('planted')) : call(),
  );
  await expect(run(useVolumes, { name }, failing)).rejects.toThrow('planted');
  await applyAsHelm(...configuration('newest'), workload({ minReadySeconds: 7 }));
  const back = await run(useVolumes, { name });
  expect(await inService()).toEqual(LATER);
  expect(back.warnings.join()).toContain('was recreated');
  for (const [kind, value] of Object.entries({ ConfigMap: 'newest', Secret: btoa('newest') })) {
    const copy = back.warnings
      .find((each) => each.startsWith(`${kind} db was changed`))
      .split(' ')
      .at(-1);
    expect((await get(RESOURCES[kind], copy)).data).toEqual({ value });
    await cluster.client.delete(here(RESOURCES[kind]), copy);
  }
  const [, record, key] = /configmap (\S+) .*\{\.data\.(.+)\}/.exec(back.warnings.join());
  expect(JSON.parse((await get(CONFIG_MAPS, record)).data[key]).spec).toMatchObject({
    replicas: 2,
    minReadySeconds: 7,
  });
  await run(useVolumes, { name: back.kept });
  expect(await inService()).toEqual(SAVED);
  await expectTidy();
});

it('names the objects that it replaces, and puts a PodDisruptionBudget back', async () => {
  const BUDGETS = resources.POD_DISRUPTION_BUDGETS;
  await install();
  const spec = { maxUnavailable: 1, selector: { matchLabels: labels } };
  await cluster.client.create(here(BUDGETS), { metadata: { name: 'db' }, spec });
  await cluster.advance(5000);
  await save();
  await cluster.client.patch(here(BUDGETS), 'db', 'merge', { spec: { maxUnavailable: 2 } });
  expect(await notesOf(restore, inPlace())).toContain("the backup's versions replace PodDisruptionBudget db");
  await goBack();
  expect([await inService(), (await get(BUDGETS)).spec.maxUnavailable]).toEqual([LATER, 2]);
});

it('does not stop the workload if its earlier configuration cannot be put back', async () => {
  await install();
  await run(restore, inPlace());
  await cluster.client.patch(here(SECRETS), 'db', 'merge', { immutable: true });
  await expect(goBack()).rejects.toThrow('Secret db cannot be put back');
  expect(await inService()).toEqual(SAVED);
});

it('protects the writes that a restore accepted before it was undone', async () => {
  await install();
  await expect(run(restore, inPlace(), failingAt('check'))).rejects.toThrow('planted');
  await ready();
  await expect(run(releaseVolumes, (await kept())[0])).rejects.toThrow('may have data');
});

it('keeps the present Secret, also on the way back', async () => {
  await install();
  await run(restore, { ...inPlace(), oldSecrets: false });
  expect(await inService()).toEqual({ ...SAVED, password: 'later' });
  await applyAsHelm(configuration('newest')[1]);
  await goBack();
  expect(await inService()).toEqual({ ...LATER, password: 'newest' });
});

it('says beforehand that it is the backup of another workload', async () => {
  await install();
  const source = namespace;
  namespace = 'default';
  await applyAsHelm(...configuration('saved'), workload());
  await ready();
  expect(await notesOf(planRestore, inPlace())).toContain(
    `a backup of ${source}/db, but it replaces the data of default/db`,
  );
});

describe('the writes that older data has replaced', () => {
  it('are released only with a safety copy or an override', async () => {
    await install();
    const { keptVolumes: name, warnings } = await run(restore, inPlace());
    await ready();
    expect(warnings.join()).toContain('--accept only-copy');
    await expect(run(releaseVolumes, { name })).rejects.toThrow('no safety copy was made');
    const { keptVolumes: copied } = await restoreWithCopy();
    await ready();
    expect((await run(releaseVolumes, { name: copied })).deleted).toHaveLength(2);
  });

  it('are not released unless their safety copy is read back intact', async () => {
    await install();
    const { keptVolumes: name } = await restoreWithCopy();
    await ready();
    const { data } = await get(CONFIG_MAPS, `perdure-volumes-${name}`);
    const release = async (safetyCopy, store = undefined) => {
      const set = JSON.stringify({ ...JSON.parse(data.set), safetyCopy });
      await cluster.client.patch(here(CONFIG_MAPS), `perdure-volumes-${name}`, 'merge', { data: { set } });
      return run(releaseVolumes, { name, store });
    };
    const { store } = cluster;
    const [copy] = (await store.list('')).keys();
    await expect(release(`other://${copy}`)).rejects.toThrow('a store must be');
    await expect(release(`restic:/nowhere/${copy}`)).rejects.toThrow('only if you name it');
    await expect(release(`s3://bucket/${copy}0`, store)).rejects.toThrow('it is not there');
    const bytes = store.files.get(`${copy}/data.age`);
    store.files.set(`${copy}/data.age`, Buffer.alloc(bytes.length));
    await expect(release(`s3://bucket/${copy}`, store)).rejects.toThrow('SHA-256 mismatch');
    store.files.set(`${copy}/data.age`, bytes);
    const scale = (replicas) => cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas } });
    const changing = Object.assign(Object.create(store), {
      address: (each) => store.address(each),
      read: (each, file) => store.read(each, file),
      list: (prefix) => scale(0).then(() => store.list(prefix)),
    });
    await expect(release(`s3://bucket/${copy}`, changing)).rejects.toThrow('may have its only usable data');
    await scale(2);
    await cluster.advance(60_000);
    expect((await release(`s3://bucket/${copy}`, store)).deleted).toHaveLength(2);
  });

  it('need an override after going back, and so do older volumes once it was given', async () => {
    await install();
    const { keptVolumes: first } = await restoreWithCopy();
    await ready();
    const { keptVolumes: second } = await restoreWithCopy();
    await ready();
    const { kept: name } = await run(useVolumes, { name: first });
    await expect(run(releaseVolumes, { name })).rejects.toThrow('no safety copy was made');
    await run(releaseVolumes, { name, accept: ['only-copy'] });
    await expect(run(releaseVolumes, { name: second })).rejects.toThrow('may have data');
  });
});

it('reports each check once after it was resumed', async () => {
  await install();
  await expect(run(restore, inPlace(), failingAt('check-members'))).rejects.toThrow('planted');
  const checks = (await run(restore, inPlace())).checks.map(({ name }) => name);
  expect(checks).toEqual([...new Set(checks)]);
});

it('warns beforehand that it reverts the pod template', async () => {
  await install();
  await applyAsHelm(workload({}, { terminationGracePeriodSeconds: 7 }));
  expect((await run(planRestore, inPlace())).warnings.join()).toContain('changes terminationGracePeriodSeconds.');
});

describe('manifests that changed an immutable field since the backup', () => {
  const larger = { ...CLAIM, spec: { ...CLAIM.spec, resources: { requests: { storage: '2Gi' } } } };
  async function replaceWith(manifest) {
    await cluster.client.delete(here(STATEFUL_SETS), 'db');
    await cluster.advance(60_000);
    await applyAsHelm(manifest);
    await ready();
  }

  it('still apply after a restore, and after a return to older volumes', async () => {
    await install();
    const { keptVolumes: name } = await run(restore, inPlace());
    const manifest = workload({ volumeClaimTemplates: [larger], podManagementPolicy: 'Parallel' });
    await replaceWith(manifest);
    await run(restore, inPlace());
    await applyAsHelm(manifest);
    await run(useVolumes, { name });
    await applyAsHelm(manifest);
    expect((await inService()).rows).toEqual(LATER.rows);
  });

  it('are named by a dry run if the data may depend on that field', async () => {
    await install();
    const warnings = async () => (await run(planRestore, inPlace())).warnings.join();
    expect(await warnings()).not.toContain('perdure recreate');
    await replaceWith(workload({ serviceName: 'other' }));
    expect(await warnings()).toMatch(/former serviceName.*perdure recreate/);
  });
});

it('has the schedule take a backup of the volumes that return', async () => {
  await install();
  const { keptVolumes } = await run(restore, inPlace());
  await cluster.apply(BACKUP_SCHEDULE_CRD);
  const spec = {
    statefulSet: 'db',
    store: 's3://backups',
    serviceAccountName: 'db',
    backup: { schedule: '0 3 * * *' },
  };
  await cluster.client.create(here(BACKUP_SCHEDULES), { metadata: { name: 'db' }, spec });
  await run(useVolumes, { name: keptVolumes, accept: ['replica-data', 'volatile-data', 'later-writes'] });
  expect((await get(BACKUP_SCHEDULES)).metadata.annotations).toHaveProperty([RUN_NOW_ANNOTATION]);
});
