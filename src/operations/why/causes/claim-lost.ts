import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { operationsOnClaim } from '../../base/facts/operations.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { fix, losesData } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { backupFix } from '../backup-fix.ts';
import { replaceClaim } from '../fixes.ts';

/** The volume of a bound claim no longer exists. */
export const claimLost = cause({
  id: 'claim-lost',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const { namespace = '', name = '' } = claim.metadata;
    const { phase } = claim.status;
    const volume = claim.spec.volumeName ?? '';
    const gone = volume !== '' && world.sees('volumes') && world.volume(volume) === undefined && phase === 'Bound';
    if (phase !== 'Lost' && !gone) return null;
    // A swap reserves the volume for another claim before it deletes this one.
    if (world.volume(volume) !== undefined && operationsOnClaim(claim, world).length > 0) return null;
    const member = memberOfClaim(namespace, name, world);
    return {
      severity: 'blocks',
      says: reason(
        'ClaimLost',
        { volume, phase },
        (p) => `PersistentVolume ${p.volume} no longer exists, so the claim (phase ${p.phase}) cannot be mounted`,
      ),
      rule: {
        text: 'A claim is bound only once. If its PersistentVolume is deleted, the claim becomes Lost and is never bound to another.',
        source: 'PersistentVolumeClaim status.phase',
      },
      ways: [
        fix(
          "if the underlying storage still exists, recreate the PersistentVolume with the same name and a claimRef with this claim's UID",
          kubectl(undefined, 'apply', '-f', 'volume.yaml'),
        ),
        ...(member === undefined
          ? []
          : [
              ...backupFix(member.set, member.pod, world),
              fix(
                `start ${member.pod} on an empty volume`,
                replaceClaim(namespace, name, member.pod),
                losesData(`pvc ${name}`),
              ),
            ]),
      ],
    };
  },
});
