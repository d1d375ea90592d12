import { describe, expect, it } from 'vitest';
import { NODES } from './nodes.ts';
import { hasKubectl, Stage } from './take.ts';

const titled = NODES.map((situation) => [[situation.cause, situation.when ?? ''].join(' ').trim(), situation] as const);
describe.skipIf(!hasKubectl)(`every fix for a node problem works${hasKubectl ? '' : ' (kubectl is missing)'}`, () => {
  it.each(titled)('%s', async (_, situation) => {
    let taken = 0;
    for (let index = 0, ways = 1; index < ways; index++) {
      const stage = await Stage.up(situation.own!);
      try {
        ways = await stage.take(situation, index);
        taken++;
      } finally {
        await stage.down();
      }
    }
    expect(taken).toBeGreaterThan(0);
  });
});
