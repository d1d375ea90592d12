import { expect, it } from 'vitest';
import { overlapWarnings } from './volume-warnings.ts';

it.each([
  ['my.cnf/extra', 1],
  ['my.cnf.d', 0],
])('warns that %s overlaps my.cnf only if it is nested', (other, count) => {
  const warnings: string[] = [];
  const items = ['my.cnf', other].map((path) => ({ key: 'k', path }));
  overlapWarnings([{ name: 'v', configMap: { name: 'c', items } }], warnings);
  expect(warnings).toHaveLength(count);
});
