import { takeStatusWithoutMetadata } from '../../api/shared/transitions.ts';
import { deepEqual } from '../../base/json.ts';
import { humanDuration, parseTime } from '../../base/time.ts';
import { decodeObject } from '../../schema/decode.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Column, Draft, KindDefinition, UpdateStrategy } from '../../schema/kind.ts';
import { groupVersion, type KubeObject } from '../../schema/object.ts';
import { fillDefaults, prune } from '../../schema/structural/prune.ts';
import type { Schema } from '../../schema/structural/schema.ts';
import { validateObject } from '../../schema/structural/validate-object.ts';
import { OBJECT_META, structOf } from '../../schema/structure.ts';
import { type ServedKind, serveKind } from '../registry.ts';
import type { ConversionWebhook } from './conversion.ts';
import type { CustomKind } from './custom-kind.ts';
import { decodeEmbedded, embeddedResources, validateEmbedded } from './embedded.ts';
import { jsonPath } from './json-path.ts';
import { type ScalePaths, scaleMapping, scaleValidator } from './scale.ts';
import { customStruct } from './structure.ts';
import { type Schemas, VersionReader } from './version-reader.ts';

interface Version {
  readonly name: string;
  readonly served: boolean;
  readonly storage: boolean;
  readonly deprecated?: boolean;
  readonly deprecationWarning?: string;
  readonly schema?: { readonly openAPIV3Schema?: Schema };
  readonly subresources?: {
    readonly status?: object;
    readonly scale?: ScalePaths;
  };
  readonly additionalPrinterColumns?: readonly PrinterColumn[];
  readonly selectableFields?: readonly { readonly jsonPath: string }[];
}

interface PrinterColumn {
  readonly name: string;
  readonly type: Column['type'];
  readonly format?: string;
  readonly description?: string;
  readonly priority?: number;
  readonly jsonPath: string;
}

const OPEN: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const AGE: PrinterColumn = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };

function cellOf(column: PrinterColumn): Column['cell'] {
  const read = jsonPath(column.jsonPath);
  return (object, now) => {
    const found = read(object);
    if (found.length === 0) return null;
    const [value] = found;
    switch (column.type) {
      case 'integer':
      case 'number':
        return typeof value === 'number' ? value : null;
      case 'boolean':
        return typeof value === 'boolean' ? value : null;
      case 'date': {
        const time = typeof value === 'string' ? parseTime(value) : Number.NaN;
        return Number.isNaN(time) ? '<invalid>' : humanDuration(now - time);
      }
      default:
        return found.map((one) => (typeof one === 'string' ? one : JSON.stringify(one))).join(',');
    }
  };
}

function columnsOf(version: Version): readonly Column[] {
  const name: Column = { name: 'Name', type: 'string', format: 'name', cell: (object) => object.metadata.name ?? '' };
  const more = version.additionalPrinterColumns ?? [AGE];
  return [
    name,
    ...more.map(({ jsonPath: path, ...column }) => ({ ...column, cell: cellOf({ ...column, jsonPath: path }) })),
  ];
}

function selectableOf(version: Version): KindDefinition['selectableFields'] {
  const fields = version.selectableFields ?? [];
  return Object.fromEntries(
    fields.map(({ jsonPath: path }) => {
      const read = jsonPath(path);
      return [path.replace(/^\./, ''), (object: KubeObject) => String(read(object)[0] ?? '')];
    }),
  );
}

/** Builds the CustomKind that decodes, prunes and defaults the objects of one CRD version. */
function customKind(apiVersion: string, schemas: Schemas, webhook: ConversionWebhook | null): CustomKind {
  const schema = schemas.get(apiVersion)!;
  const reader = new VersionReader(apiVersion, schemas);
  const eachEmbedded = embeddedResources(schema);
  return {
    webhook,
    read: (object) => reader.read(object),
    trust: (object) => reader.trust(object),
    convert: (object, converted) => reader.convert(object, converted),
    isConverted: (object) => reader.isConverted(object),
    openApiSchema: schema as Readonly<Record<string, unknown>>,
    decode(json, keepNulls = false) {
      const unknown: string[] = [];
      const object = prune(json, schema, '', unknown, true) as Draft;
      const metadata = decodeObject(structOf(OBJECT_META), json.metadata);
      object.metadata = metadata.object;
      unknown.push(...metadata.unknown.map((path) => `metadata.${path}`));
      fillDefaults(object, schema, keepNulls);
      eachEmbedded?.(object, '', (resource, path) => unknown.push(...decodeEmbedded(resource, path)));
      return { object, unknown };
    },
  };
}

/**
 * Returns the part of the object that is validated against the CRD's schema. The result has no metadata except the
 * name, because metadata is validated separately.
 */
function body(object: KubeObject): Record<string, unknown> {
  const { apiVersion, kind, metadata, ...rest } = object;
  return { ...rest, apiVersion, kind, metadata: { name: metadata.name } };
}

function withoutMetadataRules(schema: Schema): Schema {
  const { apiVersion: _a, kind: _k, metadata: _m, ...properties } = schema.properties ?? {};
  return { ...schema, properties };
}

function strategies(
  schema: Schema,
  hasStatus: boolean,
  scale: ScalePaths | undefined,
): Pick<KindDefinition, 'create' | 'update' | 'status'> {
  const validateScale = scale === undefined ? null : scaleValidator(scale);
  const checked = withoutMetadataRules(schema);
  const eachEmbedded = embeddedResources(schema);
  const check = (object: KubeObject, old: KubeObject | undefined, errors: FieldErrors): void => {
    // Earlier Perdure releases stored embedded resources (nested Kubernetes objects) without validation, so a stored
    // one may be invalid. Validate only the embedded resources that this write changes.
    const stored = new Map<string, unknown>();
    eachEmbedded?.(old, '', (resource, path) => stored.set(path, resource));
    eachEmbedded?.(object, '', (resource, path) => {
      if (!deepEqual(resource, stored.get(path))) validateEmbedded(resource, path, errors);
    });
    validateObject(body(object), old === undefined ? undefined : body(old), checked, errors);
    validateScale?.(object, old, errors);
  };
  const update: UpdateStrategy = {
    prepare: (draft, old) => bumpGeneration(draft, old, hasStatus),
    validate: (object, old, errors) => check(object, old, errors),
  };
  return {
    create: { validate: (object, errors) => check(object, undefined, errors) },
    update,
    ...(hasStatus ? { status: { prepare: takeStatus, validate: update.validate! } } : {}),
  };
}

function takeStatus(draft: Draft, old: KubeObject): void {
  takeStatusWithoutMetadata(draft, old);
  // Avoid storing `status: null` on an object that had no status. Validation would let the null through, because it
  // treats null and absent as equal, and accepts unchanged values.
  if (draft.status === null && old.status === undefined) delete draft.status;
}

/** Increments the generation on any change outside metadata. Status changes count only if there is no status subresource. */
function bumpGeneration(draft: Draft, old: KubeObject, hasStatus: boolean): void {
  for (const key of new Set([...Object.keys(draft), ...Object.keys(old)])) {
    if (key === 'metadata' || key === 'kind' || key === 'apiVersion' || (hasStatus && key === 'status')) continue;
    if (deepEqual(draft[key], old[key])) continue;
    draft.metadata.generation = (old.metadata.generation ?? 0) + 1;
    return;
  }
}

function definitionOf(
  crd: KubeObject,
  version: Version,
  schemas: Schemas,
): { definition: KindDefinition; custom: CustomKind } {
  const { group, names, scope } = crd.spec;
  const schema = version.schema?.openAPIV3Schema ?? OPEN;
  const hasStatus = version.subresources?.status !== undefined;
  const scale = version.subresources?.scale;
  const warning = version.deprecationWarning ?? `${group}/${version.name} ${names.kind} is deprecated`;
  const definition: KindDefinition = {
    group,
    version: version.name,
    kind: names.kind,
    plural: names.plural,
    singular: names.singular ?? names.kind.toLowerCase(),
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    namespaced: scope === 'Namespaced',
    struct: customStruct(`${group}.${version.name}.${names.kind}`, schema),
    generation: true,
    unconditionalUpdate: false,
    anyFinalizers: true,
    metadataOnUpdate: ['change'],
    ...strategies(schema, hasStatus, scale),
    ...(scale === undefined ? {} : { scale: scaleMapping(scale) }),
    columns: columnsOf(version),
    selectableFields: selectableOf(version) ?? {},
    resetFields: { main: hasStatus ? [['status']] : [], status: [['metadata'], ['spec']] },
    ...(version.deprecated === true ? { deprecation: warning } : {}),
  };
  const { conversion } = crd.spec;
  const webhook = conversion?.strategy === 'Webhook' ? (conversion.webhook as ConversionWebhook) : null;
  return { definition, custom: customKind(groupVersion(group, version.name), schemas, webhook) };
}

/** The kinds that a CRD serves, with the storage version first. */
export function kindsOf(crd: KubeObject): readonly ServedKind[] {
  const versions: readonly Version[] = crd.spec.versions ?? [];
  const storage = versions.find((version) => version.storage) ?? versions[0];
  if (storage === undefined) return [];
  const schemas: Schemas = new Map(
    versions.map(({ name, schema }) => [groupVersion(crd.spec.group, name), schema?.openAPIV3Schema ?? OPEN]),
  );
  const built = definitionOf(crd, storage, schemas);
  const stored = serveKind(built.definition, null, built.custom);
  const others = versions
    .filter((version) => version.served && version !== storage)
    .map((version) => {
      const other = definitionOf(crd, version, schemas);
      return serveKind(other.definition, stored, other.custom);
    });
  return storage.served ? [stored, ...others] : others;
}
