import { cause } from '../../base/cause.ts';
import { recreatedClaims } from '../../base/facts/claim-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { reason } from '../../base/reason.ts';
import { ageText, listed, namesOf, plural } from '../../base/text.ts';
import { RECREATED_RULE, recoveryFixes } from './claim-recreated.ts';

/** A member's claim was deleted and recreated, so the member started on an empty volume. */
export const recreatedClaim = cause({
  id: 'recreated-claim',
  kind: 'StatefulSet',
  applies(set, world) {
    const [first, ...rest] = recreatedClaims(setFacts(set, world), world);
    if (first === undefined) return null;
    const { claim, member, earlier } = first;
    return {
      severity: 'warning',
      says: reason(
        'MemberClaimRecreated',
        {
          claim: claim.metadata.name,
          pod: member,
          ageMs: world.age(claim),
          others: namesOf(rest.map((each) => each.claim)),
        },
        (p) =>
          `claim ${p.claim} of ${p.pod} was deleted and recreated empty ${ageText(p.ageMs)} ago${p.others.length === 0 ? '' : `; so ${plural(p.others, 'was', 'were')} ${listed(p.others)}`}`,
      ),
      rule: RECREATED_RULE,
      ways: recoveryFixes(claim, member, earlier, world),
    };
  },
});
