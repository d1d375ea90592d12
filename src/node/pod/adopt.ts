import { isFinished } from '../../api/shared/pod-state.ts';
import { deepEqual } from '../../base/json.ts';
import { parseTime } from '../../base/time.ts';
import type { ContainerState } from '../runtimes/runtime.ts';
import {
  type ContainerRecord,
  type ContainerTemplate,
  endedInstance,
  isRunning,
  terminatedOf,
  wantsRestart,
} from './container-record.ts';
import type { PodHost } from './host.ts';
import type { PodState } from './pod-state.ts';
import { watchContainer } from './watch-container.ts';

/** The container's actual resources, from the last status. They differ from the spec if a resize was in progress. */
function resourcesOf(worker: PodState, { name, template }: ContainerRecord): ContainerTemplate {
  const { containerStatuses = [], initContainerStatuses = [] } = worker.pod.status ?? {};
  const reported = [...containerStatuses, ...initContainerStatuses].find((status) => status.name === name)?.resources;
  if (reported === undefined || deepEqual(reported, template.resources)) return template.resources;
  return reported;
}

/** Adopts the containers that a restarted agent found for a pod, so that none is started twice. */
export function adoptContainers(host: PodHost, worker: PodState, states: readonly ContainerState[]): void {
  // Pass on the current Pod object, because it may have changed while no agent was running.
  host.runtime.podChanged?.(worker.pod);
  host.volumes.podChanged?.(worker.pod);
  for (const record of worker.records) {
    const own = states.filter((state) => state.name === record.name).sort((a, b) => a.attempt - b.attempt);
    const newest = own.at(-1);
    if (newest === undefined) continue;
    const before = own.at(-2);
    if (before !== undefined) record.last = terminatedOf({ ...record, state: before });
    record.state = newest;
    record.attempt = newest.attempt;
    record.begun = true;
    record.hooked = true;
    record.resources = resourcesOf(worker, record);
    if (newest.phase === 'running') watchContainer(host, worker, record);
  }
  // If the previous agent exited while restarting containers after a power loss, the runtime knows only some of the
  // pod's containers. Rebuild the records of the others from the pod status.
  recallContainers(host, worker);
}

/** A pod that has lost its sandbox, as in a reboot, runs its init containers again before any other restarts. */
export function reinitialize({ pod, init, apps, records }: PodState): void {
  const { restartPolicy = 'Always' } = pod.spec;
  const restarts = (record: ContainerRecord): boolean =>
    record.state === null || wantsRestart(record, restartPolicy, record.state.exitCode ?? 255);
  const isOver = isFinished(pod) || pod.metadata.deletionTimestamp !== undefined || restartPolicy === 'Never';
  if (isOver || records.some(isRunning) || !apps.some(restarts)) return;
  for (const record of init.filter(({ role, state }) => role === 'init' && state?.exitCode === 0)) {
    record.last = terminatedOf(record);
    record.state = null;
  }
  for (const record of apps) record.begun = false;
}

/** The status that container engines report for a container that died with the host. */
const LOST = { exitCode: 255, reason: 'Unknown' };

/**
 * Uses the last pod status to rebuild the records of containers that the runtime lost in a power failure. The
 * containers are recreated and their restart counts continue, unless the pod's restartPolicy is Never.
 */
export function recallContainers(host: PodHost, worker: PodState): void {
  const { containerStatuses = [], initContainerStatuses = [] } = worker.pod.status ?? {};
  const once = worker.pod.spec.restartPolicy === 'Never';
  for (const status of [...initContainerStatuses, ...containerStatuses]) {
    const { name, containerID, restartCount = 0, state, lastState } = status;
    const record = worker.records.find((each) => each.name === name);
    const hasRun =
      (containerID ?? '') !== '' || restartCount > 0 || (state?.terminated ?? lastState?.terminated) !== undefined;
    if (record === undefined || record.begun || !hasRun) continue;
    record.attempt = restartCount;
    const ended = state?.terminated;
    const startedAt = parseTime((ended ?? state?.running)?.startedAt);
    if (Number.isNaN(startedAt) || (ended !== undefined && !once)) continue;
    const end = {
      ...(ended === undefined ? LOST : { exitCode: ended.exitCode, reason: ended.reason, message: ended.message }),
      startedAt,
      finishedAt: ended === undefined ? host.clock.now() : parseTime(ended.finishedAt),
    };
    if (once) {
      record.begun = true;
      record.state = endedInstance(worker.uid, record, end, status);
    } else record.last = { ...end, containerId: containerID };
  }
}
