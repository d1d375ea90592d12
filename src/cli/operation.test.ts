import { expect, it } from 'vitest';
import { withCluster } from './operation.ts';

it('adds the selected cluster to a printed way back, and to nothing else', () => {
  const back = '  To go back to them: perdure volumes use db-x7k2m-old -n shop';
  expect(withCluster(back, { context: 'prod eu' })).toBe(`${back} --context 'prod eu'`);
  expect(withCluster(back, {})).toBe(back);
  expect(withCluster('sts/db: upgrade complete', { context: 'prod' })).toBe('sts/db: upgrade complete');
});
