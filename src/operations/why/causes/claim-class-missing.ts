import type { PersistentVolumeClaim } from '../../../api/generated/types/core.ts';
import { cause, type Found } from '../../base/cause.ts';
import { kubectl, perdure } from '../../base/commands.ts';
import { classOf, isPending, usersOf } from '../../base/facts/claim-gates.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { isPlaceholder } from '../../base/set-identity.ts';
import { isHeldClaim } from '../../base/standby.ts';
import { listed, namesOf } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { recreateSet } from '../day-two.ts';
import { replaceClaim } from '../fixes.ts';
import { leadsElsewhere } from './database-held.ts';

const ofPlaceholder = (claim: PersistentVolumeClaim, world: World): Found => ({
  severity: usersOf(claim, world).length > 0 ? 'blocks' : 'note',
  says: reason(
    'ClaimIsPlaceholder',
    {},
    () => 'it is a placeholder that never binds, because its database runs under other manifests',
  ),
  rule: {
    text: 'After a migration, or the way back from one, a placeholder keeps the other manifests from starting an empty database. It goes when the kept volumes are released.',
    source: 'docs/migrate.md',
  },
  ways: [
    fix(
      'apply the manifests that have the data, or return to the kept volumes with perdure volumes use. To list those',
      perdure(claim.metadata.namespace ?? '', 'volumes', 'kept'),
    ),
  ],
});

/** The claim's StorageClass does not exist. */
export const claimClassMissing = cause({
  id: 'claim-class-missing',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    if (isPlaceholder(claim)) return ofPlaceholder(claim, world);
    if (isHeldClaim(claim)) return leadsElsewhere(claim, 'it is a placeholder that never binds');
    const storageClass = claim.spec.storageClassName ?? '';
    if (!isPending(claim) || storageClass === '' || !world.sees('classes') || classOf(claim, world) !== undefined)
      return null;
    // Report nothing if a PersistentVolume has this class name. Statically provisioned volumes can use a class name
    // without any StorageClass object.
    if (world.observed.volumes.some(({ spec }) => spec.storageClassName === storageClass)) return null;
    const { namespace = '', name = '' } = claim.metadata;
    const member = memberOfClaim(namespace, name, world);
    const volumeClaimTemplates = member?.set.spec.volumeClaimTemplates?.map(({ metadata, spec }) => ({
      metadata,
      spec: spec.storageClassName === storageClass ? { ...spec, storageClassName: 'CLASS' } : spec,
    }));
    return {
      severity: 'blocks',
      says: reason(
        'StorageClassNotFound',
        { storageClass, existing: namesOf(world.observed.classes) },
        (p) => `StorageClass ${p.storageClass} does not exist (the cluster has ${listed(p.existing) || 'none'})`,
      ),
      rule: {
        text: "A claim's storageClassName is immutable. The claim is provisioned as soon as a class with that name exists.",
        source: 'PersistentVolumeClaim spec.storageClassName',
      },
      ways: [
        fix(
          `write a manifest for StorageClass ${storageClass} to storage-class.yaml, and apply it`,
          kubectl(undefined, 'apply', '-f', 'storage-class.yaml'),
        ),
        ...(member === undefined
          ? []
          : [
              fix(
                'recreate the StatefulSet with another class, because volumeClaimTemplates is immutable; this claim holds no data yet',
                [
                  ...recreateSet(member.set, { volumeClaimTemplates }, world),
                  ...replaceClaim(namespace, name, member.pod),
                ],
              ),
            ]),
      ],
    };
  },
});
