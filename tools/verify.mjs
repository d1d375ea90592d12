// `npm run verify`: runs the long suites that have not passed on this source, the stalest first, and records each result.
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { prepare, root } from './prepare.mjs';
import { counts, dueOf, environmentOf, firstSeedOf, minutesOf } from './verify/decide.mjs';
import { runOn } from './verify/evidence.mjs';
import { lineOf, readResults, recordResult, stateIn, unproven } from './verify/results.mjs';
import { SUITES } from './verify/suites.mjs';

const USAGE = `npm run verify -- [--minutes N] [--list] [--again] [SUITE…]
npm run verify -- --unaffected REASON SUITE…

  SUITE        a suite, or a group such as databases; default: all
  --minutes N  start only suites that are expected to end within N minutes from now
  --list       print the state of each suite, and run nothing
  --again      also run suites that have passed on this source
  --unaffected REASON
               run nothing, and record why the changes since these suites passed cannot affect them`;

function fail(message) {
  console.error(`verify: ${message}`);
  process.exit(2);
}

function parse() {
  const flag = { type: 'boolean' };
  try {
    return parseArgs({
      allowPositionals: true,
      options: { minutes: { type: 'string' }, unaffected: { type: 'string' }, list: flag, again: flag, help: flag },
    });
  } catch ({ message }) {
    return fail(`${message}\n${USAGE}`);
  }
}

function run(suite, last) {
  const { name, covers, seeds: count, install } = suite;
  const first = count && firstSeedOf(last, Date.now());
  const [program, ...args] = [...suite.command, ...(count ? [`${first}`] : [])];
  const [began, evidence] = [performance.now(), runOn(covers)];
  console.log(`\nverify: ${name}${count ? `, from seed ${first}` : ''}`);
  const env = { ...environmentOf(suite, process.env), PERDURE_RECORD: JSON.stringify(evidence) };
  if (install) spawnSync(install[0], install.slice(1), { cwd: root, stdio: 'inherit' });
  const { status, error } = spawnSync(program, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit'] });
  if (error) console.error(error.message);
  const seconds = Math.ceil((performance.now() - began) / 1000);
  const seeds = count && { first, last: first + count - 1 };
  recordResult(name, { passed: status === 0, ...evidence, seconds, seeds });
}

/** Keeps the commit and date of the run. Only a stale pass is changed, and the next change makes it stale again. */
function markUnaffected(suites, results, reason) {
  for (const suite of suites) {
    const { commit, source } = runOn(suite.covers);
    if (stateIn(results, suite) === 'stale')
      recordResult(suite.name, { ...results[suite.name], unaffected: { commit, source, reason } });
    console.log(lineOf(readResults(), suite));
  }
}

const { values: options, positionals: names } = parse();
const limit = Number(options.minutes ?? Number.POSITIVE_INFINITY);
const isNamed = (name, suite) => suite.name === name || suite.name.startsWith(`${name.replace(/\/$/, '')}/`);
const unknown = names.find((name) => !SUITES.some((each) => isNamed(name, each)));
if (unknown !== undefined) fail(`there is no suite ${unknown}. See: npm run verify -- --list`);
if (!(limit > 0)) fail('--minutes takes a positive number');
if (options.unaffected !== undefined && (options.unaffected.trim() === '' || names.length === 0))
  fail('--unaffected takes a reason, and the suites that it applies to');
const chosen = SUITES.filter((each) => names.length === 0 || names.some((name) => isNamed(name, each)));
const before = readResults();

if (options.help) console.log(USAGE);
else if (options.list) for (const each of dueOf(chosen, before, () => false)) console.log(lineOf(before, each));
else if (options.unaffected) markUnaffected(chosen, before, options.unaffected);
else {
  prepare();
  const [ran, left] = [[], []];
  for (const suite of dueOf(chosen, before, (each) => !options.again && counts(stateIn(before, each)))) {
    const { name, needs = [] } = suite;
    const missing = needs.find((each) => !process.env[each]);
    const minutes = minutesOf(suite, before[name]);
    // A suite is never cut off: its clusters would outlive it.
    if (missing !== undefined) console.log(`verify: ${name} needs ${missing}`);
    else if (performance.now() / 60_000 + minutes > limit) left.push({ name, minutes });
    else {
      run(suite, before[name]);
      ran.push(suite);
    }
  }
  const results = readResults();
  const isInManual = ({ name }) => /^(databases|backups)\//.test(name);
  const docs = ran.some(isInManual) && spawnSync('npm', ['run', '--silent', 'docs'], { cwd: root, stdio: 'inherit' });
  console.log(['', ...ran.map((each) => lineOf(results, each))].join('\n'));
  if (left.length > 0)
    console.log(
      `${left.length} did not fit. The next is ${left[0].name}, which takes about ${Math.ceil(left[0].minutes)} min.`,
    );
  console.log(
    `${SUITES.length - unproven(results).length} of ${SUITES.length} suites have passed on this source, or are unaffected.`,
  );
  process.exitCode = ran.every(({ name }) => results[name].passed) && (!docs || docs.status === 0) ? 0 : 1;
}
