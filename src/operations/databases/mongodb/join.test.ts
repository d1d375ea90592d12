import { expect, it } from 'vitest';
import { cancelJoin, counts, join } from './join.ts';
import recorded from './testing/three-members.json' with { type: 'json' };

const OURS = { member: 'mongodb-2', state: 'adding' };
const HIDDEN = { votes: 0, priority: 0, hidden: true };

/** `entry` is the configuration of mongodb-2, or null if it has none. */
function observed(entry, progress = {}, own = {}) {
  const answers = structuredClone(recorded);
  const [{ config, members }] = answers;
  if (entry === null) [answers[2], config.members.length] = [{ pod: 'mongodb-2', state: 'REMOVED', ...own }, 2];
  else Object.assign(config.members[2], entry);
  Object.assign(members[2], progress);
  return { answers, peers: answers.map(({ pod: name }) => ({ name })), maxLag: 0 };
}
const written = ({ commands }) => commands?.[0].command.replSetReconfig.members.at(-1);

it('records its intent, and then adds a hidden member without a vote', () => {
  expect(join(observed(null), { member: 'mongodb-2' })).toEqual({
    done: false,
    why: expect.anything(),
    state: 'adding',
  });
  expect(written(join(observed(null), OURS))).toMatchObject({ ...HIDDEN, host: recorded[2].host });
  expect(join(observed(null, {}, { state: 'STANDALONE' }), OURS).blocked).toBe(true);
});

it('gives the vote only after the member has caught up, and the priority last', () => {
  for (const progress of [{ state: 'STARTUP2' }, { behind: 5 }, { reachable: false }])
    expect(join(observed(HIDDEN, progress), OURS)).toEqual({ done: false, why: expect.anything() });
  expect(written(join(observed(HIDDEN), OURS))).toMatchObject({ votes: 1, priority: 0, hidden: false });
  expect(written(join(observed({ priority: 0 }), OURS))).toMatchObject({ votes: 1, priority: 1 });
  expect(join(observed({}), OURS)).toEqual({ done: true });
});

it.each([
  { others: ['data', 'arbiter'], isDefaultImplicit: true, isHeld: true },
  { others: ['data', 'arbiter'], isDefaultImplicit: false, isHeld: false },
  { others: ['arbiter'], isDefaultImplicit: true, isHeld: false },
  { others: ['data'], isDefaultImplicit: true, isHeld: false },
])('holds a vote that changes the implicit write concern: %j', ({ others, isDefaultImplicit, isHeld }) => {
  const seen = observed(HIDDEN);
  const [primary] = seen.answers;
  primary.isDefaultImplicit = isDefaultImplicit;
  primary.config.members.unshift(
    ...others.map((kind) => ({ host: `${kind}-0:27017`, arbiterOnly: kind === 'arbiter', votes: 1, priority: 0 })),
  );
  const { blocked = false, why, commands } = join(seen, OURS);
  expect([blocked, why.message.includes('setDefaultRWConcern'), commands === undefined]).toEqual(Array(3).fill(isHeld));
});

it('leaves alone a member that something else has added', () => {
  for (const action of [join, cancelJoin])
    expect(action(observed(HIDDEN), { member: 'mongodb-2' })).toEqual({ done: true });
  expect(written(cancelJoin(observed(HIDDEN), OURS)).host).toBe(recorded[1].host);
  expect(cancelJoin(observed({}), OURS)).toEqual({ done: true });
});

it('counts a configured member, and cannot tell of a standalone server', () => {
  expect([observed(HIDDEN), observed(null)].map((each) => counts(each, 'mongodb-2'))).toEqual([true, false]);
  expect(() => counts(observed(null, {}, { state: 'STANDALONE' }), 'mongodb-2')).toThrow();
});
