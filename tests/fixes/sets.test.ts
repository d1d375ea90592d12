import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETS } from './sets.ts';
import { hasKubectl, Stage } from './take.ts';
import { WORKLOADS } from './workloads.ts';

let stage: Stage;
beforeAll(async () => {
  if (hasKubectl) stage = await Stage.up({ nodes: 3 });
});
afterAll(() => stage?.down());

const titled = [...SETS, ...WORKLOADS].map(
  (situation) => [[situation.cause, situation.when ?? ''].join(' ').trim(), situation] as const,
);
describe.skipIf(!hasKubectl)(`every fix for a workload works${hasKubectl ? '' : ' (kubectl is missing)'}`, () => {
  it.each(titled)('%s', async (_, situation) => {
    const ways = await stage.applyAll(situation);
    expect(ways > 0).toBe(situation.readOnly !== true);
  });
});
