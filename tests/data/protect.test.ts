// The checks of `protect`. tests/backups/protect.test.ts runs the whole command.
import { afterEach, beforeEach, expect, it } from 'vitest';
import { contextOf } from '../../src/operations/base/context.ts';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { readGates } from '../../src/operations/protect/gates.ts';
import { checkJobs, checkOperator } from '../../src/operations/protect/preflight.ts';
import { exitStatusOf } from '../../src/operations/protect/verdict.ts';
import { StatusError } from '../../src/schema/status.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';

const SET = { namespace: 'default', name: 'db' };
const SCHEDULE = { metadata: SET, spec: { store: 's3://b', encryptionKey: { secret: 'age' }, test: {} } };
let db: DataWorld;
const context = (client = db.world.client) => contextOf({ client, clock: db.world.clock });
beforeEach(async () => {
  db = await DataWorld.start();
});
afterEach(() => db.stop());

it.for(['True', 'False', 'Unknown', 'absent'])('succeeds only if Healthy is True: %s', async (status) => {
  await db.pass(60_000);
  db.stopController();
  const conditions = status === 'absent' ? [] : [{ type: 'Healthy', status, message: 'why' }];
  await db.settle(
    db.world.client.patch(
      { ...DATA_POLICIES, namespace: 'default' },
      'db',
      'merge',
      { status: { conditions } },
      'status',
    ),
  );
  const { gaps, gatesRollouts } = await db.settle(readGates(context(), SET, 'db'));
  const result = { policy: 'db', gatesRollouts, gatesDrains: true, backup: null, unprotected: gaps };
  expect(exitStatusOf(result)).toBe(status === 'True' ? 0 : 1);
});

it.for([
  ['unverified', ['LiveCopy'], 2],
  ['unverified', ['LiveCopy', 'CopiesVolumes'], 1],
  ['unverified', ['BackupUnverified'], 1],
  ['verified', ['NoLogShipping'], 2],
  ['verified', ['LogUnproven'], 2],
  ['verified', ['NotSaved', 'RunHarmed'], 2],
  ['verified', ['RunHarmed'], 2],
  ['verified', ['LogDeclined', 'NotSaved', 'StoreInCluster', 'NotEncrypted'], 0],
] as const)('with a backup that is %s and the gaps %j, exits with %i', ([state, reasons, status]) => {
  const unprotected = reasons.map((reason) => ({ reason }));
  expect(exitStatusOf({ policy: null, backup: { state }, unprotected })).toBe(status);
});

it.for([
  [['LockWaits'], false],
  [['LockWaits', 'ReplicationDown'], true],
] as const)('counts %j as a gap: %s', async ([codes, isGap]) => {
  await db.pass(60_000);
  db.stopController();
  const status = {
    conditions: [{ type: 'Healthy', status: 'False', message: 'why' }],
    health: { problems: codes.map((reason) => ({ reason, severity: 'warning' })) },
  };
  await db.settle(
    db.world.client.patch({ ...DATA_POLICIES, namespace: 'default' }, 'db', 'merge', { status }, 'status'),
  );
  const { gaps } = await db.settle(readGates(context(), SET, 'db'));
  expect(gaps.some(({ reason }) => reason === 'DatabaseUnhealthy')).toBe(isGap);
});

it('reports what the user may not read', async () => {
  const denied = context({ get: () => Promise.reject(new StatusError(403, 'Forbidden', 'denied')) });
  expect((await checkOperator(denied, SET)).gaps).toMatchObject([{ reason: 'NotChecked' }]);
  expect(await checkJobs(denied, {}, SCHEDULE)).toMatchObject([{ reason: 'NotChecked' }]);
});

it.for([
  ['not a key', 'Secret age, line 1: expected AGE-SECRET-KEY-1'],
  ['age1e35flntw9dff0gfpr8nxyj9xx6a6u2k0qgt6ce0t49k8sastx9mslg2k7d', 'only public keys'],
])('refuses the key "%s"', async ([key, error]) => {
  await db.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'age' }, stringData: { key } });
  await expect(db.settle(checkJobs(context(), {}, SCHEDULE))).rejects.toThrow(error);
});
