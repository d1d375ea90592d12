// Draws a set-up and a sequence of steps from a seed. The steps are plain data, so the simulator and the real databases
// run the same ones, and a failure can be shrunk and replayed.
import { SeededRandom } from '../../src/simulator/time/seeded-random.ts';
import { TROUBLES } from './surroundings.ts';

export const COMMANDS = [
  'restore',
  'overwrite',
  'resize',
  'move',
  'recreate',
  'rebuild',
  'switchover',
  'upgrade',
  'rotate',
  'use',
  'release',
];

const ACTIONS = [
  ['apply-new', 3],
  ['roll-back', 2],
  ['reinstall', 2],
  ['delete-set', 2],
  ['scale', 2],
  ['start-briefly', 1],
  ['drain', 1],
  ['delete-claim', 1],
  ['delete-finalizer', 2],
  ['edit-secret', 1],
  ['add-policy', 2],
  ['remove-policy', 1],
  ['slow-saves', 1],
  ['come-back-empty', 4],
  ['back-up', 1],
];

/** Pairs of a verb and a resource. `*` is every verb. */
const PERMISSIONS = [
  ['*', 'persistentvolumes'],
  ['*', 'configmaps'],
  ['*', 'datapolicies'],
  ['delete', 'persistentvolumeclaims'],
  ['create', 'statefulsets'],
  ['exec', 'pods'],
];

/** About how many API writes each command makes. Faults fall within this range. */
const WRITES = { restore: 62, overwrite: 45, resize: 45, move: 50, upgrade: 55, use: 30, rebuild: 22, rotate: 20 };

/**
 * Each seed favours a few commands, actions and faults (swarm testing; Groce and others, 2012). That reaches deep states,
 * such as a loss followed by two swaps, far more often than drawing evenly does.
 */
const THEMES = [
  [],
  [],
  ['come-back-empty', 'use', 'release', 'restore', 'move'],
  ['come-back-empty', 'reinstall', 'delete-set', 'overwrite', 'release', 'move'],
  ['come-back-empty', 'add-policy', 'action', 'kill', 'use', 'move', 'resize'],
  ['apply-new', 'roll-back', 'start-briefly', 'action', 'kill', 'upgrade', 'overwrite', 'resize'],
  ['delete-finalizer', 'delete-claim', 'scale', 'action', 'kill', 'resize', 'move', 'rebuild'],
  ['pause', 'rival', 'deny', 'switchover', 'rotate', 'recreate', 'use'],
];
const FAVOUR = 6;

/** Draws one of the weighted `choices`, with the seed's theme applied. */
const draw = (random, choices) =>
  random.weighted(choices.map(([name, weight]) => [name, random.theme.includes(name) ? FAVOUR * weight : weight]));

function drawSetup(random, engines, canElect) {
  const engine = random.weighted(engines);
  const replicates = engine === 'postgresql' || engine === 'redis';
  const hasReaders = replicates && random.chance(0.2);
  const replicas = replicates && !hasReaders ? random.pick([1, 2, 2]) : 1;
  return {
    engine,
    replicas,
    hasReaders,
    elects: replicas > 1 && random.chance(0.6) && canElect,
    hasPolicy: engine !== 'files' && random.chance(0.2),
    deletesClaims: random.chance(0.1),
    isEphemeral: engine === 'files' && random.chance(0.2),
    savesSlowly: engine === 'redis' && random.chance(0.4),
  };
}

const drawAction = (random) => ({ action: draw(random, ACTIONS), pick: random.int(0, 5) });

/** The commands that can complete on this set-up. The others are drawn rarely, because they are only refused. */
function suits(command, { engine, replicas, hasReaders, elects }) {
  if (command === 'switchover') return elects;
  if (command === 'rebuild') return replicas > 1 || hasReaders;
  return engine !== 'files' || command !== 'rotate';
}

const KEEPING = ['restore', 'resize', 'move', 'upgrade', 'rebuild', 'use'];

function drawCommand(random, setup, earlier) {
  const keeps = earlier.some(({ command }) => KEEPING.includes(command));
  const weightOf = (command) =>
    command === 'use' || command === 'release' ? (keeps ? 15 : 0.2) : suits(command, setup) ? 10 : 0.5;
  const command = draw(
    random,
    COMMANDS.map((each) => [each, weightOf(each)]),
  );
  // `pick` chooses among the command's variants, members or kept volumes. With `insists`, the user accepts the risks
  // that a refusal names.
  return { command, pick: random.int(0, 5), insists: random.chance(command === 'use' ? 0.8 : 0.1) };
}

function drawFault(random, setup, { command }, earlier) {
  const at = random.int(1, WRITES[command] ?? 12);
  const kind = draw(random, [
    ['kill', 6],
    ['action', 6],
    ['pause', 2],
    ['rival', 1],
    ['interrupt', 1],
    ['deny', 2],
    ['lose-response', 1],
  ]);
  if (kind === 'action') return { kind, at, ...drawAction(random) };
  if (kind === 'deny') return { kind, at: random.pick([0, at]), permission: random.pick(PERMISSIONS) };
  if (kind === 'rival') return { kind, at, rival: drawCommand(random, setup, earlier) };
  // While the command is paused, the user runs it again. That run may be killed in turn.
  if (kind === 'pause') return { kind, at, rivalKilledAt: random.chance(0.5) ? random.int(1, 20) : undefined };
  // After a kill, the user may act before anyone runs the command again.
  return { kind, at, ...(kind === 'kill' && random.chance(0.5) && { next: drawAction(random) }) };
}

const LENGTH = 6;

/** Any commands and actions, with faults after any write. */
function everyday(random, setup) {
  const faultChance = random.pick([0.1, 0.4, 0.7]);
  const steps = [];
  while (steps.length < LENGTH) {
    if (steps.length > 0 && random.chance(steps.at(-1).action ? 0.2 : 0.35)) steps.push(drawAction(random));
    else {
      const step = drawCommand(random, setup, steps);
      steps.push(random.chance(faultChance) ? { ...step, fault: drawFault(random, setup, step, steps) } : step);
    }
  }
  return steps;
}

/** The writes at which an operation enters another phase. A fault after a write that is drawn evenly rarely hits one. */
const TURNING_POINTS = [
  '(patch statefulsets|createSub pods)/',
  'patch persistentvolumes/',
  'delete (statefulsets|persistentvolumeclaims)/',
  'create persistentvolumeclaims/(data-db-0|shared)$',
  '(update|delete) configmaps/perdure-history',
];
const drawTurningPoint = (random) => ({ after: random.pick(TURNING_POINTS), nth: random.int(1, 3) });
const commandAmong = (random, commands) => ({ command: random.pick(commands), pick: random.int(0, 5) });

/** Another client acts at a turning point of each command, which may have been killed there. */
function collisions(random) {
  return Array.from({ length: LENGTH / 2 }, () => {
    const action = random.chance(0.5) ? { action: 'apply-new', pick: random.int(0, 5) } : drawAction(random);
    const fault = random.chance(0.5) ? { kind: 'kill', next: action } : { kind: 'action', ...action };
    const step = commandAmong(random, ['upgrade', 'upgrade', 'upgrade', 'restore', 'overwrite', 'move']);
    return { ...step, fault: { ...fault, after: random.pick(TURNING_POINTS) } };
  });
}

function drawResponse(random) {
  const kind = random.weighted([
    ['use', 4],
    ['release', 2],
    ['change', 2],
    ['add-policy', 1],
  ]);
  if (kind === 'add-policy') return { action: kind, pick: 0 };
  if (kind === 'change') return commandAmong(random, ['move', 'rotate', 'upgrade', 'overwrite']);
  const fault =
    kind === 'use'
      ? { kind: 'kill', after: random.pick(TURNING_POINTS) }
      : { kind: 'deny', at: 0, permission: random.pick(PERMISSIONS) };
  return { ...commandAmong(random, [kind]), insists: kind === 'use', ...(random.chance(0.5) && { fault }) };
}

/** The database loses its data at the end of a command that keeps volumes, or just after it, and the user responds. */
function incident(random) {
  const first = commandAmong(random, ['move', 'move', 'restore', 'upgrade']);
  const loss = { action: 'come-back-empty', pick: random.int(0, 4) };
  const fault = { kind: 'action', after: 'patch configmaps/perdure-volumes', ...loss };
  const steps = first.command === 'move' && random.chance(0.8) ? [{ ...first, fault }] : [first, loss];
  while (steps.length < LENGTH - 1) steps.push(drawResponse(random));
  return [...steps, commandAmong(random, ['release'])];
}

/** A change sees a loss. Whatever then happens to the records, each later change must still know of it. */
function aftermath(random) {
  const fault = { kind: 'action', after: 'patch configmaps/perdure-volumes', action: 'come-back-empty', pick: 0 };
  const steps = [{ ...commandAmong(random, ['move']), fault }];
  while (steps.length < LENGTH - 1) {
    const kill = { kind: 'kill', ...(random.chance(0.5) ? drawTurningPoint(random) : { at: random.int(1, 15) }) };
    const killed = { ...commandAmong(random, ['use']), insists: true, fault: kill };
    steps.push(random.chance(0.6) ? killed : drawAction(random), { command: 'upgrade', pick: 0 });
  }
  return steps;
}

const STOPS = ['move', 'move', 'upgrade', 'upgrade', 'recreate', 'resize', 'restore', 'overwrite', 'rotate', 'rebuild'];
/** The writes after which a member is down, or a helper is at work. */
const CRITICAL_POINTS = ['(patch statefulsets|createSub pods)/', '(create|delete) pods/', ...TURNING_POINTS];

/** Commands that stop members meet a node that dies, a command that hangs or pods that are refused, or are killed. */
function production(random, setup) {
  return Array.from({ length: LENGTH / 2 }, () => {
    const step = commandAmong(
      random,
      STOPS.filter((each) => suits(each, setup)),
    );
    const trouble = { action: random.pick(TROUBLES), pick: random.int(0, 5) };
    const moment = random.chance(0.7)
      ? { after: random.pick(CRITICAL_POINTS), nth: random.pick([1, 1, 2]) }
      : { at: random.int(1, WRITES[step.command] ?? 12) };
    const hang = { place: random.pick(['member', 'helper']), forMs: random.pick([10_000, undefined]) };
    const repair = random.chance(0.7) ? [{ action: 'repair', pick: 0 }] : [];
    return random.weighted([
      [[step], 2],
      [[trouble, step, ...repair], 2],
      [[{ ...step, fault: { kind: 'action', ...moment, ...trouble } }, ...repair], 4],
      [[{ ...step, fault: { kind: 'hang', ...moment, ...hang } }], 2],
      [[{ ...step, fault: { kind: 'kill', ...moment, followsWhy: true } }], 2],
    ]);
  }).flat();
}

/**
 * Takes the ordered pairs of commands in turn, without faults, on a database that can complete all of them. A user who
 * lacks one permission then replaces its volumes.
 */
function pair(random, setup, round) {
  Object.assign(setup, { ...drawSetup(random, [['postgresql', 1]]), replicas: 2, hasReaders: false, elects: true });
  const commands = [Math.floor(round / COMMANDS.length), round].map((at) => COMMANDS[at % COMMANDS.length]);
  const needsKept = (command) => command === 'use' || command === 'release';
  return [
    ...commands.filter(needsKept).map(() => commandAmong(random, ['restore'])),
    ...commands.map((command) => ({ command, pick: needsKept(command) ? 0 : random.int(2, 5) })),
    { ...commandAmong(random, KEEPING), fault: { kind: 'deny', at: 0, permission: random.pick(PERMISSIONS) } },
  ];
}

/** A major upgrade is killed after each of its writes. A rerun must finish it, and its old volumes keep their proof. */
export const KILLED_UPGRADES = Array.from({ length: WRITES.upgrade }, (_, at) => ({
  title: `a major upgrade is killed after write ${at + 1}`,
  seed: 1,
  setup: { engine: 'postgresql', replicas: 1 },
  steps: [
    { command: 'upgrade', pick: 2, fault: { kind: 'kill', at: at + 1 } },
    { command: 'upgrade', pick: 2, isRerun: true, mustComplete: true },
    { command: 'release', pick: 0, mustComplete: true },
  ],
}));

/** A user presses Ctrl-C just after the node of a helper has died, while the database still serves. */
export const INTERRUPTED = ['move', 'restore', 'upgrade'].map((command) => ({
  title: `${command} is interrupted after its helper's node has died`,
  seed: 1,
  setup: { engine: 'postgresql', replicas: 1 },
  steps: [{ command, pick: 2, fault: { kind: 'interrupt', after: 'create pods/', powersOff: true, withinMs: 20_000 } }],
}));

export const upTo = (count) => Array.from({ length: count }, (_, at) => at + 1);
const TERMINAL_WRITES = 9;
const EVICTED_AFTER_MS = [0, 300, 700, 1500, 3000];

const faultsOfJob = (writes, helpers) => [
  ...upTo(writes).map((at) => ({ kind: 'kill', at })),
  ...upTo(TERMINAL_WRITES).map((at) => ({ kind: 'lose-terminal', at })),
  ...upTo(helpers).flatMap((nth) =>
    EVICTED_AFTER_MS.map((afterMs) => ({ kind: 'evict-helpers', after: 'create pods/', nth, afterMs })),
  ),
];

/** An `--in-cluster` command meets one fault, and must finish. Its pod's writes include those of its progress. */
export const FAULTY_JOBS = Object.entries({
  restore: faultsOfJob(90, 2),
  overwrite: faultsOfJob(70, 3),
  move: faultsOfJob(70, 1),
  upgrade: faultsOfJob(80, 2),
  rotate: faultsOfJob(40, 0),
}).flatMap(([command, faults]) =>
  faults.map((fault) => ({
    title: `the Job of ${command} meets ${JSON.stringify(fault)}`,
    seed: 1,
    setup: { engine: 'postgresql', replicas: 1 },
    steps: [{ command, pick: 2, inCluster: true, mustComplete: true, fault }],
  })),
);

/** Runs the commands of a sequence with `--in-cluster`, and gives them the faults of a Job. */
export function asJobs(sequence) {
  const random = new SeededRandom(sequence.seed);
  const asJob = (step) => {
    const kind = random.pick(['kill', 'lose-terminal', 'evict-helpers']);
    const faults = faultsOfJob(WRITES[step.command] ?? 12, 2).filter((each) => each.kind === kind);
    return { ...step, inCluster: true, fault: step.fault?.kind === 'action' ? step.fault : random.pick(faults) };
  };
  const isLocal = ({ command }) => [undefined, 'use', 'release'].includes(command);
  return { ...sequence, steps: sequence.steps.map((step) => (isLocal(step) ? step : asJob(step))) };
}

const COMMON_PLOTS = [production, incident, everyday, collisions, production, incident];
const PLOTS = [everyday, pair, ...COMMON_PLOTS, everyday, aftermath, ...COMMON_PLOTS];
const ENGINES = [
  ['postgresql', 5],
  ['redis', 3],
  ['mariadb', 1],
  ['files', 1],
];

export function generate(seed, { engines = ENGINES, isModel = true } = {}) {
  const random = new SeededRandom(seed);
  random.theme = random.pick(THEMES);
  const setup = drawSetup(random, engines, isModel);
  const steps = (isModel ? PLOTS[seed % PLOTS.length] : everyday)(random, setup, Math.floor(seed / PLOTS.length));
  const isAlone = isModel && setup.replicas === 1 && !setup.hasReaders;
  const namesClaim = isAlone && !setup.isEphemeral && random.chance(0.2);
  const dropsSignal = isAlone && setup.engine === 'postgresql' && random.chance(0.3);
  const omitsData = isModel && setup.engine === 'postgresql' && random.chance(0.2);
  const replicates = isModel && (setup.replicas > 1 || setup.hasReaders);
  const world = {
    lags: replicates && random.chance(0.5),
    hasManager: replicates && setup.engine === 'redis' && !setup.elects && !setup.hasReaders && random.chance(0.7),
    hasNetworkVolumes: isModel && random.chance(0.5),
    recyclesLog: replicates && setup.engine === 'postgresql' && random.chance(0.3),
    changesLayout: isModel && setup.engine === 'redis' && random.chance(0.5),
    hidesFiles: isAlone && !setup.isEphemeral && random.chance(0.15),
  };
  // docs/reference/restarts.md says why a restart under a manager, or with a recycled log, cannot be undone.
  const usesAlias = replicates && !setup.elects && !world.hasManager && !world.recyclesLog;
  return { seed, setup: { ...setup, usesAlias, namesClaim, dropsSignal, omitsData, ...world }, steps };
}
