import { cause } from '../../base/cause.ts';
import { topologyOf, topologyText } from '../../base/facts/node-facts.ts';
import { claimsOf } from '../../base/facts/pod-facts.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { unschedulableText, VOLUME_TOPOLOGY_RULE } from '../messages.ts';

/** Matches the scheduler's wording both before and since Kubernetes 1.34. */
const REASON =
  /didn't match PersistentVolume's node affinity|volume node affinity conflict|no available volume zone|volume zone conflict/;

/** The pod's volume is tied to nodes that cannot run it. */
export const unschedulableVolume = cause({
  id: 'unschedulable-volume',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, REASON);
    if (refused === null) return null;
    const tied = claimsOf(pod, world).flatMap((claim) => {
      const topology = topologyOf(world.volume(claim.spec.volumeName));
      return topology === null ? [] : [{ claim, topology }];
    });
    const claims = tied.map(({ claim, topology }) => ({ claim: claim.metadata.name, topology }));
    return {
      severity: 'blocks',
      says: reason('VolumeNodeAffinityConflict', { ...refused, claims }, (p) => {
        const texts = p.claims.map(({ claim, topology }) => `${claim} is ${topologyText(topology)}`);
        return `${unschedulableText(p, 'has', 'have')} no access to its volume${texts.length === 0 ? '' : ` (${listed(texts)})`}`;
      }),
      rule: VOLUME_TOPOLOGY_RULE,
      next: tied.map(({ claim }) => claimSubject(claim)),
    };
  },
});
