import { cause } from '../../base/cause.ts';
import { reusedClaims } from '../../base/facts/claim-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, losesData } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText, listed } from '../../base/text.ts';
import { replaceClaim } from '../fixes.ts';
import { RETENTION_RULE } from '../messages.ts';

/** After a scale-down and a scale-up, a member starts on the data it had before. */
export const reusedClaim = cause({
  id: 'reused-claim',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const reused = reusedClaims(facts, world);
    const last = reused.at(-1);
    if (last === undefined) return null;
    const members = reused.map(({ claim, member }) => ({
      pod: member.name,
      podAgeMs: world.age(member.pod!),
      claim: claim.metadata.name,
      claimAgeMs: world.age(claim),
    }));
    const claim = last.claim.metadata.name ?? '';
    return {
      severity: 'note',
      says: reason('MemberClaimsReused', { members }, (p) => {
        const texts = p.members.map(
          (m) => `${m.pod} (${ageText(m.podAgeMs)} old) on ${m.claim} (${ageText(m.claimAgeMs)} old)`,
        );
        return `a scale-up started ${listed(texts, 3)} with the data from before the scale-down`;
      }),
      rule: RETENTION_RULE,
      ways: [
        fix(
          `if ${last.member.name} should start empty and resync from its peers, replace its claim`,
          replaceClaim(facts.namespace, claim, last.member.name),
          losesData(`pvc ${claim}`),
        ),
      ],
    };
  },
});
