import { expect, test } from 'vitest';
import { CheckerBench, type Draft } from './testing.ts';
import { W1 } from './w01-rollouts.ts';
import { W2 } from './w02-deployments.ts';
import { W3 } from './w03-daemons.ts';
import { W4 } from './w04-replicas.ts';
import { W5 } from './w05-removal.ts';
import { W6 } from './w06-autoscalers.ts';

const FRONT = 'apps/deployments/stateless/front';
const setKey = (hash: string): string => `apps/replicasets/stateless/front-${hash}`;
const owned = (kind: string, name: string, uid: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid, controller: true }],
});
const template = (image: string, labels: object = {}) => ({
  metadata: { labels: { app: 'front', ...labels } },
  spec: { containers: [{ name: 'main', image }] },
});
const counts = (count: number) => ({ replicas: count, readyReplicas: count, availableReplicas: count });

function deployment(spec: object = {}): Draft {
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: '25%' } };
  return {
    metadata: { uid: 'front' },
    spec: { replicas: 4, strategy, template: template('v2'), revisionHistoryLimit: 1, ...spec },
    status: { ...counts(4), updatedReplicas: 4 },
  };
}
const replicaSet = (hash: string, image: string, replicas: number, available = replicas): Draft => ({
  metadata: {
    uid: hash,
    annotations: { 'deployment.kubernetes.io/desired-replicas': '4' },
    ...owned('Deployment', 'front', 'front'),
  },
  spec: { replicas, template: template(image, { 'pod-template-hash': hash }) },
  status: counts(available),
});

/** A Deployment with 4 old pods and 1 new one gives its old set another size. */
function resized(size: number, available: number, spec: object = {}, most = 4): readonly string[] {
  const b = new CheckerBench(W1);
  b.put(FRONT, deployment(spec));
  const old = b.put(setKey('a'), replicaSet('a', 'v1', most));
  b.put(setKey('b'), replicaSet('b', 'v2', 1, available));
  const seen = { deployments: b.revision, replicasets: b.revision };
  const key = 'stateless/front';
  b.happen({ kind: 'pass', program: 'kcm-0', controller: 'deployment', key, seen, nowMs: b.nowMs });
  b.call(setKey('a'), { verb: 'update', part: 'deployment', body: { ...old, spec: { ...old.spec, replicas: size } } });
  return b.violations;
}

test('W1: a Deployment may give up what it can spare, and no more', () => {
  expect(resized(3, 0)).toEqual([]);
  expect(resized(2, 1)).toEqual([]);
  expect(resized(2, 0)[0]).toContain('2 of 4 stay available, not 3');
  expect(resized(0, 0, { strategy: { type: 'Recreate' } })).toEqual([]);
});

function rest(change: (b: CheckerBench) => void): readonly string[] {
  const b = new CheckerBench(W2);
  b.put(FRONT, deployment());
  b.put(setKey('a'), replicaSet('a', 'v1', 0));
  b.put(setKey('b'), replicaSet('b', 'v2', 4));
  for (let i = 0; i < 4; i++) {
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
    b.put(`core/pods/stateless/p${i}`, { metadata: owned('ReplicaSet', 'front-b', 'b'), spec: {}, status });
  }
  change(b);
  b.settled();
  return b.violations;
}

test('W2: old pods, missing pods, a missing set and too much history at rest fire', () => {
  expect(rest(() => {})).toEqual([]);
  expect(rest((b) => void b.put(setKey('a'), replicaSet('a', 'v1', 1)))[0]).toContain('front-a wants 1 and has 0');
  expect(rest((b) => b.remove('core/pods/stateless/p1'))[0]).toContain('front-b wants 4 and has 3, 3 ready, not 4');
  expect(rest((b) => b.remove(setKey('b')))[0]).toContain('0 ReplicaSets have its template');
  expect(rest((b) => void b.put(setKey('c'), replicaSet('c', 'v3', 0)))[0]).toContain('2 old ReplicaSets are kept');
});

function daemons(change: (b: CheckerBench) => void): readonly string[] {
  const b = new CheckerBench(W3);
  b.put('apps/daemonsets/stateless/agent', { metadata: { uid: 'agent' }, spec: { template: template('v1') } });
  const mine = owned('DaemonSet', 'agent', 'agent');
  const labels = { 'controller-revision-hash': 'x' };
  b.put('apps/controllerrevisions/stateless/agent-x', { metadata: { ...mine, labels }, revision: 1 });
  for (const node of ['n1', 'n2']) {
    b.put(`core/nodes/${node}`, { spec: {} });
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
    b.put(`core/pods/stateless/${node}`, { metadata: { ...mine, labels }, spec: { nodeName: node }, status });
  }
  change(b);
  b.settled();
  return b.violations;
}

test('W3: a node with no pod, two pods, an old pod, or one it should not have fires', () => {
  expect(daemons(() => {})).toEqual([]);
  expect(daemons((b) => b.remove('core/pods/stateless/n1'))[0]).toContain('n1 has 0 pods, not 1');
  expect(daemons((b) => void b.change('core/pods/stateless/n1', { spec: { nodeName: 'n2' } }))[0]).toContain('2 pods');
  const old = { metadata: { labels: { 'controller-revision-hash': 'w' } } };
  expect(daemons((b) => void b.change('core/pods/stateless/n1', old))[0]).toContain('n1 is not at x');
  const onDelete = { spec: { updateStrategy: { type: 'OnDelete' } } };
  expect(
    daemons((b) => {
      b.change('apps/daemonsets/stateless/agent', onDelete);
      b.change('core/pods/stateless/n1', old);
    }),
  ).toEqual([]);
  const taint = (key: string) => ({ spec: { taints: [{ key, effect: 'NoSchedule' }] } });
  expect(daemons((b) => void b.change('core/nodes/n1', taint('own')))[0]).toContain('n1 has 1 pods, not 0');
  expect(daemons((b) => void b.change('core/nodes/n1', taint('node.kubernetes.io/unschedulable')))).toEqual([]);
});

test('W3: an old pod stays only where it was adopted with the number that the template has now', () => {
  const old = (generation: string, bornMs: number) =>
    daemons((b) => {
      const labels = { 'controller-revision-hash': 'w', 'pod-template-generation': generation };
      const annotations = { 'deprecated.daemonset.template.generation': '1' };
      b.change('apps/daemonsets/stateless/agent', { metadata: { annotations, creationTimestamp: b.time() } });
      b.change('core/pods/stateless/n1', { metadata: { labels, creationTimestamp: b.time(bornMs) } });
    });
  expect(old('1', -60_000)).toEqual([]);
  expect(old('2', -60_000)[0]).toContain('n1 is not at x');
  expect(old('1', 60_000)[0]).toContain('n1 is not at x');
});

const LEGACY = 'core/replicationcontrollers/stateless/legacy';
const podOfLegacy = (ready = true, metadata: object = {}): Draft => ({
  metadata: { labels: { app: 'legacy' }, ...owned('ReplicationController', 'legacy', 'legacy'), ...metadata },
  spec: {},
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
});
const legacy = (replicas: number, status: object = {}): Draft => ({
  metadata: { uid: 'legacy', generation: 2 },
  spec: { replicas, selector: { app: 'legacy' }, template: template('v1') },
  status: { ...counts(2), observedGeneration: 2, ...status },
});

test('W4: a ReplicationController at rest that lacks pods, or counts them wrong, fires', () => {
  const atRest = (wanted: number, status: object = {}): readonly string[] => {
    const b = new CheckerBench(W4);
    b.put(LEGACY, legacy(wanted, status));
    for (const name of ['a', 'b']) b.put(`core/pods/stateless/${name}`, podOfLegacy());
    b.put('core/pods/stateless/going', podOfLegacy(true, { deletionTimestamp: b.time() }));
    b.settled();
    return b.violations;
  };
  expect(atRest(2)).toEqual([]);
  expect(atRest(3)[0]).toContain('has 2 pods, 2 ready, not 3');
  expect(atRest(2, { readyReplicas: 1 })[0]).toContain('status.readyReplicas is 1, not 2');
  expect(atRest(2, { observedGeneration: 1 })[0]).toContain('status.observedGeneration is 1, not 2');
});

test('W5: deleting a ready pod beside an unready one, or more than are too many, fires', () => {
  const removing = (wanted: number, ...names: string[]): readonly string[] => {
    const b = new CheckerBench(W5);
    b.put(LEGACY, legacy(wanted));
    for (const name of ['a', 'b']) b.put(`core/pods/stateless/${name}`, podOfLegacy());
    b.put('core/pods/stateless/unready', podOfLegacy(false));
    b.put('core/pods/stateless/of-others', { ...podOfLegacy(false), metadata: { labels: { app: 'front' } } });
    const seen = { pods: b.revision, replicationcontrollers: b.revision };
    b.happen({ kind: 'pass', program: 'kcm-0', controller: 'replication', key: 'stateless/legacy', seen, nowMs: 0 });
    for (const name of names) b.call(`core/pods/stateless/${name}`, { verb: 'delete', part: 'replication' });
    expect(b.evaluations).toBe(names.length);
    return b.violations;
  };
  expect(removing(2, 'unready')).toEqual([]);
  expect(removing(1, 'a', 'unready')).toEqual([]);
  expect(removing(2, 'a')[0]).toContain('deletes a, which is ready');
  expect(removing(2, 'unready', 'a')[0]).toContain('has 3 of 2 pods, 1 not ready, and deletes unready, a');
});

test('W6: a workload at rest with another size than its load asks for fires', () => {
  const atRest = (replicas: number, load: string, bounds: object = {}): readonly string[] => {
    const b = new CheckerBench(W6);
    const metrics = [{ type: 'Resource', resource: { name: 'cpu', target: { averageValue: '100m' } } }];
    const scaleTargetRef = { kind: 'ReplicationController', name: 'legacy' };
    const spec = { scaleTargetRef, metrics, minReplicas: 2, maxReplicas: 5, ...bounds };
    b.put('autoscaling/horizontalpodautoscalers/stateless/legacy', { spec });
    b.put(LEGACY, legacy(replicas));
    const annotations = { 'simulate.perdure.dev/cpu': load };
    for (let i = 0; i < replicas; i++) b.put(`core/pods/stateless/p${i}`, podOfLegacy(true, { annotations }));
    b.settled();
    return b.violations;
  };
  expect(atRest(3, '105m')).toEqual([]);
  expect(atRest(5, '300m')).toEqual([]);
  expect(atRest(2, '20m')).toEqual([]);
  expect(atRest(0, '300m')).toEqual([]);
  expect(atRest(3, '300m')[0]).toContain('has settled with 3 replicas, not 5');
  expect(atRest(3, '20m')[0]).toContain('has settled with 3 replicas, not 2');
  expect(atRest(3, '100m', { minReplicas: 4 })[0]).toContain('with 3 replicas, not 4');
});
