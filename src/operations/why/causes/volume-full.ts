import { cause } from '../../base/cause.ts';
import { claimsOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { shortageOf } from '../../base/facts/volume-usage.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf } from '../../base/text.ts';

/** A claim that the pod writes to is full. */
export const volumeFull = cause({
  id: 'volume-full',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) && pod.status.phase !== 'Failed') return null;
    const full = claimsOf(pod, world).filter((claim) => {
      const shortage = shortageOf(claim, world);
      return shortage?.kind === 'full' || (shortage?.kind === 'logged' && shortage.pod === pod.metadata.name);
    });
    if (full.length === 0) return null;
    return {
      severity: 'follows',
      says: reason(
        'PodOutOfSpace',
        { claims: namesOf(full) },
        (p) => `the pod has run out of space (it mounts ${listed(p.claims)})`,
      ),
      next: full.map(claimSubject),
    };
  },
});
