import { setFlagsFromString } from 'node:v8';
import type { Client } from '../../client/client.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';

const MANY_SETS = 200;

/**
 * Makes V8 collect garbage sooner in a large cluster. By default, on a node with plenty of memory, the heap may grow to
 * four times the live data between collections. Small clusters keep that default, because the flag affects the whole
 * process, which may be a user's program that embeds the operator. Call this before the informer caches fill.
 */
export async function limitHeapGrowth(client: Client): Promise<void> {
  const page = await client.list(STATEFUL_SETS, { limit: MANY_SETS }).catch(() => null);
  if (page?.continue) setFlagsFromString('--heap-growing-percent=30');
}
