import { parse } from 'yaml';
import type { ImageEntry } from './entries.ts';
import { parseRegistries, type RegistrySettings } from './registry/settings.ts';

const FIELDS = new Set([
  'match',
  'command',
  'args',
  'env',
  'user',
  'workingDir',
  'path',
  'expose',
  'notice',
  'stopSignal',
]);

/**
 * Parses images.yaml. Its `images` section lists host binaries to run in place of images, and its `registries` section
 * lists the allowed registries. Either section may be omitted.
 */
export function parseImagesFile(
  text: string,
  fileName: string,
): { readonly images: ImageEntry[]; readonly registries: RegistrySettings } {
  const document: unknown = parse(text);
  const section = isObject(document) ? document.registries : undefined;
  const registries = section === undefined || section === null ? {} : parseRegistries(section, fileName);
  const alone = section !== undefined && isObject(document) && document.images === undefined;
  return { images: alone ? [] : parseUserImages(text, fileName), registries };
}

/**
 * Reads the images of `images.yaml`:
 *
 * ```yaml
 * images:
 *   - match: library/mysql:8.*      # repository, optionally with registry, and tag; `*` is a wildcard
 *     command: [/usr/sbin/mysqld]   # like ENTRYPOINT; a pod's `command` replaces it
 *     args: [--console]             # like CMD; a pod's `args` or `command` replaces it
 *     env: {LANG: C.UTF-8}
 *     user: 0                       # numeric
 *     workingDir: /
 *     path: [/opt/mysql/bin]        # prepended to PATH
 * ```
 *
 * Throws an error that names the invalid entry and field.
 */
export function parseUserImages(text: string, fileName: string): ImageEntry[] {
  const document: unknown = parse(text);
  const images = isObject(document) ? document.images : undefined;
  if (!Array.isArray(images)) throw new Error(`${fileName}: expected a list under "images"`);
  return images.map((item: unknown, index) => {
    const where = `${fileName}: images[${index}]`;
    if (!isObject(item)) throw new Error(`${where}: expected an object`);
    for (const field of Object.keys(item))
      if (!FIELDS.has(field)) throw new Error(`${where}: unknown field "${field}"`);
    if (typeof item.match !== 'string' || item.match === '')
      throw new Error(`${where}.match: expected an image name such as library/mysql:8.*`);
    for (const field of ['command', 'args', 'path', 'expose'] as const) {
      const value = item[field];
      const optional = field !== 'command' && value === undefined;
      if (!optional && !(Array.isArray(value) && value.every((one) => typeof one === 'string'))) {
        throw new Error(`${where}.${field}: expected a list of strings`);
      }
    }
    if (item.user !== undefined && !Number.isInteger(item.user)) throw new Error(`${where}.user: expected a number`);
    if (item.env !== undefined && !isObject(item.env)) throw new Error(`${where}.env: expected an object`);
    const env = Object.fromEntries(Object.entries(item.env ?? {}).map(([name, value]) => [name, String(value)]));
    if (item.notice !== undefined && typeof item.notice !== 'string')
      throw new Error(`${where}.notice: expected a string`);
    const notice = item.notice === undefined ? {} : { notice: { text: item.notice, unlessSet: [] } };
    return { ...(item as unknown as ImageEntry), env, ...notice };
  });
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
