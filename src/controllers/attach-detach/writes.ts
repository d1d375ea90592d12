import { attachmentName, DRIVER, deviceNameOf } from '../../api/shared/attachment.ts';
import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { revisionOf } from '../../client/meta.ts';
import { NODES, VOLUME_ATTACHMENTS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import type { Node } from '../framework/objects.ts';
import type { PersistentVolume, VolumeAttachment } from '../framework/volumes.ts';
import { isInUse } from './decide.ts';

/** Keeps the VolumeAttachment until the volume has been detached. */
export const ATTACHER_FINALIZER = `external-attacher/${DRIVER.replaceAll('.', '-')}`;
const ATTEMPTS = 5;

interface Attached {
  readonly name: string;
  readonly devicePath: string;
}

/** Builds a new VolumeAttachment for a volume and node. */
export function newAttachment(
  volume: PersistentVolume,
  nodeName: string,
): { readonly name: string; readonly object: object } {
  const name = attachmentName(volume.spec.csi?.volumeHandle ?? '', nodeName);
  const object = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name, finalizers: [ATTACHER_FINALIZER] },
    spec: { attacher: DRIVER, nodeName, source: { persistentVolumeName: volume.metadata.name } },
  };
  return { name, object };
}

/** Performs the API writes for attaching and detaching. */
export class AttachmentWriter {
  readonly #client: Client;
  /** Nodes as returned by our last writes, kept until the informer catches up. */
  readonly #written = new Map<string, Node>();
  /** Serializes writes to each node's volumesAttached, so that each builds on the result of the previous one. */
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(client: Client) {
    this.#client = client;
  }

  async delete({ metadata: { name = '', uid } }: VolumeAttachment): Promise<void> {
    try {
      await this.#client.delete(VOLUME_ATTACHMENTS, name, uid === undefined ? {} : { preconditions: { uid } });
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }

  /**
   * Removes the volume from the node's volumesAttached. Returns false instead if the node reports the volume as in use
   * and `forced` is false.
   *
   * The removal cannot race with a mount. A node reports a volume as in use before mounting it, and this write is
   * conditional on the Node's resourceVersion. Either the node sees the removal and does not mount, or this controller
   * sees the report and does not remove the volume.
   */
  withdraw(cached: Node, volume: PersistentVolume, forced: boolean): Promise<boolean> {
    return this.#serialized(cached, () => this.#withdraw(cached, deviceNameOf(volume) ?? '', forced));
  }

  async #withdraw(cached: Node, device: string, forced: boolean): Promise<boolean> {
    let node = this.#newest(cached);
    for (let attempt = 1; ; attempt++) {
      if (!forced && isInUse(node, device)) return false;
      const attached = attachedOf(node);
      const left = attached.filter(({ name }) => name !== device);
      try {
        if (left.length < attached.length) await this.#setAttached(node, left);
        // The cached Node does not list the volume, but the cache may be stale: the previous instance of this
        // controller may have added the volume just before this one became leader. Check the live Node.
        else if (attempt === 1) {
          node = await this.#client.get<Node>(NODES, node.metadata.name ?? '');
          continue;
        }
        return true;
      } catch (error) {
        if (isStatus(error, 'NotFound')) return true;
        if (!isStatus(error, 'Conflict') || attempt === ATTEMPTS) throw error;
        node = await this.#client.get<Node>(NODES, node.metadata.name ?? '');
      }
    }
  }

  /**
   * Sets the node's volumesAttached to the result of `devices`, evaluated just before the write. Throws a Conflict if the cached
   * node is stale.
   */
  setAttached(cached: Node, devices: () => readonly string[]): Promise<void> {
    return this.#serialized(cached, async () => {
      const node = this.#newest(cached);
      const attached = [...devices()].sort().map((name) => ({ name, devicePath: '' }));
      if (deepEqual(attached, attachedOf(node))) return;
      try {
        await this.#setAttached(node, attached);
      } catch (error) {
        if (!isStatus(error, 'NotFound')) throw error;
      }
    });
  }

  #serialized<T>({ metadata: { name = '' } }: Node, work: () => Promise<T>): Promise<T> {
    const before = this.#turns.get(name);
    const mine = before === undefined ? work() : before.then(work);
    const over = mine
      .catch(() => undefined)
      .then(() => {
        if (this.#turns.get(name) === over) this.#turns.delete(name);
      });
    this.#turns.set(name, over);
    return mine;
  }

  forget(node: string): void {
    this.#written.delete(node);
  }

  #newest(cached: Node): Node {
    const name = cached.metadata.name ?? '';
    const written = this.#written.get(name);
    if (written === undefined) return cached;
    if (written.metadata.uid === cached.metadata.uid && revisionOf(written) > revisionOf(cached)) return written;
    this.#written.delete(name);
    return cached;
  }

  async #setAttached(node: Node, attached: readonly Attached[]): Promise<void> {
    const { volumesAttached: _, ...rest } = node.status ?? {};
    const status = attached.length === 0 ? rest : { ...rest, volumesAttached: attached };
    const answer = await this.#client.update<Node>(NODES, { ...node, status }, 'status');
    this.#written.set(answer.metadata.name ?? '', answer);
  }
}

const attachedOf = (node: Node): readonly Attached[] => (node.status?.volumesAttached ?? []) as readonly Attached[];
