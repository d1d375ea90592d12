import { humanDuration, parseTime } from '../../base/time.ts';
import type { Column } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';

type Cell = Column['cell'];

/** The text of an empty cell. */
export const NONE = '<none>';

/** First column of nearly every table. */
export const NAME: Column = {
  name: 'Name',
  type: 'string',
  format: 'name',
  cell: (object) => object.metadata.name ?? '',
};

/**
 * Formats the time elapsed since `time`, or returns `<unknown>` if `time` is unset
 * (pkg/printers/internalversion/printers.go).
 */
export function age(time: string | null | undefined, now: number): string {
  return time === undefined || time === null || time === '' ? '<unknown>' : humanDuration(now - parseTime(time));
}

export const AGE: Column = {
  name: 'Age',
  type: 'string',
  cell: (object, now) => age(object.metadata.creationTimestamp, now),
};

/** A column with the creation timestamp, for kinds that have no table columns of their own upstream. */
export const CREATED_AT: Column = {
  name: 'Created At',
  type: 'date',
  cell: (object) => object.metadata.creationTimestamp ?? null,
};

export const text = (name: string, cell: Cell): Column => ({
  name,
  type: 'string',
  cell,
});
export const wide = (name: string, cell: Cell): Column => ({
  name,
  type: 'string',
  priority: 1,
  cell,
});
export const integer = (name: string, cell: (object: KubeObject) => number): Column => ({
  name,
  type: 'integer',
  cell,
});
export const flag = (name: string, cell: (object: KubeObject) => boolean): Column => ({ name, type: 'boolean', cell });

/**
 * Joins the first `max` items with commas and appends the number of omitted items. Returns the text in `none` if the
 * list is empty.
 */
export function listWithMore(items: readonly string[], max: number, none: string): string {
  const shown = items.slice(0, max).join(',');
  if (items.length > max) return `${shown} + ${items.length - max} more...`;
  return shown === '' ? none : shown;
}

/** Formats labels as `a=b,c=d`, sorted by key. Returns `<none>` if there are no labels. */
export function labelText(labels: Readonly<Record<string, string>> | undefined): string {
  const keys = Object.keys(labels ?? {}).sort();
  return keys.length === 0 ? '<none>' : keys.map((key) => `${key}=${labels![key]}`).join(',');
}
