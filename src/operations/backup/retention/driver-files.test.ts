import { expect, it } from 'vitest';
import { changeBetween } from './change.ts';

function described(files) {
  const status = { files, contents: { total: 5 }, inventory: { saved: [], notSaved: [] } };
  const backup = { metadata: {}, spec: { statefulSet: 'db', uid: '1' }, status };
  return { backup, workloads: [backup] };
}

it('does not replace stored data with a reference to an external repository', () => {
  const [stored, external] = [described([{ file: 'data.file.repository' }]), described([])];
  expect(changeBetween(external, stored)?.reason).toBe('SmallerScope');
  expect([changeBetween(stored, stored), changeBetween(external, external)]).toEqual([undefined, undefined]);
});
