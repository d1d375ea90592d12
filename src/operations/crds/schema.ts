// Builders for the schemas of CustomResourceDefinitions.
import type { KubeObject } from '../../schema/object.ts';

export type Schema = Readonly<Record<string, unknown>>;

const typed =
  (type: string) =>
  (description: string, more: Schema = {}): Schema => ({ description, type, ...more });

export const text = typed('string');
export const flag = typed('boolean');
export const integer = typed('integer');
export const number = typed('number');
export const time = (description: string): Schema => text(description, { format: 'date-time' });

export const ANY_FIELDS: Schema = { 'x-kubernetes-preserve-unknown-fields': true };
export const STRING: Schema = { type: 'string' };

export const object = (
  description: string,
  properties: Readonly<Record<string, Schema>>,
  more: Schema = {},
): Schema => ({
  description,
  type: 'object',
  properties,
  ...more,
});

export const mapOf = (description: string, values: Schema): Schema =>
  typed('object')(description, { additionalProperties: values });
export const freeForm = (description: string): Schema => typed('object')(description, ANY_FIELDS);
export const strings = (description: string, more: Schema = {}): Schema =>
  typed('array')(description, { items: STRING, ...more });

/** An array of objects. */
export const listOf = (
  description: string,
  properties: Readonly<Record<string, Schema>>,
  required: readonly string[] = [],
): Schema =>
  typed('array')(description, { items: { type: 'object', properties, ...(required.length > 0 && { required }) } });

/**
 * Builds a status schema that defaults to `observedGeneration: -1`. Without the default, a new object would have no
 * status until the controller wrote one, and kstatus would treat it as ready.
 */
export const observedStatus = (description: string, properties: Readonly<Record<string, Schema>>): Schema =>
  object(
    description,
    { observedGeneration: integer('The generation of the spec that this describes; -1 if none yet.'), ...properties },
    { default: { observedGeneration: -1 } },
  );

interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly jsonPath: string;
  /** A column with priority 1 is shown only with `-o wide`. */
  readonly priority?: 1;
}

interface Declared {
  readonly kind: string;
  readonly plural: string;
  readonly scope: 'Namespaced' | 'Cluster';
  readonly schema: Schema;
  readonly statusSubresource?: true;
  readonly columns?: readonly Column[];
}

export function crd({ kind, plural, scope, schema, statusSubresource, columns }: Declared): KubeObject {
  const version = {
    name: 'v1alpha1',
    served: true,
    storage: true,
    ...(statusSubresource && { subresources: { status: {} } }),
    ...(columns && { additionalPrinterColumns: columns }),
    schema: { openAPIV3Schema: schema },
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.perdure.dev` },
    spec: {
      group: 'perdure.dev',
      scope,
      names: { kind, listKind: `${kind}List`, plural, singular: kind.toLowerCase() },
      versions: [version],
    },
  };
}
