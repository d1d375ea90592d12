import { CRON_JOBS, JOBS } from '../../client/resources.ts';
import { jobTemplate } from './job-manifests.ts';
import { anyName, NAMESPACE, named, present } from './lookup.ts';
import type { OperationDefinition } from './operation.ts';

const TARGET = { ...JOBS, namespace: NAMESPACE };
const CRONS = { ...CRON_JOBS, namespace: NAMESPACE };
const NAMES = ['job-a', 'job-b', 'job-c'];

const runJob: OperationDefinition = {
  name: 'run-job',
  title: 'runs a Job of a few pods, some of which fail, perhaps under a name that was in use before',
  weight: 9,
  draw(random, world) {
    const taken = new Set(present(world, 'batch/jobs').map(({ metadata }) => metadata.name));
    const free = NAMES.filter((name) => !taken.has(name));
    if (free.length === 0) return null;
    const indexed = random.chance(0.5);
    const spec = {
      completions: random.int(1, 5),
      parallelism: random.int(1, 3),
      completionMode: indexed ? 'Indexed' : 'NonIndexed',
      ...(indexed && random.chance(0.4) ? { backoffLimitPerIndex: 1 } : { backoffLimit: random.int(0, 3) }),
      ...(random.chance(0.3) ? { podReplacementPolicy: 'Failed' } : {}),
      ...(random.chance(0.3) ? { ttlSecondsAfterFinished: 60 } : {}),
      ...(random.chance(0.2) ? { activeDeadlineSeconds: 60 } : {}),
      template: jobTemplate(random.int(0, 40), random.chance(0.25) ? 1 : 0),
    };
    return { name: random.pick(free), spec };
  },
  async perform(world, { name, spec }) {
    await world.client.create(TARGET, { apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec });
  },
};

const suspendJob: OperationDefinition = {
  name: 'suspend-job',
  title: 'suspends a Job for a while',
  weight: 3,
  draw: (random, world) => named(anyName(random, present(world, 'batch/jobs')), { forMs: random.int(5_000, 60_000) }),
  async perform(world, { name, forMs }) {
    const suspend = (on: boolean) => world.client.patch(TARGET, name as string, 'merge', { spec: { suspend: on } });
    world.clock.setTimer(forMs as number, () => void suspend(false).catch(() => undefined));
    await suspend(true);
  },
};

const deleteJob: OperationDefinition = {
  name: 'delete-job',
  title: 'deletes a Job with one of the three cascades',
  weight: 4,
  draw: (random, world) =>
    named(anyName(random, present(world, 'batch/jobs')), {
      propagationPolicy: random.pick(['Foreground', 'Background', 'Orphan']),
    }),
  async perform(world, { name, propagationPolicy }) {
    await world.client.delete(TARGET, name as string, {
      propagationPolicy: propagationPolicy as 'Foreground' | 'Background' | 'Orphan',
    });
  },
};

const changeCronJob: OperationDefinition = {
  name: 'change-cron-job',
  title: 'has a CronJob allow, forbid or replace Jobs that overlap',
  weight: 2,
  draw: (random, world) =>
    named(anyName(random, present(world, 'batch/cronjobs')), {
      concurrencyPolicy: random.pick(['Allow', 'Forbid', 'Replace']),
    }),
  async perform(world, { name, concurrencyPolicy }) {
    await world.client.patch(CRONS, name as string, 'merge', { spec: { concurrencyPolicy } });
  },
};

/** User operations for simulated runs that have Jobs. */
export const JOB_OPERATIONS: readonly OperationDefinition[] = [runJob, suspendJob, deleteJob, changeCronJob];
