import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Encode, Entry } from '../../store/store.ts';
import type { Core } from '../core.ts';
import { convertByWebhook } from '../custom-resources/conversion.ts';
import type { ServedKind } from '../registry.ts';

/** Converts a stored object to the requested version. */
export function toServed(kind: ServedKind, object: KubeObject): KubeObject {
  if (kind.custom !== null) return kind.custom.read(object);
  const second = kind.definition.secondVersion;
  if (second !== undefined) return second.fromStored(object) as unknown as KubeObject;
  if (kind.stored === kind || object.apiVersion === kind.apiVersion) return object;
  return { ...object, apiVersion: kind.apiVersion };
}

/**
 * Converts a draft of a built-in kind to the storage version. A custom resource is returned unchanged, because it is
 * validated in the request's version. `convertedToStore` converts it after validation.
 */
export function toStored(kind: ServedKind, draft: Draft): Draft {
  const second = kind.definition.secondVersion;
  if (second !== undefined) return second.toStored(draft);
  if (kind.stored !== kind && kind.custom === null) draft.apiVersion = kind.stored.apiVersion;
  return draft;
}

/** Converts a custom resource to the storage version. Returns a promise only if a webhook is needed. */
export function convertedToStore(core: Core, kind: ServedKind, draft: Draft): Draft | Promise<Draft> {
  const { custom, stored } = kind;
  if (custom === null || stored === kind) return draft;
  const known = (object: KubeObject): Draft => {
    const decoded = stored.custom!.decode(object as unknown as Record<string, unknown>).object;
    decoded.metadata = object.metadata;
    return decoded;
  };
  const object = { ...draft, apiVersion: kind.apiVersion, kind: kind.definition.kind } as unknown as KubeObject;
  if (custom.webhook === null) return known(object);
  return convertByWebhook(core, custom.webhook, [object], stored.apiVersion).then(([converted]) => known(converted!));
}

/** Runs the conversion webhook for objects that will be passed to `toServed`. Returns null if none needs conversion. */
export function ready(core: Core, kind: ServedKind, objects: readonly KubeObject[]): Promise<void> | null {
  const { custom, apiVersion } = kind;
  if (custom === null || custom.webhook === null) return null;
  const open = objects.filter((object) => !custom.isConverted(object));
  if (open.length === 0) return null;
  const versions = [...new Set(open.map((object) => object.apiVersion))];
  const each = versions.map(async (version) => {
    const some = open.filter((object) => object.apiVersion === version);
    const converted = await convertByWebhook(core, custom.webhook!, some, apiVersion);
    for (const [i, object] of some.entries()) custom.convert(object, converted[i]!);
  });
  return Promise.all(each).then(() => {});
}

/**
 * Wraps an encoder to mark a custom resource as written under the current schema. Reads can then return the object
 * without pruning and defaulting it again.
 */
export function trusted(kind: ServedKind, encode: Encode<KubeObject>): Encode<KubeObject> {
  const { custom } = kind.stored;
  if (custom === null) return encode;
  return (revision) => {
    const converted = encode(revision);
    custom.trust(converted.value);
    return converted;
  };
}

/** The JSON bytes of an entry in the requested version. Reuses the stored bytes when possible. */
export function servedBytes(kind: ServedKind, entry: Entry<KubeObject>): Buffer {
  if (kind.stored === kind && kind.custom === null) return entry.bytes;
  const shown = toServed(kind, entry.value);
  return shown === entry.value ? entry.bytes : Buffer.from(JSON.stringify(shown));
}
