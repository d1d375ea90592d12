import { deepEqual } from '../../../base/json.ts';
import type { MetricsText } from '../../../base/prometheus.ts';
import type { EventRecorder } from '../../../client/events.ts';
import type { Informer } from '../../../client/informer.ts';
import { keyOf, splitKey } from '../../../client/meta.ts';
import { JOBS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { WorkQueue } from '../../../client/work-queue.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { readRecord } from '../../backup/standby/record.ts';
import { SCHEDULE_LABEL } from '../../base/backup-schedule.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { reconcileQueue } from '../../base/reconcile-queue.ts';
import { STANDBYS, type Standby, type StandbyStatus } from '../../base/standby.ts';
import type { BackupSchedulesOptions } from '../controller.ts';
import type { JobState } from '../decide.ts';
import { isHeld } from '../held.ts';
import { commonOptions, storeJob } from '../job.ts';
import { createJob, jobStateOf } from '../job-state.ts';
import { decideStandby } from './decide.ts';
import { writeStandbyMetrics } from './metrics.ts';

const currentIn = (status: StandbyStatus | undefined) => status?.conditions?.find(({ type }) => type === 'Current');

/** The Standby controller. Like that of schedules, it stores each run in the status before it creates the run's Job. */
export class Standbys {
  readonly #options: BackupSchedulesOptions;
  readonly #standbys: Informer<Standby>;
  readonly #sets: Informer<KubeObject>;
  readonly #recorder: EventRecorder;
  readonly #queue: WorkQueue;
  #stopped = false;

  constructor(options: BackupSchedulesOptions) {
    const { clock, informers, events } = options;
    this.#options = options;
    this.#standbys = informers.informer<Standby>(STANDBYS);
    this.#sets = informers.informer(STATEFUL_SETS);
    this.#recorder = events.recorder({ component: 'standby' });
    this.#queue = reconcileQueue({
      clock,
      workers: 2,
      maxDelayMs: 30_000,
      reconcile: (key) => this.#reconcile(key),
      onError: (key, error) => void (this.#stopped || options.onError?.(key, error)),
    });
  }

  async start(): Promise<void> {
    await Promise.all([this.#standbys.start(), this.#sets.start()]);
    const add = (standby: Standby): void => this.#queue.add(keyOf(standby));
    this.#standbys.on({
      add,
      update: (standby, before) => void (standby.metadata.generation !== before.metadata.generation && add(standby)),
    });
    this.#queue.start();
  }

  resync(): void {
    for (const standby of this.#standbys.list()) this.#queue.add(keyOf(standby));
  }

  writeMetrics(text: MetricsText): void {
    if (!this.#stopped) writeStandbyMetrics(text, this.#standbys.list());
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.stop();
  }

  /** The state of the run's Job, which is created if it is missing. A run can be repeated. */
  async #jobOf(standby: Standby): Promise<JobState | undefined> {
    const { client, jobImage, jobPackage } = this.#options;
    const { metadata, spec, status: { run } = {} } = standby;
    const { namespace = '', name = '' } = metadata;
    if (run === undefined || run.endedAt !== undefined) return undefined;
    const state = await jobStateOf(client, namespace, run.job);
    if (state.is !== 'missing') return state;
    return createJob(client, standby, spec.image ?? jobImage, (image) => {
      const options = [...commonOptions(standby, image), `--namespace=${namespace}`, '--follow'];
      const command = ['perdure', 'restore', ...options, '--', `${spec.store.replace(/\/+$/, '')}/${name}`];
      const packageReference = spec.image === undefined ? jobPackage : undefined;
      return storeJob(standby, { name: run.job, task: 'follow', command, image, packageReference });
    });
  }

  /** Only the latest Job stays, for its log. One that was replaced, or that a sidecar holds open, goes too. */
  async #deleteOldJobs({ metadata, status }: Standby): Promise<void> {
    const { client } = this.#options;
    const jobs = { ...JOBS, namespace: metadata.namespace ?? '' };
    const { items } = await client.list<KubeObject>(jobs, { labelSelector: `${SCHEDULE_LABEL}=${metadata.uid}` });
    for (const {
      metadata: { name = '' },
      status: state,
    } of items)
      if (name !== status?.run?.job || (status.run.endedAt !== undefined && state?.active))
        await client.delete(jobs, name, { propagationPolicy: 'Background' }).catch(nullIfMissing);
  }

  /** Returns the delay until the next reconciliation. */
  async #reconcile(key: string): Promise<number | undefined> {
    const { client, clock, serves } = this.#options;
    const { namespace = '', name } = splitKey(key);
    const target = { ...STANDBYS, namespace };
    const standby = await client.get<Standby>(target, name).catch(nullIfMissing);
    if (standby === null) return undefined;
    const isUnserved = serves?.(namespace) === false;
    // No failure may keep the condition from expiring. Without its record, a standby has no known data.
    const job = isUnserved
      ? undefined
      : await this.#jobOf(standby).catch(
          ({ message: why }: Error): JobState => ({ is: 'unknown', holdUp: { kind: 'NotRunning', why } }),
        );
    const record = isUnserved ? undefined : await readRecord({ client }, standby).catch(() => undefined);
    const set = this.#sets.get(namespace, record?.workload ?? name);
    const snapshot = { standby, job, record, isUnserved, isHeld: await isHeld(client, set) };
    const { status, requeueMs } = decideStandby({ ...snapshot, now: clock.now() });
    if (deepEqual(status, standby.status)) return requeueMs;
    const stored = await client.update<Standby>(target, { ...standby, status }, 'status');
    const before = currentIn(standby.status);
    const after = currentIn(status)!;
    if (before?.reason !== after.reason)
      this.#recorder.event(stored, after.status === 'False' ? 'Warning' : 'Normal', after.reason, after.message);
    const hasEnded =
      standby.status?.run?.endedAt === undefined &&
      (status.run?.endedAt !== undefined || status.run?.job !== standby.status?.run?.job);
    if (hasEnded && !isUnserved) await this.#deleteOldJobs(stored);
    return requeueMs;
  }
}
