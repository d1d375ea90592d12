import { quantityValue } from '../../base/quantity.ts';
import { keyOf } from '../../client/meta.ts';
import {
  NODES,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  STORAGE_CLASSES,
  VOLUME_ATTACHMENTS,
} from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import type { Node, PersistentVolumeClaim } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { faultKind, faultMessage, type VolumeBackend } from '../framework/volume-backend.ts';
import {
  classOf,
  type PersistentVolume,
  PROVISIONED_BY,
  SELECTED_NODE,
  type StorageClass,
  type VolumeAttachment,
} from '../framework/volumes.ts';
import { decideProvision, decideReclaim, isOurs, type ProvisionDecision, type ProvisionWorld } from './decide.ts';
import { readSnapshot } from './snapshot.ts';
import { newVolume, PROVISIONER, PROVISIONER_FINALIZER, volumeNameOf } from './volume.ts';

export type { VolumeBackend } from '../framework/volume-backend.ts';

/**
 * Provisioning a volume waits for several durable writes in sequence. Many workers hide that latency, because the store
 * batches concurrent writes into one commit.
 */
const WORKERS = 64;
const CLAIM = 'claim ';
const VOLUME = 'volume ';
const BY_VOLUME = 'volume';
/** The StorageClass parameters that this provisioner supports. */
const OUR_PARAMETERS = ['scope', 'enforce', 'layout'];
/** Retry backoff, the same as that of external provisioners. */
const BASE_DELAY_MS = 1_000;
const MAX_DELAY_MS = 300_000;

interface ProvisionerOptions extends ControllerOptions {
  readonly backend: VolumeBackend;
  /**
   * The names of other provisioners whose StorageClasses this provisioner also serves. A claim of such a class gets a
   * warning event.
   */
  readonly aliases?: readonly string[];
}

/** Creates and deletes volumes for classes with provisioner `perdure.dev/local` (sig-storage-lib-external-provisioner). */
export function createProvisioner(options: ProvisionerOptions): Controller {
  return new Provisioner(options).reconciler;
}

class Provisioner {
  readonly reconciler: Reconciler;
  readonly #options: ProvisionerOptions;
  readonly #aliases: ReadonlySet<string>;
  readonly #claims;
  readonly #volumes;
  readonly #classes;
  readonly #nodes;
  readonly #attachments;
  readonly #recorder;
  /**
   * The storage requested from the backend for each unbound claim. If the claim is deleted before the storage has a
   * PersistentVolume, `#syncClaim` deletes the storage so that it does not leak. `known` is set just before the
   * PersistentVolume is created. From then on, cleanup is left to the reclaim policy.
   */
  readonly #requested = new Map<string, { readonly name: string; known: boolean }>();

  constructor(options: ProvisionerOptions) {
    const { informers, clock, events, hooks } = options;
    this.#options = options;
    this.#aliases = new Set(options.aliases ?? []);
    this.#claims = informers.informer<PersistentVolumeClaim>(PERSISTENT_VOLUME_CLAIMS);
    this.#volumes = informers.informer<PersistentVolume>(PERSISTENT_VOLUMES);
    this.#classes = informers.informer<StorageClass>(STORAGE_CLASSES);
    this.#nodes = informers.informer<Node>(NODES);
    this.#attachments = informers.informer<VolumeAttachment>(VOLUME_ATTACHMENTS);
    this.#attachments.addIndex(BY_VOLUME, ({ spec }) => [spec.source.persistentVolumeName ?? '']);
    this.#recorder = events.recorder({ component: PROVISIONER });
    this.reconciler = new Reconciler({
      name: 'provisioner',
      clock,
      workers: WORKERS,
      informers: [this.#claims, this.#volumes, this.#classes, this.#nodes, this.#attachments],
      hooks,
      baseDelayMs: BASE_DELAY_MS,
      maxDelayMs: MAX_DELAY_MS,
      reconcile: (key) =>
        key.startsWith(CLAIM) ? this.#syncClaim(key.slice(CLAIM.length)) : this.#syncVolume(key.slice(VOLUME.length)),
    });
    this.#listen();
  }

  #listen(): void {
    const { queue } = this.reconciler;
    const addClaim = (claim: PersistentVolumeClaim) => {
      if ((claim.spec.volumeName ?? '') === '') queue.add(CLAIM + keyOf(claim));
      else if (this.#requested.get(keyOf(claim))?.known === true) this.#requested.delete(keyOf(claim));
    };
    const deletedClaim = (claim: PersistentVolumeClaim) => {
      if (this.#requested.has(keyOf(claim))) queue.add(CLAIM + keyOf(claim));
    };
    const addVolume = (volume: PersistentVolume) => {
      if (volume.metadata.annotations?.[PROVISIONED_BY] === PROVISIONER) queue.add(VOLUME + keyOf(volume));
    };
    this.#claims.on({ add: addClaim, update: addClaim, delete: deletedClaim });
    this.#volumes.on({ add: addVolume, update: addVolume });
    this.#attachments.on({
      delete: ({ spec }) => queue.add(VOLUME + (spec.source.persistentVolumeName ?? '')),
    });
  }

  async #syncClaim(key: string): Promise<undefined> {
    const claim = this.#claims.byKey(key);
    const requested = this.#requested.get(key);
    if (requested !== undefined && (claim === undefined || volumeNameOf(claim) !== requested.name)) {
      // The claim is gone. Its storage can exist without a PersistentVolume, for example if the backend's response was
      // lost. Delete such storage here, because nothing else would.
      if (!requested.known) await this.#options.backend.delete(requested.name);
      this.#requested.delete(key);
    }
    if (claim === undefined) return undefined;
    const world: ProvisionWorld = {
      aliases: this.#aliases,
      storageClass: (name) => this.#classes.get(undefined, name),
      volume: (name) => this.#volumes.get(undefined, name),
      claim: (name) => this.#claims.get(claim.metadata.namespace, name),
      node: (name) => this.#nodes.get(undefined, name),
      nodes: () => this.#nodes.list(),
    };
    let decision = decideProvision(claim, world);
    if (decision.kind === 'read-snapshot') {
      const snapshot = await readSnapshot(this.#options.client, claim.metadata.namespace!, decision.name);
      decision = decideProvision(claim, { ...world, snapshot });
    }
    if (decision.kind === 'provision') await this.#provision(claim, decision);
    if (decision.kind !== 'refuse') return undefined;
    this.#failed(claim, decision.why);
    if (!decision.reschedule) throw new Error(decision.why);
    await this.#reschedule(claim);
    return undefined;
  }

  async #provision(
    claim: PersistentVolumeClaim,
    { storageClass, placement, copyOf, enforce, layout }: Extract<ProvisionDecision, { kind: 'provision' }>,
  ): Promise<void> {
    const name = volumeNameOf(claim);
    const key = keyOf(claim);
    this.#warnOfAlias(claim, storageClass);
    this.#event(claim, 'Provisioning', `External provisioner is provisioning volume for claim "${key}"`);
    const requested = this.#requested.get(key) ?? { name, known: false };
    this.#requested.set(key, requested);
    try {
      const created = await this.#options.backend.create({
        name,
        sizeBytes: quantityValue(claim.spec.resources?.requests?.storage ?? '0'),
        copyOf,
        ...(enforce === undefined ? {} : { enforce }),
        ...(layout === undefined ? {} : { layout }),
        ...(claim.spec.volumeMode === 'Block' ? { block: true } : {}),
      });
      requested.known = true;
      await this.#options.client.create(PERSISTENT_VOLUMES, newVolume(claim, storageClass, created, placement));
    } catch (error) {
      if (isStatus(error, 'AlreadyExists')) return;
      this.#failed(claim, faultMessage(error));
      if (faultKind(error) === 'exhausted') await this.#reschedule(claim);
      throw error;
    }
    this.#event(claim, 'ProvisioningSucceeded', `Successfully provisioned volume ${name}`);
  }

  #event(claim: PersistentVolumeClaim, reason: string, message: string): void {
    this.#recorder.event(claim, 'Normal', reason, message);
  }

  #failed(claim: PersistentVolumeClaim, why: string): void {
    const message = `failed to provision volume with StorageClass "${classOf(claim)}": ${why}`;
    this.#recorder.event(claim, 'Warning', 'ProvisioningFailed', message);
  }

  /** If the claim's StorageClass names another provisioner, warns that the claim gets a local volume instead. */
  #warnOfAlias(claim: PersistentVolumeClaim, { metadata, provisioner, parameters = {} }: StorageClass): void {
    if (isOurs(provisioner)) return;
    const ignored = Object.keys(parameters).filter((parameter) => !OUR_PARAMETERS.includes(parameter));
    const without = ignored.length === 0 ? '' : `; its parameters ${ignored.join(', ')} have no effect`;
    const message = `StorageClass "${metadata.name}" names ${provisioner}, which is an alias for ${PROVISIONER}${without}`;
    this.#recorder.event(claim, 'Warning', 'ProvisionerAliased', message);
  }

  /** Removes the selected-node annotation, so that the scheduler picks a node again. */
  async #reschedule(claim: PersistentVolumeClaim): Promise<void> {
    const chosen = claim.metadata.annotations?.[SELECTED_NODE];
    if (chosen === undefined) return;
    const { namespace = '', name = '', uid } = claim.metadata;
    const metadata = { uid, annotations: { [SELECTED_NODE]: null } };
    await this.#options.client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name, 'merge', { metadata });
  }

  async #syncVolume(name: string): Promise<undefined> {
    const volume = this.#volumes.get(undefined, name);
    if (volume?.metadata.annotations?.[PROVISIONED_BY] !== PROVISIONER) return;
    const decision = decideReclaim(volume, this.#attachments.byIndex(BY_VOLUME, name));
    if (decision.kind === 'delete') await this.#delete(name);
    else if (decision.kind === 'finalizers') await this.#setFinalizers(volume, decision.finalizers);
    else if (decision.kind === 'attached') {
      const message = `persistentvolume ${name} is still attached to node ${decision.node}`;
      this.#recorder.event(volume, 'Warning', 'VolumeFailedDelete', message);
    }
  }

  /**
   * Deletes a PersistentVolume and its storage. The volume is first read again from the API server, so that a stale
   * cache cannot cause data loss.
   */
  async #delete(name: string): Promise<void> {
    const { client, backend } = this.#options;
    try {
      const volume = await client.get<PersistentVolume>(PERSISTENT_VOLUMES, name);
      if (decideReclaim(volume, []).kind !== 'delete') return;
      await this.#deleteStorage(volume, backend);
      const { uid } = volume.metadata;
      if (volume.metadata.deletionTimestamp === undefined)
        await client.delete(PERSISTENT_VOLUMES, name, uid === undefined ? {} : { preconditions: { uid } });
      const left = await client.get<PersistentVolume>(PERSISTENT_VOLUMES, name);
      const finalizers = left.metadata.finalizers ?? [];
      if (left.metadata.uid === uid && finalizers.includes(PROVISIONER_FINALIZER))
        await this.#setFinalizers(
          left,
          finalizers.filter((finalizer) => finalizer !== PROVISIONER_FINALIZER),
        );
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }

  async #deleteStorage(volume: PersistentVolume, backend: VolumeBackend): Promise<void> {
    try {
      await backend.delete(volume.metadata.name ?? '');
    } catch (error) {
      this.#recorder.event(volume, 'Warning', 'VolumeFailedDelete', faultMessage(error));
      throw error;
    }
  }

  async #setFinalizers(volume: PersistentVolume, finalizers: readonly string[]): Promise<void> {
    await this.#options.client.update(PERSISTENT_VOLUMES, {
      ...volume,
      metadata: { ...volume.metadata, finalizers },
    });
  }
}
