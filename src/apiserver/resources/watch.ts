import type { KubeObject } from '../../schema/object.ts';
import { expired, type StatusError } from '../../schema/status.ts';
import { Compacted, type Entry, type StoreEvent, type Watch } from '../../store/store.ts';
import type { Core } from '../core.ts';
import { listPrefix, objectKey, type ServedKind } from '../registry.ts';
import type { Selection } from './selection.ts';

type ChangeType = 'ADDED' | 'MODIFIED' | 'DELETED';

/** One watch event, after applying the watcher's selectors. */
export interface WatchChange {
  readonly type: ChangeType;
  /** The object to send. For DELETED, this is its last state with the revision of the change. */
  readonly entry: Entry<KubeObject>;
  /**
   * The store event that caused this change; null for a synthetic change. Encoded frames are cached per store event, so
   * that watchers can share them.
   */
  readonly event: StoreEvent<KubeObject> | null;
}

/**
 * When a change makes an object stop matching a selector, the watcher gets a DELETED event. That event carries the
 * object's previous state, with the revision of the change. This map caches that state for each store event.
 */
const departures = new WeakMap<StoreEvent<KubeObject>, Entry<KubeObject>>();

function departed(event: StoreEvent<KubeObject>): Entry<KubeObject> {
  const known = departures.get(event);
  if (known !== undefined) return known;
  const old = event.previous!.value;
  const value: KubeObject = { ...old, metadata: { ...old.metadata, resourceVersion: String(event.revision) } };
  const entry = { key: event.key, revision: event.revision, value, bytes: Buffer.from(JSON.stringify(value)) };
  departures.set(event, entry);
  return entry;
}

/**
 * Converts a store event to a watch event. Returns null if the selector filters the event out (k8s.io/apiserver
 * pkg/endpoints/handlers/watch.go).
 */
function changeOf(event: StoreEvent<KubeObject>, selection: Selection): WatchChange | null {
  const { previous, entry } = event;
  if (selection.everything) {
    const type = event.type === 'delete' ? 'DELETED' : previous === null ? 'ADDED' : 'MODIFIED';
    return { type, entry, event };
  }
  const before = previous !== null && selection.matches(previous.value);
  if (event.type === 'delete') return before ? { type: 'DELETED', entry, event } : null;
  const now = selection.matches(entry.value);
  if (now) return { type: before ? 'MODIFIED' : 'ADDED', entry, event };
  return before ? { type: 'DELETED', entry: departed(event), event: null } : null;
}

/**
 * Caches the watch events for each store batch. All watchers of a prefix get the same batch, so watchers without a
 * selector can share the result.
 */
const unselected = new WeakMap<readonly StoreEvent<KubeObject>[], readonly WatchChange[]>();

/** Converts store events to the watch events that a selector sees. */
export function changesUnder(events: readonly StoreEvent<KubeObject>[], selection: Selection): readonly WatchChange[] {
  const known = selection.everything ? unselected.get(events) : undefined;
  if (known !== undefined) return known;
  const changes: WatchChange[] = [];
  for (const event of events) {
    const change = changeOf(event, selection);
    if (change !== null) changes.push(change);
  }
  if (selection.everything) unselected.set(events, changes);
  return changes;
}

interface WatchPlace {
  readonly kind: ServedKind;
  readonly namespace: string;
  readonly selection: Selection;
}

/** The store prefix to watch. This is a single key if the selector requires an exact name. */
function watchPrefix({ kind, namespace, selection }: WatchPlace): string {
  const pinned = selection.name;
  if (pinned !== undefined && (namespace !== '' || !kind.definition.namespaced))
    return objectKey(kind, namespace, pinned);
  return listPrefix(kind, namespace);
}

/**
 * Calls `onChanges` with the changes after `revision`, in batches as the store commits them. `raw` holds the batch's
 * unfiltered store events, and is shared by all watchers of the same prefix. Throws Expired (410) if the store's event
 * history, which all kinds share, no longer reaches back to `revision`. A watch can expire only when it starts, never
 * while it runs.
 */
export function watchChanges(
  core: Core,
  place: WatchPlace,
  revision: number,
  onChanges: (changes: readonly WatchChange[], raw: readonly StoreEvent<KubeObject>[]) => void,
): Watch {
  const { selection } = place;
  try {
    return core.store.watch<KubeObject>(watchPrefix(place), revision, (events) => {
      const changes = changesUnder(events, selection);
      if (changes.length > 0) onChanges(changes, events);
    });
  } catch (error) {
    if (error instanceof Compacted) throw tooOld(error);
    throw error;
  }
}

function tooOld(error: Compacted): StatusError {
  return expired(`too old resource version: ${error.requested} (${error.oldest})`);
}
