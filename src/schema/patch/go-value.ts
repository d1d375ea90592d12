import { compareText } from '../../base/json.ts';

/** Formats a decoded JSON value for error messages like Go's `%v`, with sorted keys: `map[a:1 b:[x <nil>]]`. */
export function goValue(value: unknown): string {
  if (value === null || value === undefined) return '<nil>';
  if (Array.isArray(value)) return `[${value.map(goValue).join(' ')}]`;
  if (typeof value === 'object') {
    const record = value as Record<string, unknown>;
    const keys = Object.keys(record).sort(compareText);
    return `map[${keys.map((key) => `${key}:${goValue(record[key])}`).join(' ')}]`;
  }
  return String(value);
}

/** Returns the name of a decoded JSON value's Go type, for use in error messages. */
export function goType(value: unknown): string {
  if (value === null || value === undefined) return '%!s(<nil>)';
  if (Array.isArray(value)) return '[]interface {}';
  switch (typeof value) {
    case 'object':
      return 'map[string]interface {}';
    case 'boolean':
      return 'bool';
    case 'number':
      return Number.isInteger(value) ? 'int64' : 'float64';
    default:
      return 'string';
  }
}
