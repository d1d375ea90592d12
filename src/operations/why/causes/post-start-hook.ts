import { cause } from '../../base/cause.ts';
import { type ContainerView, containersOf, STARTING } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { probeHandler } from '../../base/facts/probes.ts';
import { containerEvent, failedPostStart } from '../../base/facts/start-failures.ts';
import type { Pod } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import { ageText, detail } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { describePod, readLog } from '../fixes.ts';

const STUCK_AFTER_MS = 60_000;

/** Current kubelets report only this message, and keep the hook's output in their own log. */
const NO_DETAIL = 'PostStartHook failed';

type Hook = { readonly container: string; readonly handler: string | undefined };

const hookText = ({ container, handler }: Hook): string =>
  `the postStart hook of ${container}${handler === undefined ? '' : ` (${handler})`}`;

function problemOf(pod: Pod, { spec, status }: ContainerView, world: World): Reason | null {
  if (status === undefined) return null;
  const { waiting } = status.state ?? {};
  const postStart = spec.lifecycle?.postStart;
  const hook = {
    container: spec.name,
    handler: (postStart?.exec ?? postStart?.httpGet) && probeHandler(postStart!, world),
  };
  const failure = waiting?.reason === 'PostStartHookError' ? waiting : failedPostStart(pod, status, world);
  if (failure !== undefined) {
    const { message = NO_DETAIL } = failure;
    return reason(
      'PostStartHookFailed',
      { ...hook, message: message === NO_DETAIL ? '' : world.quoteInline(message) },
      (p) => `${hookText(p)} fails, so the kubelet kills the container${detail(p.message)}`,
    );
  }
  // Detect a hanging hook by the container's Started event. While a postStart hook runs, the kubelet still reports the
  // container as waiting, although the container has started.
  if (postStart === undefined || !STARTING.includes(waiting?.reason ?? '')) return null;
  const runningMs = world.now - (containerEvent(pod, spec.name, 'Started', world)?.at ?? world.now);
  if (runningMs < STUCK_AFTER_MS) return null;
  return reason(
    'PostStartHookHangs',
    { ...hook, runningMs },
    (p) => `${hookText(p)} has not returned after ${ageText(p.runningMs)}`,
  );
}

/** A postStart hook fails or hangs. */
export const postStartHook = cause({
  id: 'post-start-hook',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    for (const view of containersOf(pod)) {
      const says = problemOf(pod, view, world);
      if (says === null) continue;
      const hasRestarted = (view.status?.restartCount ?? 0) > 0;
      return {
        severity: 'blocks',
        says,
        rule: {
          text: 'A container counts as running only after its postStart hook returns. If the hook fails, the container is killed and restarted. The output of the hook is in the log of the kubelet.',
          source: 'lifecycle.postStart',
        },
        ways: [describePod(pod), ...(hasRestarted ? [readLog(pod, view.spec.name, true)] : [])],
      };
    }
    return null;
  },
});
