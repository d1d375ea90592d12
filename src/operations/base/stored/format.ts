// The one decoder of the records that Perdure keeps in a cluster. A record of an earlier release is upgraded here, so all
// other code sees only the present format.

import { parsedObject } from '../../../base/json.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** Each upgrade turns a record of one format into the next, beginning with format 1. */
export interface RecordFormat {
  readonly upgrades: readonly ((record: Fields) => Fields)[];
}

export type Decoded<T> =
  | { readonly status: 'read'; readonly record: T }
  | { readonly status: 'damaged' }
  /** A later release wrote it. */
  | { readonly status: 'later' };

const presentFormat = ({ upgrades }: RecordFormat): number => upgrades.length + 1;

export const encodeRecord = (kind: RecordFormat, record: object): string =>
  JSON.stringify({ format: presentFormat(kind), ...record });

export function decodeRecord<T>(kind: RecordFormat, text: string | undefined): Decoded<T> {
  const stored = parsedObject<Fields>(text ?? '');
  if (stored === null) return { status: 'damaged' };
  const { format = 1, ...fields } = stored;
  if (typeof format !== 'number' || !Number.isInteger(format) || format < 1) return { status: 'damaged' };
  if (format > presentFormat(kind)) return { status: 'later' };
  const record = kind.upgrades.slice(format - 1).reduce((earlier, upgrade) => upgrade(earlier), fields);
  return { status: 'read', record: record as T };
}

/** Says why a record could not be decoded. `object` names it, as in `ConfigMap shop/perdure-change-db`. */
export const whyUnreadable = (object: string, { status }: Decoded<unknown>): string =>
  status === 'later'
    ? `${object} was written by a later version of Perdure. Use that version`
    : `${object} is damaged, or is not a record of Perdure`;
