import { expect, it } from 'vitest';
import { over } from '../../base/testing/objects.ts';
import { roleGate } from '../../policy/gates.ts';
import { whyRolesMayRevert } from '../../policy/role-reset.ts';
import { KINDS, snapshotOf } from '../../policy/testing/scene.ts';

const image = 'bitnamilegacy/postgresql-repmgr:17';
const UNKNOWN = ['SwitchoverUnsupported', 'RolesManagedElsewhere'];

it.each([
  [{ image }, []],
  [{ image: 'team/db', env: [{ name: 'REPMGR_PARTNER_NODES' }] }, []],
  [{ image: 'ghcr.io/zalando/spilo-17' }, []],
  [{ image, env: [{ name: 'REPMGR_FAILOVER', value: 'manual' }] }, UNKNOWN],
  [{ image, command: ['/own-start'] }, UNKNOWN],
  [{ image: 'postgres', command: ['pg_autoctl'] }, UNKNOWN],
  [{ image: 'bitnami/postgresql' }, ['SwitchoverUnsupported', 'RolesChangedByHand']],
])('judges the restart of a leader that is not the first member of %j', (container, expected) => {
  const profile = { ...KINDS.replicated, name: 'postgresql' };
  const seen = snapshotOf({ profile, reports: { 0: { role: 'follower' }, 2: { role: 'leader' } } }, 'update');
  const set = over(seen.facts.set, { spec: { template: { spec: { containers: [container] } } } });
  const snapshot = { ...seen, facts: { ...seen.facts, set } };
  const holds = [roleGate(seen.facts.members[2], snapshot), whyRolesMayRevert(snapshot)];
  expect(holds.flatMap((each) => each?.reason ?? [])).toEqual(expected);
});
