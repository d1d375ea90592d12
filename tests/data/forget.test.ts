import { afterEach, beforeEach, expect, it } from 'vitest';
import { DataWorld } from './support.ts';

let db: DataWorld;
let asked: string[];
beforeEach(async () => {
  db = await DataWorld.start({ replicas: 4, guard: true });
  await db.addCounting(4);
  asked = [];
  // As a Sentinel: it forgets all, and finds those that are there after a while.
  db.forget = async (member, who) => {
    asked.push(`${member} forgets ${who}`);
    db.dataOf(member).counts = 1;
  };
});
afterEach(() => db.stop());

it('has those that stay forget who left, each when the one before has found the others again', async () => {
  await db.scale(2);
  for (const [step, [member, left]] of [
    ['db-0', 3],
    ['db-1', 3],
    ['db-0', 2],
    ['db-1', 2],
  ].entries()) {
    await db.until(`${member} is asked`, async () => asked.length > step);
    db.stopController();
    db.startController();
    await db.pass(60_000);
    expect([asked.slice(step), db.order.at(-1)]).toEqual([[`${member} forgets db-${left}`], `db-${left}`]);
    await expect(db.evict('db-1')).rejects.toThrow('one member at a time');
    db.dataOf(member).counts = left;
  }
  await db.settled(1, 2);
});

it('says who does not forget, and goes on when its user insists', async () => {
  db.forget = () => Promise.reject(new Error('NOPERM'));
  await db.scale(3);
  await db.pass(300_000);
  const { message, timeline } = await db.status();
  expect(message).toMatch(/^db-3 is gone, and db-0 is asked to forget it\. .*let-go=db-3$/);
  expect(timeline.slice(-2).map(({ says }) => says)).toEqual(['db-3 leaves', 'db-0 has not forgotten db-3: NOPERM']);
  await db.annotate('db-3');
  await db.settled(1);
});
