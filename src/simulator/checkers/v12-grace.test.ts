import { expect, test } from 'vitest';
import { CheckerBench, pod, webPod } from './testing.ts';
import { V12 } from './v12-grace.ts';

/** A pod that is to be down in half a minute, then in five seconds, and is after so many. */
function ended(afterMs: number, meanwhile: (bench: CheckerBench) => void = () => {}): readonly string[] {
  const b = new CheckerBench(V12);
  b.happen({ kind: 'phase', what: 'healed' });
  b.advance(60_000);
  const member = b.put(pod(0), webPod(b));
  b.started(member);
  b.change(pod(0), { metadata: { deletionTimestamp: b.time(30_000), deletionGracePeriodSeconds: 30 } });
  b.change(pod(0), { metadata: { deletionTimestamp: b.time(5_000), deletionGracePeriodSeconds: 5 } });
  meanwhile(b);
  b.advance(afterMs);
  b.exited(member);
  expect(b.evaluations).toBe(1);
  return b.violations;
}

test('a pod that is down within the shorter grace is right, and one that is not fires', () => {
  expect(ended(6_000)).toEqual([]);
  expect(ended(30_000)[0]).toContain('ended 25 s after its grace period expired');
});

test('an agent that starts again gives the grace once more, and no longer', () => {
  const restart = (b: CheckerBench): void => {
    b.call('core/nodes/n1', { verb: 'create', program: 'kubelet/n1#0' });
    b.advance(12_000);
    b.call('core/nodes/n1', { verb: 'create', program: 'kubelet/n1#1' });
  };
  expect(ended(13_000, restart)).toEqual([]);
  expect(ended(16_000, restart)[0]).toContain('ended 11 s after its grace period expired');
});
