import { type ContainerSpec, type ContainerState, RuntimeError } from '../runtimes/runtime.ts';
import { type ContainerRecord, endedInstance, isRunning, terminatedOf, wantsRestart } from './container-record.ts';
import { Deadline } from './deadline.ts';
import type { PodHost } from './host.ts';
import type { PodState } from './pod-state.ts';
import { containerSpec, pullImage, StartError } from './start-container.ts';
import { stopRecord } from './stop-containers.ts';
import { watchContainer } from './watch-container.ts';

const RETRY_MS = 10_000;
/** The status that container engines report when a container's process cannot be started. */
const NOT_STARTED = { exitCode: 128, reason: 'StartError' };

const runsAgain = (worker: PodState, record: ContainerRecord, exitCode: number): boolean =>
  wantsRestart(record, worker.pod.spec.restartPolicy ?? 'Always', exitCode);

/**
 * Starts the container in the runtime. A start cannot be cancelled, so its promise is kept in `worker.launching`, where
 * pod termination can wait for it.
 */
async function launch(host: PodHost, worker: PodState, spec: ContainerSpec): Promise<ContainerState> {
  const started = host.runtime.startContainer(spec);
  if (host.runtime.simulated !== true) worker.launching = started;
  try {
    return await started;
  } finally {
    worker.launching = null;
  }
}

/**
 * Resolves the image and builds the container's spec. Then starts the container, runs postStart and starts the probes.
 * Finally makes the worker reconcile the pod again. Never rejects.
 */
export async function runContainer(host: PodHost, worker: PodState, record: ContainerRecord): Promise<void> {
  const { runtime, clock } = host;
  const before = terminatedOf(record);
  record.task = 'starting';
  record.hooked = false;
  try {
    const image = await pullImage(host, worker, record);
    const spec = await containerSpec(host, worker, record, image);
    if (worker.stage !== 'running' || worker.held) return;
    if (before !== null) record.backoff.retried(before.finishedAt, clock.now());
    const state = await launch(host, worker, spec);
    // If the container exited while `launch` was still pending, wait until its termination message has been read.
    if (record.settling !== null) await record.settling;
    host.event(worker.pod, 'Normal', 'Created', 'Container created', record);
    host.event(worker.pod, 'Normal', 'Started', 'Container started', record);
    const forgotten = record.last;
    if (before !== null) record.last = before;
    if (before !== null && forgotten !== null)
      void runtime.removeContainer(forgotten.containerId).catch(() => undefined);
    record.attempt = state.attempt;
    record.begun = true;
    record.waiting = null;
    // If the container has already exited and that exit was recorded, do not overwrite it with the older state.
    if (record.state?.id !== state.id) record.state = state;
    host.stuck(worker, false);
    // If the node stopped the pod's containers while this container was still starting, stop this container too.
    if (worker.halted) await runtime.stopContainer(state.id, 0).catch(() => undefined);
    if (isRunning(record)) await afterStart(host, worker, record);
  } catch (error) {
    startFailed(host, worker, record, error, before !== null);
  } finally {
    record.task = null;
  }
  if (worker.stage === 'running') worker.kick();
}

async function afterStart(host: PodHost, worker: PodState, record: ContainerRecord): Promise<void> {
  const handler = record.template.lifecycle?.postStart;
  if (handler && host.runtime.simulated !== true) {
    try {
      await host.runHook(worker, record, handler);
    } catch {
      host.event(worker.pod, 'Warning', 'FailedPostStartHook', 'PostStartHook failed', record);
      record.waiting = { reason: 'PostStartHookError', message: 'PostStartHook failed' };
      await stopRecord(
        host,
        worker,
        record,
        new Deadline(host.clock, host.clock.now() + worker.graceMs()),
        'FailedPostStartHook',
      );
      const ended = terminatedOf(record);
      if (ended !== null && !runsAgain(worker, record, ended.exitCode)) record.waiting = null;
      return;
    }
  }
  record.hooked = true;
  if (isRunning(record)) watchContainer(host, worker, record);
}

function startFailed(
  host: PodHost,
  worker: PodState,
  record: ContainerRecord,
  error: unknown,
  restarted: boolean,
): void {
  if (worker.stage !== 'running') return;
  const { clock } = host;
  const reason = error instanceof StartError || error instanceof RuntimeError ? error.reason : 'RunContainerError';
  const message = (error as Error).message;
  record.waiting = { reason, message };
  if (reason === 'RunContainerError') {
    host.event(worker.pod, 'Normal', 'Created', 'Container created', record);
    const previous = terminatedOf(record) ?? record.last;
    record.attempt++;
    record.begun = true;
    const end = { ...NOT_STARTED, message, finishedAt: clock.now() };
    if (runsAgain(worker, record, end.exitCode)) {
      record.state = null;
      record.last = { ...end, startedAt: null, containerId: previous?.containerId ?? '' };
    } else {
      record.state = endedInstance(worker.uid, record, { ...end, startedAt: 0 }, { image: record.template.image });
      record.last = previous;
      record.waiting = null;
    }
    if (!restarted || previous !== null) record.backoff.retried(clock.now(), clock.now());
    record.retryAt = record.backoff.readyAt(clock.now());
  } else {
    const backoff =
      reason === 'ErrImagePull'
        ? 0
        : record.pullFailure === null
          ? 0
          : record.pullBackoff.readyAt(record.pullFailure.at);
    // After a failed pull, try again in one second. That attempt runs into the pull backoff, so the pod status shows
    // ErrImagePull briefly and then ImagePullBackOff.
    record.retryAt =
      reason === 'ErrImagePull'
        ? clock.now() + 1000
        : Math.max(backoff, clock.now() + (backoff > clock.now() ? 0 : RETRY_MS));
    if (reason === 'CreateContainerConfigError') host.stuck(worker, true);
  }
  if (!(error instanceof StartError)) host.event(worker.pod, 'Warning', 'Failed', `Error: ${message}`, record);
}
