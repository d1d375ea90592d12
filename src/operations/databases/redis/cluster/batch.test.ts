import { expect, it } from 'vitest';
import { SeededRandom } from '../../../../simulator/time/seeded-random.ts';
import { figuresIn, withinMemory, withSameFunctions, withSameUsers } from './batch.ts';

const SLOTS = 64;
const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);
const members = ['from', 'to', 'replica'].map((name) => ({ name }));

/** Answers weigh.sh. `keys` has the size of each key, by slot. */
const sessionWith = (keys) => ({
  members,
  async exec(_, [, , , , mode, ...words]) {
    const slots = mode === 'count' ? words : words.slice(1);
    return slots
      .flatMap((slot) => [`slot ${slot}`, ...(mode === 'count' ? [keys[slot].length] : keys[slot])])
      .join('\n');
  },
});

it('never moves more than fits, however unevenly the slots are filled', async () => {
  const outcomes = new Set();
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const slot = () => Array.from({ length: random.int(0, 4) }, () => (random.chance(0.02) ? 50_000 : 100));
    const keys = Array.from({ length: SLOTS }, slot);
    const from = {
      name: 'from',
      ranges: ['32-63', '0-31'],
      keys: keys.flat().length,
      memory: { used: sum(keys.flat()) },
    };
    const to = { name: 'to', freeBytes: random.int(1000, 100_000) };
    const planned = { kind: 'reshard', from, to, slots: random.int(1, SLOTS) };
    const move = await withinMemory(sessionWith(keys), planned);
    if (move.kind === 'reshard') expect(sum(keys.slice(0, move.slots).flat())).toBeLessThanOrEqual(to.freeBytes);
    else expect(2 * sum(keys[0])).toBeGreaterThan(to.freeBytes);
    outcomes.add(move.kind === 'blocked' ? 'blocked' : move.slots < planned.slots);
  }
  expect(outcomes).toEqual(new Set(['blocked', true, false]));
});

it('takes no error or missing slot for a size', () => {
  expect(figuresIn('slot 1\n5\n\nslot 2\nslot 1\n7\n', [1, 2])).toEqual([[5, 7], []]);
  expect(() => figuresIn("slot 1\nERR unknown command 'MEMORY'\n", [1])).toThrow('MEMORY');
  expect(() => figuresIn('slot 1\n5\n', [1, 2])).toThrow('slot 2');
});

it('gives no slot to a shard whose replica lacks an ACL user', async () => {
  const [from, to, replica] = [{ name: 'from' }, { name: 'to', id: 'a', slots: 0 }, { name: 'replica', masterId: 'a' }];
  const session = (lacking) => ({
    members,
    exec: async ({ name }) => (name === lacking ? 'default\n' : 'app\ndefault\n'),
  });
  const move = { kind: 'reshard', from, to };
  expect(await withSameUsers(session(), move, [from, to, replica])).toBe(move);
  expect((await withSameUsers(session('replica'), move, [from, to, replica])).why.params).toEqual({
    member: 'replica',
    users: ['app'],
  });
  const replying = (reply) => withSameUsers({ members, exec: async () => reply }, move, [from, to, replica]);
  expect(await replying('ERR unknown command `ACL`, with args beginning with: `USERS`,\n')).toBe(move);
  for (const reply of ["NOPERM User default has no permissions to run the 'acl|users' command\n", ''])
    expect((await replying(reply)).why.reason).toBe('UsersUnknown');
});

it.each([
  [[], [], 'reshard'],
  [['a'], [], 'functions'],
  [['a'], ['a', 'b'], 'reshard'],
  [['a', 'b'], ['a'], 'blocked'],
])('with the libraries %j on the source and %j on the target, the next step is %s', async (source, target, kind) => {
  const names = { from: source, to: target };
  const exec = async ({ name }) => names[name].map((each) => `library_name\n${each}\nengine\nLUA\n`).join('');
  const [from, to] = ['from', 'to'].map((name) => ({ name, libraries: names[name].length }));
  expect((await withSameFunctions({ members, exec }, { kind: 'reshard', from, to })).kind).toBe(kind);
});
