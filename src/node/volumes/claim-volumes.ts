import { deviceNameOf } from '../../api/shared/attachment.ts';
import { matchesNodeTerms } from '../../api/shared/node-selector.ts';
import type { Client } from '../../client/client.ts';
import { revisionOf } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Lookup } from '../lookup.ts';
import type { ContainerTemplate } from '../pod/container-record.ts';
import type { MountSpec } from '../runtimes/runtime.ts';
import { type FileSystemGrowth, waitsForNode } from './file-system-growth.ts';
import type { NodeAttachments } from './node-attachments.ts';
import { claimNamesOf, PodClaims } from './pod-claims.ts';
import { type ClaimOfPod, type Environment, VolumeError, type VolumeManager } from './volume-manager.ts';

/** A claim that a pod on this node has mounted. */
export interface MountedClaim extends ClaimOfPod {
  readonly podUid: string;
}

interface ClaimVolumesOptions {
  /** The wrapped volume manager, which sets up the volumes once they are ready to be mounted. */
  readonly inner: VolumeManager;
  readonly client: Client;
  readonly lookup: Lookup;
  readonly attachments: NodeAttachments;
  readonly growth: FileSystemGrowth;
  /** Whether the attach/detach controller manages this node. If not, volumes count as attached. */
  readonly managed: () => boolean;
  /** The current Node object, or null before registration. */
  readonly node: () => KubeObject | null;
  /** Called when a ReadWriteOncePod volume is released. */
  readonly freed: () => void;
}

const EXCLUSIVE = 'ReadWriteOncePod';

/**
 * Wraps a volume manager with the handling that claims need: waiting for attachment, enforcing ReadWriteOncePod, and
 * growing file systems.
 */
export class ClaimVolumes implements VolumeManager {
  readonly #options: ClaimVolumesOptions;
  readonly #claims: PodClaims;
  /** The pods whose claims are being fetched from the API. */
  readonly #fetching = new Set<string>();
  /** The UIDs of the pods that are waiting for attachment. */
  readonly #waiting = new Set<string>();
  /** The UIDs of the pods whose claim was recreated while they waited for attachment. */
  readonly #claimRecreated = new Set<string>();
  /** The pods that use claims, with those claims, by UID. */
  readonly #users = new Map<string, { readonly pod: KubeObject; readonly claims: readonly ClaimOfPod[] }>();
  /** The pod that holds each ReadWriteOncePod volume, by volume name. */
  readonly #holders = new Map<string, string>();
  /**
   * The volumes that new pods must wait for. Each volume maps to one promise for each `hold` call that is still in
   * effect.
   */
  readonly #holds = new Map<string, Set<Promise<void>>>();

  constructor(options: ClaimVolumesOptions) {
    this.#options = options;
    this.#claims = new PodClaims(options.client, options.lookup);
  }

  prepare(pod: KubeObject): Promise<void> | null {
    if (claimNamesOf(pod).length === 0) return this.#options.inner.prepare(pod);
    const claims = this.#claims.cached(pod);
    return claims === null ? this.#prepareLive(pod) : this.#prepareWith(pod, claims);
  }

  async #prepareLive(pod: KubeObject): Promise<void> {
    const uid = pod.metadata.uid ?? '';
    this.#fetching.add(uid);
    let claims: readonly ClaimOfPod[];
    try {
      claims = await this.#claims.live(pod);
    } catch (error) {
      this.#fetching.delete(uid);
      throw error;
    }
    // Do not prepare the volumes if the pod was torn down while its claims were being fetched.
    if (this.#fetching.delete(uid)) await this.#prepareWith(pod, claims);
  }

  #prepareWith(pod: KubeObject, claims: readonly ClaimOfPod[]): Promise<void> | null {
    const uid = pod.metadata.uid ?? '';
    this.#checkNodeAffinity(claims);
    this.#refuseShared(uid, claims);
    this.#take(pod, claims);
    const devices = this.#devicesOf(claims);
    const still = claims.flatMap(({ volume }) => [...(this.#holds.get(volume.metadata.name ?? '') ?? [])]);
    if (still.length > 0) return this.#prepareOnceFree(pod, still, devices, claims);
    if (devices.length > 0 || claims.some(({ claim }) => waitsForNode(claim)))
      return this.#prepareLater(pod, devices, claims);
    try {
      const work = this.#options.inner.prepare(pod, claims);
      return work === null ? null : work.catch((error: unknown) => this.#releaseAndThrow(uid, error));
    } catch (error) {
      return this.#releaseAndThrow(uid, error);
    }
  }

  async #prepareOnceFree(
    pod: KubeObject,
    still: readonly Promise<void>[],
    devices: readonly string[],
    claims: readonly ClaimOfPod[],
  ): Promise<void> {
    await Promise.all(still);
    if (this.#users.has(pod.metadata.uid ?? '')) await this.#prepareLater(pod, devices, claims);
  }

  async #prepareLater(pod: KubeObject, devices: readonly string[], claims: readonly ClaimOfPod[]): Promise<void> {
    const { inner, attachments } = this.#options;
    const uid = pod.metadata.uid ?? '';
    attachments.use(uid, devices);
    if (devices.length > 0) {
      this.#waiting.add(uid);
      const attached = await attachments.whenAttached(uid, devices);
      this.#waiting.delete(uid);
      if (this.#claimRecreated.delete(uid)) {
        const why = 'the claim was recreated';
        throw new VolumeError(why, `MountVolume.WaitForAttach failed for volume "${devices.join()}" : ${why}`);
      }
      if (!attached) return;
    }
    try {
      await inner.prepare(pod, claims);
    } catch (error) {
      this.#releaseAndThrow(uid, error);
    }
    this.#grow(pod, claims);
  }

  /** Starts any pending file system resize of the pod's claims. */
  #grow(pod: KubeObject, claims: readonly ClaimOfPod[]): void {
    const uid = pod.metadata.uid ?? '';
    for (const { claim, volume } of claims.filter((each) => waitsForNode(each.claim)))
      void this.#options.growth.run(pod, claim, volume, () => this.#users.has(uid));
  }

  /** Releases the pod's volumes after a failure, since nothing was mounted. */
  #releaseAndThrow(uid: string, error: unknown): never {
    this.#release(uid);
    throw error;
  }

  #devicesOf(claims: readonly ClaimOfPod[]): string[] {
    if (!this.#options.managed()) return [];
    return claims.flatMap(({ volume }) => deviceNameOf(volume) ?? []);
  }

  /**
   * Checks that each volume's node affinity allows this node. The scheduler's check is not enough, because a claim may
   * since have been recreated and bound to a different volume.
   */
  #checkNodeAffinity(claims: readonly ClaimOfPod[]): void {
    const node = this.#options.node();
    if (node === null) return;
    const view = { name: node.metadata.name ?? '', labels: node.metadata.labels ?? {} };
    for (const { volume } of claims) {
      const required = volume.spec.nodeAffinity?.required;
      if (required === undefined || matchesNodeTerms(required.nodeSelectorTerms, view)) continue;
      const why = 'no matching NodeSelectorTerms';
      throw new VolumeError(why, `MountVolume.NodeAffinity check failed for volume "${volume.metadata.name}" : ${why}`);
    }
  }

  #refuseShared(uid: string, claims: readonly ClaimOfPod[]): void {
    for (const { volume } of claims) {
      const holder = this.#holders.get(volume.metadata.name ?? '');
      if (holder === undefined || holder === uid) continue;
      const why = 'volume uses the ReadWriteOncePod access mode and is already in use by another pod';
      throw new VolumeError(why, `MountVolume.SetUp failed for volume "${volume.metadata.name}" : ${why}`);
    }
  }

  #take(pod: KubeObject, claims: readonly ClaimOfPod[]): void {
    const uid = pod.metadata.uid ?? '';
    this.#users.set(uid, { pod, claims });
    for (const { volume } of claims) {
      const modes: readonly string[] = volume.spec.accessModes ?? [];
      if (modes.length === 1 && modes[0] === EXCLUSIVE) this.#holders.set(volume.metadata.name ?? '', uid);
    }
  }

  #release(uid: string): void {
    if (!this.#users.delete(uid)) return;
    this.#options.attachments.release(uid);
    let freed = false;
    for (const [name, holder] of this.#holders) if (holder === uid) freed = this.#holders.delete(name);
    if (freed) this.#options.freed();
  }

  /**
   * Takes over a pod that was already running when the agent started. Its volumes are marked as in use, even if the pod
   * is about to be terminated.
   */
  adopt(pod: KubeObject): void {
    const { lookup, attachments } = this.#options;
    const claims = claimNamesOf(pod).flatMap((names): ClaimOfPod[] => {
      const claim = lookup.claim(pod.metadata.namespace ?? '', names.claim);
      const volume = claim === undefined ? undefined : lookup.volume(claim.spec.volumeName ?? '');
      return claim === undefined || volume === undefined ? [] : [{ name: names.volume, claim, volume }];
    });
    if (claims.length === 0) return;
    this.#take(pod, claims);
    attachments.use(pod.metadata.uid ?? '', this.#devicesOf(claims));
    this.#grow(pod, claims);
  }

  /** Whether any pod is waiting for attachment, and so needs claim events. */
  get awaitsClaims(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Handles a claim event. If the claim was recreated, pods would wait forever for its old volume to be attached. This
   * method fails their mounts instead.
   */
  claimSeen(namespace: string, name: string): void {
    const now = this.#options.lookup.claim(namespace, name);
    if (now === undefined) return;
    // Compare the claim that a pod is waiting for with the claim that is now in the cache. Different UIDs do not show
    // which is newer: the pod's claim may have been fetched from the API while the cache still held its predecessor. So
    // compare the revisions too.
    const isStale = ({ claim: { metadata } }: ClaimOfPod): boolean =>
      metadata.namespace === namespace &&
      metadata.name === name &&
      metadata.uid !== now.metadata.uid &&
      Number(metadata.resourceVersion ?? 0) < revisionOf(now);
    for (const uid of [...this.#waiting]) {
      if (this.#users.get(uid)?.claims.some(isStale) !== true) continue;
      this.#claimRecreated.add(uid);
      this.#release(uid);
    }
  }

  /** Grows the file system of a claim that is waiting for this node to do so. */
  claimChanged(claim: KubeObject): void {
    for (const [uid, { pod, claims }] of this.#users) {
      const mine = claims.find((each) => each.claim.metadata.uid === claim.metadata.uid);
      if (mine === undefined) continue;
      const volume = this.#options.lookup.volume(mine.volume.metadata.name ?? '') ?? mine.volume;
      void this.#options.growth.run(pod, claim, volume, () => this.#users.has(uid));
      return;
    }
  }

  /** Blocks new pods from using a volume. Current users are unaffected. Returns a function that lifts the block. */
  hold(volume: string): () => void {
    const reasons = this.#holds.get(volume) ?? new Set<Promise<void>>();
    this.#holds.set(volume, reasons);
    let end = (): void => {};
    const reason = new Promise<void>((resolve) => {
      end = resolve;
    });
    reasons.add(reason);
    return () => {
      reasons.delete(reason);
      if (reasons.size === 0 && this.#holds.get(volume) === reasons) this.#holds.delete(volume);
      end();
    };
  }

  /** All claims that pods have mounted here. */
  mounted(): readonly MountedClaim[] {
    return [...this.#users].flatMap(([podUid, { claims }]) => claims.map((each) => ({ podUid, ...each })));
  }

  /** The UIDs of the pods on this node that have the volume mounted. */
  usersOf(volume: string): readonly string[] {
    const uids: string[] = [];
    for (const [uid, { claims }] of this.#users)
      if (claims.some((each) => each.volume.metadata.name === volume)) uids.push(uid);
    return uids;
  }

  async teardown(pod: KubeObject): Promise<void> {
    this.#fetching.delete(pod.metadata.uid ?? '');
    await this.#options.inner.teardown(pod);
    this.#release(pod.metadata.uid ?? '');
  }

  mounts(pod: KubeObject, template: ContainerTemplate, env: Environment): Promise<readonly MountSpec[]> {
    return this.#options.inner.mounts(pod, template, env);
  }

  readFile(pod: KubeObject, volume: string, path: string): Promise<string | null> {
    return this.#options.inner.readFile(pod, volume, path);
  }

  sourceChanged(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): void {
    this.#options.inner.sourceChanged(kind, namespace, name);
  }

  podChanged(pod: KubeObject): void {
    this.#options.inner.podChanged?.(pod);
  }

  stop(): void {
    this.#options.inner.stop();
  }
}
