import { compareQuantity } from '../../../base/quantity.ts';
import { cause } from '../../base/cause.ts';
import { kubectl, mergePatch } from '../../base/commands.ts';
import { classOf, isPending, NO_PROVISIONER } from '../../base/facts/claim-gates.ts';
import { fix, risk } from '../../base/finding.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { detail, listed } from '../../base/text.ts';

/** The claim's class is provisioned statically, and no available volume matches. */
export const claimNoVolume = cause({
  id: 'claim-no-volume',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    if (!isPending(claim) || claim.spec.volumeName !== undefined || !world.sees('volumes')) return null;
    const className = claim.spec.storageClassName ?? '';
    const storageClass = classOf(claim, world);
    const volumes = world.observed.volumes.filter(({ spec }) => (spec.storageClassName ?? '') === className);
    const isStatic =
      storageClass === undefined ? className !== '' && volumes.length > 0 : storageClass.provisioner === NO_PROVISIONER;
    if (!isStatic) return null;
    const candidates = volumes.map((volume) => ({ volume: volume.metadata.name, ...mismatchOf(volume, claim) }));
    // With WaitForFirstConsumer and a matching volume, the claim is not stuck. It can still be bound when its pod is
    // scheduled.
    if (
      storageClass?.volumeBindingMode === 'WaitForFirstConsumer' &&
      candidates.some(({ problem }) => problem === 'None')
    )
      return null;
    const released = volumes.find(({ status }) => status.phase === 'Released');
    return {
      severity: 'blocks',
      says: reason(
        'NoMatchingVolume',
        { storageClass: className, candidates },
        (p) =>
          `no PersistentVolume of class ${p.storageClass} is available${detail(listed(p.candidates.map(({ volume, problem, value }) => `${volume} ${PROBLEMS[problem](value)}`)))}`,
      ),
      rule: {
        text: 'A claim is bound to an Available volume of its class that is large enough and has its access modes. A Released volume is not available, because it still holds the data of its last claim.',
        source: 'PersistentVolume status.phase, spec.claimRef',
      },
      ways: [
        fix('create a matching PersistentVolume', kubectl(undefined, 'apply', '-f', 'volume.yaml')),
        ...(released === undefined
          ? []
          : [
              fix(
                `make ${released.metadata.name} available again, with the data that is on it`,
                mergePatch(undefined, 'pv', released.metadata.name ?? '', { spec: { claimRef: null } }),
                risk(`the pod starts on the old data of ${released.spec.claimRef?.name ?? 'another claim'}`),
              ),
            ]),
      ],
    };
  },
});

const PROBLEMS = {
  Released: (claim: string) => `was released by ${claim}`,
  Bound: (claim: string) => `is bound to ${claim}`,
  TooSmall: (capacity: string) => `is too small (${capacity})`,
  AccessModes: (modes: string) => `does not support ${modes}`,
  VolumeMode: (mode: string) => `has volumeMode ${mode}`,
  None: () => 'matches but is not bound yet',
};

/** Why a volume cannot be bound to a claim. */
function mismatchOf(
  { spec, status }: PersistentVolume,
  claim: PersistentVolumeClaim,
): { readonly problem: keyof typeof PROBLEMS; readonly value: string } {
  const ref = spec.claimRef;
  const owner = `${ref?.namespace}/${ref?.name}`;
  if (status.phase === 'Released') return { problem: 'Released', value: owner };
  if (ref !== undefined && !(ref.namespace === claim.metadata.namespace && ref.name === claim.metadata.name))
    return { problem: 'Bound', value: owner };
  const size = claim.spec.resources.requests?.storage;
  const capacity = spec.capacity?.storage;
  if (size !== undefined && capacity !== undefined && compareQuantity(capacity, size) < 0)
    return { problem: 'TooSmall', value: capacity };
  const modes = (claim.spec.accessModes ?? []).filter((mode) => !(spec.accessModes ?? []).includes(mode));
  if (modes.length > 0) return { problem: 'AccessModes', value: modes.join(', ') };
  const { volumeMode = 'Filesystem' } = spec;
  if (volumeMode !== (claim.spec.volumeMode ?? 'Filesystem')) return { problem: 'VolumeMode', value: volumeMode };
  return { problem: 'None', value: '' };
}
