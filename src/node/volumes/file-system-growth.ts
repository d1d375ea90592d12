import { atNewSize, atResizeStep, resizeStatusOf } from '../../api/shared/claim-resize.ts';
import type { Clock } from '../../base/clock.ts';
import { compareQuantity, quantityValue } from '../../base/quantity.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Client, Target } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';

const claimsIn = (namespace: string): Target => ({
  group: '',
  version: 'v1',
  resource: 'persistentvolumeclaims',
  namespace,
});
const ATTEMPTS = 5;
const RETRY_MS = 1_000;
const RETRY_MAX_MS = 120_000;

/**
 * Grows a mounted volume's file system to a size in bytes. If it rejects, the error's `kind` may be `infeasible` (the
 * failure is permanent) or `in-use` (the volume must be remounted first).
 */
export type GrowFileSystem = (volume: string, sizeBytes: number, node: string) => Promise<void>;

interface FileSystemGrowthOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly nodeName: string;
  readonly grow: GrowFileSystem;
  readonly event: (subject: KubeObject, type: 'Normal' | 'Warning', reason: string, message: string) => void;
}

const kindOf = (error: unknown): string => String((error as { kind?: unknown }).kind ?? '');

/** Whether a claim waits for the node that mounts it to grow its file system. */
export function waitsForNode(claim: KubeObject): boolean {
  const status = resizeStatusOf(claim);
  return status === 'NodeResizePending' || status === 'NodeResizeInProgress';
}

/** A resize in progress, with the pod that last mounted the claim. */
interface Growing {
  pod: KubeObject;
  volume: KubeObject;
  mounted: () => boolean;
  work: Promise<void>;
}

/** Grows the file systems of mounted claims, which is the node's part of volume expansion (KEP-1790). */
export class FileSystemGrowth {
  readonly #options: FileSystemGrowthOptions;
  /** Keyed by claim UID. */
  readonly #busy = new Map<string, Growing>();

  constructor(options: FileSystemGrowthOptions) {
    this.#options = options;
  }

  /**
   * Grows a claim's file system, or joins the resize that is already running for that claim. Resolves when the resize
   * has finished or been abandoned, and never rejects.
   */
  run(pod: KubeObject, claim: KubeObject, volume: KubeObject, mounted: () => boolean): Promise<void> {
    const key = claim.metadata.uid ?? '';
    const busy = this.#busy.get(key);
    if (busy !== undefined) {
      // The claim is already being resized. Point that resize at this pod, because the pod that started it may have
      // been replaced.
      Object.assign(busy, { pod, volume, mounted });
      return busy.work;
    }
    const growing: Growing = { pod, volume, mounted, work: Promise.resolve() };
    this.#busy.set(key, growing);
    growing.work = this.#untilDone(growing, claim);
    return growing.work;
  }

  async #untilDone(growing: Growing, claim: KubeObject): Promise<void> {
    try {
      for (let attempt = 0; growing.mounted(); attempt++) {
        try {
          await this.#once(growing.pod, claim, growing.volume);
          return;
        } catch (error) {
          // Give up if the size is infeasible, the volume must be remounted, or an API object is gone. Retry all other
          // errors.
          if (['infeasible', 'in-use'].includes(kindOf(error)) || isStatus(error, 'NotFound')) return;
          const delay = Math.min(RETRY_MAX_MS, RETRY_MS * 2 ** attempt);
          await new Promise<void>((resolve) => this.#options.clock.setTimer(delay, resolve));
        }
      }
    } finally {
      this.#busy.delete(claim.metadata.uid ?? '');
    }
  }

  async #once(pod: KubeObject, found: KubeObject, volume: KubeObject): Promise<void> {
    const { clock, grow, event, nodeName } = this.#options;
    const name = volume.metadata.name ?? '';
    const now = (): string => rfc3339(clock.now());
    const pending = { type: 'FileSystemResizePending' } as const;
    let size = '0';
    const claim = await this.#update(found, (current) => {
      size = current.status?.allocatedResources?.storage ?? volume.spec.capacity?.storage ?? '0';
      return waitsForNode(current) ? atResizeStep(current.status, 'NodeResizeInProgress', size, pending, now()) : null;
    });
    if (claim === null) return;
    try {
      await grow(name, quantityValue(size), nodeName);
    } catch (error) {
      const why = (error as Error).message;
      const message = `NodeExpandVolume.NodeExpandVolume failed for volume "${name}" : ${why}`;
      for (const subject of [pod, claim]) event(subject, 'Warning', 'VolumeResizeFailed', message);
      // If the volume must be remounted, keep the claim's existing condition, which already tells the user to restart
      // the pod.
      if (kindOf(error) === 'in-use') throw error;
      const infeasible = kindOf(error) === 'infeasible';
      const condition = { type: 'NodeResizeError', message: `failed to expand pvc with ${why}` } as const;
      const step = infeasible ? 'NodeResizeInfeasible' : 'NodeResizeInProgress';
      await this.#update(claim, (current) => atResizeStep(current.status, step, size, condition, now()));
      throw error;
    }
    await this.#update(claim, (current) =>
      compareQuantity(current.status?.capacity?.storage ?? '0', size) < 0 || waitsForNode(current)
        ? atNewSize(current.status, size, now())
        : null,
    );
    const message = `MountVolume.NodeExpandVolume succeeded for volume "${name}" ${nodeName}`;
    for (const subject of [pod, claim]) event(subject, 'Normal', 'FileSystemResizeSuccessful', message);
  }

  /** Updates the claim's status, retrying on conflicts. Returns null if `change` returns null. */
  async #update(
    claim: KubeObject,
    change: (current: KubeObject) => KubeObject['status'] | null,
  ): Promise<KubeObject | null> {
    const { client } = this.#options;
    const target = claimsIn(claim.metadata.namespace ?? '');
    let current = claim;
    for (let attempt = 1; ; attempt++) {
      const status = change(current);
      if (status === null) return null;
      try {
        return await client.update(target, { ...current, status }, 'status');
      } catch (error) {
        if (!isStatus(error, 'Conflict') || attempt === ATTEMPTS) throw error;
        current = await client.get(target, claim.metadata.name ?? '');
      }
    }
  }
}
