import { expect, it } from 'vitest';
import type { ProtectResult } from './options.ts';
import { gap } from './reasons.ts';
import { exitStatusOf } from './verdict.ts';

it.for([
  [gap.NotSaved({ name: 'emptyDir tmp', why: 'it is not a claim' }), 'verified', 0],
  [gap.LogDeclined({}), 'verified', 0],
  [gap.NoLogShipping({ why: 'db-0 has no binary log' }), 'verified', 2],
  [gap.RunHarmed({ task: 'backup', harm: 'it has no messages' }), 'verified', 2],
  [gap.LiveCopy({}), 'unverified', 2],
  [gap.BackupUnverified({ why: 'contents unknown' }), 'unverified', 1],
] as const)('with the gap %j and a backup that is %s, exits with %i', ([reason, state, status]) => {
  const result = { policy: null, backup: { state }, unprotected: [reason] };
  expect(exitStatusOf(result as unknown as ProtectResult)).toBe(status);
});
