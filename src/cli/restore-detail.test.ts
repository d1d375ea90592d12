import { expect, it } from 'vitest';
import type { RestoreResult } from '../operations/index.ts';
import { restoreLines } from './backup-text.ts';
import { minorStepsOf } from './restore-detail.ts';

const RESULT = {
  text: 'shop/db answered',
  namespace: 'shop',
  keptVolumes: 'db-old',
  safetyCopy: '/store/db-copy',
  notRestored: [{ name: 'table cache', reason: 'it is unlogged' }],
  checks: [
    { name: 'checksum', result: 'passed', proves: 'bytes', detail: '10 bytes match' },
    { name: 'position', result: 'skipped', proves: 'placement', detail: 'it keeps none' },
    { name: 'contents', result: 'passed', proves: 'contents', detail: 'counted 3 objects' },
    { name: 'members', result: 'passed', proves: 'placement', detail: 'every member is Ready' },
  ],
} as unknown as RestoreResult;

it('keeps the way back, omissions, the comparison of data and unpassed checks in the summary', () => {
  expect(restoreLines(RESULT, false)).toEqual([
    'shop/db answered',
    'The previous volumes are kept.',
    '  To go back to them: perdure volumes use db-old -n shop',
    '  To delete them:     perdure volumes release db-old -n shop',
    'The data that it replaced is in /store/db-copy. Retention does not delete that copy.',
    'Checks:',
    '  skipped  position  it keeps none',
    '  passed   contents  counted 3 objects',
    '  Also passed: checksum, members',
    'Not in the backup:',
    '  table cache: it is unlogged',
  ]);
});

it('describes every check on request', () => {
  for (const { detail } of RESULT.checks) expect(restoreLines(RESULT, true).join('\n')).toContain(detail);
});

it('never omits a step that stops a workload, replaces its data or goes back', () => {
  const minor = minorStepsOf({ output: 'text' })!;
  expect(['swap', 'clear', 'safety-copy', 'put-back', 'undo', 'load'].filter((step) => minor.has(step))).toEqual([]);
});

it.for([
  { verbose: true },
  { output: 'json' },
  { reportFile: 'report' },
] as const)('omits no step with %j', (options) => {
  expect(minorStepsOf({ output: 'text', ...options })).toBeUndefined();
});
