import { isRecord } from '../base/json.ts';
import { isUnion } from './decode-unions.ts';
import type { NumberForm } from './parse-json-details.ts';
import { type JsonPath, jsonDetails } from './parse-json-details.ts';
import { jsonSyntaxError } from './parse-json-errors.ts';
import { countMembers, scanJson, TooDeep } from './parse-json-scan.ts';
import { parseYaml, YamlError } from './parse-yaml.ts';
import { ProtobufError, readEnvelope, readProtobuf } from './protobuf.ts';
import type { StructInfo, TypeRef } from './types.ts';

export type BodyFormat = 'json' | 'yaml' | 'protobuf';

const FORMATS: Readonly<Record<string, BodyFormat>> = {
  '': 'json',
  'application/json': 'json',
  'application/yaml': 'yaml',
  'application/vnd.kubernetes.protobuf': 'protobuf',
};

/** The format of a request body by its Content-Type (default: JSON); null if it is unsupported, which warrants a 415. */
export function bodyFormat(contentType: string | undefined): BodyFormat | null {
  const media = (contentType ?? '').split(';', 1)[0]!.trim().toLowerCase();
  return Object.hasOwn(FORMATS, media) ? FORMATS[media]! : null;
}

/** A body that cannot be parsed. The message is upstream's, without the prefix that the caller adds. */
export class ParseError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'ParseError';
  }
}

export interface ParsedBody {
  /** Plain JSON; null if the body is `null`. */
  readonly value: unknown;
  /** The body's apiVersion; empty if it has none. */
  readonly apiVersion: string;
  readonly kind: string;
  /**
   * Problems that fail the request under strict field validation, and can otherwise be sent as warnings. Examples:
   * `duplicate field "spec.x"` and `line 5: key "x" already set in map`.
   */
  readonly strictErrors: readonly string[];
  /** Numbers written with a fraction or an exponent, such as `1.0`. `decodeObject` rejects them in integer fields. */
  readonly forms: readonly NumberForm[];
}

interface ParseOptions {
  /** The structure of the expected kind. Required for protobuf; for JSON, it determines which duplicate keys are reported. */
  readonly struct?: StructInfo;
  /**
   * Looks up the structure for a protobuf body that holds an unexpected kind. If this option is not set, only the
   * apiVersion and kind of such a body are read.
   */
  readonly structFor?: (apiVersion: string, kind: string) => StructInfo | undefined;
}

const TYPE_META_GO =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }';

const interpretError = (why: string): ParseError =>
  new ParseError(`couldn't get version/kind; json parse error: ${why}`);

function jsonType(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}

/** The apiVersion and kind of a body; both must be strings. */
function typeMetaOf(value: unknown): { readonly apiVersion: string; readonly kind: string } {
  if (value === null || value === undefined) return { apiVersion: '', kind: '' };
  if (!isRecord(value)) {
    throw interpretError(`json: cannot unmarshal ${jsonType(value)} into Go value of type ${TYPE_META_GO}`);
  }
  for (const name of Object.keys(value)) {
    const member = value[name];
    if ((name !== 'apiVersion' && name !== 'kind') || member === null || typeof member === 'string') continue;
    throw interpretError(`json: cannot unmarshal ${jsonType(member)} into Go struct field .${name} of type string`);
  }
  const text = (member: unknown): string => (typeof member === 'string' ? member : '');
  return { apiVersion: text(value.apiVersion), kind: text(value.kind) };
}

/**
 * Whether Go's decoder would report a duplicate key at this path. Go reports duplicates in known struct fields and in
 * maps, but not inside raw JSON values.
 */
function counts(path: JsonPath, struct: StructInfo): boolean {
  let type: TypeRef | undefined = { kind: 'struct', struct };
  for (const step of path) {
    if (type === undefined) return false;
    if (type.kind === 'struct') type = type.struct.byName.get(String(step))?.type;
    else if (type.kind === 'list') type = type.element;
    else if (type.kind === 'map') type = type.value;
    else return type.go.startsWith('interface') && !isUnion(type.go);
  }
  return type !== undefined;
}

function pathText(path: JsonPath): string {
  return path.reduce<string>(
    (text, step) => (typeof step === 'number' ? `${text}[${step}]` : text === '' ? step : `${text}.${step}`),
    '',
  );
}

const PLAIN = { strictErrors: [], forms: [] } as const;

function membersOf(value: unknown): number {
  try {
    return countMembers(value);
  } catch (error) {
    if (error instanceof TooDeep) throw new ParseError(error.message);
    throw error;
  }
}

/**
 * Parses a JSON body. JSON.parse hides duplicate keys and the difference between `1.0` and `1`, so a quick scan of the
 * bytes looks for both. If the scan finds either, the text is parsed a second time to get the affected paths.
 * @throws ParseError with Go's message
 */
export function parseJsonBody(bytes: Uint8Array, options: ParseOptions = {}): ParsedBody {
  const parsed = parseJson(bytes, options.struct);
  return { ...parsed, ...typeMetaOf(parsed.value) };
}

/** Parses a patch, which needs no apiVersion or kind. Throws ParseError. */
export const parseJsonPatch = (bytes: Uint8Array): ParsedJson => parseJson(bytes, undefined);

type ParsedJson = Omit<ParsedBody, 'apiVersion' | 'kind'>;

function parseJson(bytes: Uint8Array, struct: StructInfo | undefined): ParsedJson {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('utf8');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw interpretError(jsonSyntaxError(text));
  }
  const scan = scanJson(bytes);
  const members = membersOf(value);
  if (!scan.numberForms && scan.members === members) return { value, ...PLAIN };
  const { duplicates, forms } = jsonDetails(text);
  const reported = struct === undefined ? duplicates : duplicates.filter((path) => counts(path, struct));
  const errors = reported.map((path) => `duplicate field ${JSON.stringify(pathText(path))}`);
  return { value, strictErrors: [...new Set(errors)], forms };
}

/** Parses a YAML body, which may also be JSON. Throws ParseError: `error converting YAML to JSON: yaml: …`. */
export async function parseYamlBody(bytes: Uint8Array): Promise<ParsedBody> {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('utf8');
  if (text.startsWith('{')) {
    const json = plainJson(bytes, text);
    if (json !== null) return json;
  }
  try {
    const { value, duplicates } = await parseYaml(text);
    return { value, ...typeMetaOf(value), strictErrors: duplicates, forms: [] };
  } catch (error) {
    if (error instanceof YamlError) throw new ParseError(error.message);
    throw error;
  }
}

/**
 * A fast path for a YAML body that is also valid JSON, which JSON.parse reads faster than the YAML parser does. Returns
 * null if the body is not JSON or has duplicate keys.
 */
function plainJson(bytes: Uint8Array, text: string): ParsedBody | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  if (scanJson(bytes).members !== membersOf(value)) return null;
  return { value, ...typeMetaOf(value), ...PLAIN };
}

function parseProtobufBody(bytes: Uint8Array, options: ParseOptions): ParsedBody {
  try {
    const { apiVersion, kind, raw } = readEnvelope(bytes);
    const struct = structFor(apiVersion, kind, options);
    const body = struct === undefined ? {} : readProtobuf(struct, raw);
    const value = { ...body, ...(apiVersion === '' ? {} : { apiVersion }), ...(kind === '' ? {} : { kind }) };
    membersOf(value);
    return { value, apiVersion, kind, ...PLAIN };
  } catch (error) {
    // A RangeError comes from a time or duration with an out-of-range value.
    const known = error instanceof ProtobufError || error instanceof SyntaxError || error instanceof RangeError;
    if (known) throw new ParseError(error.message);
    throw error;
  }
}

const META_PACKAGE = 'io.k8s.apimachinery.pkg.apis.meta.v1.';

function structFor(apiVersion: string, kind: string, options: ParseOptions): StructInfo | undefined {
  const { struct } = options;
  const named = apiVersion.includes('/') ? `${apiVersion}/${kind}` : `/${apiVersion}/${kind}`;
  if (struct !== undefined) {
    // DeleteOptions and other meta types can be sent under any group version.
    const anyGroup = struct.kinds.length === 0 || struct.name.startsWith(META_PACKAGE);
    if (kind === '' || anyGroup || struct.kinds.includes(named)) return struct;
  }
  return options.structFor?.(apiVersion, kind);
}

/**
 * Parses a request body to plain JSON. The result includes the body's apiVersion and kind, and any strict decoding
 * errors. Returns a promise for YAML, whose library is loaded on first use; other formats are parsed synchronously.
 * @throws ParseError
 */
export function parseBody(
  bytes: Uint8Array,
  format: BodyFormat,
  options: ParseOptions = {},
): ParsedBody | Promise<ParsedBody> {
  if (format === 'yaml') return parseYamlBody(bytes);
  return format === 'json' ? parseJsonBody(bytes, options) : parseProtobufBody(bytes, options);
}

/** Formats unknown fields (`Decoded.unknown`) as strict decoding errors. */
export function unknownFieldErrors(unknown: readonly string[]): string[] {
  return unknown.map((path) => `unknown field ${JSON.stringify(path)}`);
}

const SUMMARY_BYTES = 30;

/** The start of a body for an error text: as text when it looks like an object, else in hexadecimal. */
function summarizeBody(bytes: Uint8Array): string {
  if (bytes.length === 0) return '<empty>';
  const head = Buffer.from(bytes.subarray(0, SUMMARY_BYTES)).toString(bytes[0] === 0x7b ? 'utf8' : 'hex');
  return bytes.length > SUMMARY_BYTES ? `${head} ...` : head;
}

/** The 400 message for a body whose type cannot be determined. `kind` is the expected kind. */
export function unrecognizedBody(error: ParseError, kind: string, bytes: Uint8Array): string {
  return `the object provided is unrecognized (must be of type ${kind}): ${error.message} (${summarizeBody(bytes)})`;
}
