import { expect, test } from 'vitest';
import { CheckerBench, pod, webPod } from './testing.ts';
import { V13 } from './v13-truth.ts';

const VOLUME = 'core/persistentvolumes/v';
const CONTENT = 'snapshot.storage.k8s.io/volumesnapshotcontents/c';
const READY = { status: { conditions: [{ type: 'Ready', status: 'True' }] } };
const rest = (b: CheckerBench): readonly string[] => {
  b.settled();
  return b.violations;
};

test('a node that is well and said not to be fires', () => {
  const node = (draft: object): readonly string[] => {
    const b = new CheckerBench(V13);
    b.put('core/nodes/n1', draft);
    return rest(b);
  };
  expect(node(READY)).toEqual([]);
  expect(node({})[0]).toContain('is healthy but not Ready');
  const taints = [{ key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }];
  expect(node({ ...READY, spec: { taints } })[0]).toContain('has taint node.kubernetes.io/unreachable');
});

test('a pod that is said to run what has ended fires', () => {
  const b = new CheckerBench(V13);
  const member = b.put(pod(0), webPod(b));
  b.change(pod(0), { status: { containerStatuses: [{ name: 'main', state: { running: {} } }] } });
  b.started(member);
  expect(rest(b)).toEqual([]);
  b.exited(member);
  expect(rest(b)[0]).toContain('is reported to run main, and runs nothing');
});

test('storage that nobody knows any more fires, unless it was to stay', () => {
  const after = (key: string, draft: object, volume: string): readonly string[] => {
    const b = new CheckerBench(V13);
    b.happen({ kind: 'storage', what: 'created', volume });
    b.put(key, draft);
    expect(rest(b)).toEqual([]);
    b.remove(key);
    return rest(b);
  };
  expect(after(VOLUME, { spec: { persistentVolumeReclaimPolicy: 'Retain' } }, 'v')).toEqual([]);
  expect(after(VOLUME, { spec: { persistentVolumeReclaimPolicy: 'Delete' } }, 'v')[0]).toContain('has no record of it');
  const status = { snapshotHandle: 's' };
  expect(after(CONTENT, { spec: { deletionPolicy: 'Retain' }, status }, 's')).toEqual([]);
  expect(after(CONTENT, { spec: { deletionPolicy: 'Delete' }, status }, 's')[0]).toContain('has no record of it');
});
