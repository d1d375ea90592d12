import { isRecord, type JsonRecord } from '../../base/json.ts';
import { looseDuration } from '../formats.ts';
import { fieldSchema, type Schema, valueSchema } from '../structural/schema.ts';
import { CelError } from './errors.ts';
import { escapeName, unescapeName } from './escape.ts';
import { parseTimestamp } from './times.ts';
import { Duration, KeyedList, MapValue } from './values.ts';

/** A JSON object as a CEL map. Members are converted on access. */
class JsonMap extends MapValue {
  readonly #json: JsonRecord;
  readonly #schema: Schema | null;
  /**
   * Whether expressions refer to the keys by their CEL-escaped names. This is true for properties that a schema
   * declares, and false for the keys of a map.
   */
  readonly #escaped: boolean;

  constructor(json: JsonRecord, schema: Schema | null) {
    super();
    this.#json = json;
    this.#schema = schema;
    this.#escaped = schema !== null && valueSchema(schema) === null;
  }

  get size(): number {
    return Object.keys(this.#json).length;
  }

  get(key: unknown): unknown {
    if (typeof key !== 'string') return undefined;
    const name = this.#escaped ? unescapeName(key) : key;
    if (!Object.hasOwn(this.#json, name)) return undefined;
    const schema = this.#schema;
    const value = this.#json[name];
    // In a schema's validation rules, a null field counts as absent.
    if (value === null && schema !== null) return undefined;
    return valueOfJson(value, schema === null ? null : (fieldSchema(schema, name) ?? valueSchema(schema)));
  }

  *keys(): Iterable<string> {
    for (const name of Object.keys(this.#json)) yield this.#escaped ? (escapeName(name) ?? name) : name;
  }
}

function textValue(text: string, format: string | undefined): unknown {
  if (format === 'duration') {
    const nanos = looseDuration(text);
    if (nanos === null) throw new CelError(`Invalid duration ${text}: unable to parse ${text} as duration`);
    return new Duration(nanos);
  }
  if (format === 'date' || format === 'date-time') {
    const time = parseTimestamp(format === 'date' ? `${text}T00:00:00Z` : text);
    if (time === null) throw new CelError(`Invalid ${format} formatted string ${text}`);
    return time;
  }
  return format === 'byte' ? new Uint8Array(Buffer.from(text, 'base64')) : text;
}

function listValue(items: readonly unknown[], schema: Schema | null): unknown[] {
  const result = items.map((item) => valueOfJson(item, schema?.items ?? null));
  const kind = schema?.['x-kubernetes-list-type'] ?? 'atomic';
  if (kind === 'atomic') return result;
  return KeyedList.from2(result, kind === 'set' ? null : (schema!['x-kubernetes-list-map-keys'] ?? []));
}

/**
 * Converts JSON to a CEL value. The schema determines whether a number becomes an int or a double, and whether a string
 * becomes a timestamp, a duration or bytes.
 */
export function valueOfJson(json: unknown, schema: Schema | null): unknown {
  if (typeof json === 'string') return schema?.type === 'string' ? textValue(json, schema.format) : json;
  if (typeof json === 'number') return schema?.type !== 'number' && Number.isInteger(json) ? BigInt(json) : json;
  if (Array.isArray(json)) return listValue(json, schema);
  return isRecord(json) ? new JsonMap(json, schema) : json;
}
