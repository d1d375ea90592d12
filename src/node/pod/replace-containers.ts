import { type ContainerRecord, isRunning, terminatedOf } from './container-record.ts';
import { Deadline } from './deadline.ts';
import type { PodHost } from './host.ts';
import type { PodState } from './pod-state.ts';
import { stopRecord } from './stop-containers.ts';

/**
 * Status updates are suppressed for this long while a container is replaced, so a quick replacement does not make the
 * pod unready. The kubelet would not notice such a short gap either, because it polls once a second.
 */
const REPLACED_MS = 1_000;

/** Stops all containers and restarts them in the same sandbox, init containers first (RestartAllContainers). */
export async function restartAll(host: PodHost, worker: PodState): Promise<void> {
  if (worker.restartingAll) return;
  worker.restartingAll = true;
  host.changed(worker);
  const records = worker.records;
  const now = host.clock.now();
  await Promise.all(
    records.filter(isRunning).map((record) => stopRecord(host, worker, record, new Deadline(host.clock, now), null)),
  );
  worker.restartingAll = false;
  if (worker.stage !== 'running') return;
  for (const record of records) {
    record.last = terminatedOf(record) ?? record.last;
    record.state = null;
    record.startedUp = false;
    record.ready = false;
    record.begun = false;
    record.waiting = {
      reason: 'RestartingAllContainers',
      message: 'The container is removed because RestartAllContainers in place',
    };
  }
  worker.kick();
}

/** Handles a change of image: resets the backoffs and replaces the running container. */
export function imageChanged(host: PodHost, worker: PodState, record: ContainerRecord): void {
  record.backoff.reset();
  record.pullBackoff.reset();
  record.pullFailure = null;
  record.retryAt = 0;
  if (worker.stage !== 'running' || record.task !== null || !isRunning(record)) return;
  const what =
    record.role === 'sidecar'
      ? `Init container ${record.name} definition changed`
      : `Container ${record.name} definition changed, will be restarted`;
  worker.quiet = true;
  host.clock.setTimer(REPLACED_MS, () => {
    worker.quiet = false;
    host.changed(worker);
  });
  const deadline = new Deadline(host.clock, host.clock.now() + worker.graceMs());
  void stopRecord(host, worker, record, deadline, what).then(() => worker.kick());
}
