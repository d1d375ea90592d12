import { canonicalJson, compareText, isRecord } from '../../base/json.ts';
import { goValue } from '../patch/go-value.ts';
import type { StructInfo, TypeRef } from '../types.ts';
import { isAssociative, itemElement, type ListType, memberType, missingKeys } from './elements.ts';
import { elementText } from './field-set.ts';

/** Go's `%#v` of a decoded JSON value. */
function goSyntax(value: unknown): string {
  if (value === null || value === undefined) return 'interface {}(nil)';
  if (Array.isArray(value)) return `[]interface {}{${value.map(goSyntax).join(', ')}}`;
  if (isRecord(value)) {
    const keys = Object.keys(value).sort(compareText);
    return `map[string]interface {}{${keys.map((key) => `${JSON.stringify(key)}:${goSyntax(value[key])}`).join(', ')}}`;
  }
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}

function goTypeName(value: unknown): string {
  if (Array.isArray(value)) return '[]interface {}';
  if (isRecord(value)) return 'map[string]interface {}';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'number') return Number.isInteger(value) ? 'int64' : 'float64';
  return 'string';
}

function scalarProblem({ scalar, go }: Extract<TypeRef, { kind: 'scalar' }>, value: unknown): string | null {
  switch (scalar) {
    case 'any':
      return go === 'v1.FieldsV1' && !isRecord(value) ? `expected map, got &{${goValue(value)}}` : null;
    case 'intOrString':
    case 'duration':
      return null;
    case 'int32':
    case 'int64':
    case 'float64':
      return typeof value === 'number' ? null : `expected numeric (int or float), got ${goTypeName(value)}`;
    case 'boolean':
      return typeof value === 'boolean' ? null : `expected boolean, got &{${goValue(value)}}`;
    case 'time':
    case 'microTime':
    case 'quantity':
      return typeof value !== 'object' ? null : `expected any scalar, got &{${goValue(value)}}`;
    default:
      return typeof value === 'string'
        ? null
        : `expected string, got &value.valueUnstructured{Value:${goSyntax(value)}}`;
  }
}

class Checker {
  readonly problems: string[] = [];

  #report(path: string, text: string): void {
    this.problems.push(path === '' ? text : `${path}: ${text}`);
  }

  check(type: TypeRef, value: unknown, path: string): void {
    if (value === null || value === undefined) return;
    if (type.kind === 'scalar') {
      const problem = scalarProblem(type, value);
      if (problem !== null) this.#report(path, problem);
    } else if (type.kind === 'list') this.#list(type, value, path);
    else this.#map(type, value, path);
  }

  #map(type: Extract<TypeRef, { kind: 'struct' | 'map' }>, value: unknown, path: string): void {
    if (!isRecord(value)) {
      if (type.kind === 'map' && type.deduced === true) return;
      this.#report(path, `expected map, got &{${goValue(value)}}`);
      return;
    }
    // In OpenAPI, an object that declares no properties accepts any property.
    if (type.kind === 'struct' && type.struct.fields.length === 0) return;
    for (const key of Object.keys(value).sort(compareText)) {
      const inner = memberType(type, key);
      if (inner === null) this.#report(`${path}.${key}`, 'field not declared in schema');
      else this.check(inner, value[key], `${path}.${key}`);
    }
  }

  #list(type: ListType, value: unknown, path: string): void {
    if (!Array.isArray(value)) {
      this.#report(path, `expected list, got &{${goValue(value)}}`);
      return;
    }
    const seen = new Set<string>();
    value.forEach((item: unknown, i) => {
      const problem = isAssociative(type) ? itemProblem(type, item) : null;
      if (problem !== null) {
        this.#report(path, `element ${i}: ${problem}`);
        return;
      }
      const element = itemElement(type, item, i);
      if (isAssociative(type) && seen.has(element))
        this.#report(path, `duplicate entries for key ${elementText(element)}`);
      seen.add(element);
      this.check(type.element, item, path + elementText(element));
    });
  }
}

function itemProblem(type: ListType, item: unknown): string | null {
  if (type.listType === 'map') {
    if (item === null) return 'associative list with keys may not have a null element';
    if (!isRecord(item)) return 'associative list with keys may not have non-map elements';
    const keys = missingKeys(type, item);
    if (keys === null) return null;
    const names = keys.map((key) => JSON.stringify(key)).join(' ');
    return `associative list with keys has an element that omits all key fields [${names}] (and doesn't have default values for any key fields)`;
  }
  if (item === null) return "associative list without keys has an element that's a null";
  if (typeof item !== 'object') return null;
  return `associative list without keys has an element that's a ${Array.isArray(item) ? 'list' : 'map'} type: ${canonicalJson(item)}`;
}

/**
 * Checks an applied configuration against the schema. Returns upstream's error message, or null if it is valid. Every
 * owned field needs an unambiguous path. Unknown fields are therefore errors, as are duplicate items in associative
 * lists.
 */
export function typingProblem(struct: StructInfo, object: Readonly<Record<string, unknown>>): string | null {
  const checker = new Checker();
  checker.check({ kind: 'struct', struct }, object, '');
  const { problems } = checker;
  if (problems.length === 0) return null;
  return problems.length === 1 ? problems[0]! : ['errors:', ...problems.map((problem) => `  ${problem}`)].join('\n');
}
