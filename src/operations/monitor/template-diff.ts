import { isRecord } from '../../base/json.ts';
import { shortened } from '../base/text.ts';
import type { Revision } from './types.ts';

const MAX_CHANGES = 40;
/** Matches the paths whose values are always hidden: environment variables and the HTTP headers of probes. */
const MASKED = /\.(env|httpHeaders)\[.*\]\.value$/s;

/**
 * Flattens a value into [path, text] pairs. List items are keyed by name where possible, as in `containers[db].image`,
 * so that inserting an item does not shift the other paths. A list of strings is joined into one text.
 */
function leavesOf(value: unknown, path: string): (readonly [string, string])[] {
  if (isRecord(value) && Object.keys(value).length > 0)
    return Object.entries(value).flatMap(([key, each]) =>
      key === '$patch' || each === null ? [] : leavesOf(each, path === '' ? key : `${path}.${key}`),
    );
  if (!Array.isArray(value)) return [[path, isRecord(value) ? '{}' : String(value)]];
  if (!value.some(isRecord)) return [[path, value.join(' ')]];
  return value.flatMap((item, index) => {
    const isNamed = typeof item.name === 'string' && value.filter(({ name }) => name === item.name).length === 1;
    const { name: _, ...rest } = item;
    return leavesOf(isNamed ? rest : item, `${path}[${isNamed ? item.name : index}]`);
  });
}

/**
 * Lists the differences between two pod templates. Values at MASKED paths are hidden entirely. All other values pass
 * through `quote`, which masks any secrets in them.
 */
export function templateChanges(before: unknown, after: unknown, quote: (text: string) => string): Revision['changes'] {
  const [old, next] = [new Map(leavesOf(before, '')), new Map(leavesOf(after, ''))];
  const shown = (path: string, value: string): string => {
    if (MASKED.test(path)) return '***';
    // Pass the key to `quote` along with the value, so that an annotation named like a password is masked too.
    const quoted = quote(`${path}=${value}`);
    return shortened(quoted.slice(quoted.indexOf('=') + 1), 300);
  };
  const paths = [...new Set([...old.keys(), ...next.keys()])].filter((path) => old.get(path) !== next.get(path));
  const changes = paths.slice(0, MAX_CHANGES).map((path) => ({
    path,
    ...(old.has(path) && { before: shown(path, old.get(path)!) }),
    ...(next.has(path) && { after: shown(path, next.get(path)!) }),
  }));
  return paths.length > MAX_CHANGES ? [...changes, { path: `and ${paths.length - MAX_CHANGES} more` }] : changes;
}
