// Draws faults and commands for a database that fails over. A step begins after a pause, or after the next few effects
// of the operator or a command, and does not wait for the steps before it. One that `isAlone` waits for them all.
import { SeededRandom } from '../../../src/simulator/time/seeded-random.ts';
import { COMMANDS } from '../generate.ts';

export const FAILOVER_COMMANDS = [...COMMANDS, 'backup', 'migrate'];

/** None of these is a reason to fail over. */
export const HARMLESS = ['restart', 'hide-kubelet', 'slow-standby', 'kill-operator', 'pause-operator', 'apply'];
/** After these, the database may have lost data that no standby can bring back. */
export const DAMAGES = ['lose-volume', 'come-back-empty', 'roll-disk-back', 'restore-snapshot'];

export const LOSSES = { 'power-off': 6, 'cut-off': 8, isolate: 3, hang: 2 };
const ACTIONS = {
  ...LOSSES,
  ...Object.fromEntries(DAMAGES.map((each) => [each, 1])),
  ...Object.fromEntries(HARMLESS.map((each) => [each, 2])),
  'lose-api': 1,
  'lose-response': 2,
  'delay-step': 3,
  drain: 2,
  scale: 1,
  toggle: 1,
  'delete-policy': 1,
};
/** About how many writes a command makes. */
const WRITES = { switchover: 30, backup: 4, release: 8, rotate: 20, rebuild: 22 };

const LONG_MS = 90_000;
/** Such a fault lasts until the database is back without it, or has been found not to come back. */
export const FOR_GOOD = 10 ** 9;

const among = (random, weights) => random.weighted(Object.entries(weights));

const drawMoment = (random, effects = 30) =>
  random.chance(0.7)
    ? { afterEffects: random.int(1, random.pick([4, effects])) }
    : { afterMs: random.pick([0, 2000, 6000, 30_000]) };

const drawAction = (random, action = among(random, ACTIONS)) => ({
  action,
  member: random.chance(0.55) ? 0 : random.int(1, 3),
  forMs: random.pick([1000, 5000, 8000, 20_000, 50_000]),
  ...drawMoment(random),
});

const loseLeader = (random) => ({ action: among(random, LOSSES), member: 0, forMs: 30_000, afterMs: 0 });

function drawCommand(random, command = random.pick(FAILOVER_COMMANDS)) {
  // Only the variants of `recreate` and `rotate` that leave the standbys a way to their leader.
  const pick = random.int(['recreate', 'rotate'].includes(command) ? 2 : 0, 5);
  return { command, pick, insists: command === 'use', afterMs: 0 };
}

function mayKill(random, step) {
  const writes = random.pick([10, WRITES[step.command] ?? 60]);
  const kind = among(random, { none: 5, kill: 4, interrupt: 1, 'lose-response': 1 });
  return kind === 'none' ? step : { ...step, fault: { kind, at: random.int(1, writes) } };
}

const some = (random, most, draw) => Array.from({ length: random.int(1, most) }, draw);

/** `use` and `release` need a command before them that keeps volumes. */
const withSubject = (random, step) =>
  ['use', 'release'].includes(step.command)
    ? [{ ...drawCommand(random, random.pick(['restore', 'move', 'rebuild'])), isAlone: true }, step]
    : [step];

const faults = (random) => some(random, 5, () => drawAction(random));

const harmless = (random) => some(random, 4, () => drawAction(random, random.pick(HARMLESS)));

const oneFault = (random) => [{ ...drawAction(random), forMs: LONG_MS, afterEffects: undefined, afterMs: 0 }];

/** Further faults come while a failover is under way. */
const secondFailure = (random) => [loseLeader(random), ...some(random, 3, () => drawAction(random))];

/** The standbys stop acknowledging, and further faults come while the operator changes the wait. */
function lostStandbys(random) {
  const forMs = random.pick([8000, 20_000]);
  const lose = (member) => ({ action: random.pick(['slow-standby', 'hang', 'power-off']), member, forMs, afterMs: 0 });
  const late = random.chance(0.4) ? [{ action: 'delay-step', member: 0, forMs: 20_000, afterMs: 0 }] : [];
  const loss = { ...loseLeader(random), afterEffects: random.int(1, 8) };
  return [...late, ...[1, 2].map(lose), ...some(random, 2, () => (random.chance(0.5) ? loss : drawAction(random)))];
}

function troubledSwitchover(random) {
  const timed = (step) => ({ ...step, afterEffects: random.int(1, random.pick([10, 30])) });
  const loss = { ...loseLeader(random), forMs: LONG_MS };
  const troubles = random.chance(0.3) ? [loss] : some(random, 2, () => drawAction(random));
  return [mayKill(random, drawCommand(random, 'switchover')), ...troubles.map(timed)];
}

/** The leader is lost, and a command runs during the failover or after it. */
function commandAfter(random) {
  const step = drawCommand(random);
  const timed = random.chance(0.5) ? { ...step, isAlone: true } : mayKill(random, { ...step, ...drawMoment(random) });
  return withSubject(random, timed).toSpliced(-1, 0, loseLeader(random));
}

/** A command meets faults, perhaps while no operator watches, and the leader is lost during it or after it. */
function commandBefore(random) {
  const step = mayKill(random, drawCommand(random));
  const trouble = random.chance(0.4) ? drawAction(random, 'kill-operator') : drawAction(random);
  const loss = { ...loseLeader(random), afterEffects: random.int(1, 80) };
  return [...withSubject(random, step), trouble, loss];
}

/** A member is lost for good during a switchover or a failover. Most often it is the successor, db-1 or db-2. */
function lostForGood(random) {
  const lose = (member) => ({ action: among(random, LOSSES), member, forMs: FOR_GOOD, afterMs: 0 });
  const loseLater = () => ({
    ...lose(random.pick([0, 1, 1, 1, 2])),
    afterEffects: random.int(1, random.pick([20, 50])),
  });
  const switchover = drawCommand(random, 'switchover');
  const first = random.pick([switchover, switchover, mayKill(random, switchover), lose(0)]);
  return [first, loseLater(), ...(random.chance(0.25) ? [loseLater()] : [])];
}

/** The leader comes back with less data, perhaps while the operator cannot look. */
function damagedLeader(random) {
  const damage = {
    action: random.pick(DAMAGES),
    member: 0,
    forMs: LONG_MS,
    afterMs: random.pick([0, 300, 700, 1100]),
    isWithinSegment: random.chance(0.5),
  };
  const blind = {
    ...drawAction(random, random.pick(['kill-operator', 'lose-api', 'hide-kubelet', 'delay-step'])),
    member: 0,
  };
  const next = {
    action: random.pick(['restart', 'power-off', 'cut-off', 'displace']),
    member: 0,
    forMs: random.pick([1000, LONG_MS]),
    afterMs: random.pick([7000, 12_000]),
  };
  const hiddenStandbys = [1, 2, 3].map((member) => ({ action: 'hide-kubelet', member, forMs: 50_000, afterMs: 0 }));
  return random.pick([
    [{ action: 'kill-operator', member: 0, forMs: 20_000, afterMs: 0 }, damage, next],
    [damage],
    [{ ...blind, afterEffects: undefined, afterMs: 0 }, damage],
    [damage, drawAction(random)],
    [...hiddenStandbys, damage],
  ]);
}

const PLOTS = [
  harmless,
  faults,
  secondFailure,
  commandAfter,
  troubledSwitchover,
  lostStandbys,
  commandBefore,
  oneFault,
  lostForGood,
  damagedLeader,
];

export function generateFailover(seed) {
  const random = new SeededRandom(seed);
  const setup = {
    engine: 'postgresql',
    failsOver: true,
    replicas: random.pick([2, 2, 3, 3, 3, 3, 3, 4]),
    hasReaders: random.chance(0.25),
    setsRoles: random.chance(0.5),
    hasNetworkVolumes: random.chance(0.3),
    keepsStream: random.chance(0.2),
  };
  const steps = PLOTS[seed % PLOTS.length](random);
  const ofSingleServer = { replicas: 1, hasReaders: false, standbys: setup.replicas - 1 };
  const shape = random.chance(0.3) ? ofSingleServer : {};
  return { seed, setup: { ...setup, ...shape, hasLateProbe: random.chance(0.5) }, steps };
}
