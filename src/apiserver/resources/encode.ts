import { deepFreeze, setOwn } from '../../base/json.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Encode } from '../../store/store.ts';
import type { ServedKind } from '../registry.ts';

const META_ORDER = [
  'name',
  'generateName',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'ownerReferences',
  'finalizers',
  'managedFields',
] as const;

/** Metadata in API field order, with the given resourceVersion and without null or empty-string fields. */
function orderedMetadata(metadata: Record<string, unknown>, resourceVersion: string): Record<string, unknown> {
  const out: Record<string, unknown> = {};
  for (const field of META_ORDER) {
    const value = field === 'resourceVersion' ? resourceVersion : metadata[field];
    if (value !== undefined && value !== null && value !== '') out[field] = value;
  }
  return out;
}

/**
 * Returns the object in its stored form. `kind` and `apiVersion` come first, so that a list response can omit them by
 * skipping a fixed prefix of the stored JSON.
 */
export function finished(kind: ServedKind, draft: Draft | KubeObject, resourceVersion: string): KubeObject {
  const out: Record<string, unknown> = {
    kind: kind.definition.kind,
    apiVersion: kind.apiVersion,
    metadata: orderedMetadata(draft.metadata as Record<string, unknown>, resourceVersion),
  };
  for (const field in draft) {
    if (field === 'kind' || field === 'apiVersion' || field === 'metadata') continue;
    if (draft[field] !== undefined) setOwn(out, field, draft[field]);
  }
  return out as unknown as KubeObject;
}

/** Returns an encoder for `Store.put` that sets the resourceVersion, freezes the object and serializes it once. */
export function encoder(kind: ServedKind, draft: Draft | KubeObject): Encode<KubeObject> {
  return (revision) => encoded(finished(kind, draft, String(revision)));
}

/**
 * Like `encoder`, but sets the resourceVersion on `object` itself instead of on a copy. The caller must pass an object
 * that `finished` built with a non-empty resourceVersion, and must not use it for any other write.
 */
export function finishedEncoder(object: KubeObject): Encode<KubeObject> {
  return (revision) => {
    (object.metadata as { resourceVersion?: string }).resourceVersion = String(revision);
    return encoded(object);
  };
}

function encoded(object: KubeObject): { value: KubeObject; bytes: Buffer } {
  return { bytes: exactBytes(JSON.stringify(object)), value: deepFreeze(object) };
}

/** Encodes UTF-8 into an unpooled buffer: a slice of Node's buffer pool would keep the whole slab in memory. */
function exactBytes(text: string): Buffer {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text));
  bytes.write(text);
  return bytes;
}
