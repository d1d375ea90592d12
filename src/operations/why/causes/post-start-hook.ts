import { cause } from '../../base/cause.ts';
import { kubectl, logsOf } from '../../base/commands.ts';
import { type ContainerView, containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { probeText } from '../../base/facts/probes.ts';
import { containerEvent, failedPostStart } from '../../base/facts/start-failures.ts';
import { fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { ageText, shortened } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

const PATIENCE_MS = 60_000;

/** Current kubelets report only this, and keep the hook's output in their own log. */
const NO_DETAIL = 'PostStartHook failed';

function problemOf(pod: Pod, { spec, status }: ContainerView, world: World): string | null {
  if (status === undefined) return null;
  const { waiting } = status.state ?? {};
  const failure = waiting?.reason === 'PostStartHookError' ? waiting : failedPostStart(pod, status, world);
  if (failure !== undefined) {
    const { message = NO_DETAIL } = failure;
    return `fails, so the kubelet kills the container${message === NO_DETAIL ? '' : `: ${shortened(message, 400)}`}`;
  }
  // While the hook runs the kubelet does not update the status, although the container has started.
  if (
    spec.lifecycle?.postStart === undefined ||
    !['ContainerCreating', 'PodInitializing'].includes(waiting?.reason ?? '')
  )
    return null;
  const runsFor = world.now - (containerEvent(pod, spec.name, 'Started', world)?.at ?? world.now);
  return runsFor < PATIENCE_MS ? null : `has not returned after ${ageText(runsFor)}`;
}

/** A postStart hook fails or hangs. */
export const postStartHook = cause({
  id: 'post-start-hook',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    const { namespace = '', name = '' } = pod.metadata;
    for (const view of containersOf(pod)) {
      const problem = problemOf(pod, view, world);
      if (problem === null) continue;
      const hook = view.spec.lifecycle?.postStart;
      const action = hook?.exec === undefined && hook?.httpGet === undefined ? '' : ` (${probeText(hook)})`;
      const hasRestarted = (view.status?.restartCount ?? 0) > 0;
      return {
        severity: 'blocks',
        says: `the postStart hook of ${view.spec.name}${action} ${problem}`,
        rule: {
          text: 'A container counts as running only after its postStart hook returns. If the hook fails, the container is killed and restarted. The output of the hook is in the log of the kubelet.',
          source: 'lifecycle.postStart',
        },
        ways: [
          fix('read the events of the pod', kubectl(namespace, 'describe', 'pod', name)),
          ...(hasRestarted ? [fix('read the log of the last run', logsOf(namespace, name, view.spec.name, true))] : []),
        ],
      };
    }
    return null;
  },
});
