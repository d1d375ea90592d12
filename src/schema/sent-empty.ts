// Decoding drops empty optional lists and maps, as upstream's storage does. A few upstream validation rules run before
// storage and distinguish empty from absent. This module records the dropped fields, so that those rules can still see
// the difference.

const emptyFields = new WeakMap<object, readonly string[]>();

export function noteSentEmpty(decoded: object, field: string): void {
  emptyFields.set(decoded, [...(emptyFields.get(decoded) ?? []), field]);
}

/** The fields that were sent empty and have not been given a default since. */
export const fieldsSentEmpty = (decoded: object): readonly string[] =>
  emptyFields.get(decoded)?.filter((field) => !(field in decoded)) ?? [];

export const wasSentEmpty = (decoded: object, field: string): boolean => fieldsSentEmpty(decoded).includes(field);

/** Whether the request set the field, even to an empty value. */
export const wasSent = (decoded: Readonly<Record<string, unknown>>, field: string): boolean =>
  decoded[field] !== undefined || wasSentEmpty(decoded, field);

/** Whether the request had an empty list or map anywhere within this value. */
export const holdsSentEmpty = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (fieldsSentEmpty(value).length > 0 || Object.values(value).some(holdsSentEmpty));

/** A shallow copy that remembers which fields were sent empty. */
export function copyDecoded<T extends object>(decoded: T): T {
  const copy = { ...decoded };
  for (const field of emptyFields.get(decoded) ?? []) noteSentEmpty(copy, field);
  return copy;
}
