// Draws a sequence of backups, log runs, restores and mishaps.
import { SeededRandom } from '../../../src/simulator/time/seeded-random.ts';
import { generateStandbys, STANDBY_COMMANDS } from './standby/generate.ts';

const WEIGHTS = {
  commands: { backup: 10, log: 20, prune: 1, volumes: 1, 'in-place': 2, 'after-loss': 2, recreate: 1 },
  actions: {
    password: 3,
    failover: 3,
    'roll-back': 3,
    'drop-log': 1,
    unlogged: 2,
    damage: 2,
    namesake: 2,
    reinstall: 1,
  },
};
export const HISTORY_COMMANDS = [...Object.keys(WEIGHTS.commands), ...STANDBY_COMMANDS];
const copies = (weights, field) =>
  Object.entries(weights).flatMap(([name, count]) => Array(count).fill({ [field]: name }));
const STEPS = [...copies(WEIGHTS.commands, 'command'), ...copies(WEIGHTS.actions, 'action')];
/** `log` and `backup` run that command at the same time. */
const FAULTS = ['kill', 'store-fails', 'log', 'backup'];

export function generateHistory(seed) {
  if (seed % 4 === 0) return generateStandbys(seed);
  const random = new SeededRandom(seed).fork('history');
  const below = (count) => Math.floor(random.float() * count);
  const draw = (step) => {
    const fault = step.command && below(4) === 0 && { kind: FAULTS[below(FAULTS.length)], at: 1 + below(60) };
    return { ...step, pick: below(120), ...(fault && { fault }) };
  };
  const middle = Array.from({ length: 3 + below(6) }, () => draw(STEPS[below(STEPS.length)]));
  const steps = [{ command: 'backup', pick: below(120) }, ...middle, { command: 'log', pick: 0 }];
  if (below(4) === 0) steps.push(draw({ command: below(2) ? 'in-place' : 'after-loss' }));
  // The restored database takes the history further.
  const continued = steps.flatMap((step) =>
    /in-place|after-loss/.test(step.command) && below(2)
      ? [step, draw({ command: 'backup' }), draw({ command: 'log' })]
      : step,
  );
  const setup = { engine: 'postgresql', replicas: 1, hasLog: true, isCramped: below(2) === 0 };
  if (below(3) === 0) continued.push({ action: 'outlive', pick: below(120) });
  setup.isBucket = below(2) === 0;
  setup.isEncrypted = below(3) === 0;
  // A run that is stuck carries on after the following steps, as when its node returns.
  const withStuckRuns = continued.flatMap((step, index) =>
    index > 0 && /^(log|backup)$/.test(step.command) && below(8) === 0
      ? [{ action: 'stuck-job', task: step.command, pick: below(120) }, step]
      : step,
  );
  for (let count = setup.isEncrypted ? below(4) : 0; count > 0; count--)
    withStuckRuns.splice(1 + below(withStuckRuns.length - 1), 0, { action: 'change-key', pick: below(120) });
  return { seed, setup, steps: withStuckRuns };
}
