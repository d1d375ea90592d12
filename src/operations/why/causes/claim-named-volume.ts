import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isPending } from '../../base/facts/claim-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';

const RULE = {
  text: 'A claim that names a volume can be bound only to that volume.',
  source: 'PersistentVolumeClaim spec.volumeName',
};

/** The claim names a volume that it cannot be bound to. */
export const claimNamedVolume = cause({
  id: 'claim-named-volume',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const volume = claim.spec.volumeName;
    if (!isPending(claim) || volume === undefined || volume === '' || !world.sees('volumes')) return null;
    const found = world.volume(volume);
    const { namespace = '', name = '', uid } = claim.metadata;
    if (found === undefined)
      return {
        severity: 'blocks',
        says: reason(
          'NamedVolumeNotFound',
          { volume },
          (p) => `the requested PersistentVolume ${p.volume} does not exist`,
        ),
        rule: RULE,
        ways: [fix('create the PersistentVolume', kubectl(undefined, 'apply', '-f', 'volume.yaml'))],
      };
    const ref = found.spec.claimRef;
    if (ref !== undefined && (ref.namespace !== namespace || ref.name !== name)) {
      return {
        severity: 'blocks',
        says: reason(
          'NamedVolumeTaken',
          { volume, claim: `${ref.namespace}/${ref.name}` },
          (p) => `the requested PersistentVolume ${p.volume} is bound to claim ${p.claim}`,
        ),
        rule: RULE,
        ways: [fix('check the other claim', kubectl(ref.namespace, 'get', 'pvc', ref.name ?? ''))],
      };
    }
    const mismatch = world
      .events('PersistentVolumeClaim', namespace, name, uid)
      .find((event) => event.reason === 'VolumeMismatch');
    if (mismatch === undefined) return null;
    return {
      severity: 'blocks',
      says: reason(
        'NamedVolumeMismatch',
        { volume, message: world.quoteInline(mismatch.message.replace(/^.*?": /, '')) },
        (p) => `the requested PersistentVolume ${p.volume} does not match the claim: ${p.message}`,
      ),
      rule: RULE,
      ways: [
        fix('compare the claim with the volume', [
          kubectl(namespace, 'get', 'pvc', name, '-o', 'yaml'),
          kubectl(undefined, 'get', 'pv', volume, '-o', 'yaml'),
        ]),
      ],
    };
  },
});
