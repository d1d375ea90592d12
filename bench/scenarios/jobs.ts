import type { Scenario } from '../scenario.ts';
import { collection, create, patch, until, workloads } from '../workloads.ts';

const JOBS = collection('batch/v1', 'jobs');
const CRON_JOBS = collection('batch/v1', 'cronjobs');
const BATCH = { nodes: 50, end: 'all done' };
const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'busybox' }] } };

const manifest = (kind: string, spec: object) => (name: string) =>
  JSON.stringify({ apiVersion: 'batch/v1', kind, metadata: { name }, spec });

const runJobs = (spec: object = {}) => [
  create(JOBS, manifest('Job', { template, ...spec })),
  until(JOBS, ({ status }) => status.completionTime !== undefined),
];

const many = (count: number): Scenario =>
  workloads({ ...BATCH, name: `jobs-${count}`, what: 'Jobs of one pod', count, timed: runJobs() });

const large = (completions: number): Scenario =>
  workloads({
    ...BATCH,
    name: `job-${completions}`,
    what: `Indexed Job of ${completions} completions, 500 at once`,
    count: 1,
    timed: runJobs({ completions, parallelism: 500, completionMode: 'Indexed' }),
  });

/** Each has missed a run while it was suspended, so nobody waits for a full minute. */
const due = (count: number): Scenario =>
  workloads({
    ...BATCH,
    name: `cronjobs-${count}`,
    what: 'CronJobs that are due at once, until each has seen its Job succeed',
    count,
    prepare: [
      create(
        CRON_JOBS,
        manifest('CronJob', { schedule: '@yearly', suspend: true, jobTemplate: { spec: { template } } }),
      ),
      patch(CRON_JOBS, { status: { lastScheduleTime: `${new Date().getFullYear() - 1}-06-01T00:00:00Z` } }, '/status'),
    ],
    timed: [
      patch(CRON_JOBS, { spec: { suspend: false } }),
      until(CRON_JOBS, ({ status }) => status.lastSuccessfulTime !== undefined),
    ],
  });

export const jobs: readonly Scenario[] = [many(200), many(5000), large(2500), large(10_000), due(100), due(1000)];
