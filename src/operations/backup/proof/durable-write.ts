import { rowsOf } from '../../workload/transfer/member.ts';
import type { Outcome } from './contents.ts';

/** The check that the restored server can write to its volume. It says nothing about the backup. */
export const DURABLE_WRITE = 'durable-write';

const RESULTS = { failed: 'failed', unknown: 'unknown', skipped: 'skipped', detail: 'passed' } as const;

/** Reads the output of a profile's `durableWrite`. Silence proves nothing. */
export function outcomeOfWrite(printed: string): Outcome {
  const rows = rowsOf(printed);
  for (const [kind, result] of Object.entries(RESULTS)) {
    const detail = rows.find(([first]) => first === kind)?.[1];
    if (detail !== undefined) return { result, detail };
  }
  return { result: 'unknown', detail: 'the server did not report that the write was synced' };
}

/**
 * The outcome for a profile without a `durableWrite`. A server that was given its data through its own write path has
 * proved that it can write, if that data was then found in it.
 */
export function outcomeWithoutWrite(isLoadedByServer: boolean, contents: Outcome | undefined): Outcome {
  if (!isLoadedByServer)
    return { result: 'skipped', detail: 'not proved, because the profile has no write that leaves no trace' };
  return contents?.result === 'passed'
    ? { result: 'passed', detail: "the restored data went through the server's own write path, and was read back" }
    : { result: 'skipped', detail: 'not proved, because the data that the server wrote was not compared' };
}
