import { bytesText } from '../../../base/bytes.ts';
import { addQuantity, formatQuantity } from '../../../base/quantity.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { claimWriters, shortageOf } from '../../base/facts/volume-usage.ts';
import { type Fix, fix } from '../../base/finding.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';
import { describeFix, expansionFix } from '../fixes.ts';

type Shortage = NonNullable<ReturnType<typeof shortageOf>>;

function reasonOf(shortage: Shortage, claim: string, world: World): Reason {
  if (shortage.kind === 'logged') {
    const { pod, container, line } = shortage;
    return reason(
      'NoSpaceLogged',
      { claim, pod, container, line: world.quoteInline(line) },
      (p) => `volume ${p.claim} may be full: container ${p.container} of ${p.pod} reports "${p.line}"`,
    );
  }
  const { kind, resource, usage, shared } = shortage;
  const { capacityBytes, availableBytes, inodes, inodesFree } = usage;
  const params = { claim, capacityBytes, availableBytes, inodes, inodesFree, shared };
  const where = (p: typeof params): string => (p.shared ? ' on a shared file system' : '');
  const bytes = (p: typeof params): string =>
    `${bytesText(p.availableBytes)} of ${bytesText(p.capacityBytes)} free${where(p)}`;
  const files = (p: typeof params): string => `${p.inodesFree} of ${p.inodes} inodes free${where(p)}`;
  if (kind === 'full')
    return resource === 'bytes'
      ? reason('VolumeFull', params, (p) => `volume ${p.claim} is full: ${bytes(p)}`)
      : reason('VolumeOutOfInodes', params, (p) => `volume ${p.claim} is full: ${files(p)}`);
  return resource === 'bytes'
    ? reason('VolumeNearlyFull', params, (p) => `volume ${p.claim} is nearly full: ${bytes(p)}`)
    : reason('VolumeLowOnInodes', params, (p) => `volume ${p.claim} is low on inodes: ${files(p)}`);
}

function fixesOf(shortage: Shortage, claim: PersistentVolumeClaim, world: World): readonly Fix[] {
  const size = claim.status.capacity?.storage;
  const canExpand = size !== undefined && (shortage.kind === 'logged' || !shortage.shared);
  const writer = claimWriters(claim, world).find(({ view }) => view.status?.state?.running !== undefined);
  const du = shortage.kind !== 'logged' && shortage.resource === 'inodes' ? '--inodes' : '-h';
  return [
    ...(canExpand ? [expansionFix([claim], formatQuantity(addQuantity(size, size)), world)] : []),
    writer === undefined
      ? describeFix(claimSubject(claim), 'describe the claim')
      : fix(
          "find what uses the space; do not delete a database's WAL or log segments by hand",
          kubectl(
            claim.metadata.namespace,
            ...['exec', writer.pod.metadata.name ?? '', '-c', writer.view.spec.name],
            ...['--', 'du', du, '-d', '2', writer.mountPath],
          ),
        ),
  ];
}

/** The claim's file system is out of space or inodes, or nearly so. */
export const claimFull = cause({
  id: 'claim-full',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const shortage = shortageOf(claim, world);
    if (shortage === null) return null;
    return {
      severity: shortage.kind === 'nearly-full' ? 'warning' : 'blocks',
      says: reasonOf(shortage, claim.metadata.name ?? '', world),
      rule: {
        text: 'Writes fail once a file system has no free blocks or no free inodes. Kubernetes neither expands a full volume nor marks its claim.',
        source: 'kubelet_volume_stats_available_bytes, kubelet_volume_stats_inodes_free',
      },
      ways: fixesOf(shortage, claim, world),
    };
  },
});
