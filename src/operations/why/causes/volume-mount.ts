import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { failedMount } from '../../base/facts/mounts.ts';
import { unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { ageText, shortened } from '../../base/text.ts';

/** A volume cannot be mounted. What concerns ConfigMaps and Secrets is told by `config-missing`. */
export const volumeMount = cause({
  id: 'volume-mount',
  kind: 'Pod',
  applies(pod, world) {
    const event = isLive(pod, world) ? failedMount(pod, world) : undefined;
    if (event === undefined) return null;
    const { namespace = '', name = '' } = pod.metadata;
    return {
      severity: 'blocks',
      says: `a volume cannot be mounted on ${pod.spec.nodeName}, ${ageText(unreadyFor(pod, world))} by now: ${shortened(event.message, 400)}`,
      rule: { text: 'No container starts before all volumes are mounted.', source: 'spec.volumes' },
      ways: [
        fix('see what the node says', kubectl(namespace, 'describe', 'pod', name)),
        fix('see the claims', kubectl(namespace, 'get', 'pvc', '-o', 'wide')),
      ],
    };
  },
});
