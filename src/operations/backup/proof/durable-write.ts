import { rowsOf } from '../transfer/member.ts';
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
