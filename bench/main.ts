import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { failoverSoak } from './failover/soak.ts';
import type { Figure, Scenario } from './scenario.ts';
import { api, list, memory } from './scenarios/api.ts';
import { backup } from './scenarios/backup/index.ts';
import { bringUps, hundred } from './scenarios/bring-up.ts';
import { coldStart } from './scenarios/cold-start.ts';
import { envtest } from './scenarios/envtest.ts';
import { idle } from './scenarios/idle.ts';
import { idlePolicy } from './scenarios/idle-policy.ts';
import { imageStarts } from './scenarios/images.ts';
import { jobs } from './scenarios/jobs.ts';
import { latency } from './scenarios/latency.ts';
import { operatorScenarios } from './scenarios/operator/index.ts';
import { replicas } from './scenarios/replicas.ts';
import { scheduling } from './scenarios/scheduling.ts';
import { ui } from './scenarios/ui.ts';
import { watchScenarios } from './scenarios/watch.ts';
import { type Server, startPerdure } from './server.ts';
import { startUpstream } from './upstream.ts';

const SCENARIOS: readonly Scenario[] = [
  coldStart,
  envtest,
  api,
  list,
  memory,
  ...watchScenarios,
  ...bringUps,
  ...replicas,
  latency,
  hundred,
  scheduling,
  ...jobs,
  idle,
  idlePolicy,
  ...operatorScenarios,
  imageStarts,
  backup,
  ui,
  failoverSoak,
];
const HELP = `usage: npm run bench -- [SCENARIO…] [--server URL --token T | --cert F --key F] [--keep] [--upstream DIR] [--rounds N] [--json]

Each scenario gets a fresh Perdure of its own, or the server of the URL. Figures are medians over the rounds.
--upstream also runs each on etcd, kube-apiserver, kube-controller-manager and kube-scheduler from DIR, and prints ratios.
--keep leaves the namespaces of workloads on that server: deleting them can take longer than the scenario.
${SCENARIOS.map(({ name, what }) => `  ${name.padEnd(30)} ${what}`).join('\n')}
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    server: { type: 'string' },
    upstream: { type: 'string' },
    token: { type: 'string' },
    cert: { type: 'string' },
    key: { type: 'string' },
    rounds: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function given(url: string): Server {
  const { hostname, port } = new URL(url);
  const identity =
    values.cert === undefined
      ? {}
      : { certificate: readFileSync(values.cert, 'utf8'), key: readFileSync(values.key!, 'utf8') };
  const token = values.token === undefined ? {} : { token: values.token };
  return {
    endpoint: { host: hostname, port: Number(port || 443), ...token, ...identity },
    pid: 0,
    pids: [],
    tidy: !values.keep,
    startedAt: performance.now(),
    apiReadyMs: 0,
    stop: () => {},
  };
}

const median = (numbers: readonly number[]): number =>
  [...numbers].sort((a, b) => a - b)[Math.floor(numbers.length / 2)]!;

async function once(scenario: Scenario, start: () => Promise<Server> | Server): Promise<readonly Figure[]> {
  const server = await start();
  try {
    return await scenario.run(server);
  } finally {
    await server.stop();
  }
}

interface Result extends Figure {
  readonly upstream?: number;
}

/** With --upstream, the two servers take turns in each round. */
async function measure(scenario: Scenario, rounds: number): Promise<Result[]> {
  const { server: url, upstream: binaries } = values;
  const nodes = Number(scenario.args[scenario.args.indexOf('--nodes') + 1]) || 0;
  const [own, other]: [Figure[], Figure[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    own.push(...(await once(scenario, () => (url === undefined ? startPerdure(scenario.args) : given(url)))));
    if (binaries !== undefined) other.push(...(await once(scenario, () => startUpstream(binaries, nodes))));
  }
  const medianOf = (figures: readonly Figure[], name: string): number =>
    median(figures.filter((figure) => figure.name === name).map(({ value }) => value));
  return own.slice(0, own.length / rounds).map(({ name, unit }) => ({
    ...{ name, unit, value: medianOf(own, name) },
    ...(other.some((figure) => figure.name === name) && { upstream: medianOf(other, name) }),
  }));
}

/** The ratio is above 1 where Perdure is better. */
function lineOf({ name, value, unit, upstream }: Result): string {
  const column = (number: number): string =>
    `${number.toFixed(unit === '' || (unit === '/s' && number >= 100) ? 0 : 2).padStart(12)} ${unit}`;
  const line = `${name.padEnd(50)} ${column(value)}`;
  if (upstream === undefined) return line;
  const ratio = unit === '/s' ? value / upstream : upstream / value;
  return `${line.padEnd(68)} upstream ${column(upstream).padEnd(17)} ${ratio.toFixed(1)}×`;
}

if (values.help) {
  process.stdout.write(HELP);
} else {
  const unknown = positionals.find((name) => !SCENARIOS.some((each) => each.name === name));
  if (unknown !== undefined) {
    process.stderr.write(`no scenario "${unknown}".\n${HELP}`);
    process.exit(2);
  }
  const chosen = SCENARIOS.filter(({ name, isOnlyByName }) =>
    positionals.length === 0 ? !isOnlyByName : positionals.includes(name),
  );
  const results: Result[] = [];
  for (const scenario of chosen) {
    for (const figure of await measure(scenario, Number(values.rounds))) {
      results.push(figure);
      if (!values.json) process.stdout.write(`${lineOf(figure)}\n`);
    }
  }
  if (values.json)
    process.stdout.write(`${JSON.stringify({ rounds: Number(values.rounds), figures: results }, null, 2)}\n`);
}
