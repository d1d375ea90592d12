import type { KubeObject } from '../../schema/object.ts';
import type { Encode, Entry, Expectation } from '../../store/store.ts';
import type { Booking } from '../admission/plugin.ts';
import type { Core } from '../core.ts';

/**
 * Stores an object, then calls `bookings` to record its ResourceQuota usage. These writes happen in the same event loop
 * turn, so they become durable atomically. If the store rejects the object (a conflict, or the name is taken), no usage
 * is recorded.
 */
export function storeObject(
  core: Core,
  key: string,
  expectation: Expectation,
  encode: Encode<KubeObject>,
  bookings: readonly Booking[],
): Promise<Entry<KubeObject>> {
  const before = core.store.pendingRevision;
  const written = core.store.put(key, expectation, encode);
  if (core.store.pendingRevision !== before) for (const book of bookings) book();
  return written;
}
