import { cause } from '../../base/cause.ts';
import { logsOf } from '../../base/commands.ts';
import { exitText, isCrashing, lastExit } from '../../base/facts/exits.ts';
import { failedMount } from '../../base/facts/mounts.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { killedByProbe } from '../../base/facts/probes.ts';
import { containerEvent, failedPostStart, neverStarted } from '../../base/facts/start-failures.ts';
import { fix } from '../../base/finding.ts';
import { ageText, counted } from '../../base/text.ts';

/** A container ends again and again, and no more special reason is known. */
export const crashLoop = cause({
  id: 'crash-loop',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || failedMount(pod, world) !== undefined) return null;
    for (const { spec, status, init } of containersOf(pod)) {
      if (status === undefined || init || !isCrashing(status, world.now)) continue;
      const exit = lastExit(status);
      if (exit === null || exit.reason === 'OOMKilled' || killedByProbe(pod, spec.name, world)) continue;
      if (neverStarted(exit) || failedPostStart(pod, status, world) !== undefined) continue;
      // A kubelet drops events when a pod has many, so the hook may still be the reason.
      const hook = containerEvent(pod, spec.name, 'FailedPostStartHook', world);
      const hookText = hook === undefined ? '' : `; its postStart hook failed ${ageText(world.now - hook.at)} ago`;
      const { namespace = '', name = '' } = pod.metadata;
      const restarts =
        status.restartCount === 0 ? '' : `: ${counted(status.restartCount, 'restart')} in ${ageText(world.age(pod))}`;
      const pausing =
        status.state?.waiting?.reason === 'CrashLoopBackOff' ? '; the next start comes after a pause' : '';
      return {
        severity: 'blocks',
        says: `${spec.name} ${exit.exitCode === 0 ? 'ends by itself' : 'crashes'} (${exitText(exit)})${restarts}${hookText}${pausing}`,
        rule: {
          text: 'A container that ends is started again after pauses that double from 10 s to 5 min; ten minutes without an end reset them.',
          source: 'spec.restartPolicy (CrashLoopBackOff)',
        },
        ways: [fix('see its last words', logsOf(namespace, name, spec.name, true))],
      };
    }
    return null;
  },
});
