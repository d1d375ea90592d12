import type { ContainerRecord } from './container-record.ts';
import { isRunning } from './container-record.ts';
import type { Deadline } from './deadline.ts';
import type { PodHost } from './host.ts';
import type { PodState } from './pod-state.ts';

/** The minimum time from SIGTERM to SIGKILL, if SIGTERM had to wait for a preStop hook or for other containers. */
const LEAST_MS = 2_000;

/**
 * Stops one running container (killContainer in pkg/kubelet/kuberuntime/kuberuntime_container.go):
 * 1. Records a Killing event, unless `message` is null.
 * 2. Runs the preStop hook, then waits for `after`. The deadline cuts both short.
 * 3. Sends SIGTERM, and SIGKILL at the deadline.
 *
 * Resolves when the container has exited.
 */
export async function stopRecord(
  host: PodHost,
  worker: PodState,
  record: ContainerRecord,
  deadline: Deadline,
  message: string | null,
  after?: Promise<unknown>,
): Promise<void> {
  const id = record.state?.id;
  if (id === undefined || !isRunning(record)) return;
  const before = record.task;
  record.task = 'stopping';
  if (message !== null) host.event(worker.pod, 'Normal', 'Killing', message, record);
  try {
    const handler = record.template.lifecycle?.preStop;
    let rest = deadline.left;
    const hooked = host.runtime.simulated !== true || host.runtime.runsHooks?.(worker.uid, record.name) === true;
    if (handler && rest > 0 && hooked) {
      const hook = host.runHook(worker, record, handler).catch(() => {
        host.event(worker.pod, 'Warning', 'FailedPreStopHook', 'PreStopHook failed', record);
      });
      await deadline.race(hook);
      rest = Math.max(deadline.left, LEAST_MS);
    }
    if (after !== undefined) {
      await deadline.race(after);
      rest = Math.max(deadline.left, LEAST_MS);
    }
    if (isRunning(record)) {
      deadline.onShortened(() => {
        void host.runtime.stopContainer(id, deadline.left).catch(() => undefined);
      });
      const state = await host.runtime.stopContainer(id, rest);
      if (record.state?.id === id && isRunning(record)) await worker.exited(state);
    }
  } catch {
    // The runtime no longer knows the container, so it is not running.
  } finally {
    record.task = before === 'starting' ? 'starting' : null;
  }
}

/** Stops all containers of a pod: app containers together, then sidecars one at a time in reverse order. */
export async function stopRecords(host: PodHost, worker: PodState, deadline: Deadline): Promise<void> {
  const running = worker.records.filter(isRunning);
  if (running.length === 0) return;
  const killing = (record: ContainerRecord): string => `Stopping container ${record.name}`;
  const others = running.filter((record) => record.role !== 'sidecar');
  const stops: Promise<void>[] = others.map((record) => stopRecord(host, worker, record, deadline, killing(record)));
  for (const sidecar of running.filter((record) => record.role === 'sidecar').reverse()) {
    const before = Promise.all(stops);
    stops.push(stopRecord(host, worker, sidecar, deadline, killing(sidecar), stops.length === 0 ? undefined : before));
  }
  await Promise.all(stops);
}
