import { cause, type Found } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { setOf } from '../../base/facts/owner.ts';
import { claimNames, claimsOf, isDone } from '../../base/facts/pod-facts.ts';
import { refusedBy, unscheduled } from '../../base/facts/pod-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { PersistentVolumeClaim, Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed, namesOf, plural } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { recreateStrategyFix } from '../fixes.ts';
import { unschedulableText } from '../messages.ts';

const POD_REJECTED = /unbound immediate PersistentVolumeClaims|persistentvolumeclaim "|ephemeral volume controller/;
const NODES_REJECTED =
  /didn't find available persistent volumes to bind|not have enough free storage|bound to non-existent pv|ReadWriteOncePod/;

const RULE = {
  text: 'A pod is scheduled to a node only if all its claims are bound, or can be bound on that node.',
  source: 'spec.volumes[].persistentVolumeClaim',
};

/** The scheduler waits for a claim that is unbound, missing, terminating, lost, or used by another pod. */
export const unschedulableClaims = cause({
  id: 'unschedulable-claims',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, NODES_REJECTED);
    if (refused === null && !POD_REJECTED.test(unscheduled(pod)?.parsed?.refusal ?? '')) return null;
    const { namespace = '', name = '' } = pod.metadata;
    const missing = claimNames(pod).filter((claim) => world.claim(namespace, claim) === undefined);
    if (missing.length > 0 && world.sees('claims'))
      return {
        severity: 'blocks',
        says: reason(
          'ClaimNotFound',
          { claims: missing },
          (p) =>
            `cannot be scheduled: ${plural(p.claims, 'claim')} ${listed(p.claims)} ${plural(p.claims, 'does', 'do')} not exist`,
        ),
        rule: RULE,
        ways: [
          setOf(pod, world)?.spec.volumeClaimTemplates?.some(({ metadata }) =>
            missing.includes(`${metadata.name}-${name}`),
          )
            ? fix('delete the pod; the StatefulSet recreates it with a new, empty claim', deletePod(namespace, name))
            : fix('create the claim, or use one that exists', kubectl(namespace, 'get', 'pvc')),
        ],
      };
    const claims = claimsOf(pod, world);
    if (refused?.reasons.some((each) => each.includes('ReadWriteOncePod'))) return exclusiveClaim(pod, claims, world);
    const unbound = claims.filter(({ status }) => status.phase !== 'Bound');
    const suspects = unbound.length > 0 ? unbound : claims;
    const names = suspects.length > 0 ? namesOf(suspects) : claimNames(pod);
    return {
      severity: 'follows',
      says:
        refused === null
          ? reason(
              'WaitingForClaims',
              { claims: names },
              (p) => `cannot be scheduled: waiting for ${plural(p.claims, 'claim')} ${listed(p.claims)}`,
            )
          : reason(
              'NoVolumeOnNodes',
              { ...refused, claims: names },
              (p) =>
                `${unschedulableText(p, 'has', 'have')} no volume for ${plural(p.claims, 'claim')} ${listed(p.claims)}`,
            ),
      rule: RULE,
      next: suspects.map(claimSubject),
    };
  },
});

function exclusiveClaim(pod: Pod, claims: readonly PersistentVolumeClaim[], world: World): Found {
  const holders = [...new Set(claims.flatMap((claim) => usersOf(claim, world)))].filter(
    (other) => other !== pod && !isDone(other),
  );
  return {
    severity: 'blocks',
    says: reason(
      'ClaimInUse',
      { pods: namesOf(holders) },
      (p) => `cannot be scheduled: its ReadWriteOncePod claim is in use by ${listed(p.pods) || 'another pod'}`,
    ),
    rule: {
      text: 'Only one pod in the whole cluster can use a ReadWriteOncePod volume at a time.',
      source: 'spec.accessModes',
    },
    ways: recreateStrategyFix(pod, holders, world),
    next: holders.slice(0, 1).map((holder) => subjectOf('Pod', holder)),
  };
}
