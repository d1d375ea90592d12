import type { Client } from '../../client/client.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerOf } from '../../client/meta.ts';
import type { WriteTracker } from '../../client/write-tracker.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import {
  BY_CONTROLLER,
  controllerReference,
  controllerUidIndex,
  ORPHANS,
  type OwnerKind,
  orphanIndex,
} from './owners.ts';

/** Classifies the objects that an owner controls or could adopt. */
export interface Claims<T> {
  readonly members: readonly T[];
  /** Controlled by the owner but no longer selected. The owner reference is removed. */
  readonly release: readonly T[];
  /** Orphans that match the owner's selector and should be adopted. */
  readonly adopt: readonly T[];
}

/** Decides which objects an owner keeps, releases and adopts. `candidates` are its own objects and the namespace's orphans. */
export function decideClaims<T extends KubeObject>(
  owner: KubeObject,
  candidates: readonly T[],
  matches: (object: T) => boolean,
): Claims<T> {
  const [members, release, adopt]: [T[], T[], T[]] = [[], [], []];
  const live = owner.metadata.deletionTimestamp === undefined;
  for (const object of candidates) {
    const controller = controllerOf(object);
    if (controller !== undefined && controller.uid !== owner.metadata.uid) continue;
    const selected = matches(object);
    if (controller !== undefined) {
      if (selected) members.push(object);
      else if (live) release.push(object);
    } else if (selected && live && object.metadata.deletionTimestamp === undefined) adopt.push(object);
  }
  return { members, release, adopt };
}

interface OwnershipOptions<T extends KubeObject> {
  readonly client: Client;
  readonly tracker: WriteTracker;
  /** Informer for the owned kind. */
  readonly informer: Informer<T>;
  readonly owner: OwnerKind & { readonly resource: ResourceId };
  /** A finalizer that is added to adopted objects and removed from released objects. */
  readonly finalizer?: string;
}

/** Adopts and releases objects of one kind for owners of another (upstream: pkg/controller/controller_ref_manager.go). */
export class Ownership<T extends KubeObject> {
  readonly #o: OwnershipOptions<T>;

  constructor(options: OwnershipOptions<T>) {
    this.#o = options;
    options.informer.addIndex(BY_CONTROLLER, controllerUidIndex);
    options.informer.addIndex(ORPHANS, orphanIndex);
  }

  /** The owner's objects plus the orphans in its namespace. `index` names an index keyed by controller UID. */
  candidates(owner: KubeObject, index = BY_CONTROLLER): readonly T[] {
    const owned = this.#o.informer.byIndex(index, owner.metadata.uid ?? '');
    const orphans = this.#o.informer.byIndex(ORPHANS, owner.metadata.namespace ?? '');
    return orphans.length === 0 ? owned : [...owned, ...orphans];
  }

  /**
   * Releases and adopts objects, and returns the objects that the owner then controls. `checkLive` throws if the owner
   * must not adopt.
   */
  async claim(owner: KubeObject, claims: Claims<T>, checkLive: () => Promise<void>): Promise<readonly T[]> {
    const { members, release, adopt } = claims;
    if (release.length === 0 && adopt.length === 0) return members;
    const claimed = [...members];
    for (const object of release) await this.#release(owner, object);
    for (const object of adopt) {
      const adopted = await this.#adopt(owner, object, checkLive);
      if (adopted !== null) claimed.push(adopted);
    }
    return claimed;
  }

  async #release(owner: KubeObject, object: T): Promise<void> {
    const { uid } = object.metadata;
    const { finalizer } = this.#o;
    const finalizers = finalizer === undefined ? {} : { '$deleteFromPrimitiveList/finalizers': [finalizer] };
    const patch = {
      metadata: { ownerReferences: [{ $patch: 'delete', uid: owner.metadata.uid }], uid, ...finalizers },
    };
    try {
      await this.#patch(owner, object, patch);
    } catch (error) {
      // The object was deleted or replaced, so there is nothing to release.
      if (!isStatus(error, 'NotFound') && !isStatus(error, 'Invalid')) throw error;
    }
  }

  async #adopt(owner: KubeObject, object: T, checkLive: () => Promise<void>): Promise<T | null> {
    const { namespace, name, uid } = object.metadata;
    try {
      await checkLive();
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new Error(`can't adopt ${object.kind} ${namespace}/${name} (${uid}): ${why}`);
    }
    const { finalizer, owner: kind } = this.#o;
    const finalizers = finalizer === undefined ? {} : { finalizers: [finalizer] };
    const patch = { metadata: { ownerReferences: [controllerReference(owner, kind)], uid, ...finalizers } };
    try {
      return await this.#patch(owner, object, patch);
    } catch (error) {
      if (isStatus(error, 'NotFound')) return null;
      throw error;
    }
  }

  async #patch(owner: KubeObject, object: T, patch: object): Promise<T> {
    const { client, informer, tracker } = this.#o;
    const { namespace, name = '' } = object.metadata;
    const patched = await client.patch<T>({ ...informer.target, namespace: namespace! }, name, 'strategic', patch);
    tracker.record(owner.metadata.uid ?? '', informer, patched);
    return patched;
  }

  /**
   * Returns a function that checks that the owner still exists on the server and is not terminating. That function
   * sends at most one request, however often it is called.
   */
  liveCheck(owner: KubeObject): () => Promise<void> {
    const { client, owner: kind } = this.#o;
    let answer: Promise<void> | null = null;
    const recheck = async () => {
      const { namespace, name = '', uid } = owner.metadata;
      const live = await client.get<KubeObject>({ ...kind.resource, namespace: namespace! }, name);
      if (live.metadata.uid !== uid) {
        throw new Error(
          `original ${kind.kind} ${namespace}/${name} is gone: got uid ${live.metadata.uid}, wanted ${uid}`,
        );
      }
      const deleted = live.metadata.deletionTimestamp;
      if (deleted !== undefined) throw new Error(`${namespace}/${name} has just been deleted at ${deleted}`);
    };
    return () => {
      answer ??= recheck();
      return answer;
    };
  }
}
