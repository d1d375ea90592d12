import { cause } from '../../base/cause.ts';
import { exitParams, exitText, isCrashing, lastExit } from '../../base/facts/exits.ts';
import { failedMount } from '../../base/facts/mounts.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { killedByProbe } from '../../base/facts/probes.ts';
import { containerEvent, failedPostStart, neverStarted } from '../../base/facts/start-failures.ts';
import { reason } from '../../base/reason.ts';
import { ageText, counted } from '../../base/text.ts';
import { readLog } from '../fixes.ts';

/** A container keeps exiting, and no more specific cause is known. */
export const crashLoop = cause({
  id: 'crash-loop',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || failedMount(pod, world) !== undefined) return null;
    for (const { spec, status, init } of containersOf(pod)) {
      const isStep = init && spec.restartPolicy !== 'Always';
      if (status === undefined || isStep || !isCrashing(status, world.now)) continue;
      const exit = lastExit(status);
      if (exit === null || exit.reason === 'OOMKilled' || killedByProbe(pod, spec.name, world)) continue;
      if (neverStarted(exit) || failedPostStart(pod, status, world) !== undefined) continue;
      if (exit.exitCode === 0 && (pod.spec.restartPolicy ?? 'Always') !== 'Always') continue;
      // A kubelet drops events when a pod has many, so a postStart hook may have failed again without a new event. If
      // the hook failed earlier, mention it as a possible cause.
      const hook = containerEvent(pod, spec.name, 'FailedPostStartHook', world);
      const params = {
        container: spec.name,
        exit: exitParams(exit, world),
        restarts: status.restartCount,
        podAgeMs: world.age(pod),
        postStartFailedMs: hook && world.now - hook.at,
        backingOff: status.state?.waiting?.reason === 'CrashLoopBackOff',
      };
      const history = (p: typeof params): string =>
        [
          p.restarts === 0 ? '' : `; ${counted(p.restarts, 'restart')} in ${ageText(p.podAgeMs)}`,
          p.backingOff ? ', now in CrashLoopBackOff' : '',
          p.postStartFailedMs === undefined ? '' : `; its postStart hook failed ${ageText(p.postStartFailedMs)} ago`,
        ].join('');
      return {
        severity: 'blocks',
        says:
          exit.exitCode === 0
            ? reason(
                'ContainerExits',
                params,
                (p) => `container ${p.container} exits instead of staying up (${exitText(p.exit)})${history(p)}`,
              )
            : reason(
                'ContainerCrashes',
                params,
                (p) => `container ${p.container} crashes (${exitText(p.exit)})${history(p)}`,
              ),
        rule: {
          text: 'The kubelet restarts a container with a backoff that doubles from 10 s to 5 min, and resets it after the container has run for 10 min.',
          source: 'spec.restartPolicy (CrashLoopBackOff)',
        },
        ways: [readLog(pod, spec.name, status.state?.terminated === undefined)],
      };
    }
    return null;
  },
});
