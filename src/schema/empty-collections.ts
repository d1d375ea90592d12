import { isRecord, type JsonRecord } from '../base/json.ts';
import type { FieldInfo, StructInfo, TypeRef } from './types.ts';

/**
 * The name prefix of the structs that make up a CRD. `emptyToNull` does not replace empty lists with null in these
 * structs, because upstream stores CRDs as JSON, which distinguishes an empty list from an absent list.
 */
const STORED_AS_JSON = 'io.k8s.apiextensions-apiserver.';

/** A field that `emptyToNull` must visit. */
interface Step {
  readonly name: string;
  /** True if this field is replaced with null when it is empty. If false, only fields nested inside it are affected. */
  readonly own: boolean;
  readonly inner: StructInfo | null;
  readonly each: boolean;
}

const steps = new Map<string, readonly Step[]>();

function structIn(type: TypeRef): StructInfo | null {
  if (type.kind === 'struct') return type.struct;
  if (type.kind === 'list') return structIn(type.element);
  return type.kind === 'map' ? structIn(type.value) : null;
}

const isOwn = ({ type, omitEmpty, pointer }: FieldInfo): boolean =>
  (type.kind === 'list' || type.kind === 'map') && !omitEmpty && !pointer;

/** Whether the struct, or any struct nested in it, has a list or map field that Go writes even when it is empty. */
function reaches(struct: StructInfo, seen: Set<string>): boolean {
  if (struct.name.startsWith(STORED_AS_JSON) || seen.has(struct.name)) return false;
  seen.add(struct.name);
  return struct.fields.some((field) => {
    const inner = structIn(field.type);
    return isOwn(field) || (inner !== null && reaches(inner, seen));
  });
}

function stepsOf(struct: StructInfo): readonly Step[] {
  const known = steps.get(struct.name);
  if (known !== undefined) return known;
  const result = struct.name.startsWith(STORED_AS_JSON)
    ? []
    : struct.fields.flatMap((field): Step[] => {
        const below = structIn(field.type);
        const inner = below !== null && reaches(below, new Set()) ? below : null;
        const own = isOwn(field);
        return own || inner !== null ? [{ name: field.name, own, inner, each: field.type.kind !== 'struct' }] : [];
      });
  steps.set(struct.name, result);
  return result;
}

function isEmpty(value: object): boolean {
  if (Array.isArray(value)) return value.length === 0;
  for (const _ in value) return false;
  return true;
}

/**
 * Replaces empty lists and maps with null, in place, in the fields that have no `omitempty` tag in Go. This imitates
 * upstream's protobuf storage, which does not distinguish empty from absent. Frozen parts of `object` come from
 * storage, and need no change.
 *
 * This must run after managed fields are computed, so the decoder cannot do it. A manager that sends an empty list owns
 * the field, but a manager that sends null does not.
 */
export function emptyToNull(struct: StructInfo, object: JsonRecord): void {
  if (Object.isFrozen(object)) return;
  for (const { name, own, inner, each } of stepsOf(struct)) {
    const value = object[name];
    if (value === null || value === undefined || typeof value !== 'object') continue;
    if (own && isEmpty(value)) object[name] = null;
    else if (inner === null) continue;
    else if (!each) emptyToNull(inner, value as JsonRecord);
    else for (const item of Object.values(value)) if (isRecord(item)) emptyToNull(inner, item);
  }
}
