import { cause } from '../../base/cause.ts';
import { kubectl, perdure } from '../../base/commands.ts';
import { claimSummary, orphanedClaims } from '../../base/facts/claim-facts.ts';
import { seesOperations } from '../../base/facts/operations.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, losesData } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { counted, listed, namesOf, plural } from '../../base/text.ts';
import { dataHealthOf } from '../data-health.ts';
import { RETENTION_RULE, sizeAndAge } from '../messages.ts';

/** Claims of members that the StatefulSet no longer has. */
export const orphanedClaimsOfSet = cause({
  id: 'orphaned-claims',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const orphans = orphanedClaims(facts, world);
    if (orphans.length === 0) return null;
    const names = namesOf(orphans);
    // Do not suggest deletion while the database has problems: an orphaned claim may hold the best copy of its data.
    const isTroubled = (dataHealthOf(set, world)?.problems ?? []).some(({ severity }) => severity !== 'risk');
    // The claims of a StatefulSet at 0 replicas are all of its data.
    const mayBeNeeded = isTroubled || facts.members.length === 0 || !seesOperations(world);
    return {
      severity: 'note',
      says: reason(
        'OrphanedClaims',
        { claims: orphans.map((claim) => claimSummary(claim, world)) },
        (p) =>
          `${counted(p.claims.length, 'claim is', 'claims are')} left over from a scale-down: ${listed(
            p.claims.map((each) => `${each.claim} (${sizeAndAge(each)})`),
            6,
          )}`,
      ),
      rule: RETENTION_RULE,
      ways: [
        fix('list the claims', perdure(facts.namespace, 'volumes')),
        ...(mayBeNeeded
          ? []
          : [
              fix(
                `delete ${plural(names, 'it', 'them')} if the data is no longer needed`,
                kubectl(facts.namespace, 'delete', 'pvc', ...names),
                losesData(names.length === 1 ? `pvc ${names[0]}` : `these ${names.length} claims`),
              ),
            ]),
      ],
    };
  },
});
