import type { JsonRecord } from '../../base/json.ts';
import type { KindDefinition } from '../kind.ts';
import { groupVersion } from '../object.ts';
import { hasStruct, structOf } from '../structure.ts';
import type { StructInfo } from '../types.ts';
import { type Descriptions, described } from './descriptions.ts';
import { groupVersionKind, type OpenApiVersion, referenceTo, scalarDefinition, structSchema } from './schemas.ts';

/** A served kind. `schema` is set for a custom kind, which has no generated structure. */
export interface OpenApiKind {
  readonly definition: KindDefinition;
  readonly schema?: Readonly<JsonRecord>;
}

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
/** The definitions included in every document. */
const COMMON = [`${META}.DeleteOptions`, `${META}.Status`];
const LIST_META = `${META}.ListMeta`;

/**
 * Returns a kind's OpenAPI definition name. A built-in kind uses the name of its struct. For a custom kind, the name
 * starts with the reversed API group, as in `com.example.v1.Widget`.
 */
export function definitionName(kind: OpenApiKind): string {
  const { definition } = kind;
  if (kind.schema === undefined) return definition.struct.name;
  return `${definition.group.split('.').reverse().join('.')}.${definition.version}.${definition.kind}`;
}

/** Collects definitions by name, following references. */
export class Definitions {
  readonly schemas = new Map<string, JsonRecord>();
  private readonly version: OpenApiVersion;
  private readonly descriptions: Descriptions;

  constructor(version: OpenApiVersion, descriptions: Descriptions) {
    this.version = version;
    this.descriptions = descriptions;
    for (const name of COMMON) this.add(name, structOf(name));
  }

  readonly add = (name: string, struct: StructInfo | null): void => {
    if (this.schemas.has(name)) return;
    this.schemas.set(name, {});
    this.schemas.set(
      name,
      struct === null
        ? { ...described(this.descriptions, name), ...scalarDefinition(name, this.version) }
        : structSchema(struct, this.version, this.descriptions, this.add),
    );
  };

  /** Adds the definitions of a kind, its list and its subresource bodies. */
  addKind(kind: OpenApiKind): void {
    if (kind.schema !== undefined) {
      this.addCustom(kind, kind.schema);
      return;
    }
    const { definition } = kind;
    this.add(definition.struct.name, definition.struct);
    const list = `${definition.struct.name}List`;
    if (hasStruct(list)) this.add(list, structOf(list));
    for (const subresource of Object.values(definition.subresources ?? {})) {
      if (subresource.struct !== undefined) this.add(subresource.struct.name, subresource.struct);
    }
    if (definition.scale !== undefined) this.add(SCALE, structOf(SCALE));
  }

  private addCustom(kind: OpenApiKind, schema: Readonly<JsonRecord>): void {
    const { definition } = kind;
    const name = definitionName(kind);
    const gvk = (suffix: string): JsonRecord[] => [
      groupVersionKind(`${definition.group}/${definition.version}/${definition.kind}${suffix}`),
    ];
    this.add(LIST_META, structOf(LIST_META));
    this.add(OBJECT_META, structOf(OBJECT_META));
    const head = this.headOf(name, OBJECT_META);
    const properties = { ...(schema.properties as JsonRecord | undefined), ...head };
    // If an OpenAPI 2 schema lists any properties, kubectl rejects all other fields. A schema that preserves unknown
    // fields is therefore published without its properties.
    const isOpen = this.version === 2 && schema['x-kubernetes-preserve-unknown-fields'] === true;
    const shown = isOpen ? {} : { ...schema, properties };
    this.schemas.set(name, { ...shown, type: 'object', 'x-kubernetes-group-version-kind': gvk('') });
    this.schemas.set(`${name}List`, {
      type: 'object',
      required: ['items'],
      properties: {
        items: {
          ...described(this.descriptions, `${name}List`, 'items'),
          type: 'array',
          items: referenceTo(name, this.version),
        },
        ...this.headOf(`${name}List`, LIST_META),
      },
      'x-kubernetes-group-version-kind': gvk('List'),
    });
    if (definition.scale !== undefined) this.add(SCALE, structOf(SCALE));
  }

  /**
   * Builds the apiVersion, kind and metadata properties of the definition `name`. The `metadata` argument names the
   * definition of the metadata's type: ObjectMeta or ListMeta.
   */
  private headOf(name: string, metadata: string): JsonRecord {
    const words = (field: string): { description?: string } => described(this.descriptions, name, field);
    const reference = referenceTo(metadata, this.version);
    const about = words('metadata');
    // In OpenAPI 3, a `$ref` cannot have sibling keys, so a reference with a description must be wrapped in `allOf`.
    const alone = this.version === 2 || about.description === undefined;
    return {
      apiVersion: { ...words('apiVersion'), type: 'string' },
      kind: { ...words('kind'), type: 'string' },
      metadata: alone ? { ...reference, ...about } : { allOf: [reference], ...about },
    };
  }

  /** All definitions, sorted by name. */
  sorted(): JsonRecord {
    return Object.fromEntries([...this.schemas].sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}

const OBJECT_META = `${META}.ObjectMeta`;
export const SCALE = 'io.k8s.api.autoscaling.v1.Scale';

/** The path under which a kind is served: `api/v1` or `apis/apps/v1`. */
export function rootOf(definition: KindDefinition): string {
  return `${definition.group === '' ? 'api' : 'apis'}/${groupVersion(definition.group, definition.version)}`;
}
