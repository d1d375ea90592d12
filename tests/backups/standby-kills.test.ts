// A cut-over that is killed at each of its steps, under a GitOps controller on both sides, and two people who promote at once.
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { canRun } from '../rig/backups/site.ts';
import { ENGINES, Pair, SIDES, type SideName, sideOf, startSides } from '../rig/backups/two-clusters.ts';
import { EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { startPerdure } from '../rig/cluster.ts';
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

describe.skipIf(!canRun || !hasEmulator('s3'))('two promotions at once', () => {
  const cloud = new EmulatedCloud('s3');
  const rivals = ['dr', 'third'] as const;
  let clusters: Awaited<ReturnType<typeof startSides>>;
  let third: Awaited<ReturnType<typeof startPerdure>>;
  let pair: Pair;
  const step = steps(() => pair.describe());

  beforeAll(async () => {
    clusters = await startSides();
    third = await startPerdure({ images: clusters.images });
    await cloud.start();
    pair = new Pair('race', ENGINES.postgresql, cloud, { ...clusters.sides, third: await sideOf(third) });
    await pair.install();
    await pair.protect();
    await Promise.all(rivals.map((side) => pair.addStandby(side)));
  }, 900_000);
  afterAll(async () => {
    await pair?.remove();
    await Promise.all([clusters?.remove(), third?.remove()]);
    cloud.stop();
  });

  step('start one database, which the other standby then follows', async () => {
    await pair.kube('prod').ok(['delete', 'namespace', 'race']);
    pair.startWriting();
    const recover = ['restore', `${pair.store}/db`, '--key-file', pair.keyFile, '--protect', '--source-is-gone'];
    const outcomes = await Promise.all(rivals.map((side) => pair.spawn(side, recover).done));
    const outputs = outcomes.map(({ output }) => output).join('\n');
    process.stdout.write(outputs);
    expect(outcomes.map(({ code }) => code).sort(), outputs).toEqual([0, 1]);
    const winner = rivals[outcomes.findIndex(({ code }) => code === 0)];
    await pair.untilCaughtUp(rivals.find((side) => side !== winner));
    expect({ sides: pair.since(0).sides, lost: await pair.lostIn(winner) }).toEqual({ sides: [winner], lost: [] });
  });
});
