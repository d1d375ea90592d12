import { compareQuantity } from '../../../base/quantity.ts';
import { type Cause, cause, type Found } from '../../base/cause.ts';
import { claimSummary } from '../../base/facts/claim-facts.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { expansionFix } from '../fixes.ts';

const RULE = {
  text: 'A volumeClaimTemplate applies only when a claim is created. Recreating a StatefulSet with a larger template does not expand the claims that exist.',
  source: 'spec.volumeClaimTemplates, kubernetes#68737',
};

/**
 * Finds the members' claims that are smaller than their volumeClaimTemplate, grouped by template. A claim that already
 * requests enough storage is left out.
 */
function smallerClaims(set: StatefulSet, world: World) {
  const { members, namespace } = setFacts(set, world);
  return (set.spec.volumeClaimTemplates ?? []).flatMap(({ metadata, spec }) => {
    const size = spec.resources?.requests?.storage;
    if (size === undefined) return [];
    const claims = members
      .flatMap(({ name }) => world.claim(namespace, `${metadata.name}-${name}`) ?? [])
      .filter((claim) =>
        [claim.spec.resources.requests?.storage, claim.status.capacity?.storage].every(
          (each) => each === undefined || compareQuantity(each, size) < 0,
        ),
      );
    return claims.length === 0 ? [] : [{ template: metadata.name, size, claims }];
  });
}

function found(groups: ReturnType<typeof smallerClaims>, world: World): Found | null {
  if (groups.length === 0) return null;
  const templates = groups.map(({ template, size, claims }) => ({
    template,
    size,
    claims: claims.map((claim) => ({ claim: claim.metadata.name, size: claimSummary(claim, world).size })),
  }));
  return {
    severity: 'warning',
    says: reason('ClaimsSmallerThanTemplate', { templates }, (p) =>
      p.templates
        .map(
          ({ template, size, claims }) =>
            `volumeClaimTemplate ${template} requests ${size}, but ${listed(claims.map((each) => `${each.claim} has ${each.size}`))}`,
        )
        .join('; '),
    ),
    rule: RULE,
    ways: groups.map(({ claims, size }) => expansionFix(claims, size, world)),
  };
}

/** Existing claims are smaller than their template. */
export const claimsSmaller: readonly Cause[] = [
  cause({
    id: 'claims-smaller',
    kind: 'StatefulSet',
    applies: (set, world) => found(smallerClaims(set, world), world),
  }),
  cause({
    id: 'claims-smaller',
    kind: 'PersistentVolumeClaim',
    applies(claim, world) {
      const set = memberOfClaim(claim.metadata.namespace ?? '', claim.metadata.name ?? '', world)?.set;
      const groups = set === undefined ? [] : smallerClaims(set, world).filter(({ claims }) => claims.includes(claim));
      return found(
        groups.map((group) => ({ ...group, claims: [claim] })),
        world,
      );
    },
  }),
];
