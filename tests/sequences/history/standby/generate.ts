// Draws a sequence with a standby in another cluster. It consists of episodes, in which steps that belong together stay so.
import { SeededRandom } from '../../../../src/simulator/time/seeded-random.ts';

export const STANDBY_COMMANDS = ['follow', 'cut-over', 'promote'];
/** About how many writes each command makes to the clusters and the store, and to the store alone. */
const WRITES = { log: [5, 5], backup: [8, 8], follow: [20, 3], 'cut-over': [110, 22], promote: [45, 10] };
const JOB_FAULTS = ['kill', 'store-fails'];
const COMMAND_FAULTS = ['kill', 'kill', 'kill', 'store-fails', 'lost-response', 'sync', 'sync'];
const EVENTS = 'failover failover roll-back drop-log unlogged damage change-key password reinstall in-place'.split(' ');

export function generateStandbys(seed) {
  const random = new SeededRandom(seed).fork('standbys');
  const below = (count) => Math.floor(random.float() * count);
  const oneOf = (all) => all[below(all.length)];
  const maybe = (...steps) => (below(2) ? steps : []);
  const act = (action) => ({ action, pick: below(120) });
  const run = (command, faultsInFour = 1) => {
    const step = { command, pick: below(120) };
    if (below(4) >= faultsInFour) return step;
    const isOfStore = below(3) === 0;
    const kind = oneOf(['cut-over', 'promote'].includes(command) ? COMMAND_FAULTS : JOB_FAULTS);
    const fault = { kind, at: 1 + below(WRITES[command][Number(isOfStore)]), isOfStore };
    return {
      ...step,
      fault,
      ...(command === 'cut-over' && { next: oneOf(['operator', 'rerun', 'operator', 'rerun', 'promote']) }),
    };
  };
  const setup = {
    engine: 'postgresql',
    replicas: 1,
    hasLog: true,
    hasStandby: true,
    hasThird: below(3) === 0,
    hasPolicy: below(2) === 0,
    isCramped: below(2) === 0,
    isEncrypted: below(3) === 0,
    ignoresConditions: below(12) === 0,
  };
  const round = () => [run('log'), run('follow')];
  const calmRound = () => [run('log', 0), run('follow', 0)];
  const keepOne = () => ({ command: 'backup', pick: 0 });
  const event = () => {
    const name = oneOf(EVENTS);
    return name === 'in-place' ? run(name, 0) : act(name);
  };
  const cutOver = () => [...maybe(act('sync')), run('cut-over', 3), ...maybe(...round())];
  const life = () => [
    event(),
    ...maybe(run('log')),
    ...maybe(run('backup')),
    ...maybe(run('log')),
    ...maybe(run('follow', 2)),
  ];
  const disaster = () => [
    ...maybe(act('hours')),
    ...maybe(run('log')),
    ...(below(5) ? [act('lose')] : []),
    { ...run('promote', 2), isRace: setup.hasThird && below(4) > 0 },
    ...maybe(...round()),
    ...maybe(act('return'), ...maybe(act('sync')), run('follow')),
    ...(below(4) ? [act('rejoin'), run('follow')] : []),
  ];
  const episodes = [
    cutOver,
    cutOver,
    () => [run('cut-over', 0), ...maybe(...round()), run('cut-over', 1)],
    life,
    life,
    life,
    disaster,
    disaster,
    () => [
      ...maybe(act('hours'), ...calmRound(), act('hours'), ...calmRound()),
      ...[run('log'), run('log'), keepOne(), run('log'), ...maybe(keepOne()), run('follow')],
    ],
    () => [act('dead-standby'), ...round()],
  ];
  return { seed, setup, steps: Array.from({ length: 2 + below(3) }, () => oneOf(episodes)()).flat() };
}

/** With the pick 3, a sync and a run of the schedule come first. */
const AFTER_KILLS = [
  { next: 'rerun', pick: 1 },
  { next: 'operator', pick: 1 },
  { next: 'promote', pick: 1 },
  { next: 'rerun', pick: 3 },
  { next: 'operator', pick: 3 },
];

export const KILLED_CUT_OVERS = AFTER_KILLS.flatMap(({ next, pick }) =>
  Array.from({ length: WRITES['cut-over'][0] }, (_, index) => ({
    title: `a cut-over is killed after write ${index + 1}, and then: ${pick === 3 ? 'sync, ' : ''}${next}`,
    seed: 1,
    setup: { engine: 'postgresql', replicas: 1, hasLog: true, hasStandby: true, hasPolicy: true },
    steps: [{ command: 'cut-over', pick, fault: { kind: 'kill', at: index + 1 }, next }],
  })),
);
