import { expect, it } from 'vitest';
import described from '../testing/features.txt?raw' with { type: 'text' };
import { featuresToRaise } from './features.ts';

const mapping = (kraft: number) => `metadata.version=27 (4.1)
kraft.version=${kraft}
transaction.version=2
group.version=0
eligible.leader.replicas.version=1
`;

it('raises the features of a release, but lowers none and keeps a quorum static', () => {
  expect(featuresToRaise(mapping(1), described)).toEqual(['metadata.version=27', 'eligible.leader.replicas.version=1']);
});

it('raises the version of a quorum that is already dynamic', () => {
  const dynamic = described.replace(/(kraft\.version.*Level: )0/, '$11');
  expect(featuresToRaise(mapping(2), dynamic)).toContain('kraft.version=2');
});

it('fails if the levels are unknown', () => {
  expect(() => featuresToRaise('', described)).toThrow('did not list');
});
