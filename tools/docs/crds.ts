import { CRDS } from '../../src/operations/crds/index.ts';
import { code, page, plain, table } from './markdown.ts';

interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
}

interface Crd {
  readonly spec: {
    readonly group: string;
    readonly scope: string;
    readonly names: { readonly kind: string };
    readonly versions: readonly { readonly name: string; readonly schema: { readonly openAPIV3Schema: Schema } }[];
  };
}

function typeOf({ type = 'any', enum: values, items, additionalProperties: entries }: Schema): string {
  if (values !== undefined) return values.map(code).join(', ');
  if (items !== undefined) return `list of ${typeOf(items)}`;
  return typeof entries === 'object' ? `map of ${typeOf(entries)}` : type;
}

/** One row per field. Fields that repeat those of an earlier object are not listed again; `seen` records where they are. */
function rowsOf(path: string, schema: Schema, required: boolean, seen: Map<string, string>): string[][] {
  const { properties = {}, required: mandatory = [] } = schema.items ?? schema;
  const fields = Object.entries(properties);
  const signature = JSON.stringify(properties);
  const earlier = fields.length > 1 ? seen.get(signature) : undefined;
  const type = `${typeOf(schema)}${required ? ', required' : ''}`;
  const description = plain(schema.description ?? schema.items?.description ?? '');
  if (earlier !== undefined) return [[code(path), type, `${description} Same fields as ${code(earlier)}.`]];
  seen.set(signature, path);
  const prefix = schema.items === undefined ? path : `${path}[]`;
  return [
    [code(path), type, description],
    ...fields.flatMap(([name, field]) => rowsOf(`${prefix}.${name}`, field, mandatory.includes(name), seen)),
  ];
}

function sectionsOf({ spec: { group, scope, names, versions } }: Crd): string[] {
  return versions.flatMap(({ name, schema: { openAPIV3Schema: root } }) => {
    const seen = new Map<string, string>();
    const rows = Object.entries(root.properties ?? {}).flatMap(([field, schema]) =>
      rowsOf(field, schema, root.required?.includes(field) === true, seen),
    );
    return [
      `## ${names.kind}`,
      `${code(`${group}/${name}`)}, ${scope === 'Cluster' ? 'cluster-scoped' : 'namespaced'}. ${plain(root.description ?? '')}`.trim(),
      table(['Field', 'Type', 'Description'], rows),
    ];
  });
}

export const crdsPage = (): string =>
  page('CRD reference', 'src/operations/crds', [
    '`perdure up` serves these kinds without a CRD object; a CRD of the same name that you install takes precedence. For other clusters, see [Install the CRDs](../operator.md#install-the-crds). `kubectl explain` shows the same descriptions.',
    ...(CRDS as unknown as readonly Crd[]).flatMap(sectionsOf),
  ]);
