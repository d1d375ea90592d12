import type { JsonRecord } from '../../base/json.ts';
import { isRecord } from '../../base/json.ts';
import { dns1035Label } from '../../base/names.ts';
import { decodeObject } from '../../schema/decode.ts';
import { FieldErrors, fieldErrorText } from '../../schema/field-errors.ts';
import { validateMetadata } from '../../schema/metadata.ts';
import type { KubeObject, ObjectMeta } from '../../schema/object.ts';
import type { Schema } from '../../schema/structural/schema.ts';
import { valueSchema } from '../../schema/structural/schema.ts';
import { OBJECT_META, structOf } from '../../schema/structure.ts';
import { errorText } from '../resources/decoding.ts';

type Visit = (resource: JsonRecord, path: string) => void;

/**
 * Returns a function that visits the embedded resources in a value, or null if the schema has none. An embedded
 * resource is a nested Kubernetes object, which the schema marks with `x-kubernetes-embedded-resource`.
 */
export function embeddedResources(schema: Schema): ((value: unknown, path: string, visit: Visit) => void) | null {
  const fields = Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const walk = embeddedResources(field);
    return walk === null ? [] : [[key, walk] as const];
  });
  const itemSchema = schema.items ?? valueSchema(schema);
  const items = itemSchema === null ? null : embeddedResources(itemSchema);
  const embedded = schema['x-kubernetes-embedded-resource'] === true;
  if (!embedded && items === null && fields.length === 0) return null;
  return (value, path, visit) => {
    if (Array.isArray(value)) for (const [i, item] of value.entries()) items?.(item, `${path}[${i}]`, visit);
    if (!isRecord(value)) return;
    if (embedded && path !== '') visit(value, path);
    for (const key in value) items?.(value[key], `${path}[${key}]`, visit);
    for (const [key, walk] of fields) walk(value[key], path === '' ? key : `${path}.${key}`, visit);
  };
}

/** Decodes the metadata of an embedded resource in place, like that of a top-level object. Returns the unknown fields. */
export function decodeEmbedded(resource: JsonRecord, path: string): readonly string[] {
  for (const key of ['apiVersion', 'kind']) {
    if (resource[key] === undefined || typeof resource[key] === 'string') continue;
    throw new Error(
      fieldErrorText({ kind: 'invalid', field: `${path}.${key}`, value: resource[key], detail: 'must be a string' }),
    );
  }
  if (resource.metadata === undefined) return [];
  try {
    const { object, unknown } = decodeObject(structOf(OBJECT_META), resource.metadata);
    resource.metadata = object;
    return unknown.map((field) => `${path}.metadata.${field}`);
  } catch (error) {
    const field = `${path}.metadata`;
    throw new Error(fieldErrorText({ kind: 'invalid', field, value: resource.metadata, detail: errorText(error) }));
  }
}

export function validateEmbedded(resource: JsonRecord, path: string, errors: FieldErrors): void {
  const { apiVersion, kind } = resource as Partial<KubeObject>;
  if (apiVersion === '') errors.invalid(`${path}.apiVersion`, '', 'must not be empty');
  else if (apiVersion !== undefined && apiVersion.split('/').length > 2) {
    errors.invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`);
  }
  if (kind === '') errors.invalid(`${path}.kind`, '', 'must not be empty');
  else if (kind !== undefined) {
    const messages = dns1035Label(kind.toLowerCase());
    if (messages.length > 0)
      errors.invalid(`${path}.kind`, kind, `may have mixed case, but should otherwise match: ${messages.join(',')}`);
  }
  if (resource.metadata === undefined) return;
  // An embedded resource needs neither a name nor a namespace. `validateMetadata` requires a name, so supply a
  // placeholder.
  const metadata: ObjectMeta = { name: 'unnamed', ...resource.metadata };
  const found = new FieldErrors();
  const rules = { namespaced: metadata.namespace !== undefined, nameRule: 'path', anyFinalizers: true } as const;
  validateMetadata({ apiVersion: '', kind: '', metadata }, rules, found);
  errors.list.push(...found.list.map((error) => ({ ...error, field: `${path}.${error.field}` })));
}
