// Runs the short trial of each profile whose folder has changed since one last passed. Arguments go to Vitest.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';
import { fingerprintOf, recordedTrials } from './profile-fingerprint.mjs';

const hasShortForm = (file) => /\bdescribe(Backup|Trial)\(/.test(readFileSync(join(root, file), 'utf8'));
const changed = recordedTrials().filter(
  ({ variant, folder, fingerprint, shortFingerprint }) =>
    [undefined, 'backup'].includes(variant) && ![fingerprint, shortFingerprint].includes(fingerprintOf(folder)),
);
const args = process.argv.slice(2);
const due = [...new Set(changed.map(({ test }) => `tests/databases/${test}`))].filter(hasShortForm);
// CI names the files that get a second try.
const files = args.some((arg) => arg.endsWith('.test.ts')) ? [] : due;
if (due.length === 0) {
  console.log('No profile has changed since its last trial.');
} else {
  const { status } = spawnSync('npx', ['vitest', 'run', '--project=databases', '--maxWorkers=1', ...args, ...files], {
    cwd: root,
    env: { ...process.env, PERDURE_TRIAL: 'short' },
    stdio: 'inherit',
  });
  process.exitCode = status ?? 1;
}
