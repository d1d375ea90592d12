import type { KubeObject } from '../schema/object.ts';
import { StatusError } from '../schema/status.ts';
import type { Client, ListOptions, ObjectList, Target } from './client.ts';

/**
 * The number of objects per list page. A page this small is freed by a minor garbage collection, and takes only a few
 * milliseconds to parse.
 */
const PAGE_SIZE = 200;
const PAGED_ATTEMPTS = 3;

/**
 * Lists a whole collection from a consistent snapshot. Each object is replaced by `keep(object)` as its page arrives.
 * Only one page of original objects is in memory at a time.
 */
export async function listInPages<T extends KubeObject, Kept>(
  client: Pick<Client, 'list'>,
  target: Target,
  keep: (object: T) => Kept,
  selection: Pick<ListOptions, 'labelSelector' | 'fieldSelector'> = {},
): Promise<ObjectList<Kept>> {
  const read = async (options: ListOptions): Promise<ObjectList<Kept>> => {
    const items: Kept[] = [];
    for (let next = options; ; ) {
      const page = await client.list<T>(target, next);
      for (const item of page.items) items.push(keep(item));
      if (!page.continue) return { resourceVersion: page.resourceVersion, items };
      next = { ...options, continue: page.continue };
    }
  };
  for (let attempt = 0; attempt < PAGED_ATTEMPTS; attempt++) {
    try {
      return await read({ ...selection, limit: PAGE_SIZE });
    } catch (error) {
      if (!(error instanceof StatusError && error.status.code === 410)) throw error;
    }
  }
  // The snapshot expired between two pages on every attempt, so list without paging, as client-go does.
  return read(selection);
}
