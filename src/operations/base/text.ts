import { humanDuration } from '../../base/time.ts';

/** Joins names, as in `a, b and c`. A list of more than `limit` names is shortened, as in `a, b, c and 7 more`. */
export function listed(names: readonly string[], limit = 4): string {
  if (names.length <= 1) return names[0] ?? '';
  if (names.length > limit) return `${names.slice(0, limit - 1).join(', ')} and ${names.length - limit + 1} more`;
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Formats a count with its noun, as in `1 pod` or `3 pods`. */
export const counted = (count: number, what: string, many = `${what}s`): string =>
  `${count} ${count === 1 ? what : many}`;

/** Chooses the singular or plural word for a count or a list, as in `plural(names, 'is', 'are')`. */
export const plural = (items: number | readonly unknown[], one: string, many = `${one}s`): string =>
  (typeof items === 'number' ? items : items.length) === 1 ? one : many;

/** Lists names, followed by the matching verb, as in `web-0 is` or `web-0 and web-1 are`. */
export const listedAre = (names: readonly string[]): string => `${listed(names)} ${plural(names, 'is', 'are')}`;

/** Formats an optional detail as the suffix `: text`. Returns an empty string if there is no detail. */
export const detail = (text: string | undefined): string => (text ? `: ${text}` : '');

export const namesOf = (objects: readonly { readonly metadata: { readonly name?: string } }[]): string[] =>
  objects.map(({ metadata }) => metadata.name ?? '');

/** Formats a duration for use in a sentence. NaN stands for an unknown duration. */
export const ageText = (ms: number): string => (Number.isNaN(ms) ? 'an unknown time' : humanDuration(Math.max(0, ms)));

/**
 * Truncates a text to one line of at most `limit` characters. For error messages, use `World.quote` instead: they often
 * end with the cause, which this function would cut off.
 */
export function shortened(text: string, limit = 160): string {
  const line = text.replace(/\s+/g, ' ').trim();
  return line.length <= limit ? line : `${line.slice(0, limit - 1).trimEnd()}…`;
}

/** Quotes an argument for a POSIX shell, if needed. */
export function shellQuote(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
