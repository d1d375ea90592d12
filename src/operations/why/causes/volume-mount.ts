import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { failedMount } from '../../base/facts/mounts.ts';
import { unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { describePod } from '../fixes.ts';
import { isHostPathDisabled } from './host-path-disabled.ts';

/** A volume cannot be mounted. Missing ConfigMaps and Secrets are left to the `config-missing` cause. */
export const volumeMount = cause({
  id: 'volume-mount',
  kind: 'Pod',
  applies(pod, world) {
    const event = isLive(pod, world) ? failedMount(pod, world) : undefined;
    if (event === undefined || isHostPathDisabled(pod, world)) return null;
    return {
      severity: 'blocks',
      says: reason(
        'MountFailed',
        { node: pod.spec.nodeName, unreadyMs: unreadyFor(pod, world), message: world.quoteInline(event.message) },
        (p) => `node ${p.node} has been unable to mount a volume for ${ageText(p.unreadyMs)}: ${p.message}`,
      ),
      rule: { text: 'No container starts until all volumes are mounted.', source: 'spec.volumes' },
      ways: [describePod(pod), fix('list the claims', kubectl(pod.metadata.namespace, 'get', 'pvc', '-o', 'wide'))],
    };
  },
});
