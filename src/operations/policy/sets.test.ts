import { expect, it } from 'vitest';
import { activeSet } from './sets.ts';

const settled = (name, replicas) => ({
  name,
  replicas,
  members: [],
  condemned: [],
  currentRevision: name,
  updateRevision: name,
  set: { metadata: { name, generation: 1 }, spec: {}, status: { observedGeneration: 1 } },
});

it.each([
  ['the last set is empty', [3, 0], undefined, 'a'],
  ['the set of the last rollout is empty', [0, 3], 'a', 'b'],
  ['no set is empty', [3, 3], 'a', 'a'],
  ['all sets are empty', [0, 0], 'a', 'a'],
])('an idle policy reports on a set that has members, if %s', (_, [a, b], revision, name) => {
  expect(activeSet([settled('a', a), settled('b', b)], { revision }).name).toBe(name);
});
