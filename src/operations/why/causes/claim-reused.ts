import { cause } from '../../base/cause.ts';
import { reusedClaims } from '../../base/facts/claim-facts.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { RETENTION_RULE } from '../messages.ts';

/** The claim was reused after a scale-down and a scale-up. */
export const claimReused = cause({
  id: 'claim-reused',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const { namespace = '', name = '' } = claim.metadata;
    const member = memberOfClaim(namespace, name, world);
    if (member === undefined) return null;
    const reused = reusedClaims(setFacts(member.set, world), world).find((each) => each.claim === claim);
    if (reused === undefined) return null;
    return {
      severity: 'note',
      says: reason(
        'ClaimReused',
        { pod: member.pod, podAgeMs: world.age(reused.member.pod!), ageMs: world.age(claim) },
        (p) =>
          `after a scale-up ${ageText(p.podAgeMs)} ago, ${p.pod} reused this claim (${ageText(p.ageMs)} old) with the data from before the scale-down`,
      ),
      rule: RETENTION_RULE,
    };
  },
});
