import type { Clock } from '../../base/clock.ts';
import { fnv32a } from '../../base/hash.ts';
import { deepEqual } from '../../base/json.ts';
import type { MetricsText } from '../../base/prometheus.ts';
import type { Client } from '../../client/client.ts';
import type { EventRecorder, EventRecorders } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf, splitKey } from '../../client/meta.ts';
import { JOBS, PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import {
  BACKUP_SCHEDULES,
  type BackupSchedule,
  covers,
  RUN_NOW_ANNOTATION,
  SCHEDULE_LABEL,
  subjectOf,
  TASKS,
  type Task,
} from '../base/backup-schedule.ts';
import { DATA_POLICIES, type DataPolicy, setsOf } from '../base/data-policy.ts';
import { nullIfMissing } from '../base/reads.ts';
import { reconcileQueue } from '../base/reconcile-queue.ts';
import { lastingUid } from '../base/set-identity.ts';
import { PROMOTED_ANNOTATION } from '../base/standby.ts';
import { waitsForBackup } from '../policy/backup-gate.ts';
import { decideSchedule, type JobState } from './decide.ts';
import { type Dependencies, isNewerThanBackup } from './dependencies.ts';
import { isHeld } from './held.ts';
import { jobFor } from './job.ts';
import { createJob, jobStateOf } from './job-state.ts';
import { writeScheduleMetrics } from './metrics.ts';
import { hasOlderSibling, hasScopeChanged } from './scope.ts';
import { readSubject } from './subject.ts';

export interface BackupSchedulesOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly informers: InformerFactory;
  readonly events: EventRecorders;
  /** An image with the `perdure` command. If unset, each schedule must name its own image. */
  readonly jobImage?: string | undefined;
  /** Where the Jobs download the Perdure package from. Present only if `jobImage` contains Node.js but not Perdure. */
  readonly jobPackage?: string | undefined;
  /** Default: all namespaces. Call `resync` when the answers change. */
  readonly serves?: (namespace: string) => boolean;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/**
 * The BackupSchedule controller. It stores each run in the status before creating the run's Job, and derives the Job's
 * name from the stored run. So no run is lost or repeated if the controller restarts, or if two instances are running.
 */
export class BackupSchedules {
  readonly #options: BackupSchedulesOptions;
  readonly #schedules: Informer<BackupSchedule>;
  readonly #policies: Informer<DataPolicy>;
  readonly #sets: Informer<KubeObject>;
  readonly #recorder: EventRecorder;
  readonly #queue: WorkQueue;
  #stopped = false;

  constructor(options: BackupSchedulesOptions) {
    const { clock, informers, events } = options;
    this.#options = options;
    this.#schedules = informers.informer<BackupSchedule>(BACKUP_SCHEDULES);
    this.#policies = informers.informer<DataPolicy>(DATA_POLICIES);
    this.#sets = informers.informer(STATEFUL_SETS);
    this.#recorder = events.recorder({ component: 'backup-schedule' });
    this.#queue = reconcileQueue({
      clock,
      workers: 4,
      maxDelayMs: 30_000,
      reconcile: (key) => this.#reconcile(key),
      onError: (key, error) => void (this.#stopped || options.onError?.(key, error)),
    });
  }

  async start(): Promise<void> {
    await Promise.all([this.#schedules, this.#policies, this.#sets].map((informer) => informer.start()));
    const add = (schedule: BackupSchedule): void => this.#queue.add(keyOf(schedule));
    const request = ({ metadata }: BackupSchedule): string =>
      `${metadata.uid} ${metadata.generation} ${metadata.deletionTimestamp} ${metadata.annotations?.[RUN_NOW_ANNOTATION]}`;
    this.#schedules.on({
      add,
      update: (schedule, before) => void (request(schedule) !== request(before) && add(schedule)),
    });
    const onPolicy = (policy: DataPolicy): void => {
      if (!waitsForBackup(policy)) return;
      for (const each of this.#schedules.list()) if (each.metadata.namespace === policy.metadata.namespace) add(each);
    };
    this.#policies.on({ add: onPolicy, update: onPolicy });
    const onSet = (set: KubeObject): void => {
      for (const each of this.#schedules.list())
        if (each.metadata.namespace === set.metadata.namespace && covers(each, set)) add(each);
    };
    // A new StatefulSet has its claims once it has pods.
    const hasPods = ({ status }: KubeObject): boolean => status?.replicas > 0;
    this.#sets.on({
      add: onSet,
      delete: onSet,
      update: (set, before) => void (hasPods(set) && !hasPods(before) && onSet(set)),
    });
    this.#queue.start();
  }

  resync(): void {
    for (const schedule of this.#schedules.list()) this.#queue.add(keyOf(schedule));
  }

  writeMetrics(text: MetricsText): void {
    if (!this.#stopped) writeScheduleMetrics(text, this.#schedules.list());
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.stop();
  }

  #heldRollout(schedule: BackupSchedule): string | undefined {
    const { namespace } = schedule.metadata;
    const isCovered = (name: string): boolean => {
      const set = this.#sets.get(namespace, name);
      return set !== undefined && covers(schedule, set);
    };
    const held = this.#policies
      .list()
      .filter((policy) => policy.metadata.namespace === namespace && waitsForBackup(policy));
    return held.find((policy) => setsOf(policy).some(isCovered))?.status?.revision;
  }

  async #dataClaimOf(schedule: BackupSchedule): Promise<Dependencies['dataClaim']> {
    const { namespace = '' } = schedule.metadata;
    const set = this.#sets.list().find((each) => each.metadata.namespace === namespace && covers(schedule, each));
    const template = set?.spec.volumeClaimTemplates?.[0];
    if (set === undefined || template === undefined || !isNewerThanBackup(set, schedule.status)) return undefined;
    const name = `${template.metadata.name}-${set.metadata.name}-${set.spec.ordinals?.start ?? 0}`;
    const claim = this.#options.client.get<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name);
    return claim.catch((error: unknown) => (isStatus(error, 'NotFound') ? undefined : ('unreadable' as const)));
  }

  /** Whether the database leads in another cluster, or has just taken over from one. */
  async #roleOf(schedule: BackupSchedule): Promise<{ readonly isHeld?: boolean; readonly isPromoted?: boolean }> {
    const { namespace = '' } = schedule.metadata;
    const { kind, name } = subjectOf(schedule);
    const set = kind === 'sts' ? this.#sets.get(namespace, name) : undefined;
    if (set === undefined) return {};
    const isPromoted = set.metadata.annotations?.[PROMOTED_ANNOTATION] === lastingUid(set);
    return { isPromoted, isHeld: await isHeld(this.#options.client, set) };
  }

  async #dependenciesOf(schedule: BackupSchedule): Promise<Dependencies> {
    const { namespace = '' } = schedule.metadata;
    const { storeClaim } = schedule.spec;
    const { kind, name } = subjectOf(schedule);
    const isSetMissing = kind === 'sts' && this.#sets.get(namespace, name) === undefined;
    if (storeClaim === undefined) return { isSetMissing };
    try {
      return {
        isSetMissing,
        claim: await this.#options.client.get<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, storeClaim),
      };
    } catch (error) {
      if (isStatus(error, 'NotFound')) return { isSetMissing, claim: 'missing' };
      return { isSetMissing, claim: 'unreadable' };
    }
  }

  /** Returns the state of an active run's Job. Creates the Job if it has never existed. */
  async #jobOf(schedule: BackupSchedule, task: Task): Promise<JobState | undefined> {
    const { client, jobImage, jobPackage } = this.#options;
    const { namespace = '' } = schedule.metadata;
    const run = schedule.status?.tasks?.[task]?.active;
    if (run === undefined) return undefined;
    const state = await jobStateOf(client, namespace, run.job);
    if (state.is !== 'missing' || run.created) return state;
    // If the user has changed the target or store, create no Job until the status records that change. Otherwise, if
    // the user quickly reverted the change, the Job's result would be credited to the original target and store.
    if (hasScopeChanged(schedule)) return state;
    return createJob(client, schedule, schedule.spec.image ?? jobImage, async (image) => {
      const subject = await readSubject(client, schedule, this.#sets.list());
      const loaded = schedule.spec.image === undefined ? jobPackage : undefined;
      return jobFor(schedule, task, run, image, subject, loaded, hasOlderSibling(schedule, this.#schedules.list()));
    });
  }

  /** Deletes old Jobs, but keeps the latest Job of each task for its log. */
  async #deleteOldJobs({ metadata, status }: BackupSchedule): Promise<void> {
    const { client } = this.#options;
    const jobs = { ...JOBS, namespace: metadata.namespace ?? '' };
    const kept = Object.values(status?.tasks ?? {}).flatMap(({ active, lastJob }) => [active?.job, lastJob]);
    for (const job of (await client.list<KubeObject>(jobs, { labelSelector: `${SCHEDULE_LABEL}=${metadata.uid}` }))
      .items)
      if (!kept.includes(job.metadata.name) && !job.status?.active && job.status?.conditions?.length)
        await client.delete(jobs, job.metadata.name ?? '', { propagationPolicy: 'Background' });
  }

  /** Returns the delay until the next reconciliation. */
  async #reconcile(key: string): Promise<number | undefined> {
    const { client, clock, onError } = this.#options;
    const { namespace, name } = splitKey(key);
    const target = { ...BACKUP_SCHEDULES, namespace };
    const schedule = await client.get<BackupSchedule>(target, name).catch((error: unknown) => {
      if (!isStatus(error, 'NotFound')) throw error;
    });
    if (schedule === undefined) return undefined;
    const jobs: { [T in Task]?: JobState } = {};
    const isUnserved = this.#options.serves?.(namespace ?? '') === false;
    for (const task of isUnserved || schedule.metadata.deletionTimestamp ? [] : TASKS) {
      // No failure may keep the conditions from expiring.
      const state = await this.#jobOf(schedule, task).catch(
        ({ message }: Error): JobState => ({
          is: 'unknown',
          holdUp: { kind: 'NotRunning', why: `the operator cannot create or read it: ${message}` },
        }),
      );
      if (state !== undefined) jobs[task] = state;
    }
    const { status, events, abandoned, requeueMs } = decideSchedule({
      schedule,
      jobs,
      isUnserved,
      spread: (fnv32a(schedule.metadata.uid ?? '') % 1000) / 1000,
      ...(await this.#dependenciesOf(schedule)),
      ...(await this.#roleOf(schedule)),
      dataClaim: await this.#dataClaimOf(schedule),
      heldRollout: this.#heldRollout(schedule),
      now: clock.now(),
    });
    if (deepEqual(status, schedule.status)) return requeueMs;
    const stored = await client.update<BackupSchedule>(target, { ...schedule, status }, 'status');
    for (const { type, reason, message } of events) this.#recorder.event(stored, type, reason, message);
    for (const job of [
      ...abandoned,
      ...Object.values(jobs).flatMap((each) => ('heldOpen' in each ? each.heldOpen : [])),
    ])
      await client.delete({ ...JOBS, namespace }, job, { propagationPolicy: 'Background' }).catch(nullIfMissing);
    if (Object.values(jobs).some(({ is }) => is === 'succeeded' || is === 'failed'))
      await this.#deleteOldJobs(stored).catch((error: unknown) => onError?.(key, error));
    return Object.values(status.tasks ?? {}).some(({ active }) => active && !active.created && !active.holdUp)
      ? 1
      : requeueMs;
  }
}
