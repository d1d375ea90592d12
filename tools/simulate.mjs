// `npm run simulate -- --seeds N`: install, bundle the simulator and run it.
// `npm run simulate -- --model`: the exhaustive model of the StatefulSet decision instead.
import { runBundled } from './run-bundled.mjs';

const asked = process.argv.slice(2);
await runBundled(`src/simulator/${asked.includes('--model') ? 'model/' : ''}main.ts`, asked);
