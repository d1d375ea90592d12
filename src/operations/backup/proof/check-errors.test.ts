import { expect, it } from 'vitest';
import { outcomeOfError } from './check-errors.ts';

it.each([
  ['pg_dump: error: query failed: ERROR:  out of shared memory', 'unknown'],
  ['psql: error: FATAL:  sorry, too many clients already', 'unknown'],
  ['s.t\tcheck\tError\tLock wait timeout exceeded; try restarting transaction', 'unknown'],
  ['s.t\tcheck\tError\tLock wait timeout exceeded\ns.u\tcheck\terror\tCorrupt', 'failed'],
  ['pg_verifybackup: error: checksum mismatch for file "base/5/16384"', 'failed'],
])('judges the error %j as %s', (message, result) => {
  expect(outcomeOfError(message).result).toBe(result);
});
