import { deviceNameOf, isShareable, MANAGED_ATTACH } from '../../api/shared/attachment.ts';
import { isFinished, isReady, isTerminating } from '../../api/shared/pod-state.ts';
import { SELF_FENCED } from '../../api/shared/self-fencing.ts';
import type { Node, Pod } from '../framework/objects.ts';
import type { PersistentVolume, VolumeAttachment } from '../framework/volumes.ts';

/** How long to wait for a node that is not Ready before force-detaching its volumes. */
export const FORCE_DETACH_MS = 6 * 60_000;
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

interface VolumeView {
  readonly volume: PersistentVolume;
  /** Pods that need the volume, by node. */
  readonly wanted: ReadonlyMap<string, readonly Pod[]>;
  readonly attachments: readonly VolumeAttachment[];
  readonly node: (name: string) => Node | undefined;
  /**
   * Returns the time at which the node's pods stopped needing the volume. The force-detach timeout counts from that
   * time, or from now if the result is undefined.
   */
  readonly unwantedSince: (node: string) => number | undefined;
}

export type AttachAction =
  | { readonly kind: 'attach'; readonly node: string }
  /** The volume is attached to another node and does not support multi-attach. */
  | { readonly kind: 'blocked'; readonly node: string; readonly elsewhere: readonly string[] }
  | { readonly kind: 'detach'; readonly attachment: VolumeAttachment; readonly forced: boolean }
  /** The detach waits for the node to unmount the volume, until `until` at the latest (null: no deadline). */
  | { readonly kind: 'wait'; readonly attachment: VolumeAttachment; readonly until: number | null };

export const isManaged = (node: Node | undefined): boolean =>
  node?.metadata.annotations?.[MANAGED_ATTACH] !== undefined;

/** Whether the node can no longer write: it has the out-of-service taint or has fenced itself. */
const isOutOfService = (node: Node): boolean =>
  node.spec.taints?.some(({ key }) => key === OUT_OF_SERVICE || key === SELF_FENCED) === true;

/** Whether the node reports that it has mounted the volume or is about to mount it. */
export function isInUse(node: Node, device: string): boolean {
  return ((node.status?.volumesInUse ?? []) as readonly string[]).includes(device);
}

/** A scheduled pod needs its volumes until it has finished, or is terminating with no running container. */
export function holdsVolumes(pod: Pod): boolean {
  if ((pod.spec.nodeName ?? '') === '' || isFinished(pod)) return false;
  if (!isTerminating(pod)) return true;
  const containers = (pod.status?.containerStatuses ?? []) as readonly {
    readonly state?: { readonly running?: object };
  }[];
  return containers.some(({ state }) => state?.running !== undefined);
}

/**
 * Decides the actions for one attachable volume (pkg/controller/volume/attachdetach). Detach actions come first in the
 * result. Pure.
 */
export function decideAttachments(view: VolumeView, now: number): readonly AttachAction[] {
  const actions: AttachAction[] = [];
  const taken = new Set<string>();
  for (const attachment of view.attachments) {
    const { nodeName } = attachment.spec;
    // Count terminating attachments too, because the node may write to the volume until the attachment is gone.
    taken.add(nodeName);
    if (attachment.metadata.deletionTimestamp !== undefined || view.wanted.has(nodeName)) continue;
    actions.push(release(view, attachment, now));
  }
  for (const node of [...view.wanted.keys()].sort()) {
    if (taken.has(node) || !isManaged(view.node(node))) continue;
    const elsewhere = [...taken].filter((other) => other !== node);
    if (elsewhere.length > 0 && !isShareable(view.volume)) {
      actions.push({ kind: 'blocked', node, elsewhere });
      continue;
    }
    taken.add(node);
    actions.push({ kind: 'attach', node });
  }
  return actions;
}

/**
 * Detaches at once if the node has unmounted the volume or is out of service. If the node is missing or not Ready,
 * detaches after a timeout.
 */
function release(view: VolumeView, attachment: VolumeAttachment, now: number): AttachAction {
  const { nodeName } = attachment.spec;
  const node = view.node(nodeName);
  const device = deviceNameOf(view.volume) ?? '';
  if (node !== undefined && !isInUse(node, device)) return { kind: 'detach', attachment, forced: false };
  if (node !== undefined && isOutOfService(node)) return { kind: 'detach', attachment, forced: true };
  // Wait indefinitely for a Ready node. If the Node object is missing, its state is unknown and the timeout applies.
  if (node !== undefined && isReady(node)) return { kind: 'wait', attachment, until: null };
  const until = (view.unwantedSince(nodeName) ?? now) + FORCE_DETACH_MS;
  return now >= until ? { kind: 'detach', attachment, forced: true } : { kind: 'wait', attachment, until };
}

/** Upstream's Multi-Attach error message. `holders` are the pods that use the volume on other nodes. */
export function multiAttachMessage(volume: string, pod: Pod, holders: readonly Pod[]): string {
  const start = `Multi-Attach error for volume "${volume}" `;
  if (holders.length === 0) {
    return `${start}Volume is already exclusively attached to one node and can't be attached to another`;
  }
  const { namespace } = pod.metadata;
  const local = holders.filter(({ metadata }) => metadata.namespace === namespace);
  const others = holders.length - local.length;
  if (local.length === 0) return `${start}Volume is already used by ${others} pod(s) in different namespaces`;
  const names = local.map(({ metadata }) => metadata.name).join(', ');
  const more = others === 0 ? '' : ` and ${others} pod(s) in different namespaces`;
  return `${start}Volume is already used by pod(s) ${names}${more}`;
}
