// A cut-over that is killed at each of its steps, under a GitOps controller on both sides.
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { canRun } from '../rig/backups/site.ts';
import { ENGINES, Pair, SIDES, type SideName, startSides } from '../rig/backups/two-clusters.ts';
import { EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { steps } from '../rig/steps.ts';

const name = process.env.PERDURE_DATABASES ?? 'postgresql';
/** A cut-over makes about 75 writes until the other side serves. */
const STRIDE = Number(process.env.PERDURE_KILL_STRIDE ?? 8);
const FIRST = Number(process.env.PERDURE_SEED ?? 0) % STRIDE;
const KILLS = Array.from({ length: Math.ceil(80 / STRIDE) }, (_, index) => 5 + FIRST + index * STRIDE);

const other = (side: SideName): SideName => (side === 'prod' ? 'dr' : 'prod');

describe.skipIf(!canRun || !hasEmulator('s3'))(`a cut-over of ${name}`, () => {
  const cloud = new EmulatedCloud('s3');
  let clusters: Awaited<ReturnType<typeof startSides>>;
  let pair: Pair;
  let leader: SideName = 'prod';
  let selfHeal: NodeJS.Timeout | undefined;
  const step = steps(() => pair.describe());

  const killed = (write: number) =>
    pair.spawn(leader, pair.switchover(other(leader)), {
      preload: 'tests/rig/kill-after-write.mjs',
      env: { KILL_AFTER_WRITE: String(write) },
    }).done;

  beforeAll(async () => {
    clusters = await startSides();
    await cloud.start();
    pair = new Pair('shop', ENGINES[name], cloud, clusters.sides);
    await pair.install();
    pair.startWriting();
    await pair.protect();
    await pair.addStandby('dr');
    const [, ...manifests] = ENGINES[name].objects();
    const heal = async () => {
      // Its attempts fail while the policy refuses them.
      for (const side of SIDES)
        await pair
          .kube(side)
          .apply(...manifests)
          .catch(() => {});
      selfHeal &&= setTimeout(heal, 2000);
    };
    selfHeal = setTimeout(heal);
  });
  afterAll(async () => {
    clearTimeout(selfHeal);
    selfHeal = undefined;
    await pair?.remove();
    await clusters?.remove();
    cloud.stop();
  });

  step('is undone by the operator if it is killed while the database is down', async () => {
    const began = Date.now();
    const running = pair.spawn(leader, pair.switchover('dr'));
    running.child.stderr.on(
      'data',
      (text) => text.includes('ship the end of its log') && running.child.kill('SIGKILL'),
    );
    await running.done;
    await pair.untilWritten('prod');
    process.stdout.write(`It was down for ${pair.since(began).pause} s\n`);
    expect({ sides: pair.since(began).sides, lost: await pair.lostIn('prod') }).toEqual({ sides: ['prod'], lost: [] });
    const before = await pair.volumes('dr');
    await pair.untilCaughtUp('dr');
    expect(await pair.volumes('dr')).toEqual(before);
  });

  for (const write of KILLS)
    step(`has one leader and loses nothing if it is killed after write ${write}`, async () => {
      const [began, to] = [Date.now(), other(leader)];
      const { output } = await killed(write);
      process.stdout.write(`Killed after write ${write}, in: ${output.trim().split('\n').at(-1)}\n`);
      await pair.run(leader, ...pair.switchover(to));
      await pair.untilWritten(to);
      expect({ sides: pair.since(began).sides, lost: await pair.lostIn(to) }).toEqual({
        sides: [leader, to],
        lost: [],
      });
      leader = to;
    });
});
