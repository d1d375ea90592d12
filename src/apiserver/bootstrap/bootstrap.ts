import { isStatus } from '../../schema/status.ts';
import { ownCall } from '../call.ts';
import type { Core } from '../core.ts';
import { objectKey } from '../registry.ts';
import { create } from '../resources/create.ts';
import { update } from '../resources/update.ts';
import type { BootstrapObject } from './objects.ts';

/**
 * Creates each of `objects` that does not exist yet. If an entry has the `current` flag and its object exists, the
 * stored object is updated to match the entry. All writes go into one commit.
 */
export async function bootstrap(core: Core, objects: readonly BootstrapObject[]): Promise<void> {
  const writes: Promise<unknown>[] = [];
  for (const { group, version, resource, namespace = '', object, current } of objects) {
    const kind = core.kinds.find(group, version, resource);
    if (kind === null) continue;
    const { name } = object.metadata;
    const body = { json: object, strictErrors: [] };
    const found = core.store.getPending(objectKey(kind, namespace, name));
    if (found === null) writes.push(create(core, ownCall(kind, namespace, ''), body).catch(ignoreExisting));
    // Updating on every start is harmless, because an update without changes is not written.
    else if (current === true) writes.push(update(core, ownCall(kind, namespace, name), body));
  }
  await Promise.all(writes);
}

function ignoreExisting(error: unknown): void {
  if (!isStatus(error, 'AlreadyExists')) throw error;
}
