import { compareText } from '../../base/json.ts';
import type { StructInfo, TypeRef } from '../types.ts';
import { isAtomic, itemElement, type ListType, memberType } from './elements.ts';
import { difference, EMPTY, type FieldSet, LEAF, NodeBuilder, setOfPaths } from './field-set.ts';

const NEVER_OWNED: FieldSet = setOfPaths([
  ['apiVersion'],
  ['kind'],
  ['metadata'],
  ...[
    'name',
    'namespace',
    'creationTimestamp',
    'selfLink',
    'uid',
    'clusterName',
    'generation',
    'managedFields',
    'resourceVersion',
  ].map((field) => ['metadata', field]),
]);

/** Removes the paths that no manager ever owns. */
export function withoutNeverOwned(set: FieldSet): FieldSet {
  return difference(set, NEVER_OWNED);
}

function isEmptyMap(value: unknown): boolean {
  if (value === null) return true;
  if (typeof value !== 'object' || Array.isArray(value)) return false;
  for (const _ in value as object) return false;
  return true;
}

/**
 * Whether `key` is a declared field of a struct, as opposed to a map key or an unknown field. A manager that sets a
 * value below an undeclared key also owns the key itself.
 */
const isDeclared = (type: TypeRef, key: string): boolean => type.kind === 'struct' && type.struct.byName.has(key);

function ofMap(type: TypeRef, value: Readonly<Record<string, unknown>>, member: boolean): FieldSet | null {
  const builder = new NodeBuilder(member);
  for (const key of Object.keys(value).sort(compareText)) {
    const inner = memberType(type, key);
    const item = value[key];
    if (inner === null || item === undefined) continue;
    const node = ofValue(inner, item, !isDeclared(type, key) || isEmptyMap(item));
    if (node !== null) builder.add(`f:${key}`, node);
  }
  return builder.build();
}

function ofList(type: ListType, list: readonly unknown[], member: boolean): FieldSet | null {
  const builder = new NodeBuilder(member);
  list.forEach((item, i) => {
    builder.add(itemElement(type, item, i), ofValue(type.element, item, true) ?? LEAF);
  });
  return builder.build(true);
}

function ofValue(type: TypeRef, value: unknown, member: boolean): FieldSet | null {
  if (isAtomic(type)) return LEAF;
  if (type.kind === 'list') return Array.isArray(value) ? ofList(type, value, member) : member ? LEAF : null;
  const deduced = type.kind === 'map' && type.deduced === true;
  if (value === null || typeof value !== 'object' || Array.isArray(value)) return member || deduced ? LEAF : null;
  return ofMap(type, value as Readonly<Record<string, unknown>>, member);
}

/**
 * Returns the paths that a manager comes to own by applying `object`: leaves, list items, map keys, empty maps and
 * nulls. The enclosing structs and lists are not included, so applying `spec.replicas` does not claim `spec` itself.
 */
export function fieldSetOf(struct: StructInfo, object: Readonly<Record<string, unknown>>): FieldSet {
  return ofMap({ kind: 'struct', struct }, object, false) ?? EMPTY;
}
