/** A fact that could not be read. `why` says what failed and, where it can, how to supply the fact. */
export interface Unknown {
  readonly known: false;
  readonly why: string;
}

export interface Known<T> {
  readonly known: true;
  readonly value: T;
  /** The member that reported this fact. */
  readonly from: string;
  /** When it was read, in milliseconds since the epoch. */
  readonly at: number;
}

/**
 * A value that was read from a database, or the reason why it could not be read. Code must test `known` before it can
 * use the value, so a failed query cannot be mistaken for 0, false or an empty list.
 */
export type Fact<T> = Known<T> | Unknown;

export const unknown = (why: string): Unknown => ({ known: false, why });

export const isUnknown = (value: object): value is Unknown => 'known' in value && value.known === false;

/** The sign of lost data where only amounts can be compared: ordinary use rarely halves one. */
export const hasHalved = (now: number, before: number): boolean => now * 2 < before;
