import { compareQuantity } from '../../../base/quantity.ts';
import { causeForKinds } from '../../base/cause.ts';
import { claimsOf, isReady } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { shortageOf } from '../../base/facts/volume-usage.ts';
import { podsOfSubject, WORKLOAD_KINDS } from '../../base/facts/workloads.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, listedAre, namesOf, plural } from '../../base/text.ts';

const MAX_EXPLAINED = 3;

const isResizing = ({ spec, status }: PersistentVolumeClaim): boolean =>
  compareQuantity(
    spec.resources.requests?.storage ?? '0',
    status.capacity?.storage ?? spec.resources.requests?.storage ?? '0',
  ) > 0;

/**
 * Reports claims that have problems while their pods are still Ready. Other causes examine a pod's claims only if the
 * pod is failing, so they would miss these claims.
 */
export const claimsUnhealthy = causeForKinds([...WORKLOAD_KINDS, 'Pod'], {
  id: 'claims-unhealthy',
  applies(_, world, subject) {
    const pods = podsOfSubject(subject, world).filter((pod) => isReady(pod) && isLive(pod, world));
    const claims = [...new Set(pods.flatMap((pod) => claimsOf(pod, world)))];
    const full = claims.filter((claim) => shortageOf(claim, world)?.kind === 'full');
    // For a pod, `volume-full` reports full claims instead.
    if (full.length > 0 && subject.kind !== 'Pod')
      return {
        severity: 'follows',
        says: reason(
          'VolumesFull',
          { claims: namesOf(full) },
          (p) => `${listedAre(p.claims)} full, although the ${plural(p.claims, 'pod is', 'pods are')} still Ready`,
        ),
        next: full.slice(0, MAX_EXPLAINED).map(claimSubject),
      };
    const unhealthy = claims.filter(
      (claim) =>
        claim.metadata.deletionTimestamp !== undefined ||
        claim.status.phase === 'Lost' ||
        isResizing(claim) ||
        shortageOf(claim, world)?.kind === 'nearly-full',
    );
    if (unhealthy.length === 0) return null;
    return {
      severity: 'warning',
      says: reason(
        'ClaimsUnhealthy',
        { claims: namesOf(unhealthy) },
        (p) => `${plural(p.claims, 'claim')} ${listed(p.claims)} ${plural(p.claims, 'needs', 'need')} attention`,
      ),
      next: unhealthy.slice(0, MAX_EXPLAINED).map(claimSubject),
      withWarnings: true,
    };
  },
});
