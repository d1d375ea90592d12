// `npm run test:sequences -- --first N --seeds M`. tests/sequences/README.md describes the options.

import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { FAILOVER_COMMANDS, generateFailover } from './failover/generate.ts';
import { runFailover } from './failover/run.ts';
import { asJobs, COMMANDS as CHANGES, FAULTY_JOBS, generate, INTERRUPTED, KILLED_UPGRADES } from './generate.ts';
import { generateHistory, HISTORY_COMMANDS } from './history/generate.ts';
import { KILLED_CUT_OVERS } from './history/standby/generate.ts';
import { generateMigration, KILLED_MIGRATIONS, MIGRATION_COMMANDS } from './migration/generate.ts';
import { runMigration } from './migration/run.ts';
import { withDeaths } from './operator.ts';
import { PLANTED } from './planted.mjs';
import FOUND_AT from './planted-seeds.json' with { type: 'json' };
import REGRESSIONS from './regressions.json' with { type: 'json' };
import { runSequence, shrink } from './run.ts';

const { values: options } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '100' },
    only: { type: 'string' },
    replay: { type: 'string' },
    trace: { type: 'boolean' },
    'keep-going': { type: 'boolean' },
    'no-shrink': { type: 'boolean' },
    history: { type: 'boolean' },
    standbys: { type: 'boolean' },
    migrations: { type: 'boolean' },
    failovers: { type: 'boolean' },
    stride: { type: 'string', default: '1' },
    jobs: { type: 'boolean' },
    'job-faults': { type: 'string' },
    written: { type: 'string' },
    plant: { type: 'string' },
  },
});
const trace = options.trace ? console.log : undefined;
// Every 404 is an Error, and capturing their stacks is slow.
if (!options.replay) Error.stackTraceLimit = 0;
const bug = options.plant && PLANTED[options.plant];
const isHistory = options.history || options.standbys || /hasLog/.test(options.replay ?? bug?.needs.source);
const isMigration = options.migrations || /migrates/.test(options.replay ?? bug?.needs.source);
const isFailover = options.failovers || /failsOver/.test(options.replay ?? bug?.needs.source);

function mode() {
  if (isFailover) return [FAILOVER_COMMANDS, generateFailover, runFailover];
  if (isMigration) return [MIGRATION_COMMANDS, generateMigration, runMigration];
  if (isHistory) return [HISTORY_COMMANDS, generateHistory, runSequence];
  return [CHANGES, (seed) => withDeaths(generate(seed)), runSequence];
}

const [COMMANDS, draw, run] = mode();
const fitsRunner = ({ setup }) => Boolean(setup.migrates) === isMigration && Boolean(setup.failsOver) === isFailover;
const isOfMode = (sequence) => Boolean(sequence.setup.hasLog) === isHistory && fitsRunner(sequence);
const STATUSES = ['completed', 'refused', 'failed', 'killed'];
const counts = Object.fromEntries(
  COMMANDS.map((each) => [each, Object.fromEntries(STATUSES.map((status) => [status, 0]))]),
);
const pairs = new Set();
let [passed, failed] = [0, 0];
let promoted = 0;

function count(outcomes) {
  const ran = outcomes.filter(({ status }) => status !== 'skipped');
  for (const { command, status } of ran) counts[command][status]++;
  const done = ran.filter(({ status }) => status === 'completed').map(({ command }) => command);
  for (let at = 1; at < done.length; at++) pairs.add(`${done[at - 1]}, ${done[at]}`);
}

const seeds =
  options.only?.split(',').map(Number) ??
  Array.from({ length: Number(options.seeds) }, (_, at) => Number(options.first) + at);
const generated = seeds.map((seed) => draw(seed)).filter(({ setup }) => !options.standbys || setup.hasStandby);

const jobsWith = (pattern) => FAULTY_JOBS.filter(({ title }) => pattern.test(title));
const SAMPLE_OF_JOBS = /"nth":1,"afterMs":(0|300)}|restore.*"at":(4|50)}/;

function chosen() {
  if (options.replay) return [JSON.parse(options.replay)];
  if (options['job-faults']) return jobsWith(new RegExp(options['job-faults']));
  if (options.jobs) return generated.map(asJobs);
  // Skipping the seeds that cannot reach a planted bug saves time, and does not change which seed finds it.
  if (bug) {
    const recorded = [FOUND_AT[options.plant] ?? []].flat().map((seed) => draw(seed));
    return [...new Set([...recorded, ...REGRESSIONS, ...generated])].filter(
      (each) => fitsRunner(each) && bug.needs.test(JSON.stringify(each)),
    );
  }
  const kills = [...KILLED_MIGRATIONS, ...KILLED_CUT_OVERS].filter((_, at) => (at + 1) % Number(options.stride) === 0);
  const written = [...REGRESSIONS, ...INTERRUPTED, ...KILLED_UPGRADES, ...kills, ...jobsWith(SAMPLE_OF_JOBS)].filter(
    isOfMode,
  );
  if (options.written) return written.filter(({ title }) => new RegExp(options.written).test(title));
  return options.only || options.standbys || options.first !== '1' ? generated : [...written, ...generated];
}

for (const sequence of chosen()) {
  const lines = [];
  const {
    outcomes,
    violation,
    promotions = 0,
  } = await run(sequence, options.replay ? trace : trace && ((line) => lines.push(line)));
  count(outcomes);
  promoted += promotions;
  // Virtual time never yields to the event loop, and weak references keep their targets until it does.
  await setImmediate();
  if (violation === null) {
    passed++;
    continue;
  }
  failed++;
  const { command, troubles = [] } = violation;
  console.log(
    `${sequence.title ?? `seed ${sequence.seed}`}: ${violation.message} [${[command, ...troubles].join(', ')}]`,
  );
  const shortest = options.replay || options['no-shrink'] ? sequence : await shrink(sequence, violation.rule, run);
  console.log(`  --replay '${JSON.stringify(shortest, (_, value) => (value === false ? undefined : value))}'`);
  if (shortest === sequence) trace?.(lines.join('\n'));
  else if (trace) await run(shortest, trace);
  if (!options['keep-going']) break;
}

if (passed + failed > 1 && (options.plant ?? options.only) === undefined) {
  console.table(counts);
  const missing = COMMANDS.flatMap((a) => COMMANDS.map((b) => `${a}, ${b}`)).filter((pair) => !pairs.has(pair));
  console.log(`${pairs.size} of ${COMMANDS.length ** 2} ordered pairs of commands completed one after the other`);
  if (isFailover) console.log(`${promoted} standbys were promoted`);
  else if (missing.length <= 12) for (const pair of missing) console.log(`  never: ${pair}`);
}
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed > 0 === Boolean(bug) ? 0 : 1);
