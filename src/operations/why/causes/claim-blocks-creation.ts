import { controllerOf } from '../../../client/meta.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { missingMember } from '../../base/facts/creation.ts';
import { claimSubject, claimsOfMember, setFacts } from '../../base/facts/set-facts.ts';
import { fix, losesData } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';

/**
 * A claim of the next pod is being deleted, or is owned by a deleted pod. The pod waits until the claim is gone
 * (KEP-1847).
 */
export const claimBlocksCreation = cause({
  id: 'claim-blocks-creation',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const missing = missingMember(facts, world);
    if (missing === null) return null;
    const claims = claimsOfMember(facts, missing.name, world);
    const deleted = claims.find(({ metadata }) => metadata.deletionTimestamp !== undefined);
    if (deleted !== undefined) {
      return {
        severity: 'follows',
        says: reason(
          'MemberClaimTerminating',
          { pod: missing.name, claim: deleted.metadata.name },
          (p) => `claim ${p.claim} is being deleted; once it is gone, ${p.pod} is created with a new, empty claim`,
        ),
        rule: {
          text: 'A pod never starts on a claim that is being deleted. A missing claim is recreated from its template, empty.',
          source: 'spec.volumeClaimTemplates',
        },
        next: [claimSubject(deleted)],
      };
    }
    if (set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return null;
    const stale = claims.find(
      (claim) => controllerOf(claim)?.kind === 'Pod' && controllerOf(claim)?.name === missing.name,
    );
    if (stale === undefined) return null;
    const name = stale.metadata.name ?? '';
    const disown = '[{"op":"remove","path":"/metadata/ownerReferences"}]';
    return {
      severity: 'waits',
      says: reason(
        'MemberClaimStale',
        { pod: missing.name, claim: name },
        (p) =>
          `claim ${p.claim} is owned by the deleted pod ${p.pod} and is about to be garbage collected; the new pod will get an empty claim`,
      ),
      rule: {
        text: 'With whenScaled: Delete, a scale-down deletes the claim along with its pod, even if a scale-up follows immediately.',
        source: 'spec.persistentVolumeClaimRetentionPolicy.whenScaled, KEP-1847',
      },
      ways: [
        fix(
          'keep the data by removing the owner reference before the garbage collector acts',
          kubectl(facts.namespace, 'patch', 'pvc', name, '--type=json', '-p', disown),
        ),
        fix('delete the claim now', kubectl(facts.namespace, 'delete', 'pvc', name), losesData(`pvc ${name}`)),
      ],
    };
  },
});
