import { neutralised } from '../operations/base/quote.ts';

/** A saved file runs no script and loads nothing. */
export const SAVED_FILE_POLICY = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'";

/** JSON in which control characters, and those that reorder text on screen, are replaced by a visible mark. */
export const printableJson = (value: unknown): string =>
  JSON.stringify(value, (_, each) => (typeof each === 'string' ? neutralised(each) : each));
