// Draws two or three charts, a migration between them, and what follows it.
import { SeededRandom } from '../../../src/simulator/time/seeded-random.ts';
import { upTo } from '../generate.ts';

export const MIGRATION_COMMANDS = ['migrate', 'use', 'release', 'restore', 'move'];

/** About how many writes each command makes. */
const WRITES = { migrate: 68, use: 35, release: 8 };
const TURNING_POINTS = [
  'create configmaps/perdure-volumes',
  'patch (statefulsets|deployments)/',
  'delete (statefulsets|deployments)/',
  'delete persistentvolumeclaims/',
  'create persistentvolumeclaims/.*(data|-0)$',
  '(create|update) services/|exec ',
  'create (statefulsets|deployments)/|exec open',
];
const CHANCES = {
  renames: 0.5,
  relabels: 0.5,
  renamesClaim: 0.4,
  renamesService: 0.6,
  renamesSecret: 0.5,
  changesImage: 0.6,
  fromDeployment: 0.1,
  toDeployment: 0.2,
  namesClaim: 0.1,
  hasReaders: 0.15,
  getsReaders: 0.15,
  deletesClaims: 0.15,
  hasPolicy: 0.15,
  hasNetworkVolumes: 0.5,
};

const among = (random, weights) => random.weighted(Object.entries(weights));

const drawAction = (random) => ({
  action: among(random, { 'apply-new': 4, 'apply-old': 4, 'scale-up': 1, 'start-briefly': 1, 'add-policy': 0.5 }),
  pick: random.int(0, 4),
});

function drawFault(random, command) {
  const moment = random.chance(0.5)
    ? { at: random.int(1, WRITES[command]) }
    : { after: random.pick(TURNING_POINTS), nth: random.pick([1, 1, 2]) };
  const kind = among(random, {
    kill: 8,
    action: 5,
    interrupt: 2,
    'lose-response': 2,
    'evict-helpers': 1,
    pause: 1,
    node: 1,
  });
  const fault = { kind, ...moment, followsWhy: random.chance(0.6) };
  if (kind === 'action') return { ...fault, ...drawAction(random) };
  if (kind === 'node')
    return { ...fault, kind: 'action', action: random.pick(['reboot', 'power-off']), pick: random.int(0, 5) };
  if (kind === 'pause') return { ...fault, rivalKilledAt: random.chance(0.5) ? random.int(1, 30) : undefined };
  if (kind === 'evict-helpers')
    return { kind, after: 'create pods/', nth: random.int(1, 5), afterMs: random.int(0, 2000) };
  return { ...fault, ...(kind === 'kill' && random.chance(0.7) && { next: drawAction(random) }) };
}

/** The main search gives `restore` and `move` their faults. */
const drawCommand = (random, command) => ({
  command,
  pick: random.pick([0, 0, 1, 2]),
  insists: random.chance(command === 'use' ? 0.9 : 0.1),
  ...(command in WRITES && random.chance(0.65) && { fault: drawFault(random, command) }),
});

export function generateMigration(seed) {
  const random = new SeededRandom(seed);
  const setup = { migrates: true, engine: among(random, { postgresql: 3, redis: 1 }) };
  for (const [name, chance] of Object.entries(CHANCES)) setup[name] = random.chance(chance);
  if (setup.engine === 'postgresql' && random.chance(0.25)) setup.leavesFrom = among(random, { first: 4, second: 1 });
  const steps = [drawCommand(random, 'migrate')];
  for (let left = random.int(1, 3); left > 0; left--) {
    if (random.chance(0.4)) steps.push(random.chance(0.5) ? { action: 'apply-new' } : drawAction(random));
    steps.push(drawCommand(random, among(random, { use: 5, release: 2, migrate: 2, restore: 1, move: 0.7 })));
  }
  if (setup.engine === 'postgresql' && setup.hasReaders && random.chance(0.4))
    steps.splice(0, 1, { action: 'promote-replica' }, { ...steps[0], insists: random.chance(0.8) });
  return { seed, setup, steps };
}

/** Each has its set-up, and a little more than the number of writes of the migration and of its way back. */
const ROUTES = {
  'to another name': [{ renames: true, renamesService: true, renamesSecret: true, changesImage: true }, 74, 38],
  'under the same name': [{}, 70, 36],
  'to an external server': [{ leavesFrom: 'first' }, 34, 30],
};
const JOB_STRIDE = 7;

/** A migration and its way back are killed after each of their writes, and its Job after some. */
export const KILLED_MIGRATIONS = Object.entries(ROUTES).flatMap(([route, [differences, there, back]]) => {
  const setup = { migrates: true, engine: 'postgresql', ...differences };
  const step = (command, more) => ({ command, pick: 0, mustComplete: true, ...more });
  const killed = (what, points, stepsWith) =>
    points.map((at) => ({
      title: `${what} ${route} is killed after write ${at}`,
      seed: 1,
      setup,
      steps: stepsWith({ kind: 'kill', at, followsWhy: true, isPastEnd: at === points.at(-1) }),
    }));
  const release = setup.leavesFrom ? [] : [step('release')];
  return [
    ...killed('a migration', upTo(there), (fault) => [step('migrate', { fault }), ...release]),
    ...killed('the way back from a migration', upTo(back), (fault) => [
      step('migrate'),
      { action: 'apply-new' },
      step('use', { fault }),
    ]),
    ...killed(
      'the Job of a migration',
      upTo(there + 3 * JOB_STRIDE).filter((at) => at % JOB_STRIDE === 0),
      (fault) => [step('migrate', { fault, inCluster: true })],
    ),
  ];
});
