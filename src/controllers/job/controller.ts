import { isFinished, isReady, isTerminating } from '../../api/shared/pod-state.ts';
import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Client } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerOf, keyOf } from '../../client/meta.ts';
import { JOBS, PODS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import { endOfJob, isManagedElsewhere, isTracked, type Job, type JobStatus, TRACKING } from '../framework/jobs.ts';
import type { Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { decideClaims, Ownership } from '../framework/ownership.ts';
import { selects } from '../framework/selector.ts';
import { slowStart } from '../framework/slow-start.ts';
import { Subjects } from '../framework/subjects.ts';
import { isLeaving, TemplatePods } from '../framework/template-pods.ts';
import { wakeOwners } from '../framework/wake-owners.ts';
import { account, counted, ended, type Tally, withSuspension } from './account.ts';
import { type Backoff, NO_BACKOFF, nextBackoff } from './backoff.ts';
import { type Plan, planPods } from './plan.ts';
import { Released } from './released.ts';
import { type Survey, survey } from './survey.ts';
import { podMaker } from './template.ts';
import { completion, deadlineInMs, type Verdict, verdictOf } from './verdict.ts';

/**
 * Number of Jobs reconciled concurrently. A high number improves throughput, because the store batches concurrent
 * writes into one commit.
 */
const WORKERS = 64;
const MAX_DELAY_MS = 60_000;
/**
 * Once a Job has this many pods left to process, its pod events are batched for up to one second (upstream's delay).
 * Otherwise each event would trigger a pass that scans all of these pods.
 */
const MANY_PODS = 20;
const LONGEST_WAIT_MS = 1000;
/** Index of the pods that a Job must still process. Avoids scanning all pods of a large Job on every pod event. */
const OPEN = 'job-open-pods';
const CONTROLLER_UID = 'batch.kubernetes.io/controller-uid';

/**
 * Indexes a pod by its Job's UID. A pod leaves the index once it has finished and lost its tracking finalizer.
 *
 * The exception is a pod whose controller-uid label differs from the Job's UID. That pod may no longer match the Job's
 * selector, so it stays in the index for the controller to remove its owner reference.
 */
function openPodIndex(pod: Pod): readonly string[] {
  const owner = controllerOf(pod);
  if (owner?.kind !== 'Job') return [];
  const over = isFinished(pod) && !isTracked(pod) && pod.metadata.labels?.[CONTROLLER_UID] === owner.uid;
  return over ? [] : [owner.uid];
}

interface Outcome extends Tally {
  readonly error: unknown;
}

/** Runs pods to completion (upstream: pkg/controller/job). */
export const createJobController = (options: ControllerOptions): Controller => new JobController(options).reconciler;

class JobController {
  readonly reconciler: Reconciler;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #jobs: Subjects<Job>;
  readonly #pods: Informer<Pod>;
  readonly #released: Released;
  readonly #ownership: Ownership<Pod>;
  readonly #writer: TemplatePods;
  readonly #recorder: EventRecorder;
  readonly #backoffs = new Map<string, Backoff>();
  /** UIDs of Jobs that this process has already reconciled. */
  readonly #reconciled = new Set<string>();
  /** For each Job with a deferred status write, the time at which `status.ready` became out of date. */
  readonly #readyStaleSince = new Map<string, number>();

  constructor({ client, informers, clock, events, hooks }: ControllerOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#jobs = new Subjects(client, informers.informer(JOBS));
    this.#pods = informers.informer(PODS);
    this.#released = new Released(this.#pods);
    this.#pods.addIndex(OPEN, openPodIndex as never);
    const { tracker } = this.#jobs;
    const owner = { apiVersion: 'batch/v1', kind: 'Job', resource: JOBS };
    this.#ownership = new Ownership({ client, tracker, informer: this.#pods, owner, finalizer: TRACKING });
    this.#recorder = events.recorder({ component: 'job-controller' });
    this.#writer = new TemplatePods({ client, tracker, pods: this.#pods, recorder: this.#recorder });
    this.reconciler = new Reconciler({
      name: 'job',
      clock,
      workers: WORKERS,
      informers: [this.#jobs.informer, this.#pods],
      reconcile: (key) => this.#reconcile(key),
      hooks,
      maxDelayMs: MAX_DELAY_MS,
    });
    this.#wake();
  }

  #wake(): void {
    const { queue } = this.reconciler;
    const wake = (key: string): void => {
      const open = this.#pods.countByIndex(OPEN, this.#jobs.informer.byKey(key)?.metadata.uid ?? '');
      if (open < MANY_PODS) queue.add(key);
      else queue.addAfter(key, Math.min(LONGEST_WAIT_MS, open));
    };
    this.#jobs.informer.on({
      add: (job) => queue.add(keyOf(job)),
      update: (job, { metadata }) => {
        if (job.metadata.generation === metadata.generation) wake(keyOf(job));
        else queue.add(keyOf(job));
      },
      delete: (job) => this.#forget(job),
    });
    wakeOwners({
      owners: this.#jobs.informer,
      dependents: this.#pods,
      queue: { add: wake, addAfter: (key, delay) => queue.addAfter(key, delay) },
      kind: 'Job',
      selects: ({ spec }, { metadata }) => selects(spec.selector, metadata.labels),
    });
  }

  #forget({ metadata: { uid = '' } }: Job): void {
    this.#jobs.tracker.forget(uid);
    this.#backoffs.delete(uid);
    this.#readyStaleSince.delete(uid);
    this.#reconciled.delete(uid);
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const job = this.#jobs.current(key);
    if (job === undefined || isManagedElsewhere(job)) return undefined;
    const { uid = '' } = job.metadata;
    if (endOfJob(job) !== undefined) {
      this.#forget(job);
      return undefined;
    }
    const known = survey(job, await this.#podsOf(job));
    const backoff = nextBackoff(this.#backoffs.get(uid) ?? NO_BACKOFF, known.newlySucceeded, known.newlyFailed);
    return this.#advance(known, backoff);
  }

  async #podsOf(job: Job): Promise<readonly Pod[]> {
    const { uid = '' } = job.metadata;
    const open = this.#ownership.candidates(job, OPEN);
    if (!this.#reconciled.has(uid)) await this.#firstSync(job, open);
    const candidates = open.map((pod) => this.#released.current(pod));
    const claims = decideClaims(job, candidates, ({ metadata }) => selects(job.spec.selector, metadata.labels));
    const pods = await this.#ownership.claim(job, claims, this.#ownership.liveCheck(job));
    return pods.filter((pod) => controllerOf(pod)?.uid === uid);
  }

  /**
   * Rereads a Job's terminated pods from the API server, and notes which have lost their tracking finalizer.
   *
   * After a controller restart, the cache can be arbitrarily stale. It may still show the finalizer on a pod that the
   * previous instance has counted. Without the reread, that pod would be counted twice.
   */
  async #firstSync(job: Job, open: readonly Pod[]): Promise<void> {
    const possiblyStale = open.filter((pod) => isTracked(pod) && (isFinished(pod) || isTerminating(pod)));
    if (job.status?.startTime !== undefined) {
      await Promise.all(
        possiblyStale.map(async (pod) => {
          const { namespace, name = '', uid } = pod.metadata;
          try {
            const live = await this.#client.get<Pod>({ ...PODS, namespace: namespace! }, name);
            if (live.metadata.uid === uid && isTracked(live)) return;
          } catch (error) {
            if (!isStatus(error, 'NotFound')) throw error;
          }
          this.#released.add(pod);
        }),
      );
    }
    this.#reconciled.add(job.metadata.uid ?? '');
  }

  async #advance(known: Survey, backoff: Backoff): Promise<ReconcileResult | undefined> {
    const { job } = known;
    const now = this.#clock.now();
    let verdict = verdictOf(known, now);
    let plan: Plan | null = null;
    let outcome: Outcome;
    if (verdict !== null) {
      outcome = await this.#remove(known, known.active, false);
      // A pod that could not be deleted may still succeed, so do not decide the Job's outcome until the pod is gone.
      if (outcome.active > 0) verdict = null;
    } else {
      if (job.metadata.deletionTimestamp === undefined) plan = planPods(known, backoff, now);
      outcome = await this.#execute(known, plan);
      verdict = completion(known, outcome.active);
    }
    const { error, ...tally } = outcome;
    const status = this.#opening(job, plan !== null && verdict === null, now);
    const statusWaitMs = await this.#settle(known, status, verdict, tally, backoff);
    if (error !== null) throw error;
    const waits = [plan?.waitMs ?? null, deadlineInMs({ ...job, status }, now), statusWaitMs].filter(
      (wait) => wait !== null,
    );
    return waits.length === 0 || verdict !== null ? undefined : { requeueAfterMs: Math.max(1, Math.min(...waits)) };
  }

  /** The initial status for a pass, with startTime and suspension applied. */
  #opening(job: Job, managed: boolean, now: number): JobStatus {
    const suspended = job.spec.suspend === true;
    const before = job.status ?? {};
    const started = before.startTime === undefined && !suspended ? { ...before, startTime: rfc3339(now) } : before;
    return managed ? withSuspension(started, suspended, now) : started;
  }

  async #execute(known: Survey, plan: Plan | null): Promise<Outcome> {
    if (plan === null || plan.create.length === 0) return this.#remove(known, plan?.remove ?? [], true);
    const { job, indexes } = known;
    const make = podMaker(job);
    const next = plan.create.values();
    const { succeeded, error } = await slowStart(plan.create.length, async () => {
      const index = next.next().value ?? null;
      const replaced = index === null ? undefined : indexes?.replaced.get(index);
      await this.#writer.create(job, make(index, replaced)).catch((failure: unknown) => {
        if (!isLeaving(failure)) throw failure;
      });
    });
    return { ...tallyOf(known), active: known.active.length + succeeded, error };
  }

  /**
   * Deletes pods. If `uncounted` is true, each pod's tracking finalizer is removed first, so that the Job does not
   * count the pod as failed.
   */
  async #remove(known: Survey, pods: readonly Pod[], uncounted: boolean): Promise<Outcome> {
    const { job } = known;
    const outcomes = await Promise.allSettled(
      pods.map(async (pod) => {
        if (uncounted) await this.#release(job, pod);
        await this.#writer.delete(job, pod);
      }),
    );
    const gone = pods.filter((_, i) => outcomes[i]!.status === 'fulfilled');
    const before = tallyOf(known);
    return {
      active: before.active - gone.length,
      ready: before.ready - gone.filter(isReady).length,
      terminating: before.terminating + gone.length,
      error: outcomes.find((outcome) => outcome.status === 'rejected')?.reason ?? null,
    };
  }

  /**
   * Returns how long a status write may be delayed. A write is delayed only if `status.ready` is its sole change.
   * Short-lived pods often finish during the delay, which makes the write unnecessary.
   */
  #mayWaitMs({ metadata: { uid = '' }, status: before }: Job, status: JobStatus, now: number): number {
    const { ready } = status;
    if (ready === before?.ready || !deepEqual({ ...before, ready }, status)) {
      this.#readyStaleSince.delete(uid);
      return 0;
    }
    const since = this.#readyStaleSince.get(uid) ?? now;
    this.#readyStaleSince.set(uid, since);
    return since + LONGEST_WAIT_MS - now;
  }

  /**
   * Counts terminated pods in three steps: list them in status.uncountedTerminatedPods, remove their finalizers, then
   * add them to status.succeeded or status.failed. In this order, a crash neither loses a pod nor counts it twice
   * (KEP-2307). If the status write was deferred, returns the milliseconds until it is due. Otherwise returns null.
   */
  async #settle(
    known: Survey,
    opening: JobStatus,
    verdict: Verdict | null,
    tally: Tally,
    backoff: Backoff,
  ): Promise<number | null> {
    const { uid = '' } = known.job.metadata;
    const now = this.#clock.now();
    const tracked = new Set(known.pods.filter(isTracked).map(({ metadata }) => metadata.uid ?? ''));
    const { status, release, whole } = account(known, counted(opening, tracked), verdict, tally, now);
    const waitMs = release.length > 0 ? 0 : this.#mayWaitMs(known.job, status, now);
    if (waitMs > 0) return waitMs;
    this.#readyStaleSince.delete(uid);
    let job = await this.#write(known.job, status);
    if (backoff.failures === 0) this.#backoffs.delete(uid);
    else this.#backoffs.set(uid, backoff);
    const outcomes = await Promise.allSettled(release.map((pod) => this.#release(job, pod)));
    for (const [i, pod] of release.entries())
      if (outcomes[i]!.status === 'fulfilled') tracked.delete(pod.metadata.uid ?? '');
    const after = counted(job.status ?? {}, tracked);
    const end = verdict === null || !whole ? null : ended(after, verdict, now);
    job = await this.#write(job, end ?? after);
    if (end !== null) this.#announce(job, verdict!);
    const failure = outcomes.find((outcome) => outcome.status === 'rejected');
    if (failure !== undefined) throw failure.reason;
    return null;
  }

  async #release(job: Job, pod: Pod): Promise<void> {
    if (!isTracked(pod)) return;
    const { namespace, name = '', uid } = pod.metadata;
    const patch = { metadata: { uid, '$deleteFromPrimitiveList/finalizers': [TRACKING] } };
    try {
      const answer = await this.#client.patch<Pod>({ ...PODS, namespace: namespace! }, name, 'strategic', patch);
      this.#jobs.tracker.record(job.metadata.uid ?? '', this.#pods, answer);
    } catch (error) {
      // NotFound means that the pod is gone, and its finalizer with it.
      // After any other error, including a conflict, the pod still has its finalizer and must not be counted yet.
      if (!isStatus(error, 'NotFound')) throw error;
    }
    this.#released.add(pod);
  }

  async #write(job: Job, status: JobStatus): Promise<Job> {
    const written = await this.#jobs.setStatus(job, status);
    this.#announceSuspension(job, written);
    return written;
  }

  #announceSuspension(before: Job, job: Job): void {
    const stateOf = ({ status }: Job) => status?.conditions?.find(({ type }) => type === 'Suspended')?.status;
    const state = stateOf(job);
    if (state === undefined || state === stateOf(before)) return;
    const [reason, message] = state === 'True' ? ['Suspended', 'Job suspended'] : ['Resumed', 'Job resumed'];
    this.#recorder.event(job, 'Normal', reason!, message!);
  }

  #announce(job: Job, { succeeded, reason, message }: Verdict): void {
    if (!succeeded) {
      this.#recorder.event(job, 'Warning', reason, message);
      return;
    }
    if (job.spec.completions !== undefined && (job.status?.succeeded ?? 0) > job.spec.completions) {
      const text = 'Too many succeeded pods running after completion count reached';
      this.#recorder.event(job, 'Warning', 'TooManySucceededPods', text);
    }
    this.#recorder.event(job, 'Normal', 'Completed', 'Job completed');
  }
}

const tallyOf = ({ active, terminating }: Survey): Tally => ({
  active: active.length,
  ready: active.filter(isReady).length,
  terminating: terminating.length,
});
