import { expect, test } from 'vitest';
import { CheckerBench, pod, WEB, webPod, webSet } from './testing.ts';
import { V8 } from './v08-budgets.ts';

const BUDGET = 'policy/poddisruptionbudgets/default/web';
const counts = (expectedPods: number, desiredHealthy: number, currentHealthy: number, disruptionsAllowed: number) => ({
  expectedPods,
  desiredHealthy,
  currentHealthy,
  disruptionsAllowed,
});

/** Two of the three members that the set asks for. */
function bench(limit: object): CheckerBench {
  const b = new CheckerBench(V8);
  b.put(WEB, webSet());
  b.put(pod(0), webPod(b));
  b.put(pod(1), webPod(b));
  b.put(BUDGET, { spec: { ...limit, selector: { matchLabels: { app: 'web' } } } });
  return b;
}

function violationsFor(b: CheckerBench, status: object): readonly string[] {
  b.pass('default/web', 'disruption');
  const body = { ...b.history.now(BUDGET)!, status };
  b.call(BUDGET, { verb: 'update', subresource: 'status', program: 'kcm-0', part: 'disruption', body });
  return b.violations;
}

test('a budget expects what its sets ask for, and with a plain minAvailable what there is', () => {
  expect(violationsFor(bench({ maxUnavailable: 1 }), counts(3, 2, 2, 0))).toEqual([]);
  expect(violationsFor(bench({ minAvailable: 1 }), counts(2, 1, 2, 1))).toEqual([]);
});

test('a budget that expects only the pods there are fires', () => {
  expect(violationsFor(bench({ maxUnavailable: 1 }), counts(2, 1, 2, 1))[0]).toContain(
    '2 healthy of 2, 1 desired, 1 disruptions allowed; it has 2 healthy of 3, 2 desired, 0 disruptions allowed',
  );
});

test('a status that was right once fires at rest', () => {
  const b = bench({ maxUnavailable: 1 });
  b.change(BUDGET, { status: counts(3, 2, 2, 0) });
  b.settled();
  expect(b.violations).toEqual([]);
  b.put(pod(2), webPod(b));
  b.settled();
  expect(b.violations[0]).toContain('it has 3 healthy of 3');
});
