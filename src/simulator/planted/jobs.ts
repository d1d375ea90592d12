import type { PlantedBug } from './bug.ts';

const ACCOUNT = 'src/controllers/job/account.ts';
const PLAN = 'src/controllers/job/plan.ts';

/** Deliberate bugs in the Job and CronJob controllers, which the simulator must detect. */
export const JOB_BUGS: readonly PlantedBug[] = [
  {
    id: 'job-parallelism-ignored',
    title: 'a Job starts all its remaining pods at once',
    file: PLAN,
    search: 'return Math.max(0, Math.min(parallelism, completions - succeeded));',
    replace: 'return Math.max(0, completions - succeeded);',
    breaks: 'J2',
    note: 'needs a Job with more completions than parallelism',
  },
  {
    id: 'job-suspended-works',
    title: 'a suspended Job ends its pods and makes new ones',
    file: PLAN,
    search: 'const wanted = job.spec.suspend === true ? 0 : wantedOf(survey);',
    replace: 'const wanted = wantedOf(survey);',
    breaks: 'J2',
    note: 'needs a Job that is suspended while it runs',
  },
  {
    id: 'job-pod-counted-again',
    title: 'a pod is counted again while the cache still shows its finalizer',
    file: 'src/controllers/job/released.ts',
    search: "if (!this.#uids.has(pod.metadata.uid ?? '')) return pod;",
    replace: 'return pod;',
    breaks: 'J1',
    note: 'needs a pod that is deleted as it ends, and watch events that are late',
  },
  {
    id: 'job-pod-counted-early',
    title: 'a pod counts as released although the server refused to remove its finalizer',
    file: 'src/controllers/job/controller.ts',
    search:
      '// After any other error, including a conflict, the pod still has its finalizer and must not be counted yet.',
    replace: "if (isStatus(error, 'Conflict')) return this.#released.add(pod);",
    breaks: 'J1',
    note: 'needs a conflict, and another controller manager that takes over',
  },
  {
    id: 'job-end-before-start',
    title: 'clock skew can make a Job complete before its start time',
    file: ACCOUNT,
    search: 'Math.max(now, parseTime(status.startTime))',
    replace: 'now',
    breaks: 'J4',
    note: 'needs a clock that was ahead when the Job began',
  },
  {
    id: 'job-orphans-held',
    title: 'pods whose Job is gone wait to be counted by it',
    file: 'src/controllers/job/orphans.ts',
    search: 'if (owner === undefined) return true;',
    replace: 'if (owner === undefined) return false;',
    breaks: 'J4',
    note: 'needs a Job that is deleted with orphaning while it runs',
  },
  {
    id: 'cron-job-overlaps',
    title: 'a CronJob that forbids it starts a Job beside another',
    file: 'src/controllers/cronjob/decide.ts',
    search: "if (concurrencyPolicy === 'Forbid' && active.length > 0) {",
    replace: "if (concurrencyPolicy === 'Forbid' && active.length > 1) {",
    breaks: 'J3',
    note: 'needs a Job that takes longer than the schedule waits',
  },
  {
    id: 'cron-job-forgets',
    title: 'a CronJob ignores Jobs that it created but failed to record',
    file: 'src/controllers/cronjob/decide.ts',
    search: 'const known = [...left, ...forgotten.map(referenceTo)];',
    replace: 'const known = left;',
    breaks: 'J3',
    note: 'needs a controller that ends between a Job and its note',
  },
  {
    id: 'job-index-runs-twice',
    title: 'an index that has a running pod gets another',
    file: PLAN,
    search: 'const taken = union(indexes.succeeded, intervalsOf(running.map(indexOf).filter((index) => index >= 0)));',
    replace: 'const taken = union(indexes.succeeded, intervalsOf(running.slice(0, 0).map(indexOf)));',
    breaks: 'J2',
    note: 'needs an indexed Job that is not through at once',
  },
];
