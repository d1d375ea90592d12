// `npm run verify`: runs the long suites whose result does not count, the stalest first, and records each result.
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { prepare, root } from './prepare.mjs';
import { dueOf, environmentOf, firstSeedOf, minutesOf } from './verify/decide.mjs';
import { runOn } from './verify/evidence.mjs';
import { lineOf, readResults, recordResult, stateIn, unproven } from './verify/results.mjs';
import { SUITES } from './verify/suites.mjs';

const USAGE = `npm run verify -- [--minutes N] [--list] [--again] [SUITE…]

  SUITE        a suite, a group such as databases, or release for the release suite; default: all
  --minutes N  start only suites that are expected to end within N minutes from now
  --list       print the state of each suite, and run nothing
  --again      also run suites whose result counts`;

function fail(message) {
  console.error(`verify: ${message}`);
  process.exit(2);
}

function parse() {
  const flag = { type: 'boolean' };
  try {
    return parseArgs({
      allowPositionals: true,
      options: { minutes: { type: 'string' }, list: flag, again: flag, help: flag },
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
  const env = { ...environmentOf(suite, process.env), PERDURE_RECORD: 'true' };
  if (install) spawnSync(install[0], install.slice(1), { cwd: root, stdio: 'inherit' });
  const { status, error } = spawnSync(program, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit'] });
  if (error) console.error(error.message);
  const seconds = Math.ceil((performance.now() - began) / 1000);
  const seeds = count && { first, last: first + count - 1 };
  recordResult(name, { passed: status === 0, ...evidence, seconds, seeds });
}

const { values: options, positionals: names } = parse();
const limit = Number(options.minutes ?? Number.POSITIVE_INFINITY);
const isNamed = (name, suite) =>
  suite.name === name || suite.needed === name || suite.name.startsWith(`${name.replace(/\/$/, '')}/`);
const unknown = names.find((name) => !SUITES.some((each) => isNamed(name, each)));
if (unknown !== undefined) fail(`there is no suite ${unknown}. See: npm run verify -- --list`);
if (!(limit > 0)) fail('--minutes takes a positive number');
const chosen = SUITES.filter((each) => names.length === 0 || names.some((name) => isNamed(name, each)));
const before = readResults();

if (options.help) console.log(USAGE);
else if (options.list) for (const each of dueOf(chosen, before, () => false)) console.log(lineOf(before, each));
else {
  prepare();
  const [ran, left] = [[], []];
  for (const suite of dueOf(chosen, before, (each) => !options.again && stateIn(before, each) === 'current')) {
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
  console.log(`A release still needs ${unproven(results).length} suites.`);
  process.exitCode = ran.every(({ name }) => results[name].passed) && (!docs || docs.status === 0) ? 0 : 1;
}
