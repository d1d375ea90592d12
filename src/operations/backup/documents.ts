import { isDeepStrictEqual } from 'node:util';
import { type Document, isScalar, parseAllDocuments, stringify, visit } from 'yaml';
import { isRecord } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';

/** The size limit of `backup.yaml` and `manifests.yaml`. Parsing takes about thirty times as much memory. */
const MAX_FILE_MIB = 64;
const tooLarge = (): Error => new Error(`the description or the manifests exceed the limit of ${MAX_FILE_MIB} MiB`);

/** The library's own check takes quadratic time. */
function duplicateKeyIn(document: Document): string | undefined {
  let duplicate: string | undefined;
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { key } of items.filter((pair) => isScalar(pair.key))) {
        if (seen.has(String(key))) duplicate ??= String(key);
        seen.add(String(key));
      }
    },
  });
  return duplicate;
}

/**
 * Parses a YAML file of a backup. All versions of the backup format use YAML 1.2, in which an unquoted `yes` or `1_000`
 * is a string. kubectl differs: it reads manifests as YAML 1.1, where these are a boolean and a number.
 */
export function parseDocuments(text: string): readonly KubeObject[] {
  return [...parseAllDocuments(text, { version: '1.2', logLevel: 'silent', uniqueKeys: false })].flatMap(
    (document, index) => {
      const [error] = document.errors;
      if (error !== undefined) throw new Error(`document ${index + 1}: ${error.message.split('\n')[0]}`);
      const duplicate = duplicateKeyIn(document);
      if (duplicate !== undefined) throw new Error(`document ${index + 1}: the key ${duplicate} appears twice`);
      const value: unknown = document.toJS();
      if (value === null) return [];
      if (isRecord(value) && typeof value.kind === 'string' && isRecord(value.metadata)) return value as KubeObject;
      throw new Error(`document ${index + 1} is not a Kubernetes object`);
    },
  );
}

/**
 * Characters that have to be escaped for kubectl, because YAML 1.1 either forbids them or treats them as line breaks.
 * `JSON.stringify` does not escape them, so `formatDocument` does.
 */
const UNSAFE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;
const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

function readsAs(text: string, objects: readonly object[]): boolean {
  try {
    return isDeepStrictEqual(parseDocuments(text), objects);
  } catch {
    // Text that cannot be parsed does not read as the objects.
    return false;
  }
}

const yamlOf = (object: object): string => stringify(object, { compat: 'yaml-1.1', lineWidth: 0 });
const isFaithful = (text: string, objects: readonly object[]): boolean =>
  text.search(UNSAFE) < 0 && readsAs(text, objects);

function formatDocument(object: object): string {
  const text = yamlOf(object);
  if (isFaithful(text, [object])) return text;
  return `${JSON.stringify(object, null, 2).replace(UNSAFE, escaped)}\n`;
}

/**
 * Serializes objects as YAML that means the same to `parseDocuments` (YAML 1.2) and to kubectl (YAML 1.1).
 * @throws Error if parsing the result does not give the same objects
 */
export function formatDocuments(objects: readonly object[]): string {
  const plain: readonly object[] = JSON.parse(JSON.stringify(objects));
  const usual = plain.map(yamlOf).join('---\n');
  if (Buffer.byteLength(usual) > MAX_FILE_MIB * 2 ** 20) throw tooLarge();
  if (isFaithful(usual, plain)) return usual;
  const text = plain.map(formatDocument).join('---\n');
  if (!readsAs(text, plain)) throw new Error('the manifests cannot be written in a form that restore reads back');
  return text;
}

export async function readText(content: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    if (bytes > MAX_FILE_MIB * 2 ** 20) throw tooLarge();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

export const readDocuments = async (content: AsyncIterable<Buffer>): Promise<readonly KubeObject[]> =>
  parseDocuments(await readText(content));
