import { expect, it } from 'vitest';
import { firstAdmitted, onceQuotaAllows } from './admit.ts';
import { withMarks } from './marks.ts';

it.each([
  [2, []],
  [12, ['a quota has no room for a helper pod: exceeded quota: tight']],
])('reports a wait for a quota only if it lasts: %i rejections', async (rejections, expected) => {
  let [now, attempts] = [0, 0];
  const reasons = [];
  const setTimer = (delayMs, fire) => {
    now += delayMs;
    queueMicrotask(fire);
  };
  const context = {
    clock: { monotonic: () => now, setTimer },
    signal: new AbortController().signal,
    client: { list: async () => ({ items: [] }) },
    report: ({ reason }) => reasons.push(reason),
  };
  const request = async () => (attempts++ < rejections ? Promise.reject(new Error('exceeded quota: tight')) : 'pod');
  expect(await onceQuotaAllows(context, 'shop', { patienceMs: 40_000 }, request)).toBe('pod');
  expect(reasons).toEqual(expected);
});

it.each([
  [{}, 'false'],
  [{ affinity: { nodeAffinity: { key: 'cloud.google.com/extended-duration-pods' } } }, undefined],
])('asks the autoscaler to spare a pod, unless Autopilot would then move it: %j', async (added, mark) => {
  const pod = { metadata: withMarks({ name: 'mover' }, 'none'), spec: { nodeName: 'a' } };
  const client = { create: async (_, { metadata, spec }) => ({ metadata, spec: { ...spec, ...added } }) };
  const { metadata, spec } = await firstAdmitted({ client }, 'shop', [pod]);
  expect([metadata.annotations['cluster-autoscaler.kubernetes.io/safe-to-evict'], spec]).toEqual([mark, pod.spec]);
});
