import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETS } from './sets.ts';
import { hasKubectl, Stage } from './take.ts';

let stage: Stage;
beforeAll(async () => {
  if (hasKubectl) stage = await Stage.up({ nodes: 3 });
});
afterAll(() => stage?.down());

const titled = SETS.map((situation) => [[situation.cause, situation.when ?? ''].join(' ').trim(), situation] as const);
describe.skipIf(!hasKubectl)(`every way out of a set leads out${hasKubectl ? '' : ' (kubectl is missing)'}`, () => {
  it.each(titled)('%s', async (_, situation) => {
    const ways = await stage.takeAll(situation);
    expect(ways > 0).toBe(situation.looks !== true);
  });
});
