import { METRICS_GROUP } from '../../api/metrics/group.ts';
import type { KubeObject } from '../../schema/object.ts';
import { notFound, StatusError } from '../../schema/status.ts';
import type { Entry } from '../../store/store.ts';
import type { Answer, Body, Call } from '../call.ts';
import type { Core } from '../core.ts';
import { objectKey, type ServedKind } from '../registry.ts';
import type { UsageMeter } from '../usage/meter.ts';
import { bind, bindFromCollection } from './binding.ts';
import { create } from './create.ts';
import { type Deletion, remove } from './delete.ts';
import { evict } from './eviction.ts';
import { type Listing, list, listConverted } from './list.ts';
import type { ListQuery } from './list-options.ts';
import { type Patch, patchObject } from './patch.ts';
import type { Reviews } from './reviews.ts';
import { getScale, patchScale, updateScale } from './scale.ts';
import { update } from './update.ts';

const DELETIONS_AT_ONCE = 500;

/**
 * The transport-independent API verbs, used by both HTTP and the in-process client. They validate and run admission, but do not authorize.
 * They throw StatusError.
 */
export class Resources {
  readonly core: Core;
  readonly #reviews: Reviews;
  readonly #usage: UsageMeter | null;

  constructor(core: Core, reviews: Reviews, usage: UsageMeter | null = null) {
    this.core = core;
    this.#reviews = reviews;
    this.#usage = usage;
  }

  /** The meter for kinds whose objects are computed on request (metrics.k8s.io); null for stored kinds. */
  measured(kind: ServedKind): UsageMeter | null {
    return kind.definition.group === METRICS_GROUP ? this.#usage : null;
  }

  /** The committed entry of an object. Throws NotFound. */
  get(kind: ServedKind, namespace: string, name: string): Entry<KubeObject> {
    const entry = this.core.store.get<KubeObject>(objectKey(kind, namespace, name));
    if (entry === null) throw notFound(kind.subject, name);
    return entry;
  }

  getScale(call: Call): Answer {
    return getScale(this.core, call);
  }

  list(kind: ServedKind, namespace: string, query: ListQuery): Listing {
    return list(this.core, kind, namespace, query);
  }

  listConverted(kind: ServedKind, namespace: string, query: ListQuery): Promise<Listing> {
    return listConverted(this.core, kind, namespace, query);
  }

  /**
   * Runs `write`, and holds back any error until the store's pending writes are durable. An error can be caused by
   * another request's pending write, such as AlreadyExists for an object that is not on disk yet. Without the wait, the
   * client would learn of that object before it could read it, and might retry in a tight loop.
   */
  async #settledRefusal<T>(write: () => Promise<T>): Promise<T> {
    try {
      return await write();
    } catch (error) {
      const { store } = this.core;
      if (store.pendingRevision > store.revision) await store.settled(store.pendingRevision);
      throw error;
    }
  }

  create(call: Call, body: Body): Promise<Answer> {
    return this.#settledRefusal(() => this.#create(call, body));
  }

  async #create(call: Call, body: Body): Promise<Answer> {
    const { definition } = call.kind;
    if (definition.persisted === false) {
      if (definition.kind === 'Binding') return bindFromCollection(this.core, call, body);
      return this.#reviews.review(this.core, call, body);
    }
    return create(this.core, call, body);
  }

  /** Handles a POST to a subresource that performs an action, such as `binding` or `eviction`. */
  createSub(call: Call, body: Body): Promise<Answer> {
    return this.#settledRefusal(() => this.#createSub(call, body));
  }

  async #createSub(call: Call, body: Body): Promise<Answer> {
    const { definition } = call.kind;
    if (definition.kind === 'Pod' && call.subresource === 'binding') return bind(this.core, call, body);
    if (definition.kind === 'Pod' && call.subresource === 'eviction') return evict(this.core, call, body);
    if (definition.kind === 'ServiceAccount' && call.subresource === 'token') {
      return this.#reviews.token(this.core, call, body);
    }
    throw new StatusError(
      405,
      'MethodNotAllowed',
      'the server does not allow this method on the requested resource',
      {},
    );
  }

  update(call: Call, body: Body): Promise<Answer> {
    return this.#settledRefusal(async () =>
      call.subresource === 'scale' ? updateScale(this.core, call, body) : update(this.core, call, body),
    );
  }

  patch(call: Call, patch: Patch): Promise<Answer> {
    return this.#settledRefusal(async () =>
      call.subresource === 'scale' ? patchScale(this.core, call, patch) : patchObject(this.core, call, patch),
    );
  }

  delete(call: Call, deletion: Deletion): Promise<Answer> {
    return this.#settledRefusal(async () => remove(this.core, call, deletion));
  }

  /** Deletes all objects that match the query, and returns them (k8s.io/apiserver pkg/registry/rest/delete.go). */
  async deleteCollection(call: Call, query: ListQuery, deletion: Deletion): Promise<Listing> {
    // Always set a limit, as upstream does, because it changes the meaning of the request's resourceVersion. With a
    // limit and no resourceVersionMatch, the objects are listed at exactly that version.
    const listing = await this.listConverted(call.kind, call.namespace, {
      ...query,
      limit: query.limit || Number.MAX_SAFE_INTEGER,
    });
    // If the request has preconditions, delete one object at a time, so that the request stops at the first object that
    // fails them.
    const { uid, resourceVersion } = deletion.preconditions ?? {};
    const size = uid === undefined && resourceVersion === undefined ? DELETIONS_AT_ONCE : 1;
    for (let i = 0; i < listing.entries.length; i += size) {
      await Promise.all(
        listing.entries.slice(i, i + size).map(({ value }) =>
          this.delete(
            { ...call, name: value.metadata.name ?? '', namespace: value.metadata.namespace ?? '', ofCollection: true },
            deletion,
          ).catch((error: unknown) => {
            if (!(error instanceof StatusError) || error.reason !== 'NotFound') throw error;
          }),
        ),
      );
    }
    return listing;
  }
}
