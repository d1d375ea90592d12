import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { classOf, isPending } from '../../base/facts/claim-gates.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf } from '../../base/text.ts';
import { recreateSet } from '../day-two.ts';
import { replaceClaim } from '../fixes.ts';

/** The claim's StorageClass does not exist. */
export const claimClassMissing = cause({
  id: 'claim-class-missing',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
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
        fix(`create StorageClass ${storageClass}`, kubectl(undefined, 'apply', '-f', 'storage-class.yaml')),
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
