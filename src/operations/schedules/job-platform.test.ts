import { expect, it } from 'vitest';
import { withMarks } from '../workload/pods/marks.ts';
import { forPlatform } from './job-platform.ts';
import { jobStateOf } from './job-state.ts';

it('keeps the user that an OpenShift administrator has allowed', async () => {
  const spec = { securityContext: { runAsUser: 65532 }, containers: [] };
  const items = [{ metadata: { annotations: { 'openshift.io/scc': 'nonroot-v2' } }, spec }];
  const job = { metadata: {}, spec: { template: { spec } } };
  expect(await forPlatform({ list: async () => ({ items }) }, 'shop', job)).toEqual(job);
});

const MARK = 'cluster-autoscaler.kubernetes.io/safe-to-evict';

it.each([
  [{ metadata: {}, spec: { nodeName: 'gke-shop-pool-1' } }, {}, 'false'],
  [{ metadata: {}, spec: { nodeName: 'gk3-shop-pool-1' } }, {}, undefined],
  [{ metadata: { annotations: { 'autopilot.gke.io/warden-version': '2.9' } }, spec: {} }, {}, undefined],
  [{ metadata: {}, spec: { nodeName: 'gk3-shop-pool-1' } }, { [MARK]: 'false' }, 'false'],
])('asks the autoscaler to spare a Job, but on Autopilot only if the user does: %j %j', async (pod, own, mark) => {
  const job = { metadata: {}, spec: { template: { metadata: withMarks({}, 'native'), spec: {} } } };
  const { spec } = await forPlatform({ list: async () => ({ items: [pod] }) }, 'shop', job, own);
  expect(spec.template.metadata.annotations[MARK]).toBe(mark);
});

it("reports the failure of Perdure's container while a proxy runs", async () => {
  const containerStatuses = [
    { name: 'istio-proxy', state: { running: {} } },
    { name: 'perdure', state: { terminated: { exitCode: 1, finishedAt: 't', message: 'the store is full' } } },
  ];
  const items = [{ metadata: {}, status: { containerStatuses } }];
  const client = { get: async () => ({ metadata: {} }), list: async () => ({ items }) };
  expect(await jobStateOf(client, 'shop', 'j')).toMatchObject({
    is: 'failed',
    heldOpen: 'j',
    report: { error: 'the store is full' },
  });
});
