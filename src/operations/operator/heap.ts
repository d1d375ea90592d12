import { setFlagsFromString } from 'node:v8';
import type { Client } from '../../client/client.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';

const MANY_SETS = 200;

/**
 * Sets a V8 flag that makes garbage collection run sooner. By default, on a node with plenty of memory, the heap may
 * grow to four times the live data between collections. Call this before the informer caches fill.
 *
 * The flag affects the whole process, which may be a user's program that embeds the operator. So it is set only if the
 * cluster has more than MANY_SETS StatefulSets.
 */
export async function limitHeapGrowth(client: Client): Promise<void> {
  const page = await client.list(STATEFUL_SETS, { limit: MANY_SETS }).catch(() => null);
  if (page?.continue) setFlagsFromString('--heap-growing-percent=30');
}
