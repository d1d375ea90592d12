import { cause } from '../cause.ts';
import { way } from '../chain.ts';
import { kubectl } from '../commands.ts';
import { isCrashing, lastExit } from '../facts/exits.ts';
import { containersOf } from '../facts/pod-facts.ts';
import { isLive } from '../facts/pod-gates.ts';
import { runtimeMessage } from '../facts/runtime-message.ts';
import { neverStarted } from '../facts/start-failures.ts';
import type { ContainerStatus } from '../observed.ts';
import { shortened } from '../words.ts';

const REASONS = ['CreateContainerError', 'RunContainerError', 'PreCreateHookError', 'PreStartHookError'];

/** Between attempts the status says `CrashLoopBackOff`, and only the last termination has the error. */
function startError(status: ContainerStatus, now: number): { reason?: string; message?: string } | null {
  const { waiting, running } = status.state ?? {};
  if (waiting?.reason !== undefined && REASONS.includes(waiting.reason)) return waiting;
  const exit = lastExit(status);
  return exit !== null && running === undefined && neverStarted(exit) && isCrashing(status, now) ? exit : null;
}

/** The runtime cannot create or start a container. */
export const containerNotCreated = cause({
  id: 'container-not-created',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    const { namespace = '', name = '' } = pod.metadata;
    for (const { spec, status } of containersOf(pod)) {
      const error = status === undefined ? null : startError(status, world.now);
      if (error === null) continue;
      return {
        severity: 'blocks',
        says: `${spec.name} cannot be started (${error.reason}): ${shortened(runtimeMessage(error.message ?? ''), 400)}`,
        rule: {
          text: 'The kubelet retries with backoff, which does not fix a wrong command, path or user. The container has no logs, because it never ran.',
          source: 'spec.containers[].command',
        },
        ways: [way('read the events of the pod', kubectl(namespace, 'describe', 'pod', name))],
      };
    }
    return null;
  },
});
