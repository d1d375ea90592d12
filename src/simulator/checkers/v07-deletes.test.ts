import { expect, test } from 'vitest';
import { CheckerBench, pod, WEB, webPod, webSet } from './testing.ts';
import { V7 } from './v07-deletes.ts';

function bench(): CheckerBench {
  const b = new CheckerBench(V7);
  b.put(WEB, webSet());
  b.put(pod(0), webPod(b, { metadata: { uid: 'pod-1' } }));
  return b;
}
const collect = (b: CheckerBench, preconditions?: object): void =>
  b.call(pod(0), {
    verb: 'delete',
    program: 'kcm-0#0',
    part: 'garbage-collector',
    ...(preconditions === undefined ? {} : { options: { preconditions } }),
  });
const judged = (b: CheckerBench): object => ({
  uid: 'pod-1',
  resourceVersion: b.history.now(pod(0))!.metadata.resourceVersion,
});

test('what lost its owner may be collected in the state that was judged', () => {
  const b = bench();
  b.remove(WEB);
  collect(b, judged(b));
  expect([b.violations, b.evaluations]).toEqual([[], 1]);
});

test('a collector that does not say which state it judged fires', () => {
  const b = bench();
  b.remove(WEB);
  collect(b);
  collect(b, { uid: 'pod-1' });
  expect(b.violations).toHaveLength(2);
  expect(b.violations[0]).toContain('without a precondition on the evaluated version');
});

test('a collector that deletes what its owner still has fires', () => {
  const b = bench();
  collect(b, judged(b));
  expect(b.violations[0]).toContain('while its owner web exists');
});

test('a delete by name alone fires where names come again, and is a user’s right', () => {
  const b = bench();
  b.call(pod(0), { verb: 'delete', program: 'kube-scheduler#0' });
  expect(b.violations[0]).toContain('the name may have been reused');
  b.call(pod(0), { verb: 'delete', program: 'kube-scheduler#0', options: { preconditions: { uid: 'pod-1' } } });
  b.call(pod(0), { verb: 'delete', program: 'administrator' });
  expect(b.violations).toHaveLength(1);
});

test('a server that deletes what has changed since fires', () => {
  const b = bench();
  const preconditions = judged(b);
  const call = { verb: 'delete', program: 'kcm-0#0', options: { preconditions } } as const;
  b.answered(pod(0), call);
  expect(b.violations).toEqual([]);
  b.change(pod(0), { metadata: { labels: { app: 'other' } } });
  b.answered(pod(0), call, { code: 409 });
  expect(b.violations).toEqual([]);
  b.answered(pod(0), call);
  expect(b.violations[0]).toContain('had changed since');
});
