import { cause } from '../../base/cause.ts';
import { kubectl, mergePatch } from '../../base/commands.ts';
import { recreatedClaims } from '../../base/facts/claim-facts.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, losesData, risk } from '../../base/finding.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { backupFix } from '../backup-fix.ts';
import { replaceClaim } from '../fixes.ts';
import { threatToPeers } from '../losses.ts';

export const RECREATED_RULE = {
  text: 'A StatefulSet recreates a missing claim from its template, with an empty volume. Kubernetes keeps no record that the claim once held data.',
  source: 'spec.volumeClaimTemplates',
};

/** How to get the old volume back, or to make sure that the member has its data again. */
export function recoveryFixes(
  claim: PersistentVolumeClaim,
  member: string,
  earlier: PersistentVolume | undefined,
  world: World,
): Fix[] {
  const { namespace = '', name = '' } = claim.metadata;
  const set = memberOfClaim(namespace, name, world)?.set;
  const threat = set && threatToPeers(set, [member], world);
  const verify = fix(
    `verify that ${threat === undefined ? `${member} has its data again` : 'every member has the data'} before you change the StatefulSet`,
    kubectl(namespace, 'logs', member, '--tail=50'),
    risk(threat ?? 'one copy of the data is missing until then'),
  );
  const ofBackup = set === undefined ? [] : backupFix(set, member, world);
  if (earlier === undefined && ofBackup.length > 0) return [...ofBackup, verify];
  if (earlier === undefined)
    return [
      verify,
      fix(
        'restore from a backup, or from a VolumeSnapshot if the cluster supports them',
        kubectl(undefined, 'api-resources', '--api-group=snapshot.storage.k8s.io'),
      ),
    ];
  const volume = earlier.metadata.name ?? '';
  return [
    fix(
      `go back to the old volume ${volume} (${earlier.status.phase}): reserve it for this claim name, then delete the new claim and the pod`,
      [
        mergePatch(undefined, 'pv', volume, { spec: { claimRef: { uid: null, resourceVersion: null } } }),
        ...replaceClaim(namespace, name, member),
      ],
      losesData(`the new pvc ${name}`),
    ),
    verify,
  ];
}

/** The claim was deleted and recreated. */
export const claimRecreated = cause({
  id: 'claim-recreated',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const { name = '', namespace = '' } = claim.metadata;
    const member = memberOfClaim(namespace, name, world);
    if (member === undefined) return null;
    const found = recreatedClaims(setFacts(member.set, world), world).find((each) => each.claim === claim);
    if (found === undefined) return null;
    return {
      severity: 'warning',
      says: reason(
        'ClaimRecreated',
        { ageMs: world.age(claim) },
        (p) => `the claim was deleted and recreated empty ${ageText(p.ageMs)} ago`,
      ),
      rule: RECREATED_RULE,
      ways: recoveryFixes(claim, member.pod, found.earlier, world),
    };
  },
});
