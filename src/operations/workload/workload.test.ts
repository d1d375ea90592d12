import { expect, it } from 'vitest';
import { podsOf } from './workload.ts';

it("does not take a pod without an owner for one of a backup's StatefulSet, which has no UID", () => {
  expect(podsOf({ kind: 'StatefulSet', metadata: { name: 'db' } }, [{ metadata: { name: 'client' } }])).toEqual([]);
});
