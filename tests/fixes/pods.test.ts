import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { BUDGETS, CLAIMS, PODS } from './pods.ts';
import { hasKubectl, Stage } from './take.ts';

let stage: Stage;
beforeAll(async () => {
  if (hasKubectl) stage = await Stage.up({ nodes: 3 });
});
afterAll(() => stage?.down());

const titled = [...PODS, ...BUDGETS, ...CLAIMS].map(
  (situation) => [[situation.cause, situation.when ?? ''].join(' ').trim(), situation] as const,
);
describe.skipIf(!hasKubectl)(`every fix for a pod works${hasKubectl ? '' : ' (kubectl is missing)'}`, () => {
  it.each(titled)('%s', async (_, situation) => {
    const ways = await stage.applyAll(situation);
    expect(ways > 0).toBe(situation.readOnly !== true);
  });
});
