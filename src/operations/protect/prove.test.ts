import { expect, it } from 'vitest';
import { PROFILES } from '../members/index.ts';
import { mayCopyInstead } from './prove.ts';

it.for([
  ['postgresql', 'tar: not found', true],
  ['postgresql', 'pg_basebackup: error: checksum error occurred', false],
  ['postgresql', 'a table is left out. To go ahead, pass --accept partial-backup', false],
  ['redis', "unknown command 'SYNC'", false],
])('decides whether files may replace a backup of %s that said "%s"', ([name, error, may]) => {
  const workload = { set: { spec: { template: { spec: {} } } }, profile: PROFILES.find((each) => each.name === name) };
  expect(mayCopyInstead(workload, error)).toBe(may);
});
