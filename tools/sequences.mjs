// `npm run test:sequences -- --first N --seeds M`: searches for a sequence of commands and faults that loses data.
import { readFileSync } from 'node:fs';
import { PLANTED, withBug } from '../tests/sequences/planted.mjs';
import { runBundled } from './run-bundled.mjs';

const asked = process.argv.slice(2);
const id = asked.includes('--plant') ? asked[asked.indexOf('--plant') + 1] : undefined;
if (id !== undefined && !Object.hasOwn(PLANTED, id))
  throw new Error(`choose one of ${Object.keys(PLANTED).join(', ')}`);
const edit = id && ((path) => withBug(PLANTED[id], path, () => readFileSync(path, 'utf8')));
await runBundled('tests/sequences/main.ts', asked, edit);
