import type { Cursor } from '../../log-driver.ts';
import { formatGtidSet, type GtidSet } from '../gtid-set.ts';
import type { Coordinates } from '../server.ts';

/** A position in the binary log, stored as JSON in a cursor. Only `gtids` is meaningful on another server. */
export interface Place extends Coordinates {
  readonly gtids: string;
  readonly server: string;
  /**
   * A checksum of the bytes before the offset, used to detect a rewritten log. GTIDs cannot show a rewrite, because a
   * server that has lost the end of its log reuses the lost GTIDs for new transactions.
   */
  readonly checksum: string;
  /**
   * Where the next read starts. This is earlier than `file` and `offset` if the log held uncommitted transactions when
   * `gtids` was read.
   */
  readonly resume?: Coordinates;
}

export const FIRST_EVENT = 4;

export const placeOf = (cursor: Cursor): Place => JSON.parse(cursor);

/** The place after these transactions, on no particular server. */
export const cursorAfter = (gtids: GtidSet): Cursor =>
  JSON.stringify({ gtids: formatGtidSet(gtids), server: '', file: '', offset: 0, checksum: '' } satisfies Place);
