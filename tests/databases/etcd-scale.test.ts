import { join } from 'node:path';
import { expect } from 'vitest';
import { fromConda } from '../rig/images/releases.ts';
import { root } from '../rig/paths.ts';
import { soon } from '../rig/soon.ts';
import { describeScaling } from '../rig/trials/scale-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { adapterOf } from '../rig/writer.ts';

const entries = async (t: TrialSet) =>
  JSON.parse(await t.exec('etcd-0', ['etcdctl', 'member', 'list', '-w', 'json'])).members;
const voters = async (t: TrialSet) => (await entries(t)).filter(({ isLearner }) => !isLearner);

describeScaling({
  profile: 'etcd',
  manifests: [join(root, 'examples/etcd/scalable.yaml')],
  images: [imageOf('quay.io/coreos/etcd:v3.4.16', fromConda('etcd=3.4.16', 'etcd'))],
  client: { adapter: adapterOf('etcd'), packages: [], env: { HOST: 'etcd-0.etcd,etcd-1.etcd,etcd-2.etcd' } },
  sizes: [3, 5],
  members: async (t) => (await voters(t)).map(({ name }) => name),
  // An entry has a name once its member has started.
  hasQuorum: async (t) => (await voters(t)).every(({ name }) => name),
  extra: {
    async 'removes the learner of a scale-up that is taken back'(t) {
      await t.scale(6);
      await expect.poll(async () => (await entries(t)).length, { timeout: 300_000, interval: 200 }).toBe(6);
      await t.scale(5);
      await soon(async () => (await t.pods()).length).toBe(5);
      await t.settled();
      expect(await entries(t)).toHaveLength(5);
    },
    async 'is degraded by a voter that a scale-up from 0 has left out'(t) {
      const health = async () => (await t.kube.json(['get', 'datapolicy', 'etcd'])).status.health;
      await t.scale(0);
      await soon(async () => (await t.pods()).length).toBe(0);
      await t.scale(4);
      await soon(health).toMatchObject({ state: 'degraded', problems: [{ reason: 'EtcdVoterWithoutPod' }] });
      await t.scale(5);
      await t.settled();
      await soon(health).toMatchObject({ state: 'healthy' });
    },
    async 'replaces a claim that was left before the policy opted in'(t) {
      await t.configure({ scaleUp: null });
      await t.scale(4);
      await t.settled();
      const volume = async () => (await t.kube.json(['get', 'pvc', 'data-etcd-4'])).spec.volumeName;
      const stale = await volume();
      await expect(t.scale(5)).rejects.toThrow('data-etcd-4');
      await t.configure({ scaleUp: { join: true, selfJoinSeconds: 0 } });
      await t.scale(5);
      await soon(async () => (await t.pods()).length).toBe(5);
      await t.settled();
      expect(await voters(t)).toHaveLength(5);
      expect(await volume()).not.toBe(stale);
      await soon(t.writer.lost).toEqual([]);
    },
  },
});
