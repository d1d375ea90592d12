import { parseSchedule } from '../../api/batch/schedule.ts';
import { wallTime } from '../../api/batch/schedule-times.ts';
import type { Clock } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Client, Target } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerOf, keyOf } from '../../client/meta.ts';
import { CRON_JOBS, JOBS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import { deleteObserved } from '../framework/delete-observed.ts';
import type { Job } from '../framework/jobs.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { BY_CONTROLLER, controllerReference, controllerUidIndex } from '../framework/owners.ts';
import { Subjects } from '../framework/subjects.ts';
import { isLeaving } from '../framework/template-pods.ts';
import { wakeOwners } from '../framework/wake-owners.ts';
import { type Decision, decide, jobName, referenceTo, SCHEDULED } from './decide.ts';
import { nextStartInMs } from './starts.ts';
import type { CronJob, CronJobStatus } from './types.ts';

const WORKERS = 16;

/** Formats a time with the zone's offset: `2026-07-01T03:00:00+02:00`. */
function zoned(at: number, zone = 'UTC'): string {
  const wall = wallTime(at, zone);
  const minutes = Math.round((wall - at) / 60_000);
  if (minutes === 0) return rfc3339(at);
  const pad = (value: number): string => String(Math.floor(value)).padStart(2, '0');
  const offset = `${minutes < 0 ? '-' : '+'}${pad(Math.abs(minutes) / 60)}:${pad(Math.abs(minutes) % 60)}`;
  return rfc3339(wall).replace('Z', offset);
}

function jobOf(cron: CronJob, at: number): object {
  const { metadata = {}, spec } = cron.spec.jobTemplate;
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: jobName(cron, at),
      namespace: cron.metadata.namespace,
      ...(metadata.labels === undefined ? {} : { labels: metadata.labels }),
      annotations: { ...metadata.annotations, [SCHEDULED]: zoned(at, cron.spec.timeZone) },
      ownerReferences: [controllerReference(cron, { apiVersion: 'batch/v1', kind: 'CronJob' })],
    },
    spec,
  };
}

/** Creates Jobs on a schedule (upstream: pkg/controller/cronjob). */
export const createCronJobController = (options: ControllerOptions): Controller =>
  new CronJobController(options).reconciler;

class CronJobController {
  readonly reconciler: Reconciler;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #crons: Subjects<CronJob>;
  readonly #jobs: Informer<Job>;
  readonly #recorder: EventRecorder;

  constructor({ client, informers, clock, events, hooks }: ControllerOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#crons = new Subjects(client, informers.informer(CRON_JOBS));
    this.#jobs = informers.informer(JOBS);
    this.#jobs.addIndex(BY_CONTROLLER, controllerUidIndex);
    this.#recorder = events.recorder({ component: 'cronjob-controller' });
    this.reconciler = new Reconciler({
      name: 'cronjob',
      clock,
      workers: WORKERS,
      informers: [this.#crons.informer, this.#jobs],
      reconcile: (key) => this.#reconcile(key),
      hooks,
    });
    const { queue } = this.reconciler;
    this.#crons.informer.on({
      add: (cron) => queue.add(keyOf(cron)),
      update: (cron, previous) => this.#changed(cron, previous),
      delete: ({ metadata }) => this.#crons.tracker.forget(metadata.uid ?? ''),
    });
    wakeOwners({ owners: this.#crons.informer, dependents: this.#jobs, queue, kind: 'CronJob', selects: () => false });
  }

  /**
   * Requeues an updated CronJob. If its schedule or time zone changed, it is queued for its next start time. Otherwise
   * it is queued at once.
   */
  #changed(cron: CronJob, previous: CronJob): void {
    const { queue } = this.reconciler;
    const { schedule, timeZone } = previous.spec;
    if (cron.spec.schedule === schedule && cron.spec.timeZone === timeZone) {
      queue.add(keyOf(cron));
      return;
    }
    try {
      const wait = nextStartInMs(cron, parseSchedule(cron.spec.schedule), this.#clock.now());
      if (wait !== null) queue.addAfter(keyOf(cron), wait);
    } catch {
      // The schedule is invalid. Queue the CronJob now, so that the reconcile pass reports the error.
      queue.add(keyOf(cron));
    }
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const cron = this.#crons.current(key);
    if (cron === undefined) return undefined;
    const { uid = '' } = cron.metadata;
    const decision = decide(cron, this.#jobs.byIndex(BY_CONTROLLER, uid), this.#clock.now());
    for (const { metadata } of decision.expired) await this.#delete(cron, metadata);
    const { status, error } = await this.#start(cron, decision);
    await this.#crons.setStatus(cron, status);
    for (const { type, reason, message } of decision.remarks) this.#recorder.event(cron, type, reason, message);
    if (error !== null) throw error;
    return decision.requeueAfterMs === null ? undefined : { requeueAfterMs: decision.requeueAfterMs };
  }

  /** Creates the Job that is due, if any, and returns the new status. On failure, returns the error and a status without the Job. */
  async #start(
    cron: CronJob,
    { start, replace, status }: Decision,
  ): Promise<{ readonly status: CronJobStatus; readonly error: unknown }> {
    if (start === null) return { status, error: null };
    let { active = [] } = status;
    try {
      for (const replaced of replace) {
        await this.#delete(cron, replaced);
        active = active.filter((job) => job.uid !== replaced.uid);
      }
      const job = await this.#create(cron, start);
      if (controllerOf(job)?.uid !== cron.metadata.uid) return { status, error: null };
      return {
        status: { ...status, active: [...active, referenceTo(job)], lastScheduleTime: rfc3339(start) },
        error: null,
      };
    } catch (error) {
      const { active: _, ...rest } = status;
      return {
        status: { ...rest, ...(active.length === 0 ? {} : { active }) },
        error: isLeaving(error) ? null : error,
      };
    }
  }

  /** Creates the Job for this scheduled time, or returns the one that an earlier pass created but failed to record. */
  async #create(cron: CronJob, at: number): Promise<Job> {
    const target = this.#target(cron);
    try {
      const job = await this.#client.create<Job>(target, jobOf(cron, at));
      this.#crons.tracker.record(cron.metadata.uid ?? '', this.#jobs, job);
      this.#recorder.event(cron, 'Normal', 'SuccessfulCreate', `Created job ${job.metadata.name}`);
      return job;
    } catch (error) {
      if (isStatus(error, 'AlreadyExists')) return this.#client.get<Job>(target, jobName(cron, at));
      if (!isLeaving(error))
        this.#recorder.event(cron, 'Warning', 'FailedCreate', `Error creating job: ${(error as Error).message}`);
      throw error;
    }
  }

  async #delete(cron: CronJob, metadata: { readonly name?: string; readonly uid?: string }): Promise<void> {
    const { name = '' } = metadata;
    const job = this.#jobs.get(cron.metadata.namespace, name);
    // Skip a terminating Job, because a second delete would override the propagation policy of the first.
    if (job?.metadata.deletionTimestamp !== undefined) return;
    try {
      if (await deleteObserved(this.#client, this.#target(cron), { metadata }, { propagationPolicy: 'Background' }))
        this.#recorder.event(cron, 'Normal', 'SuccessfulDelete', `Deleted job ${name}`);
    } catch (error) {
      this.#recorder.event(cron, 'Warning', 'FailedDelete', `Deleted job: ${(error as Error).message}`);
      throw error;
    }
    if (job !== undefined) this.#crons.tracker.recordDelete(cron.metadata.uid ?? '', this.#jobs, job);
  }

  #target({ metadata }: CronJob): Target {
    return { ...JOBS, namespace: metadata.namespace! };
  }
}
