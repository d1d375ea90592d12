import type { Client } from '../../client/client.ts';
import type { Informer } from '../../client/informer.ts';
import { revisionOf } from '../../client/meta.ts';
import { VOLUME_ATTACHMENTS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import type { VolumeAttachment } from '../framework/volumes.ts';

/**
 * Tracks attachments that were created but may not be in the cache yet. Without this tracking, a volume could be
 * attached to a second node before the watch delivers the first attachment.
 */
export class SentAttachments {
  readonly #client: Client;
  readonly #informer: Informer<VolumeAttachment>;
  /**
   * The attachments that were sent to the server, keyed by volume and then by attachment name. Null means that the
   * request was sent and its outcome is unknown.
   */
  readonly #sent = new Map<string, Map<string, VolumeAttachment | null>>();

  constructor(client: Client, informer: Informer<VolumeAttachment>) {
    this.#client = client;
    this.#informer = informer;
  }

  /**
   * Creates the attachment. If the response is lost or is AlreadyExists, the next call of `known` finds out whether the
   * attachment exists.
   */
  async create(volume: string, name: string, attachment: object): Promise<void> {
    const sent = this.#sent.get(volume) ?? new Map<string, VolumeAttachment | null>();
    this.#sent.set(volume, sent.set(name, null));
    try {
      sent.set(name, await this.#client.create<VolumeAttachment>(VOLUME_ATTACHMENTS, attachment));
    } catch (error) {
      if (!isStatus(error, 'AlreadyExists')) throw error;
    }
  }

  /** Returns the volume's cached attachments, plus any newly created attachments that are not in the cache yet. */
  async known(volume: string, cached: readonly VolumeAttachment[]): Promise<readonly VolumeAttachment[]> {
    const sent = this.#sent.get(volume);
    if (sent === undefined) return cached;
    const unobserved: VolumeAttachment[] = [];
    for (const [name, answer] of [...sent]) {
      const attachment = this.#isObserved(name, answer) ? null : (answer ?? (await this.#fetch(name)));
      if (attachment === null) sent.delete(name);
      else {
        sent.set(name, attachment);
        unobserved.push(attachment);
      }
    }
    if (sent.size === 0) this.#sent.delete(volume);
    return [
      ...cached.filter(({ metadata }) => !unobserved.some((other) => other.metadata.name === metadata.name)),
      ...unobserved,
    ];
  }

  #isObserved(name: string, answer: VolumeAttachment | null): boolean {
    if (answer !== null) return this.#informer.revision >= revisionOf(answer);
    const cached = this.#informer.get(undefined, name);
    return cached !== undefined && cached.metadata.deletionTimestamp === undefined;
  }

  async #fetch(name: string): Promise<VolumeAttachment | null> {
    try {
      return await this.#client.get<VolumeAttachment>(VOLUME_ATTACHMENTS, name);
    } catch (error) {
      if (isStatus(error, 'NotFound')) return null;
      throw error;
    }
  }
}
