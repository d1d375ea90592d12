import { expect, it } from 'vitest';
import { NOTHING_OBSERVED } from '../base/observed.ts';
import { World } from '../base/world.ts';
import { PROFILES } from '../members/index.ts';
import { widened } from '../workload/job-rules.ts';
import { backupObjects } from './backup-objects.ts';

const profile = PROFILES.find(({ name }) => name === 'postgresql');
const claim = { spec: { resources: { requests: { storage: '1Gi' } } } };
function roleFor({ claims = [claim], secret = 'db', ...options } = {}, facts = { profile }) {
  const containers = [{ envFrom: secret ? [{ secretRef: { name: secret } }] : [] }];
  const set = { metadata: { name: 'db' }, spec: { template: { spec: { containers } }, volumeClaimTemplates: claims } };
  const order = { namespace: 'shop', name: 'db', store: 's3://b', ...options };
  return backupObjects({ set, namedClaims: [], ...facts }, 'db', order).find(({ kind }) => kind === 'Role');
}
const may = ({ rules }, verb, resource, name?) =>
  rules.some(
    ({ verbs, resources, resourceNames }) =>
      verbs.includes(verb) && resources.includes(resource) && (resourceNames?.includes(name) ?? true),
  );

it("gives a database's Jobs its own Secrets and pods, and nothing to create or delete", () => {
  const role = roleFor();
  expect([may(role, 'get', 'secrets', 'db'), may(role, 'create', 'pods/exec', 'db-2')]).toEqual([true, true]);
  const denied = [
    ['get', 'secrets', 'other'],
    ['list', 'secrets'],
    ['create', 'pods/exec', 'web-0'],
    ['get', 'pods/proxy', 'web-0'],
    ['create', 'pods'],
    ['delete', 'persistentvolumeclaims', 'data-db-0'],
    ['patch', 'configmaps', 'db'],
  ];
  expect(denied.filter((each) => may(role, ...each))).toEqual([]);
  expect(JSON.stringify(roleFor({ secret: '' }))).not.toContain('secrets');
});

it.for([
  [{ claims: [claim, claim] }, { profile }],
  [{ store: 'restic:s3:host/b' }, { profile }],
  [{ allowMovers: true }, { profile }],
  [{}, {}],
])('allows movers with %j', ([options, facts]) => {
  expect(may(roleFor(options, facts), 'create', 'pods')).toBe(true);
});

it.for([
  [10, 8, true],
  [10, 9.5, false],
  [500, 100, false],
])('with a 10Gi claim on a file system of %iGi that has %dGi free, allows movers: %s', ([size, free, expected]) => {
  const namespace = 'shop';
  const set = {
    metadata: { name: 'db', namespace },
    spec: {
      replicas: 1,
      updateStrategy: {},
      selector: {},
      template: { spec: { containers: [] } },
      volumeClaimTemplates: [{ ...claim, metadata: { name: 'data' } }],
    },
    status: {},
  };
  const persistentClaim = {
    metadata: { name: 'data-db-0', namespace },
    spec: {},
    status: { capacity: { storage: '10Gi' } },
  };
  const volumeUsage = [
    { namespace, claim: 'data-db-0', capacityBytes: size * 2 ** 30, availableBytes: free * 2 ** 30 },
  ];
  const world = new World({ ...NOTHING_OBSERVED, statefulSets: [set], claims: [persistentClaim], volumeUsage }, 0);
  expect(may(roleFor({}, { profile, set, world }), 'create', 'pods')).toBe(expected);
});

it('adds only what a role lacks', () => {
  const broad = { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] };
  expect([widened(broad, roleFor()), widened(roleFor(), roleFor())]).toEqual([undefined, undefined]);
  const role = widened(roleFor(), roleFor({ secret: 'new' }));
  expect([may(role, 'get', 'secrets', 'new'), role.rules.length]).toEqual([true, roleFor().rules.length + 1]);
});

it.for([
  ['etcd', 2379],
  ['patroni', 8008],
])('lets the Jobs of %s query its members through the proxy', ([name, port]) => {
  const role = roleFor({}, { profile: PROFILES.find((each) => each.name === name) });
  expect(['db-1', 'web-1'].map((pod) => may(role, 'get', 'pods/proxy', `${pod}:${port}`))).toEqual([true, false]);
});
