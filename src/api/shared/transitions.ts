import { deepEqual } from '../../base/json.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { IMMUTABLE } from './checks.ts';

/** Copies a field from the stored object, or removes it if the stored object does not have it. */
export function keepOld(draft: Draft, old: KubeObject, field: string): void {
  if (old[field] === undefined) delete draft[field];
  else draft[field] = old[field];
}

/**
 * Sets `metadata.generation` on update. Starts from the stored generation, and increments it if `changed` is true. Any
 * generation that the client sent is ignored (apimachinery pkg/api/validation/objectmeta.go).
 */
export function carryGeneration(draft: Draft, old: KubeObject, changed = !deepEqual(draft.spec, old.spec)): void {
  const before = old.metadata.generation;
  if (changed) draft.metadata.generation = (before ?? 0) + 1;
  else if (before === undefined) delete draft.metadata.generation;
  else draft.metadata.generation = before;
}

/** Prepares a `/status` update by replacing the request's spec and `metadata.generation` with the stored values. */
export function takeStatusOnly(draft: Draft, old: KubeObject): void {
  keepOld(draft, old, 'spec');
  carryGeneration(draft, old, false);
}

const MAIN_ONLY = ['labels', 'annotations', 'ownerReferences', 'finalizers', 'deletionTimestamp'] as const;

/** Prepares a `/status` update. Keeps the stored spec and the stored metadata fields listed in MAIN_ONLY. */
export function takeStatusAlone(draft: Draft, old: KubeObject): void {
  keepOld(draft, old, 'spec');
  for (const field of MAIN_ONLY) {
    if (old.metadata[field] === undefined) delete draft.metadata[field];
    else draft.metadata[field] = old.metadata[field];
  }
}

/** Prepares a `/status` update that ignores the request's metadata, except for managedFields. */
export function takeStatusWithoutMetadata(draft: Draft, old: KubeObject): void {
  const { managedFields } = draft.metadata;
  draft.metadata = { ...old.metadata, ...(managedFields === undefined ? {} : { managedFields }) };
}

/**
 * Prepares an ordinary update, as opposed to an update of a subresource. Keeps the stored status, and increments the
 * generation if the spec changed.
 */
export function takeAllButStatus(draft: Draft, old: KubeObject): void {
  keepOld(draft, old, 'status');
  carryGeneration(draft, old);
}

export function validateImmutable(value: unknown, old: unknown, field: string, errors: FieldErrors): void {
  if (!deepEqual(value, old)) errors.invalid(field, value ?? null, IMMUTABLE);
}

/** Prepares a subresource update that changes part of the spec: keeps the stored metadata and status. */
export function takeSpecAlone(draft: Draft, old: KubeObject, spec: unknown): void {
  takeStatusAlone(draft, old);
  keepOld(draft, old, 'status');
  draft.spec = spec;
  carryGeneration(draft, old);
}
