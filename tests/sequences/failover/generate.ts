// Draws faults for a database that fails over. A step begins after a pause, or after the operator's next few effects.
import { SeededRandom } from '../../../src/simulator/time/seeded-random.ts';

export const FAILOVER_COMMANDS = ['switchover', 'rebuild', 'move'];

/** None of these is a reason to fail over. */
export const HARMLESS = ['restart', 'hide-kubelet', 'slow-standby', 'kill-operator', 'pause-operator', 'apply'];

const TROUBLES = [
  ['power-off', 6],
  ['cut-off', 8],
  ['isolate', 3],
  ['hang', 2],
  ['lose-volume', 1],
  ['lose-api', 2],
  ['delay-step', 3],
  ['scale', 1],
  ['toggle', 1],
  ['delete-policy', 1],
  ...HARMLESS.map((each) => [each, 2]),
  ...FAILOVER_COMMANDS.map((each) => [each, 2]),
];

export function generateFailover(seed) {
  const random = new SeededRandom(seed);
  const setup = {
    engine: 'postgresql',
    failsOver: true,
    replicas: random.pick([2, 3, 3, 3, 4]),
    hasReaders: random.chance(0.25),
    setsRoles: random.chance(0.5),
    hasNetworkVolumes: random.chance(0.3),
  };
  const draw = () => {
    const kind = seed % 8 === 0 ? random.pick(HARMLESS) : random.weighted(TROUBLES);
    return {
      kind,
      member: random.chance(0.55) ? 0 : random.int(1, 3),
      forMs: random.pick([1000, 5000, 8000, 20_000, 90_000]),
      ...(random.chance(0.6) ? { afterEffects: random.int(1, random.pick([4, 30])) } : { afterMs: random.pick([0, 2000, 6000, 45_000]) }),
      ...(FAILOVER_COMMANDS.includes(kind) && random.chance(0.5) && { killedAt: random.int(1, 30) }),
    };
  };
  return { seed, setup, steps: Array.from({ length: random.int(1, 6) }, draw) };
}
