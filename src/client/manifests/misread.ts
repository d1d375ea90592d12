import { isRecord } from '../../base/json.ts';
import type { StructInfo, TypeRef } from '../../schema/types.ts';

/** A value that was meant as a string, but that YAML parsed as a number or boolean. */
interface Misread {
  readonly path: readonly (string | number)[];
  readonly value: number | boolean;
}

/** Finds unquoted numbers and booleans in string fields, such as `version: 1.10` or `debug: yes`. */
export function misreadTexts(struct: StructInfo, object: unknown): Misread[] {
  const found: Misread[] = [];
  const walk = (type: TypeRef, value: unknown, path: readonly (string | number)[]): void => {
    if (type.kind === 'scalar') {
      if (type.scalar === 'string' && (typeof value === 'number' || typeof value === 'boolean'))
        found.push({ path, value });
    } else if (Array.isArray(value)) {
      if (type.kind === 'list') for (const [index, each] of value.entries()) walk(type.element, each, [...path, index]);
    } else if (isRecord(value)) {
      for (const [name, each] of Object.entries(value)) {
        const member = type.kind === 'struct' ? type.struct.byName.get(name)?.type : type.kind === 'map' && type.value;
        if (member) walk(member, each, [...path, name]);
      }
    }
  };
  walk({ kind: 'struct', struct }, object, []);
  return found;
}
