import { expect, test } from 'vitest';
import { CheckerBench, pod, webPod } from './testing.ts';
import { V9 } from './v09-endpoints.ts';

const SERVICE = 'core/services/default/web';
const SLICE = 'discovery.k8s.io/endpointslices/default/web-1';

function bench(): CheckerBench {
  const b = new CheckerBench(V9);
  b.put('core/nodes/n1', {});
  b.put(SERVICE, { spec: { clusterIP: 'None', selector: { app: 'web' } } });
  b.put(pod(0), webPod(b, { metadata: { uid: 'pod-1' } }));
  b.change(pod(0), { status: { podIP: '10.1.0.1' } });
  const targetRef = { kind: 'Pod', name: 'web-0', uid: 'pod-1' };
  b.put(SLICE, {
    metadata: { labels: { 'kubernetes.io/service-name': 'web' } },
    endpoints: [{ addresses: ['10.1.0.1'], conditions: { ready: true }, targetRef }],
  });
  b.put('core/endpoints/default/web', { subsets: [{ addresses: [{ ip: '10.1.0.1', targetRef }] }] });
  return b;
}

test('the pods that the selector finds are right', () => {
  const b = bench();
  b.settled();
  expect([b.violations, b.evaluations]).toEqual([[], 1]);
});

test('a pod that has left by its labels, or turned unready, fires in both lists', () => {
  const left = bench();
  left.change(pod(0), { metadata: { labels: { app: 'other' } } });
  left.settled();
  expect(left.violations[0]).toContain('the slice of default/web has pod-1 ready; its selector matches nothing');
  expect(left.violations[1]).toContain('the Endpoints of default/web has pod-1 ready');
  const unready = bench();
  unready.change(pod(0), { status: { conditions: [{ type: 'Ready', status: 'False' }] } });
  unready.settled();
  expect(unready.violations).toHaveLength(2);
});

test('while things change, it fires when the same is wrong for long', () => {
  const b = bench();
  const look = (): void => {
    b.advance(30_000);
    b.happen({ kind: 'operation', what: 'nothing', detail: '' });
  };
  b.happen({ kind: 'phase', what: 'healed' });
  b.change(pod(0), { metadata: { labels: { app: 'other' } } });
  for (let i = 0; i < 3; i++) look();
  expect(b.violations).toEqual([]);
  look();
  expect(b.violations[0]).toContain('for 90 s now, the slice');
});
