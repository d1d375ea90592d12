import { listed } from '../../../base/text.ts';

/** From this version on, pg_upgrade keeps logical slots, and subscriptions with their replication origins. */
const KEEPS_LOGICAL = 17;

export interface LogicalState {
  /** The logical slots and the subscriptions. */
  readonly logical: readonly string[];
  /** The replication origins that belong to no subscription, such as pglogical's. Null if there are none. */
  readonly origins: readonly string[] | null;
}

/** Returns a message if pg_upgrade from this major version would forget how far logical replication has come. */
export function whyProgressIsLost({ logical, origins }: LogicalState, from: string): string | undefined {
  const lost = [...(Number(from) < KEEPS_LOGICAL ? logical : []), ...(origins ?? [])];
  if (lost.length === 0) return undefined;
  return `pg_upgrade from version ${from} loses the position of ${listed(lost)}, so changes may be skipped or applied twice`;
}
