// `npm test`: install, build, then run the quick tests, unless the arguments for Vitest name files or projects.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { prepare, root } from './prepare.mjs';

async function vitest(args, stdio = 'inherit') {
  const program = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const child = spawn(process.execPath, [program, 'run', ...args], { cwd: root, stdio });
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));
  const [status] = await once(child, 'close');
  return { status: status ?? 1, output: Buffer.concat(output) };
}

prepare();
const args = process.argv.slice(2);
const namesTests = !args.every((arg) => /^-(?!-project)/.test(arg));
// One Vitest would run the serial project after the others, and leave all other cores idle meanwhile.
const runs = await Promise.all(
  args.length === 0
    ? [vitest(['--project=unit:pure', '--project=unit:process']), vitest(['--project=unit:machine'], 'pipe')]
    : [vitest(namesTests ? args : [...args, '--project=unit:*'])],
);
for (const { output } of runs) process.stdout.write(output);
process.exitCode = Math.max(...runs.map(({ status }) => status));
if (runs[0].status !== 0 && runs.length > 1) console.error('Tests failed: see the first of the two summaries.');
