import { expect, it } from 'vitest';
import { PROFILES } from '../databases/index.ts';
import { beginRestart } from './leader-restart.ts';
import { snapshotOf } from './testing/scene.ts';
import { MARGIN_SECONDS } from './write-pause.ts';

const REDIS = { ...PROFILES.find(({ name }) => name === 'redis')!, handOver: undefined };

const BEGINNING = { isOverridden: false, pausesWrites: true };

/** Prepares the rollout of a Redis master whose followers take `holdMs` to answer, while a client tries to write. */
async function prepare(holdMs: number) {
  const snapshot = { ...snapshotOf({}, 'update'), profile: REDIS };
  const pods = snapshot.facts.members.map(({ pod }) => pod);
  const master = { saves: 0, pausedUntil: 0, writes: 1, saved: 0, copied: 0 };
  let now = 0;
  async function exec(_: unknown, __: string, command: readonly string[]): Promise<string> {
    if (command.includes('hold-follower')) {
      now = Math.max(now, holdMs);
      if (now > master.pausedUntil) master.writes++;
      return '';
    }
    if (command.includes('keep-copy')) {
      master.copied = master.saved;
      return `/data/${command.at(-1)}\n/data/dump.rdb\n`;
    }
    const pausedUntil = now + 1000 * Number(command.at(-1));
    Object.assign(master, { saves: master.saves + 1, saved: master.writes, pausedUntil });
    return 'sealed\n';
  }
  const outcome = await beginRestart({ exec }, { snapshot, pods }, 'web-0', BEGINNING);
  expect(outcome).toEqual({ restart: expect.objectContaining({ member: 'web-0', phase: 'Kept' }) });
  return { ...master, pausedSeconds: (master.pausedUntil - now) / 1000 };
}

it.each([
  0, 5000, 10_000, 30_000, 60_000,
])('stops a master with every write in its copy, and writes paused beyond its grace period, after a delay of %d ms', async (holdMs) => {
  const { writes, copied, pausedSeconds } = await prepare(holdMs);
  expect(copied).toBe(writes);
  expect(pausedSeconds).toBeGreaterThanOrEqual(30 + MARGIN_SECONDS / 2);
});

it('saves a master only once if its followers answer promptly', async () => {
  expect(await prepare(100)).toMatchObject({ saves: 1 });
});

it.each([
  ['keep-copy', {}, false, 'RestartIrreversible'],
  ['hold-follower', {}, false, 'RestartIrreversible'],
  ['keep-copy', { allowUnchecked: true }, false, undefined],
  ['keep-copy', {}, true, undefined],
])('if %s fails with %j and override %s, refuses with %s, and only else pauses writes', async (failing, rollout, isOverridden, code) => {
  const snapshot = { ...snapshotOf({ rollout }), profile: REDIS };
  const pods = snapshot.facts.members.map(({ pod }) => pod);
  let isPaused = false;
  async function exec(_: unknown, __: string, command: readonly string[]): Promise<string> {
    if (command.includes(failing)) throw new Error('denied');
    isPaused ||= command.at(-1) === `${30 + MARGIN_SECONDS}`;
    return `/data/${command.at(-1)}\n/data/dump.rdb\n`;
  }
  const begun = await beginRestart({ exec }, { snapshot, pods }, 'web-0', { ...BEGINNING, isOverridden });
  expect([begun.refusal?.reason, isPaused]).toEqual([code, code === undefined]);
});
