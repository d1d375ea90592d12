import { expect, it } from 'vitest';
import { changeBetween } from './change.ts';

function described(files, consistency = 'application-consistent') {
  const status = { files, consistency, contents: { total: 5 }, inventory: { saved: [], notSaved: [] } };
  const backup = { metadata: {}, spec: { statefulSet: 'db', uid: '1' }, status };
  return { backup, workloads: [backup] };
}

it('does not replace stored data with a reference to an external repository', () => {
  const [stored, external] = [described([{ file: 'data.file.repository' }]), described([])];
  expect(changeBetween(external, stored)?.reason).toBe('SmallerScope');
  expect([changeBetween(stored, stored), changeBetween(external, external)]).toEqual([undefined, undefined]);
});

it('does not replace a consistent backup with a live copy', () => {
  const [consistent, live] = [described(undefined), described(undefined, 'live')];
  expect(changeBetween(live, consistent)?.reason).toBe('SmallerScope');
  expect([changeBetween(consistent, live), changeBetween(live, live)]).toEqual([undefined, undefined]);
});
