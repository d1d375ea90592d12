import { rfc3339 } from '../../base/time.ts';
import type { Draft } from '../../schema/kind.ts';
import { trackUpdate } from '../../schema/managed-fields/track-update.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../schema/object.ts';
import { wasSentEmpty } from '../../schema/sent-empty.ts';
import type { Call } from '../call.ts';
import type { Core } from '../core.ts';

/**
 * Returns the field paths that a write through this endpoint cannot own in managedFields, such as `spec` for a status
 * update (KEP-555).
 */
export function resetPaths(call: Call): readonly (readonly string[])[] {
  const { definition } = call.kind;
  const own = definition.resetFields?.[call.subresource === '' ? 'main' : call.subresource];
  if (own !== undefined) return own;
  if (call.subresource === 'status') return [['spec']];
  return call.subresource === '' && definition.status !== undefined ? [['status']] : [];
}

/**
 * Removes the timestamp from a managedFields entry that was written through the scale subresource. Upstream drops that
 * timestamp when it copies the entry from the Scale to the scaled object.
 */
function untimed(entry: ManagedFieldsEntry): ManagedFieldsEntry {
  if (entry.subresource !== 'scale') return entry;
  const { time: _time, ...rest } = entry;
  return rest;
}

/** Records a create, update or patch in managedFields. */
export function bookUpdate(core: Core, call: Call, draft: Draft, before: KubeObject | null): void {
  if (!core.managedFields) return;
  const managedFields = trackUpdate({
    struct: call.kind.definition.struct,
    before,
    after: draft,
    manager: call.manager,
    apiVersion: call.kind.apiVersion,
    subresource: call.subresource,
    now: rfc3339(core.clock.now()),
    reset: resetPaths(call),
    requested: wasSentEmpty(draft.metadata, 'managedFields') ? [] : undefined,
  });
  if (managedFields.length === 0) delete draft.metadata.managedFields;
  else draft.metadata.managedFields = call.subresource === 'scale' ? managedFields.map(untimed) : managedFields;
}
