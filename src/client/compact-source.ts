import type { KubeObject } from '../schema/object.ts';
import type { ListOptions, Target, WatchHandlers } from './client.ts';
import type { InformerSource } from './informer.ts';
import { Interner } from './interner.ts';
import { listInPages } from './paged-list.ts';

/** Wraps watch handlers so that each event's object is replaced by `keep(object)`. */
export const keeping = <T>(handlers: WatchHandlers<T>, keep: (object: T) => T): WatchHandlers<T> => ({
  onEvents: (events) =>
    handlers.onEvents(events.map((event) => ('object' in event ? { ...event, object: keep(event.object) } : event))),
  onEnd: (error) => handlers.onEnd(error),
});

/**
 * Wraps a client for informers of large collections. The informers get complete objects, but equal parts of the objects
 * are shared, which takes a fraction of the memory.
 */
export function compactSource(client: InformerSource): InformerSource {
  const interner = new Interner();
  const keep = <T>(object: T): T => interner.intern(object);
  return {
    // An informer passes a resourceVersion to ask for that revision or any newer one. In a paged list, however, the
    // same parameter selects exactly that revision. Drop the parameter, so that the list returns the newest revision.
    list: <T extends KubeObject>(target: Target, { resourceVersion: _, ...selection }: ListOptions = {}) =>
      listInPages<T, T>(client, target, keep, selection),
    watch: (target, options, handlers) => client.watch(target, options, keeping(handlers, keep)),
  };
}
