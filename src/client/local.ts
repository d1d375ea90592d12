import type { Answer, Call, FieldValidation } from '../apiserver/call.ts';
import type { ServedKind } from '../apiserver/registry.ts';
import { deletionOf } from '../apiserver/resources/delete.ts';
import type { Resources } from '../apiserver/resources/resources.ts';
import { selectionOf } from '../apiserver/resources/selection.ts';
import { ready, toServed } from '../apiserver/resources/versions.ts';
import { watchChanges } from '../apiserver/resources/watch.ts';
import { nextTurn } from '../base/clock.ts';
import type { UserInfo } from '../schema/kind.ts';
import type { KubeObject } from '../schema/object.ts';
import { StatusError } from '../schema/status.ts';
import type {
  Client,
  DeleteOptions,
  ListOptions,
  ObjectList,
  PatchType,
  Target,
  WatchEvent,
  WatchHandlers,
  WriteOptions,
} from './client.ts';

const IGNORE: FieldValidation = 'Ignore';

/**
 * The client for components that run in the API server's process: no serialization, shared frozen objects, and watch events delivered
 * synchronously at commit. It acts as `user` and bypasses authorization; validation and admission still apply.
 */
export class LocalClient implements Client {
  readonly #resources: Resources;
  readonly #user: UserInfo;
  readonly #manager: string;

  constructor(resources: Resources, user: UserInfo, manager: string = user.name) {
    this.#resources = resources;
    this.#user = user;
    this.#manager = manager;
  }

  async get<T extends KubeObject>(target: Target, name: string, subresource = ''): Promise<T> {
    const kind = this.#kind(target);
    if (subresource === 'scale') return this.#resources.getScale(this.#call(target, name, subresource)).object as T;
    const measured = this.#resources.measured(kind);
    if (measured !== null) return (await measured.get(kind, target.namespace ?? '', name)).value as T;
    const { value } = this.#resources.get(kind, target.namespace ?? '', name);
    const converting = ready(this.#resources.core, kind, [value]);
    if (converting !== null) await converting;
    return toServed(kind, value) as T;
  }

  async list<T extends KubeObject>(target: Target, options: ListOptions = {}): Promise<ObjectList<T>> {
    const kind = this.#kind(target);
    const measured = this.#resources.measured(kind);
    const namespace = target.namespace ?? '';
    const listing =
      measured !== null
        ? await measured.list(kind, namespace, options)
        : kind.custom?.webhook
          ? await this.#resources.listConverted(kind, namespace, options)
          : this.#resources.list(kind, namespace, options);
    return {
      resourceVersion: String(listing.revision),
      ...(listing.continue === '' ? {} : { continue: listing.continue }),
      items: listing.entries.map((entry) => toServed(kind, entry.value) as T),
    };
  }

  create<T extends KubeObject>(target: Target, object: object, options?: WriteOptions): Promise<T> {
    return this.#written(() =>
      this.#resources.create(this.#call(target, '', '', options), { json: object, strictErrors: [] }),
    );
  }

  createSub<T>(target: Target, name: string, subresource: string, object: object, options?: WriteOptions): Promise<T> {
    return this.#written(() =>
      this.#resources.createSub(this.#call(target, name, subresource, options), { json: object, strictErrors: [] }),
    );
  }

  update<T extends KubeObject>(
    target: Target,
    object: KubeObject,
    subresource = '',
    options?: WriteOptions,
  ): Promise<T> {
    const where = { ...target, namespace: target.namespace ?? object.metadata.namespace ?? '' };
    return this.#written(() =>
      this.#resources.update(this.#call(where, object.metadata.name ?? '', subresource, options), {
        json: object,
        strictErrors: [],
      }),
    );
  }

  patch<T extends KubeObject>(
    target: Target,
    name: string,
    type: PatchType,
    patch: unknown,
    subresource = '',
    options?: WriteOptions & { readonly force?: boolean },
  ): Promise<T> {
    const body = { json: patch, strictErrors: [] };
    return this.#written(() =>
      this.#resources.patch(this.#call(target, name, subresource, options), {
        kind: type,
        body,
        force: options?.force === true,
      }),
    );
  }

  async delete(target: Target, name: string, options?: DeleteOptions): Promise<KubeObject | null> {
    const call = this.#call(target, name, '', options);
    const answer = await this.#resources.delete(call, deletionOf(options ?? {}));
    const turn = nextTurn(this.#resources.core.clock);
    if (turn !== null) await turn;
    return answer.isStatus === true ? null : answer.object;
  }

  /**
   * Performs a write, then yields to the event loop if this turn's time slice is used up. The store commits writes in
   * batches, so many callers resume at once. Without the yield, their follow-up work would starve I/O.
   */
  async #written<T>(write: () => Promise<Answer>): Promise<T> {
    const { object } = await write();
    const turn = nextTurn(this.#resources.core.clock);
    if (turn !== null) await turn;
    return object as T;
  }

  watch<T extends KubeObject>(
    target: Target,
    options: { readonly resourceVersion: string; readonly labelSelector?: string; readonly fieldSelector?: string },
    handlers: WatchHandlers<T>,
  ): () => void {
    try {
      const kind = this.#kind(target);
      const selection = selectionOf(kind, options.labelSelector, options.fieldSelector);
      const place = { kind, namespace: target.namespace ?? '', selection };
      const watch = watchChanges(this.#resources.core, place, Number(options.resourceVersion), (changes) => {
        const events: WatchEvent<T>[] = changes.map(({ type, entry }) => ({
          type,
          object: toServed(kind, entry.value) as T,
        }));
        handlers.onEvents(events);
      });
      return () => watch.stop();
    } catch (error) {
      this.#resources.core.clock.defer(() => handlers.onEnd(error as Error));
      return () => {};
    }
  }

  #kind(target: Target): ServedKind {
    const kind = this.#resources.core.kinds.find(target.group, target.version, target.resource);
    if (kind === null) throw new StatusError(404, 'NotFound', 'the server could not find the requested resource', {});
    return kind;
  }

  #call(target: Target, name: string, subresource: string, options?: WriteOptions): Call {
    return {
      kind: this.#kind(target),
      namespace: target.namespace ?? '',
      name,
      subresource,
      user: this.#user,
      manager: options?.fieldManager ?? this.#manager,
      fieldManager: options?.fieldManager,
      dryRun: options?.dryRun === true,
      fieldValidation: IGNORE,
      warn: () => {},
    };
  }
}
