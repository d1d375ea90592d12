// Runs the trials of the built-in profiles on their real servers, one at a time. Other arguments go to Vitest.
//
//   node tools/profile-trials.mjs             all of them; each one that passes records its result
//   node tools/profile-trials.mjs --changed   the short form, for each profile whose folder has changed since it last passed
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { fingerprintOf, recordedTrials } from './profile-fingerprint.mjs';

const args = process.argv.slice(2);
const onlyChanged = args.includes('--changed');
const due = recordedTrials().filter(
  ({ variant, folder, fingerprint, shortFingerprint }) =>
    !onlyChanged ||
    ([undefined, 'backup'].includes(variant) && ![fingerprint, shortFingerprint].includes(fingerprintOf(folder))),
);
const files = [...new Set(due.map(({ test }) => `tests/databases/${test}`))];
if (files.length === 0) {
  console.log('No profile has changed since its last trial.');
} else {
  const vitest = ['vitest', 'run', '--project=databases', '--maxWorkers=1'];
  const { status } = spawnSync('npx', [...vitest, ...args.filter((arg) => arg !== '--changed'), ...files], {
    cwd: fileURLToPath(new URL('..', import.meta.url)),
    env: { ...process.env, ...(onlyChanged && { PERDURE_TRIAL: 'short' }) },
    stdio: 'inherit',
  });
  process.exitCode = status ?? 1;
}
