import { isRecord } from '../../base/json.ts';
import type { Extraction } from '../databases/profile.ts';

/** The value at `.a.b`; undefined when there is none. */
function valueAt(answer: unknown, path: string): unknown {
  let value = answer;
  for (const name of path.split('.').filter((step) => step !== '')) {
    if (!isRecord(value) || !Object.hasOwn(value, name)) return undefined;
    value = value[name];
  }
  return value;
}

/** Extracts one fact from a response. A missing fact is null, which means unknown; there are no defaults. */
export function extract(answer: unknown, { json, match, same, count, except, unless, map }: Extraction): string | null {
  if (unless !== undefined && valueAt(answer, unless) === true) return null;
  let found: unknown = answer;
  if (json !== undefined) {
    const paths: readonly string[] = [json].flat();
    found = paths.map((path) => valueAt(answer, path)).find((value) => value !== undefined && value !== null);
  } else if (same !== undefined) {
    const [one, other] = same.map((path) => valueAt(answer, path));
    found = one === undefined || other === undefined ? undefined : one === other;
  } else if (count !== undefined) {
    const list = valueAt(answer, count);
    const isCounted = (item: unknown): boolean => except === undefined || valueAt(item, except) !== true;
    found = Array.isArray(list) ? list.filter(isCounted).length : undefined;
  }
  if (match !== undefined)
    found =
      typeof found === 'string' || typeof found === 'number'
        ? new RegExp(match, 'm').exec(String(found))?.[1]
        : undefined;
  if (typeof found !== 'string' && typeof found !== 'number' && typeof found !== 'boolean') return null;
  const text = String(found);
  if (map === undefined) return text;
  return Object.hasOwn(map, text) ? map[text]! : null;
}
