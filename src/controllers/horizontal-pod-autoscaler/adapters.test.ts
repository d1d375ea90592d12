import { expect, it } from 'vitest';
import { answerFromAdapter } from './adapters.ts';

const pod = (name, ready = 'True') => ({
  metadata: { name },
  spec: { containers: [] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] },
});
const question = {
  namespace: 'shop',
  selector: 'app=db',
  pods: [pod('db-0'), pod('db-1'), pod('db-2', 'False')],
  currentReplicas: 3,
  observedReplicas: 3,
  tolerances: { up: 0.1, down: 0.1 },
  now: 0,
};
const catalog = { list: () => [{ group: 'networking.k8s.io', kind: 'Ingress', resource: 'ingresses' }] };
const ask = (spec, path, items) =>
  answerFromAdapter({ catalog, read: async (asked) => (asked === `/apis/${path}` ? { items } : null) }, spec, question);
const metric = { name: 'jobs', selector: { matchLabels: { queue: 'a' } } };
const average = { type: 'AverageValue', averageValue: '2' };
const total = { type: 'Value', value: '4' };
const EXTERNAL = 'external.metrics.k8s.io/v1beta1/namespaces/shop/jobs?labelSelector=queue%3Da';

it.for([
  [average, ['7', '2500m'], 5, { averageValue: '3167m' }],
  [average, ['6500m'], 3, { averageValue: '2167m' }],
  [average, ['0'], 0, { averageValue: '0' }],
  // Two pods are ready.
  [total, ['8'], 4, { value: '8' }],
  [total, ['4200m'], 3, { value: '4200m' }],
])('sums external metrics: %j with %j needs %i pods', async ([target, values, replicas, current]) => {
  const items = values.map((value) => ({ value }));
  expect(await ask({ type: 'External', external: { metric, target } }, EXTERNAL, items)).toMatchObject({
    replicas,
    status: { type: 'External', external: { metric, current } },
  });
});

it.for(['v1beta2', 'v1beta1'])('averages the metrics of pods, from %s', async (version) => {
  const path = `custom.metrics.k8s.io/${version}/namespaces/shop/pods/*/jobs?labelSelector=app%3Ddb&metricLabelSelector=queue%3Da`;
  const items = ['3', '4', '5'].map((value, i) => ({ value, describedObject: { name: `db-${i}` } }));
  expect(await ask({ type: 'Pods', pods: { metric, target: average } }, path, items)).toMatchObject({
    replicas: 6,
    status: { pods: { current: { averageValue: '4' } } },
  });
});

it.for([
  [{ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'web' }, 'ingresses.networking.k8s.io/web'],
  [{ apiVersion: 'v1', kind: 'Namespace', name: 'other' }, 'metrics'],
])('reads the metric of %j in its own namespace', async ([describedObject, segments]) => {
  const spec = { type: 'Object', object: { describedObject, metric: { name: 'jobs' }, target: total } };
  const path = `custom.metrics.k8s.io/v1beta2/namespaces/shop/${segments}/jobs`;
  expect(await ask(spec, path, [{ value: '12' }])).toMatchObject({ replicas: 6 });
});

it.for([[[]], [[{ value: 'many' }]], [[{}]], [[null]]])('does not scale on the response %j', async ([items]) => {
  await expect(ask({ type: 'External', external: { metric, target: average } }, EXTERNAL, items)).rejects.toMatchObject(
    {
      reason: 'FailedGetExternalMetric',
    },
  );
});
