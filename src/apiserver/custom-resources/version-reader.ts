import { deepEqual, deepFreeze } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';
import { fillDefaults, prune } from '../../schema/structural/prune.ts';
import type { Schema } from '../../schema/structural/schema.ts';

/** Schemas of a resource by apiVersion. */
export type Schemas = ReadonlyMap<string, Schema>;

function shaped(object: KubeObject, schema: Schema, defaults: boolean): KubeObject {
  const { metadata } = object;
  const pruned = prune(object, schema, '', [], true) as Record<string, unknown>;
  if (defaults) fillDefaults(pruned, schema);
  return { ...pruned, metadata } as unknown as KubeObject;
}

/**
 * Converts stored custom resources of any version to the version `apiVersion`. Each result is cached for the lifetime
 * of the stored object.
 */
export class VersionReader {
  readonly #apiVersion: string;
  readonly #schemas: Schemas;
  readonly #known = new WeakMap<KubeObject, KubeObject>();
  readonly #converted = new WeakMap<KubeObject, KubeObject>();

  constructor(apiVersion: string, schemas: Schemas) {
    this.#apiVersion = apiVersion;
    this.#schemas = schemas;
  }

  read(object: KubeObject): KubeObject {
    let known = this.#known.get(object);
    if (known === undefined) {
      known = this.#make(object);
      this.#known.set(object, known);
    }
    return known;
  }

  /**
   * Applies the defaults of the version in which the object was stored, then prunes the fields that the target version
   * (`#apiVersion`) does not define.
   */
  #make(object: KubeObject): KubeObject {
    const own = this.#schemas.get(this.#apiVersion)!;
    const stored = this.#schemas.get(object.apiVersion);
    let shown = this.#converted.get(object) ?? (stored === undefined ? object : shaped(object, stored, true));
    if (shown.apiVersion !== this.#apiVersion || this.#converted.has(object)) {
      shown = shaped({ ...shown, apiVersion: this.#apiVersion }, own, false);
    }
    return deepEqual(shown, object) ? object : deepFreeze(shown);
  }

  trust(object: KubeObject): void {
    // Let `read` return this object unchanged, because it was just written under the current schema.
    //
    // Make an exception if the schema has a default status but the object has no status. A write to the main resource
    // can produce such an object, because the status is dropped after defaulting. `read` must then apply the default
    // again, as upstream does.
    const statusDefault = this.#schemas.get(this.#apiVersion)?.properties?.status?.default;
    if (object.status !== undefined || statusDefault === undefined) this.#known.set(object, object);
  }

  convert(object: KubeObject, converted: KubeObject): void {
    this.#converted.set(object, converted);
    this.#known.delete(object);
  }

  isConverted(object: KubeObject): boolean {
    return object.apiVersion === this.#apiVersion || this.#converted.has(object);
  }
}
