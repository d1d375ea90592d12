import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { conditionOf, containersOf, unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { runtimeMessage } from '../../base/facts/runtime-message.ts';
import { fix } from '../../base/finding.ts';
import { ageText, shortened } from '../../base/text.ts';

const FAILURES = ['FailedCreatePodSandBox', 'FailedCreatePodContainer', 'NetworkNotReady'];
/** The kubelet gets to these steps only with a sandbox. */
const LATER_STEPS = ['Pulling', 'Pulled', 'Created', 'Started'];
/** A CNI plugin often fails once on a new node, and the next attempt succeeds. */
const PATIENCE_MS = 30_000;

/** The kubelet cannot create the pod's sandbox: its network, its cgroup or its runtime handler. */
export const sandboxFails = cause({
  id: 'sandbox-fails',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || conditionOf(pod, 'PodReadyToStartContainers')?.status === 'True') return null;
    if (containersOf(pod).some(({ status }) => status?.state?.running !== undefined)) return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    const events = world.events('Pod', namespace, name, uid);
    const failure = events.find(({ reason }) => FAILURES.includes(reason));
    if (failure === undefined || events.some(({ reason, at }) => LATER_STEPS.includes(reason) && at > failure.at))
      return null;
    const { nodeName = '', runtimeClassName } = pod.spec;
    const unready = unreadyFor(pod, world);
    return {
      severity: unready < PATIENCE_MS ? 'waits' : 'blocks',
      says: `node ${nodeName} has failed to create its sandbox for ${ageText(unready)} (${failure.reason}): ${shortened(runtimeMessage(failure.message), 400)}`,
      rule: {
        text: 'No container starts until the runtime has created the pod sandbox and the CNI plugin has given it an address. The kubelet keeps retrying.',
        source: 'status.conditions (PodReadyToStartContainers)',
      },
      ways: [
        fix('read the events of the pod', kubectl(namespace, 'describe', 'pod', name)),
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
