import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { conditionOf, containersOf, unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { runtimeMessage } from '../../base/facts/runtime-message.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { describePod } from '../fixes.ts';

const FAILURES = ['FailedCreatePodSandBox', 'FailedCreatePodContainer', 'NetworkNotReady'];
/** The kubelet records these events only after it has created the pod's sandbox. */
const LATER_STEPS = ['Pulling', 'Pulled', 'Created', 'Started'];
/**
 * Sandbox errors count as stuck only after this long. A CNI plugin often fails once on a new node, and the next attempt
 * succeeds.
 */
const STUCK_AFTER_MS = 30_000;

/** The kubelet cannot create the pod's sandbox: its network, its cgroup or its runtime handler. */
export const sandboxFails = cause({
  id: 'sandbox-fails',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || conditionOf(pod, 'PodReadyToStartContainers')?.status === 'True') return null;
    if (containersOf(pod).some(({ status }) => status?.state?.running !== undefined)) return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    const events = world.events('Pod', namespace, name, uid);
    const failure = events.find((event) => FAILURES.includes(event.reason));
    if (failure === undefined || events.some((event) => LATER_STEPS.includes(event.reason) && event.at > failure.at))
      return null;
    const { nodeName = '', runtimeClassName } = pod.spec;
    const unreadyMs = unreadyFor(pod, world);
    return {
      severity: unreadyMs < STUCK_AFTER_MS ? 'waits' : 'blocks',
      says: reason(
        'SandboxCreationFailed',
        {
          node: nodeName,
          unreadyMs,
          reason: failure.reason,
          message: world.quoteInline(runtimeMessage(failure.message)),
        },
        (p) =>
          `node ${p.node} has failed to create the pod's sandbox for ${ageText(p.unreadyMs)} (${p.reason}): ${p.message}`,
      ),
      rule: {
        text: 'No container starts until the runtime has created the pod sandbox and the CNI plugin has given it an address. The kubelet keeps retrying.',
        source: 'status.conditions (PodReadyToStartContainers)',
      },
      ways: [
        describePod(pod),
        runtimeClassName === undefined
          ? fix('check the node and its network pods', kubectl(undefined, 'describe', 'node', nodeName))
          : fix(
              'check that the node has the handler of the RuntimeClass',
              kubectl(undefined, 'get', 'runtimeclass', runtimeClassName),
            ),
      ],
    };
  },
});
