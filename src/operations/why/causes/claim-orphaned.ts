import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { claimSummary, orphanedClaims } from '../../base/facts/claim-facts.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { operationsOnClaim, seesOperations } from '../../base/facts/operations.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { replicasFor, setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, losesData } from '../../base/finding.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';
import { RETENTION_RULE, sizeAndAge } from '../messages.ts';
import { leftBehindOn } from './data-left-behind.ts';

/** The claim belongs to a member that its StatefulSet no longer has. */
export const claimOrphaned = cause({
  id: 'claim-orphaned',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const { namespace = '', name = '' } = claim.metadata;
    const member = memberOfClaim(namespace, name, world);
    if (member === undefined) return withoutSet(claim, world);
    if (!orphanedClaims(setFacts(member.set, world), world).includes(claim)) return null;
    const set = member.set.metadata.name ?? '';
    const replicas = replicasFor(member.set, member.ordinal);
    return {
      severity: 'note',
      says: reason(
        'ClaimScaledAway',
        { ...claimSummary(claim, world), set, ordinal: member.ordinal },
        (p) => `the claim is unused (${sizeAndAge(p)}): StatefulSet ${p.set} no longer has ordinal ${p.ordinal}`,
      ),
      rule: RETENTION_RULE,
      ways: [
        ...(replicas === null
          ? []
          : [
              fix('scale up to use the claim again', kubectl(namespace, 'scale', 'sts', set, `--replicas=${replicas}`)),
            ]),
        // The claims of a StatefulSet at 0 replicas are all of its data.
        ...(member.set.spec.replicas === 0 ? [] : deletion(namespace, name, world)),
      ],
    };
  },
});

const deletion = (namespace: string, name: string, world: World): readonly Fix[] =>
  seesOperations(world)
    ? [fix('delete the claim', kubectl(namespace, 'delete', 'pvc', name), losesData(`pvc ${name}`))]
    : [];

/**
 * Detects a claim left behind by a deleted StatefulSet. Such a claim is bound but unused, and its name ends in an
 * ordinal.
 */
function withoutSet(claim: PersistentVolumeClaim, world: World): Found | null {
  const { namespace = '', name = '' } = claim.metadata;
  if (!/.-\d+$/.test(name) || claim.status.phase !== 'Bound') return null;
  if (!world.sees('statefulSets') || !world.sees('pods') || usersOf(claim, world).length > 0) return null;
  if (operationsOnClaim(claim, world).length > 0 || leftBehindOn(claim, world) !== null) return null;
  return {
    severity: 'note',
    says: reason(
      'ClaimWithoutStatefulSet',
      claimSummary(claim, world),
      (p) => `the claim is unused (${sizeAndAge(p)}): no pod mounts it and no StatefulSet has a matching template`,
    ),
    rule: RETENTION_RULE,
    ways: deletion(namespace, name, world),
  };
}
