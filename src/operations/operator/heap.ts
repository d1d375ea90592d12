import { setFlagsFromString } from 'node:v8';
import type { Client } from '../../client/client.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';

const MANY_SETS = 200;

/**
 * On a node with much memory, V8 lets the heap grow to four times the live data between collections. The flag that
 * limits this affects the whole process, which may be a user's program, so the flag is set only in a large cluster.
 * Call this before the caches fill.
 */
export async function limitHeapGrowth(client: Client): Promise<void> {
  const page = await client.list(STATEFUL_SETS, { limit: MANY_SETS }).catch(() => null);
  if (page?.continue) setFlagsFromString('--heap-growing-percent=30');
}
