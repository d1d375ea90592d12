import type { ResourceId } from '../../schema/object.ts';

/** A persisted kind that the API server currently serves. */
export interface CatalogEntry extends ResourceId {
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
}

/**
 * Lists the resources that the API server serves, including custom resources. In the API server's process, the list
 * comes from the kind registry. Over HTTP, it comes from discovery.
 */
export interface ResourceCatalog {
  /**
   * Returns each resource in its preferred version only, so that a caller that reads all resources sees each stored
   * object once.
   */
  list(): readonly CatalogEntry[];
  /** Calls the listener after kinds are added or removed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

/** The kind that a reference names, in its preferred version. Throws if it is not served. */
export function findKind(catalog: ResourceCatalog, apiVersion: string, kind: string): CatalogEntry {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
  const entry = catalog.list().find((one) => one.group === group && one.kind === kind);
  if (entry === undefined) throw new Error(`no matches for kind "${kind}" in group "${group}"`);
  return entry;
}
