// `npm run test:sequences -- --first N --seeds M`: searches for a sequence of commands and faults that loses data.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PLANTED, withBug } from '../tests/sequences/planted.mjs';
import { withRemembered } from '../tests/sequences/remembered.mjs';
import { root } from './prepare.mjs';
import { runBundled } from './run-bundled.mjs';

const asked = process.argv.slice(2);
const valueFor = (option) => (asked.includes(option) ? asked[asked.indexOf(option) + 1] : undefined);

/** Plants `count` bugs in turn. The commit chooses which, so that each gets its turn and a failure can be repeated. */
function plantFew(count) {
  const commit = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout ?? '';
  const rank = (id) => createHash('sha256').update(`${commit}${id}`).digest('hex');
  const ids = Object.keys(PLANTED).sort((a, b) => rank(a).localeCompare(rank(b)));
  const missed = ids.slice(0, count === 'all' ? ids.length : Number(count)).filter((id) => {
    console.log(`planted ${id}: ${PLANTED[id].what}`);
    const args = [fileURLToPath(import.meta.url), '--plant', id, '--seeds', '1000', '--no-shrink'];
    return spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0;
  });
  console.log(missed.length === 0 ? 'all were found' : `not found: ${missed.join(', ')}`);
  process.exit(missed.length === 0 ? 0 : 1);
}

if (asked.includes('--plant-few')) plantFew(valueFor('--plant-few'));
const id = valueFor('--plant');
if (id !== undefined && !Object.hasOwn(PLANTED, id))
  throw new Error(`choose one of ${Object.keys(PLANTED).join(', ')}`);
function edit(path) {
  const read = () => readFileSync(path, 'utf8');
  return (id && withBug(PLANTED[id], path, read)) ?? withRemembered(path, read);
}
// A command that the search kills cannot delete its temporary files.
const scratch = mkdtempSync(join(tmpdir(), 'perdure-sequences-'));
process.env.TMPDIR = scratch;
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
await runBundled('tests/sequences/main.ts', asked, edit);
