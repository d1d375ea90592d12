import type { KubeObject } from '../../schema/object.ts';
import { badRequest, expired, type StatusError } from '../../schema/status.ts';
import { Compacted, type Entry } from '../../store/store.ts';
import type { Core } from '../core.ts';
import { listPrefix, objectKey, type ServedKind } from '../registry.ts';
import { decodeToken, encodeToken } from './continue-token.ts';
import { checkListQuery, type ListQuery, listRevision, tooLargeRevision } from './list-options.ts';
import { selectionOf } from './selection.ts';
import { ready } from './versions.ts';

export interface Listing {
  readonly revision: number;
  readonly entries: readonly Entry<KubeObject>[];
  readonly continue: string;
  /** The number of items after this page. Undefined if the list has selectors, or if this is the last page. */
  readonly remaining: number | undefined;
}

/** How long a continue token is valid: upstream's DefaultCompactInterval (k8s.io/apiserver pkg/storage/storagebackend). */
const PAGES_LAST_S = 300;

interface Place {
  readonly revision: number;
  readonly after: string | null;
  readonly limit: number;
  /** When the first page was served, in seconds since the epoch. */
  readonly begunAt: number;
}

/** Resolves the revision, start key and limit of a list (apimachinery pkg/apis/meta/internalversion/validation). */
function placeOf(core: Core, query: ListQuery): Place {
  const now = Math.floor(core.clock.now() / 1000);
  const limit = Math.max(0, query.limit ?? 0);
  const token = query.continue ? decodeToken(query.continue) : null;
  const requested = query.resourceVersion ?? '';
  if (token !== null) {
    if (requested !== '' && requested !== '0') {
      throw badRequest('specifying resource version is not allowed when using continue');
    }
    const { revision, after, begunAt = now } = token;
    if (revision < 0) return { revision: core.store.revision, after, limit, begunAt: now };
    if (now - begunAt > PAGES_LAST_S) throw compacted(core, after);
    return { revision, after, limit, begunAt };
  }
  const wanted = listRevision(requested);
  if (wanted > core.store.revision) throw tooLargeRevision(wanted, core.store.revision);
  const match = query.resourceVersionMatch ?? '';
  if (wanted === 0)
    return { revision: core.store.revision, after: null, limit: requested === '0' ? 0 : limit, begunAt: now };
  const exact = match === 'Exact' || (match === '' && limit > 0);
  return { revision: exact ? wanted : core.store.revision, after: null, limit, begunAt: now };
}

/** Lists a collection, with a consistent snapshot across pages. Throws Expired if the snapshot is no longer available. */
export function list(core: Core, kind: ServedKind, namespace: string, query: ListQuery): Listing {
  checkListQuery(query);
  // Upstream computes ComponentStatuses for each request, so their list has no revision. This server always returns an
  // empty list.
  if (kind.prefix === 'core/componentstatuses/')
    return { revision: 0, entries: [], continue: '', remaining: undefined };
  const selection = selectionOf(kind, query.labelSelector, query.fieldSelector);
  const place = placeOf(core, query);
  const { revision, after, limit } = place;
  const pinned = namespace !== '' || !kind.definition.namespaced ? selection.name : undefined;
  if (pinned !== undefined && revision === core.store.revision && after === null) {
    const entry = core.store.get<KubeObject>(objectKey(kind, namespace, pinned));
    const entries = entry !== null && selection.matches(entry.value) ? [entry] : [];
    return { revision, entries, continue: '', remaining: undefined };
  }
  const prefix = listPrefix(kind, namespace);
  // A continue token holds only `namespace/name`. Add the collection's prefix to get the store key.
  const start = after === null ? undefined : kind.prefix + after;
  try {
    const snapshot = core.store.list<KubeObject>(prefix, {
      revision,
      ...(start === undefined ? {} : { after: start }),
      ...(selection.everything && limit > 0 ? { limit } : {}),
    });
    if (selection.everything) return page(kind, place, snapshot.entries, snapshot.remaining > 0, snapshot.remaining);
    const matching = snapshot.entries.filter((entry) => selection.matches(entry.value));
    const cut = limit > 0 && matching.length > limit;
    return page(kind, place, cut ? matching.slice(0, limit) : matching, cut, undefined);
  } catch (error) {
    if (!(error instanceof Compacted)) throw error;
    throw compacted(core, after);
  }
}

/**
 * Like `list`, but runs the conversion webhook on the objects. If a selector uses version-specific fields, the objects
 * are converted before they are filtered.
 */
export async function listConverted(
  core: Core,
  kind: ServedKind,
  namespace: string,
  query: ListQuery,
): Promise<Listing> {
  checkListQuery(query);
  if (selectionOf(kind, query.labelSelector, query.fieldSelector).ofVersion) {
    const { fieldSelector: _, limit: __, ...all } = query;
    // Repeat until no object needs conversion, because clients may write more objects while the conversion webhook
    // runs.
    for (;;) {
      const values = list(core, kind, namespace, all).entries.map(({ value }) => value);
      const converting = ready(core, kind, values);
      if (converting === null) break;
      await converting;
    }
  }
  const listing = list(core, kind, namespace, query);
  const values = listing.entries.map(({ value }) => value);
  await ready(core, kind, values);
  return listing;
}

function page(
  kind: ServedKind,
  { revision, begunAt }: Place,
  entries: readonly Entry<KubeObject>[],
  more: boolean,
  remaining: number | undefined,
): Listing {
  const last = entries.at(-1);
  return {
    revision,
    entries,
    continue:
      more && last !== undefined ? encodeToken({ revision, after: last.key.slice(kind.prefix.length), begunAt }) : '',
    remaining: more ? remaining : undefined,
  };
}

function compacted(core: Core, after: string | null): StatusError {
  void core;
  if (after === null) return expired('The resourceVersion for the provided list is too old.');
  const error = expired(
    'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.',
  );
  Object.assign(error.status.metadata, { continue: encodeToken({ revision: -1, after }) });
  return error;
}
