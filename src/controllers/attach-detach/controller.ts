import { DRIVER, deviceNameOf } from '../../api/shared/attachment.ts';
import { deepEqual } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import { keyOf } from '../../client/meta.ts';
import {
  NODES,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  PODS,
  VOLUME_ATTACHMENTS,
} from '../../client/resources.ts';
import { addClaimIndex, BY_CLAIM, claimKeysOf } from '../framework/claims.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import type { Node, PersistentVolumeClaim, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import type { PersistentVolume, VolumeAttachment } from '../framework/volumes.ts';
import { type AttachAction, decideAttachments, holdsVolumes, isManaged, multiAttachMessage } from './decide.ts';
import { SentAttachments } from './sent-attachments.ts';
import { AttachmentWriter, newAttachment } from './writes.ts';

const WORKERS = 16;
const VOLUME = 'volume ';
const NODE = 'node ';
/** Indexes of our driver's attachments, by volume and by node. */
const BY_VOLUME = 'our-volume';
const BY_NODE = 'our-node';
const PODS_BY_NODE = 'spec.nodeName';

/** Identifies an attachment by UID: the name is reused each time the volume is attached to the same node. */
const lifeOf = ({ metadata }: VolumeAttachment): string => metadata.uid ?? '';

/** Decides which volume is attached to which node (pkg/controller/volume/attachdetach). The attacher does the attaching. */
export function createAttachDetachController(options: ControllerOptions): Controller {
  return new AttachDetach(options).reconciler;
}

class AttachDetach {
  readonly reconciler: Reconciler;
  readonly #clock;
  readonly #pods;
  readonly #claims;
  readonly #volumes;
  readonly #nodes;
  readonly #attachments;
  readonly #recorder;
  readonly #writer: AttachmentWriter;
  readonly #sent: SentAttachments;
  /**
   * The attachments that are being removed and must no longer be listed in the node's status. The stages are:
   * - `withdrawing`: no delete has been sent yet.
   * - `deleting`: a delete was sent but not confirmed. It may have succeeded, so the detach can no longer be cancelled.
   *   It may also have been lost, so it must be sent again.
   * - `deleted`: the server confirmed the delete.
   */
  readonly #leaving = new Map<string, 'withdrawing' | 'deleting' | 'deleted'>();
  /** Monotonic time at which each attachment became unwanted. The six-minute force-detach timeout counts from it. */
  readonly #unwantedSince = new Map<string, number>();
  /** Volume and node pairs whose pods have already received a Multi-Attach event. */
  readonly #warned = new Set<string>();

  constructor({ client, informers, clock, events, hooks }: ControllerOptions) {
    this.#clock = clock;
    this.#pods = informers.informer<Pod>(PODS);
    this.#claims = informers.informer<PersistentVolumeClaim>(PERSISTENT_VOLUME_CLAIMS);
    this.#volumes = informers.informer<PersistentVolume>(PERSISTENT_VOLUMES);
    this.#nodes = informers.informer<Node>(NODES);
    this.#attachments = informers.informer<VolumeAttachment>(VOLUME_ATTACHMENTS);
    addClaimIndex(this.#pods);
    this.#pods.addIndex(PODS_BY_NODE, (pod) => (pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName]));
    this.#attachments.addIndex(BY_VOLUME, ({ spec }) =>
      spec.attacher === DRIVER ? [spec.source.persistentVolumeName ?? ''] : [],
    );
    this.#attachments.addIndex(BY_NODE, ({ spec }) => (spec.attacher === DRIVER ? [spec.nodeName] : []));
    this.#recorder = events.recorder({ component: 'attachdetach-controller' });
    this.#writer = new AttachmentWriter(client);
    this.#sent = new SentAttachments(client, this.#attachments);
    this.reconciler = new Reconciler({
      name: 'attach-detach',
      clock,
      workers: WORKERS,
      informers: [this.#pods, this.#claims, this.#volumes, this.#nodes, this.#attachments],
      hooks,
      reconcile: (key) =>
        key.startsWith(VOLUME) ? this.#syncVolume(key.slice(VOLUME.length)) : this.#syncNode(key.slice(NODE.length)),
    });
    this.#listenToUsers();
    this.#listenToAttachments();
  }

  /**
   * Requeues a volume when its pods, claim or nodes change. Handling every pod event is cheap: most pods have no
   * attachable volume, so the handler ends after a few cache lookups.
   */
  #listenToUsers(): void {
    const ofPod = (pod: Pod) => {
      for (const key of claimKeysOf(pod)) {
        const claim = this.#claims.byKey(key);
        if (claim !== undefined) ofClaim(claim);
      }
    };
    const ofClaim = (claim: PersistentVolumeClaim) => {
      const volume = this.#volumes.get(undefined, claim.spec.volumeName ?? '');
      if (volume !== undefined) ofVolume(volume);
    };
    const ofVolume = (volume: PersistentVolume) => {
      if (deviceNameOf(volume) !== null) this.reconciler.queue.add(VOLUME + keyOf(volume));
    };
    this.#pods.on({
      add: ofPod,
      update: (pod, previous) => {
        if (pod.spec.nodeName !== previous.spec.nodeName || holdsVolumes(pod) !== holdsVolumes(previous)) ofPod(pod);
      },
      delete: ofPod,
    });
    this.#claims.on({
      add: ofClaim,
      update: (claim, previous) => {
        if (claim.spec.volumeName !== previous.spec.volumeName) ofClaim(claim);
      },
    });
    this.#volumes.on({ add: ofVolume });
    this.#nodes.on({
      add: (node) => {
        for (const pod of this.#pods.byIndex(PODS_BY_NODE, node.metadata.name ?? '')) ofPod(pod);
        this.#nodeChanged(node);
      },
      update: (node, previous) => {
        const moved = (of: (node: Node) => unknown): boolean => !deepEqual(of(node), of(previous));
        if (
          moved(({ status }) => status?.volumesInUse) ||
          moved(({ spec }) => spec.taints) ||
          moved(({ status }) => status?.conditions?.map(({ type, status }) => `${type}=${status}`)) ||
          isManaged(node) !== isManaged(previous)
        )
          this.#nodeChanged(node);
      },
      delete: (node) => {
        this.#writer.forget(keyOf(node));
        this.#nodeChanged(node);
      },
    });
  }

  #listenToAttachments(): void {
    const changed = (attachment: VolumeAttachment) => {
      this.reconciler.queue.add(VOLUME + (attachment.spec.source.persistentVolumeName ?? ''));
      this.reconciler.queue.add(NODE + attachment.spec.nodeName);
    };
    this.#attachments.on({
      add: changed,
      update: (attachment, previous) => {
        this.#recordPodEvents(attachment, previous);
        changed(attachment);
      },
      delete: (attachment) => {
        this.#leaving.delete(lifeOf(attachment));
        this.#unwantedSince.delete(lifeOf(attachment));
        changed(attachment);
      },
    });
  }

  #nodeChanged(node: Node): void {
    this.reconciler.queue.add(NODE + keyOf(node));
    for (const { spec } of this.#attachments.byIndex(BY_NODE, keyOf(node)))
      this.reconciler.queue.add(VOLUME + (spec.source.persistentVolumeName ?? ''));
  }

  /**
   * Returns the PersistentVolume, or a placeholder if it was deleted. The placeholder lets the controller still detach
   * the volume. Perdure's driver always uses a volume's name as its handle.
   */
  #volume(name: string): PersistentVolume {
    const known = this.#volumes.get(undefined, name);
    if (known !== undefined && deviceNameOf(known) !== null) return known;
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: { csi: { driver: DRIVER, volumeHandle: name } },
    };
  }

  /** Pods that need the volume, by node. */
  #wanted(volume: PersistentVolume): Map<string, Pod[]> {
    const wanted = new Map<string, Pod[]>();
    const { claimRef } = volume.spec;
    const claim = claimRef === undefined ? undefined : this.#claims.get(claimRef.namespace, claimRef.name ?? '');
    if (claim === undefined || claim.metadata.uid !== claimRef?.uid) return wanted;
    if (claim.spec.volumeName !== volume.metadata.name) return wanted;
    for (const pod of this.#pods.byIndex(BY_CLAIM, keyOf(claim))) {
      const node = pod.spec.nodeName ?? '';
      if (!holdsVolumes(pod)) continue;
      const others = wanted.get(node);
      if (others === undefined) wanted.set(node, [pod]);
      else others.push(pod);
    }
    return wanted;
  }

  async #syncVolume(name: string): Promise<ReconcileResult | undefined> {
    const known = await this.#sent.known(name, this.#attachments.byIndex(BY_VOLUME, name));
    for (const attachment of known)
      if (this.#leaving.get(lifeOf(attachment)) === 'deleting') await this.#delete(attachment);
    const attachments = known.map((attachment) => this.#asSent(attachment));
    const volume = this.#volume(name);
    const wanted = this.#wanted(volume);
    for (const attachment of attachments) this.#noteWhetherWanted(attachment, wanted);
    const view = {
      volume,
      wanted,
      attachments,
      node: (node: string) => this.#nodes.get(undefined, node),
      unwantedSince: (node: string) =>
        this.#unwantedSince.get(lifeOf(attachments.find(({ spec }) => spec.nodeName === node)!)),
    };
    const now = this.#clock.monotonic();
    let next = Number.POSITIVE_INFINITY;
    for (const action of decideAttachments(view, now)) {
      const again = await this.#act(volume, wanted, action);
      if (again !== null) next = Math.min(next, again);
    }
    return next === Number.POSITIVE_INFINITY ? undefined : { requeueAfterMs: Math.max(0, next - now) };
  }

  #noteWhetherWanted(attachment: VolumeAttachment, wanted: ReadonlyMap<string, readonly Pod[]>): void {
    const key = lifeOf(attachment);
    if (!wanted.has(attachment.spec.nodeName)) {
      if (!this.#unwantedSince.has(key)) this.#unwantedSince.set(key, this.#clock.monotonic());
      return;
    }
    this.#unwantedSince.delete(key);
    // A pod needs the volume again. Cancel the detach, provided that no delete has been sent for the attachment yet.
    if (this.#leaving.get(key) !== 'withdrawing') return;
    this.#leaving.delete(key);
    this.reconciler.queue.add(NODE + attachment.spec.nodeName);
  }

  /**
   * Returns the attachment with a deletionTimestamp added if this controller has sent a delete that the cache does not
   * show yet.
   */
  #asSent(attachment: VolumeAttachment): VolumeAttachment {
    const leaving = this.#leaving.get(lifeOf(attachment));
    if (leaving === undefined || leaving === 'withdrawing' || attachment.metadata.deletionTimestamp !== undefined)
      return attachment;
    const deletionTimestamp = rfc3339(this.#clock.now());
    return { ...attachment, metadata: { ...attachment.metadata, deletionTimestamp } };
  }

  async #delete(attachment: VolumeAttachment): Promise<void> {
    const key = lifeOf(attachment);
    this.#leaving.set(key, 'deleting');
    await this.#writer.delete(attachment);
    // If the watch reported the deletion before the response arrived, the delete handler has already removed the key
    // from `#leaving`. Do not add it back.
    if (this.#leaving.has(key)) this.#leaving.set(key, 'deleted');
  }

  /**
   * Carries out one action. Returns the time at which to reconcile again if the action has a deadline, otherwise null.
   */
  async #act(
    volume: PersistentVolume,
    wanted: ReadonlyMap<string, readonly Pod[]>,
    action: AttachAction,
  ): Promise<number | null> {
    if (action.kind === 'wait') return action.until;
    if (action.kind === 'detach') await this.#detach(volume, action.attachment, action.forced);
    else {
      const warningKey = `${volume.metadata.name} ${action.node}`;
      if (action.kind === 'attach') {
        this.#warned.delete(warningKey);
        const { name, object } = newAttachment(volume, action.node);
        await this.#sent.create(volume.metadata.name ?? '', name, object);
      } else if (!this.#warned.has(warningKey)) {
        this.#warned.add(warningKey);
        const holders = action.elsewhere.flatMap((node) => wanted.get(node) ?? []);
        for (const pod of wanted.get(action.node) ?? []) {
          const message = multiAttachMessage(volume.metadata.name ?? '', pod, holders);
          this.#recorder.event(pod, 'Warning', 'FailedAttachVolume', message);
        }
      }
    }
    return null;
  }

  async #detach(volume: PersistentVolume, attachment: VolumeAttachment, forced: boolean): Promise<void> {
    const key = lifeOf(attachment);
    const node = this.#nodes.get(undefined, attachment.spec.nodeName);
    this.#leaving.set(key, 'withdrawing');
    if (node !== undefined && !(await this.#writer.withdraw(node, volume, forced))) {
      // The node has just started to use the volume, so cancel the detach. It is reconsidered when the node's next
      // status update requeues the volume.
      //
      // While the attachment was marked `withdrawing`, `#syncNode` may have dropped the volume from volumesAttached.
      // Requeue the node to list the volume again.
      this.#leaving.delete(key);
      this.reconciler.queue.add(NODE + attachment.spec.nodeName);
      return;
    }
    await this.#delete(attachment);
  }

  /** Sets the node's volumesAttached to the volumes that are attached and not being detached. */
  async #syncNode(name: string): Promise<undefined> {
    const node = this.#nodes.get(undefined, name);
    if (node === undefined || !isManaged(node)) return;
    await this.#writer.setAttached(node, () => this.#devicesOn(name));
  }

  #devicesOn(node: string): string[] {
    const devices: string[] = [];
    for (const attachment of this.#attachments.byIndex(BY_NODE, node)) {
      const { metadata, spec, status } = attachment;
      if (status?.attached !== true || metadata.deletionTimestamp !== undefined) continue;
      if (this.#leaving.has(lifeOf(attachment))) continue;
      const device = deviceNameOf(this.#volume(spec.source.persistentVolumeName ?? ''));
      if (device !== null) devices.push(device);
    }
    return devices;
  }

  #recordPodEvents(attachment: VolumeAttachment, previous: VolumeAttachment): void {
    const name = attachment.spec.source.persistentVolumeName ?? '';
    const done = attachment.status?.attached === true && previous.status?.attached !== true;
    const error = attachment.status?.attachError;
    if (!done && (error === undefined || deepEqual(error, previous.status?.attachError))) return;
    for (const pod of this.#wanted(this.#volume(name)).get(attachment.spec.nodeName) ?? []) {
      if (done) {
        const message = `AttachVolume.Attach succeeded for volume "${name}" `;
        this.#recorder.event(pod, 'Normal', 'SuccessfulAttachVolume', message);
      } else {
        const message = `AttachVolume.Attach failed for volume "${name}" : ${error?.message ?? ''}`;
        this.#recorder.event(pod, 'Warning', 'FailedAttachVolume', message);
      }
    }
  }
}
