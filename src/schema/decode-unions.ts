import { structOf } from './structure.ts';
import type { StructInfo } from './types.ts';

/**
 * The union types of CRD schemas (apiextensions v1). A union holds either a schema or the alternative listed here.
 * Their contents are decoded leniently: unknown fields are silently dropped, as in upstream's decoders for these types.
 */
const UNIONS: Readonly<Record<string, 'bool' | 'schemas' | 'strings'>> = {
  'v1.JSONSchemaPropsOrBool': 'bool',
  'v1.JSONSchemaPropsOrArray': 'schemas',
  'v1.JSONSchemaPropsOrStringArray': 'strings',
};

const SCHEMA = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps';

/** The schema struct the unions refer to. */
export function schemaStruct(): StructInfo {
  return structOf(SCHEMA);
}

export function isUnion(go: string): boolean {
  return Object.hasOwn(UNIONS, go);
}

/** The form of a union's value: a schema, a list of schemas, a list of strings, or a plain value. */
export function unionForm(go: string, value: unknown): 'schema' | 'schemas' | 'strings' | 'value' {
  const other = UNIONS[go]!;
  if (Array.isArray(value)) {
    if (other === 'bool') throw new RangeError('boolean or JSON schema expected');
    return other;
  }
  if (typeof value === 'object') return 'schema';
  if (other === 'bool' && typeof value !== 'boolean') throw new RangeError('boolean or JSON schema expected');
  return 'value';
}

/**
 * Returns the decoder for the union with the Go type name `go`. A value that is neither a schema nor the union's
 * alternative is decoded as null. There are two exceptions: JSONSchemaPropsOrBool throws for such a value, and
 * JSONSchemaPropsOrStringArray throws for an array with an item that is not a string.
 */
export function unionDecoder(
  go: string,
  structDecoder: (struct: StructInfo) => (value: unknown) => unknown,
): (value: unknown) => unknown {
  return (value) => {
    const form = unionForm(go, value);
    if (form === 'schema') return structDecoder(schemaStruct())(value);
    if (form === 'value') return typeof value === 'boolean' && UNIONS[go] === 'bool' ? value : null;
    const items = value as readonly unknown[];
    if (items.length === 0) return null;
    if (form === 'schemas') return items.map((item) => structDecoder(schemaStruct())(item ?? {}));
    return items.map((item) => {
      if (typeof item !== 'string') throw new RangeError('string expected');
      return item;
    });
  };
}
