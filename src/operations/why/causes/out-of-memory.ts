import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { lastExit } from '../../base/facts/exits.ts';
import { setOf } from '../../base/facts/owner.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { counted } from '../../base/text.ts';
import { changedTemplate } from '../changed-template.ts';

/** A container was killed because it used more memory than it may. */
export const outOfMemory = cause({
  id: 'out-of-memory',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    const hit = containersOf(pod).find(
      ({ status }) => status !== undefined && lastExit(status)?.reason === 'OOMKilled',
    );
    if (hit?.status === undefined) return null;
    const { spec, status } = hit;
    const limit = spec.resources?.limits?.memory;
    const set = setOf(pod, world);
    return {
      severity: status.ready ? 'warning' : 'blocks',
      says: `${spec.name} was killed for using more memory than ${limit === undefined ? 'its node has' : `its limit of ${limit}`} (OOMKilled, ${counted(status.restartCount, 'restart')})`,
      rule: {
        text: 'Beyond its memory limit a process is killed without warning; a database then recovers at its next start, and needs memory for that too.',
        source: 'spec.containers[].resources.limits.memory',
      },
      ways:
        set === undefined
          ? []
          : [
              changedTemplate(
                pod,
                set,
                'give it more',
                kubectl(
                  pod.metadata.namespace,
                  'set',
                  'resources',
                  `sts/${set.metadata.name}`,
                  '-c',
                  spec.name,
                  '--limits=memory=MORE',
                ),
              ),
            ],
    };
  },
});
