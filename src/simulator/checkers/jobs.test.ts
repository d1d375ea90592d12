import { expect, test } from 'vitest';
import type { CheckerDefinition } from './checker.ts';
import { J1 } from './j01-counted-once.ts';
import { J2 } from './j02-pods-of-jobs.ts';
import { J3 } from './j03-one-at-a-time.ts';
import { J4 } from './j04-jobs-at-rest.ts';
import { CheckerBench } from './testing.ts';

const JOB = 'batch/jobs/default/work';
const CRON = 'batch/cronjobs/default/tick';
const pod = (i: number): string => `core/pods/default/work-${i}`;
const ownedBy = (kind: string, name: string, uid: string) => ({
  ownerReferences: [{ kind, name, uid, controller: true }],
});
const OWNED = ownedBy('Job', 'work', 'job-1');
const INDEX = 'batch.kubernetes.io/job-completion-index';
const condition = (type: string) => ({ type, status: 'True' });

function bench(checker: CheckerDefinition, spec: object = {}) {
  const b = new CheckerBench(checker);
  b.put(JOB, {
    kind: 'Job',
    metadata: { uid: 'job-1' },
    spec: { completions: 2, parallelism: 2, ...spec },
    status: {},
  });
  return b;
}
const put = (b: CheckerBench, i: number, phase: string, metadata: object = {}) =>
  b.put(pod(i), { kind: 'Pod', metadata: { ...OWNED, ...metadata }, spec: {}, status: { phase } });

test('each pod is noted as it ended, and counted once', () => {
  const b = bench(J1);
  put(b, 0, 'Succeeded', { uid: 'a' });
  put(b, 1, 'Failed', { uid: 'b' });
  put(b, 2, 'Running', { uid: 'c' });
  const violationsFor = (status: object): string[] => {
    const before = b.violations.length;
    b.change(JOB, { status });
    return b.violations.slice(before);
  };
  expect(violationsFor({ uncountedTerminatedPods: { succeeded: ['a'], failed: ['b'] } })).toEqual([]);
  expect(violationsFor({ succeeded: 1, uncountedTerminatedPods: { failed: ['b'] } })).toEqual([]);
  // Counted again although there is another failure that could be meant.
  put(b, 2, 'Failed', { uid: 'c' });
  expect(violationsFor({ succeeded: 1, failed: 1, uncountedTerminatedPods: { failed: ['b'] } })).toEqual([
    expect.stringContaining('counts 2 pods that failed, there were 1'),
  ]);
  expect(violationsFor({ failed: 0, uncountedTerminatedPods: {} })).toEqual([
    expect.stringContaining('counts 0 pods that failed, there were 1'),
  ]);
  expect(violationsFor({ succeeded: 1, failed: 1, uncountedTerminatedPods: { succeeded: ['c'] } })).toEqual([
    expect.stringContaining('wrongly records that pod c succeeded'),
  ]);
});

test('two successes of one index are one', () => {
  const b = bench(J1, { completionMode: 'Indexed' });
  for (const i of [0, 1]) put(b, i, 'Succeeded', { annotations: { [INDEX]: '0' } });
  b.change(JOB, { status: { succeeded: 1, completedIndexes: '0' } });
  expect(b.violations).toEqual([]);
  b.change(JOB, { status: { succeeded: 2, completedIndexes: '0,1' } });
  expect(b.violations[0]).toContain('counts 2 successes, there were 1');
});

test('a Job gets pods while it has use for them', () => {
  const b = bench(J2);
  const make = (i: number): void => {
    const body = { metadata: { ...OWNED, annotations: { [INDEX]: String(i) } } };
    b.call(pod(i), { verb: 'create', part: 'job', body });
  };
  b.pass('default/work', 'job');
  make(0);
  make(1);
  expect(b.violations).toEqual([]);
  make(1);
  expect(b.violations).toHaveLength(2);
  expect(b.violations[0]).toContain('got a new pod with 2 already active, with parallelism 2');
  expect(b.violations[1]).toContain('a second pod for index 1');
  b.change(JOB, { status: { conditions: [condition('FailureTarget')] } });
  b.pass('default/work', 'job');
  make(3);
  expect(b.violations[2]).toContain('whose outcome is already decided');
  b.change(JOB, { spec: { suspend: true }, status: { conditions: [] } });
  b.pass('default/work', 'job');
  make(4);
  expect(b.violations[3]).toContain('which is suspended');
});

test('a CronJob that forbids it starts no Job beside another', () => {
  const b = new CheckerBench(J3);
  b.put(CRON, { metadata: { uid: 'cron-1' }, spec: { concurrencyPolicy: 'Forbid' } });
  const metadata = ownedBy('CronJob', 'tick', 'cron-1');
  const start = (): void => {
    b.pass('default/tick', 'cronjob');
    b.call('batch/jobs/default/tick-2', { verb: 'create', part: 'cronjob', body: { metadata } });
  };
  b.put('batch/jobs/default/tick-1', { metadata, spec: {}, status: { conditions: [condition('Complete')] } });
  start();
  expect([b.violations, b.evaluations]).toEqual([[], 1]);
  b.change('batch/jobs/default/tick-1', { status: { conditions: [] } });
  start();
  expect(b.violations[0]).toContain('concurrently with');
});

test('at rest a Job is over, or works on', () => {
  const b = bench(J4);
  put(b, 0, 'Running');
  b.change(JOB, { status: { active: 1 } });
  b.settled();
  expect(b.violations).toEqual([]);
  put(b, 0, 'Succeeded', { finalizers: ['batch.kubernetes.io/job-tracking'] });
  b.settled();
  expect(b.violations).toHaveLength(3);
  expect(b.violations[0]).toContain('still not counted');
  expect(b.violations[1]).toContain('it has no running pods');
  expect(b.violations[2]).toContain('reports that 1 pods are active, there are 0');
});
