import { DRIVER } from '../../api/shared/attachment.ts';
import { isVolumeLayout, VOLUME_LAYOUT, type VolumeLayout } from '../../api/shared/volume-layout.ts';
import { compareQuantity } from '../../base/quantity.ts';
import type { Node, PersistentVolumeClaim } from '../framework/objects.ts';
import { SNAPSHOT_GROUP, type VolumeSnapshot, type VolumeSnapshotContent } from '../framework/snapshots.ts';
import type { Enforcement } from '../framework/volume-backend.ts';
import {
  classOf,
  type PersistentVolume,
  PROVISIONED_BY,
  SELECTED_NODE,
  STORAGE_PROVISIONER,
  type StorageClass,
  type VolumeAttachment,
} from '../framework/volumes.ts';
import { type Placement, placeVolume, type Scope } from './topology.ts';
import { PROVISIONER, PROVISIONER_FINALIZER, volumeNameOf } from './volume.ts';

export type ProvisionDecision =
  | { readonly kind: 'nothing' }
  | {
      readonly kind: 'provision';
      readonly storageClass: StorageClass;
      readonly placement: Extract<Placement, { kind: 'placed' }>;
      /** Backend name of the volume or snapshot to clone. */
      readonly copyOf: string | null;
      readonly enforce?: Enforcement;
      readonly layout?: VolumeLayout;
    }
  /** The data source is a snapshot: read it, then decide again. */
  | { readonly kind: 'read-snapshot'; readonly name: string }
  /**
   * The claim cannot be provisioned now. The `why` message is recorded as an event. If `reschedule` is true, the
   * scheduler must select a node again.
   */
  | { readonly kind: 'refuse'; readonly why: string; readonly reschedule: boolean };

export interface ProvisionWorld {
  /** The names of other provisioners whose StorageClasses this provisioner also serves. */
  readonly aliases: ReadonlySet<string>;
  readonly storageClass: (name: string) => StorageClass | undefined;
  readonly volume: (name: string) => PersistentVolume | undefined;
  readonly claim: (name: string) => PersistentVolumeClaim | undefined;
  readonly node: (name: string) => Node | undefined;
  readonly nodes: () => readonly Node[];
  /** The claim's source snapshot. Undefined if it has not been read yet. */
  readonly snapshot?: { readonly snapshot: VolumeSnapshot | null; readonly content: VolumeSnapshotContent | null };
}

const NOTHING: ProvisionDecision = { kind: 'nothing' };
const refuse = (why: string, reschedule = false): ProvisionDecision => ({ kind: 'refuse', why, reschedule });
const sizeOf = (claim: PersistentVolumeClaim): string => claim.spec.resources?.requests?.storage ?? '0';
const modeOf = (claim: PersistentVolumeClaim): string => claim.spec.volumeMode ?? 'Filesystem';

/**
 * Whether a StorageClass names this provisioner. The CSI driver's name is accepted too, because tools such as Velero
 * expect the class of a CSI volume to name the driver.
 */
export const isOurs = (provisioner: string): boolean => provisioner === PROVISIONER || provisioner === DRIVER;

/**
 * Returns the topology scope of a volume whose StorageClass has no `scope` parameter. If the class names Perdure's own
 * provisioner, the volume is a directory on one node. Otherwise the volume is zonal, like a cloud disk, and survives
 * the loss of a node.
 */
const defaultScope = (provisioner: string): Scope => (provisioner === PROVISIONER ? 'node' : 'zone');

/** Decides whether and where to provision a volume for a claim (sig-storage-lib-external-provisioner). Pure. */
export function decideProvision(claim: PersistentVolumeClaim, world: ProvisionWorld): ProvisionDecision {
  if ((claim.spec.volumeName ?? '') !== '' || claim.metadata.deletionTimestamp !== undefined) return NOTHING;
  const provisioner = claim.metadata.annotations?.[STORAGE_PROVISIONER] ?? '';
  if (!isOurs(provisioner) && !world.aliases.has(provisioner)) return NOTHING;
  const storageClass = world.storageClass(classOf(claim) ?? '');
  if (storageClass === undefined || storageClass.provisioner !== provisioner) return NOTHING;
  if (world.volume(volumeNameOf(claim)) !== undefined) return NOTHING;
  const chosen = claim.metadata.annotations?.[SELECTED_NODE] ?? '';
  const delayed = storageClass.volumeBindingMode === 'WaitForFirstConsumer';
  if (delayed && chosen === '') return NOTHING;
  // A claim with a selector asks for an existing volume, so do not provision a new, empty volume for it.
  if (claim.spec.selector !== undefined) return refuse('claim Selector is not supported');
  const selected = delayed ? world.node(chosen) : null;
  if (selected === undefined) return refuse(`failed to get target node: node "${chosen}" not found`, true);
  const source = sourceOf(claim, world);
  if (typeof source === 'string') return refuse(source);
  if (source.kind === 'read') return { kind: 'read-snapshot', name: source.name };
  const placement = placeVolume({
    storageClass,
    defaultScope: defaultScope(provisioner),
    claimName: claim.metadata.name ?? '',
    selected,
    nodes: world.nodes(),
  });
  if (placement.kind === 'refused') return refuse(placement.why, delayed);
  const { enforce, layout = claim.metadata.annotations?.[VOLUME_LAYOUT] } = storageClass.parameters ?? {};
  if (enforce !== undefined && enforce !== 'quota' && enforce !== 'loop')
    return refuse(`parameter enforce must be quota or loop, not "${enforce}"`);
  if (layout !== undefined && !isVolumeLayout(layout)) return refuse(`layout must be disk or open, not "${layout}"`);
  const base = { kind: 'provision', storageClass, placement, copyOf: source.of } as const;
  return { ...base, ...(enforce && { enforce }), ...(layout && { layout }) };
}

type Source =
  | { readonly kind: 'copy'; readonly of: string | null }
  | { readonly kind: 'read'; readonly name: string }
  | string;

/** Resolves the claim's data source, or returns an error message. */
function sourceOf(claim: PersistentVolumeClaim, world: ProvisionWorld): Source {
  const source = (claim.spec.dataSourceRef ?? claim.spec.dataSource) as
    | { readonly apiGroup?: string; readonly kind: string; readonly name: string; readonly namespace?: string }
    | undefined;
  if (source === undefined) return { kind: 'copy', of: null };
  const group = source.apiGroup ?? '';
  const local = (source.namespace ?? claim.metadata.namespace) === claim.metadata.namespace;
  if (source.kind === 'VolumeSnapshot' && group === SNAPSHOT_GROUP && local) {
    return world.snapshot === undefined
      ? { kind: 'read', name: source.name }
      : snapshotSource(claim, source.name, world.snapshot);
  }
  if (source.kind === 'PersistentVolumeClaim' && group === '' && local) return claimSource(claim, source.name, world);
  return `data source ${source.kind} "${source.name}" is not supported`;
}

function claimSource(claim: PersistentVolumeClaim, name: string, world: ProvisionWorld): Source {
  const from = world.claim(name);
  if (from === undefined) return `source claim "${name}" not found`;
  const volume = world.volume(from.spec.volumeName ?? '');
  if (from.status?.phase !== 'Bound' || volume === undefined) return `source claim "${name}" is not bound`;
  if (volume.metadata.annotations?.[PROVISIONED_BY] !== PROVISIONER)
    return `source claim "${name}" has a volume that was not provisioned by ${PROVISIONER}`;
  if (modeOf(from) !== modeOf(claim)) return `source claim "${name}" has a different volume mode`;
  if (compareQuantity(sizeOf(claim), from.status.capacity?.storage ?? '0') < 0)
    return `requested size is smaller than that of source claim "${name}"`;
  return { kind: 'copy', of: volume.metadata.name ?? '' };
}

function snapshotSource(
  claim: PersistentVolumeClaim,
  name: string,
  { snapshot, content }: NonNullable<ProvisionWorld['snapshot']>,
): Source {
  if (snapshot === null) return `error getting handle for DataSource Type VolumeSnapshot by Name ${name}: not found`;
  const handle = content?.status?.snapshotHandle;
  const bound = content !== null && content.spec.volumeSnapshotRef.uid === snapshot.metadata.uid;
  if (snapshot.metadata.deletionTimestamp !== undefined) return `snapshot ${name} is currently being deleted`;
  if (!bound || handle === undefined || snapshot.status?.readyToUse !== true) return `snapshot ${name} is not Ready`;
  if (content.spec.driver !== DRIVER) return `snapshot ${name} was not created by ${DRIVER}`;
  if ((content.spec.sourceVolumeMode ?? modeOf(claim)) !== modeOf(claim))
    return `snapshot ${name} has a different volume mode`;
  const size = snapshot.status.restoreSize ?? '0';
  if (compareQuantity(sizeOf(claim), size) < 0)
    return `requested volume size ${sizeOf(claim)} is less than the size ${size} for the source snapshot ${name}`;
  return { kind: 'copy', of: handle };
}

type ReclaimDecision =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'delete' }
  /** The volume is still attached to a node. */
  | { readonly kind: 'attached'; readonly node: string }
  /**
   * Replace the volume's finalizers. They should include PROVISIONER_FINALIZER only if the reclaim policy is Delete.
   */
  | { readonly kind: 'finalizers'; readonly finalizers: readonly string[] };

/** Decides how to reclaim a volume that we provisioned (pkg/controller/volume/persistentvolume). Pure. */
export function decideReclaim(volume: PersistentVolume, attachments: readonly VolumeAttachment[]): ReclaimDecision {
  const { finalizers = [], deletionTimestamp } = volume.metadata;
  const held = finalizers.includes(PROVISIONER_FINALIZER);
  const deletes = volume.spec.persistentVolumeReclaimPolicy === 'Delete';
  const released = volume.status?.phase === 'Released' || volume.status?.phase === 'Failed';
  if (deletes && released) {
    const node = attachments[0]?.spec.nodeName;
    return node === undefined ? { kind: 'delete' } : { kind: 'attached', node };
  }
  if (deletes === held || (deletes && deletionTimestamp !== undefined)) return { kind: 'nothing' };
  const others = finalizers.filter((finalizer) => finalizer !== PROVISIONER_FINALIZER);
  return { kind: 'finalizers', finalizers: deletes ? [...others, PROVISIONER_FINALIZER] : others };
}
