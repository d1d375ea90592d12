import { cause } from '../../base/cause.ts';
import { isCrashing, lastExit } from '../../base/facts/exits.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { runtimeMessage } from '../../base/facts/runtime-message.ts';
import { neverStarted } from '../../base/facts/start-failures.ts';
import type { ContainerStatus } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { detail } from '../../base/text.ts';
import { describePod } from '../fixes.ts';

const REASONS = ['CreateContainerError', 'RunContainerError', 'PreCreateHookError', 'PreStartHookError'];

/**
 * Returns the error that keeps a container from starting, or null. The last termination is checked too, because between
 * attempts the waiting reason is only `CrashLoopBackOff`.
 */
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
    for (const { spec, status } of containersOf(pod)) {
      const error = status === undefined ? null : startError(status, world.now);
      if (error === null) continue;
      return {
        severity: 'blocks',
        says: reason(
          'ContainerStartFailed',
          {
            container: spec.name,
            reason: error.reason,
            message: world.quoteInline(runtimeMessage(error.message ?? '')),
          },
          (p) => `container ${p.container} cannot be started (${p.reason})${detail(p.message)}`,
        ),
        rule: {
          text: 'The kubelet retries with backoff, which does not fix a wrong command, path or user. The container has no logs, because it never ran.',
          source: 'spec.containers[].command',
        },
        ways: [describePod(pod)],
      };
    }
    return null;
  },
});
