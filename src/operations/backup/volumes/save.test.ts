import { expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { MOVER_LABEL } from '../../workload/pods/claims.ts';
import { saveVolumes } from './save.ts';

const spec = {
  containers: [{ name: 'main', image: 'a' }],
  volumes: [{ persistentVolumeClaim: { claimName: 'data' } }],
};
const labels = { app: 'db' };
const set = {
  kind: 'StatefulSet',
  metadata: { name: 'db', uid: 'set' },
  spec: { selector: { matchLabels: labels }, template: { spec } },
};
const pod = (name, phase, more = {}) => ({ metadata: { name, uid: name, ...more }, spec, status: { phase } });
const member = pod('db-0', 'Running', {
  labels,
  ownerReferences: [{ ...set.metadata, kind: set.kind, controller: true }],
});

/** Copies one claim with a pre hook, and returns its consistency. `during` runs in the middle of the copy. */
async function consistency(pods, during, more = {}) {
  const cluster = { pods, watch: undefined, timer: undefined };
  const client = {
    list: async () => ({ items: [...pods], resourceVersion: '1' }),
    exec: async () => ({ exitCode: 0, stdout: '', stderr: '' }),
    watch(_target, _options, handlers) {
      cluster.watch = handlers;
      return () => {};
    },
  };
  const clock = {
    setTimer(_delayMs, fire) {
      cluster.timer = fire;
      return { cancel() {} };
    },
  };
  const movers = { access: null, start: async () => ({ text: async () => '0 1 1' }) };
  const groups = [{ name: 'db-0', volumes: [{ volume: 'data', claim: { metadata: { name: 'data' }, spec: {} } }] }];
  const { volumes } = await saveVolumes(
    { context: contextOf({ client, clock }), movers, cleanUp() {} },
    { set, groups, options: { preHook: ['true'] }, exclusive: new Map(), snapshotClasses: new Map(), ...more },
    { store: {}, isEncrypted: true, write: async () => during(cluster) },
  );
  return volumes[0].consistency;
}

it('stays application-consistent beside a mover, and a pod that completed earlier', async () => {
  const mover = pod('mover', 'Running', { labels: { [MOVER_LABEL]: 'token' } });
  expect(await consistency([member, pod('old', 'Succeeded')], ({ pods }) => pods.push(mover))).toBe(
    'application-consistent',
  );
});

it.each([
  ['still runs', ({ pods }) => pods.push(pod('job', 'Running'))],
  ['has completed', ({ pods }) => pods.push(pod('job', 'Succeeded'))],
  ['is gone', ({ watch }) => watch?.onEvents([{ type: 'DELETED', object: pod('job', 'Succeeded') }])],
  [
    'is gone, without permission to watch',
    async (cluster) => {
      cluster.watch?.onEnd(new Error('forbidden'));
      cluster.pods.push(pod('job', 'Running'));
      await cluster.timer?.();
      cluster.pods.pop();
    },
  ],
])('notices a pod that mounted the claim during the copy and %s', async (_, during) => {
  expect(await consistency([member], during)).toBe('live');
  await expect(consistency([], during)).rejects.toThrow('a pod started to use claim data');
});

it('makes no copy of kept claims that would leave out what fsck has recovered', async () => {
  const kept = { keptClaims: new Map([['data', 'data-db-0']]) };
  await expect(consistency([member], () => {}, kept)).rejects.toThrow('data-db-0 has files in lost+found');
});
