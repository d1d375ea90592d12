// `npm run test:sequences -- --first N --seeds M`: searches for a sequence of commands and faults that loses data.
import { runBundled } from './run-bundled.mjs';

await runBundled('tests/sequences/main.ts', process.argv.slice(2));
