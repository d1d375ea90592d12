import type { Document, Pair, Scalar, ScalarTag, YAMLError } from 'yaml';
import { isRecord } from '../base/json.ts';
import { MAX_DEPTH, TooDeep } from './parse-json-scan.ts';

/** Invalid YAML. The message matches that of upstream's YAML-to-JSON converter. */
export class YamlError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'YamlError';
  }
}

interface ParsedYaml {
  readonly value: unknown;
  /** One message per duplicate key, such as `line 7: key "a" already set in map`. */
  readonly duplicates: readonly string[];
}

type YamlModule = typeof import('yaml');
let loaded: YamlModule | null = null;

/** Loads the `yaml` library on first use. */
async function yamlModule(): Promise<YamlModule> {
  loaded ??= await import('yaml');
  return loaded;
}

/**
 * Whether to keep one of the `yaml` library's built-in YAML 1.1 tags. Tags that Kubernetes does not support are
 * dropped. Tags that it parses differently are replaced by `OWN_TAGS`.
 */
function supportedTag({ tag }: { readonly tag: string }): boolean {
  return !/:(int|float|timestamp|binary|set|omap|pairs)$/.test(tag);
}

const withoutMarks = (text: string): string => text.replace(/[-+_]/g, '');
const signed = (text: string, value: number): number => (text.startsWith('-') ? -value : value);

/**
 * Parses numbers as upstream's YAML library does (`resolve.go`). Also decodes `!!binary` to a string, as upstream does.
 */
const OWN_TAGS: ScalarTag[] = [
  {
    tag: 'tag:yaml.org,2002:int',
    default: true,
    test: /^[-+]?0(?:[xX][0-9a-fA-F_]+|[oO]?[0-7_]+|[bB][01_]+)$/,
    resolve: (text) => signed(text, Number(withoutMarks(text).replace(/^0(?=[0-7])/, '0o'))),
  },
  {
    tag: 'tag:yaml.org,2002:float',
    default: true,
    test: /^[-+]?(?:\.[0-9]+|[0-9][0-9_]*(?:\.[0-9_]*)?)(?:[eE][-+]?[0-9]+)?$/,
    // Text that would overflow a float stays a string. For example, `12e3456` looks like a number but may be a commit
    // hash.
    resolve(text) {
      const value = Number(text.replaceAll('_', ''));
      return Number.isFinite(value) ? value : text;
    },
  },
  {
    tag: 'tag:yaml.org,2002:float',
    default: true,
    test: /^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/,
    resolve: (text) => (/nan/i.test(text) ? Number.NaN : signed(text, Number.POSITIVE_INFINITY)),
  },
  {
    tag: 'tag:yaml.org,2002:binary',
    resolve(text, onError) {
      const plain = text.replace(/[\r\n]/g, '');
      const bytes = Buffer.from(plain, 'base64');
      if (bytes.toString('base64') !== plain) onError('!!binary value contains invalid base64 data');
      return bytes.toString('utf8');
    },
  },
];

/** Translates a parser error to upstream's message, where there is an equivalent. */
function upstreamMessage(error: YAMLError): string {
  if (error.message.startsWith('Flow ')) return 'did not find expected node content';
  // A stack overflow means that the YAML is nested too deeply. The `yaml` library recurses once per nesting level and
  // has no depth limit.
  if (error.message.includes('call stack')) return new TooDeep().message;
  switch (error.code) {
    case 'TAB_AS_INDENT':
      return 'found character that cannot start any token';
    case 'BAD_INDENT':
    case 'BAD_COLLECTION_TYPE':
      return 'did not find expected key';
    case 'MULTILINE_IMPLICIT_KEY':
    case 'KEY_OVER_1024_CHARS':
      return "could not find expected ':'";
    case 'BLOCK_IN_FLOW':
    case 'UNEXPECTED_TOKEN':
    case 'MISSING_CHAR':
    case 'BAD_DIRECTIVE':
      return 'did not find expected node content';
    default:
      return error.message.split('\n')[0]!.replace(/ at line \d+, column \d+:?$/, '');
  }
}

function fail(text: string): never {
  throw new YamlError(`error converting YAML to JSON: yaml: ${text}`);
}

function keyText(key: unknown): string {
  return typeof key === 'string' ? JSON.stringify(key) : String(key);
}

/** Keys written twice in one mapping, in the order of the text. */
function duplicateKeys(yaml: YamlModule, document: Document, lineOf: (offset: number) => number): string[] {
  const duplicates: string[] = [];
  yaml.visit(document, {
    Map(_, map) {
      const seen = new Set<unknown>();
      for (const pair of map.items as Pair<Scalar, unknown>[]) {
        if (!yaml.isScalar(pair.key)) continue;
        const key = pair.key.value;
        if (seen.has(key)) {
          duplicates.push(`line ${lineOf(pair.key.range?.[0] ?? 0)}: key ${keyText(key)} already set in map`);
        }
        seen.add(key);
      }
    },
  });
  return duplicates;
}

/**
 * Rejects excessive nesting, and values that JSON cannot represent, such as NaN. Map keys are not checked, because the
 * library's `toJS` has already converted them to strings.
 */
function checkJson(value: unknown, depth = 0): void {
  if (depth > MAX_DEPTH) fail(new TooDeep().message);
  if (typeof value === 'number' && !Number.isFinite(value)) {
    throw new YamlError(`error converting YAML to JSON: json: unsupported value: ${value}`);
  }
  if (Array.isArray(value)) for (const element of value) checkJson(element, depth + 1);
  else if (isRecord(value)) for (const key in value) checkJson(value[key], depth + 1);
}

/** Parses all documents, converting a stack overflow that the library does not catch to a YamlError. */
function parseDocuments(yaml: YamlModule, text: string, options: Parameters<YamlModule['parseAllDocuments']>[1]) {
  try {
    return yaml.parseAllDocuments(text, options);
  } catch (error) {
    if (error instanceof RangeError) fail(new TooDeep().message);
    throw error;
  }
}

/** The limit on YAML alias expansion. Without a limit, a few lines of nested aliases could expand to terabytes. */
const MOST_ALIASED = 10_000;

/** One document of a YAML text. */
interface YamlDocument extends ParsedYaml {
  /** The 1-based line on which its content starts. */
  readonly line: number;
  /** The line and source text of the value at a path; null if there is none. */
  find(path: readonly (string | number)[]): { readonly line: number; readonly written: string } | null;
}

/**
 * Lazily yields the documents of a YAML text, parsed as upstream does: YAML 1.1 booleans and numbers, timestamps as strings, and duplicate
 * keys reported, with the last value winning. An empty document is `null`.
 * @throws YamlError with the line number
 */
export async function* yamlDocuments(text: string): AsyncGenerator<YamlDocument> {
  const yaml = await yamlModule();
  const lines = new yaml.LineCounter();
  const documents = parseDocuments(yaml, text, {
    schema: 'yaml-1.1',
    customTags: (tags) => [...OWN_TAGS, ...tags.filter((tag) => typeof tag === 'string' || supportedTag(tag))],
    resolveKnownTags: false,
    uniqueKeys: false,
    lineCounter: lines,
    prettyErrors: false,
    stringKeys: false,
    logLevel: 'error',
  });
  if (!Array.isArray(documents)) return;
  const lineOf = (offset: number): number => lines.linePos(offset).line;
  for (const document of documents as Document[]) {
    const error = document.errors[0];
    if (error !== undefined) fail(`line ${Math.max(1, lineOf(error.pos[0]))}: ${upstreamMessage(error)}`);
    let value: unknown;
    try {
      value = document.toJS({ mapAsMap: false, maxAliasCount: MOST_ALIASED });
    } catch (cause) {
      fail(cause instanceof Error ? cause.message : String(cause));
    }
    checkJson(value);
    yield {
      value,
      duplicates: duplicateKeys(yaml, document, lineOf),
      line: lineOf(document.contents?.range?.[0] ?? document.range?.[0] ?? 0),
      find(path) {
        const node = document.getIn(path, true);
        if (!yaml.isNode(node) || node.range == null) return null;
        return { line: lineOf(node.range[0]), written: text.slice(node.range[0], node.range[1]) };
      },
    };
  }
}

/** Reads the first document of a YAML text. Throws YamlError. */
export async function parseYaml(text: string): Promise<ParsedYaml> {
  for await (const first of yamlDocuments(text)) return first;
  return { value: null, duplicates: [] };
}
