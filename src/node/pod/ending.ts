import { isRunning } from './container-record.ts';
import { Deadline } from './deadline.ts';
import type { PodHost } from './host.ts';
import type { PodState } from './pod-state.ts';
import type { Preparation } from './preparation.ts';
import { stopRecords } from './stop-containers.ts';

/** Stops all containers, including one that the runtime is still starting. */
async function stopAll(host: PodHost, worker: PodState, deadline: Deadline): Promise<void> {
  await stopRecords(host, worker, deadline);
  if (worker.launching === null) return;
  await worker.launching.catch(() => undefined);
  await Promise.resolve();
  await stopRecords(host, worker, deadline);
}

/** Terminates a pod: stops its containers within the grace period, then removes its sandbox and volumes. */
export async function tearDown(
  host: PodHost,
  worker: PodState,
  preparation: Preparation,
  deadline: Deadline,
): Promise<void> {
  for (const record of worker.records) record.probes?.terminating();
  await stopAll(host, worker, deadline);
  deadline.dispose();
  for (const record of worker.records) record.probes?.stop();
  await preparation.giveBack();
}

/** Caps the remaining grace period of a terminating pod at `longestMs`, because the node is stopping. */
export async function hurry(host: PodHost, worker: PodState, longestMs: number): Promise<void> {
  await Promise.all(
    worker.records.filter(isRunning).map((record) => host.runtime.stopContainer(record.state!.id, longestMs)),
  );
}

/**
 * Halts a pod because its node is stopping: stops the containers within `graceMs`, and releases the pod's network. The
 * pod stays in the API.
 */
export async function haltContainers(
  host: PodHost,
  worker: PodState,
  preparation: Preparation,
  graceMs: number,
): Promise<void> {
  for (const record of worker.records) record.probes?.terminating();
  await worker.launching?.catch(() => undefined);
  await Promise.resolve();
  const deadline = new Deadline(host.clock, host.clock.now() + graceMs);
  await stopRecords(host, worker, deadline);
  deadline.dispose();
  for (const record of worker.records) record.probes?.stop();
  if (await preparation.releaseSandbox()) host.changed(worker);
}
