import { describe, expect, it } from 'vitest';
import { aliasSpec } from '../../custody/migration/aliases.ts';
import { belongingsAmong, keyOfObject } from '../../custody/migration/belongings.ts';
import { migrationOf } from '../../databases/day-two.ts';
import { PROFILES } from '../../databases/index.ts';
import { descriptionIn, differencesOf, expectedSettings, fingerprintOf, matches, whyUnequal } from './compare.ts';
import { secondsToCopy } from './copy.ts';
import { isReusable } from './earlier-backup.ts';
import { withPasswords } from './logins.ts';
import { manifestObjections } from './manifest-faults.ts';
import { normalized, pairedParts } from './pair.ts';
import { whyNoWay } from './prerequisites.ts';
import { follows } from './replicas.ts';

const profileOf = (name) => PROFILES.find((each) => each.name === name);
const object = (kind, name, rest = {}) => ({ kind, metadata: { name }, ...rest });

function workload(name, image, { component = 'primary', port = 5432, ...spec } = {}) {
  const labels = {
    'app.kubernetes.io/name': image,
    'app.kubernetes.io/instance': 'r',
    'app.kubernetes.io/component': component,
  };
  const env = [{ name: 'POSTGRES_PASSWORD', valueFrom: { secretKeyRef: { name, key: 'password' } } }];
  const container = {
    name: 'db',
    image,
    env,
    ports: [{ name: 'sql', containerPort: port }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  return {
    kind: 'StatefulSet',
    metadata: { name, labels },
    spec: {
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: { containers: [container] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
      ...spec,
    },
  };
}
const part = (...args) => ({ workload: workload(...args), volume: 'data' });

describe('pairing', () => {
  const pair = (manifests, more = {}) =>
    pairedParts(manifests, { profile: profileOf('postgresql'), to: undefined, others: [], ...more }).map(
      (each) => each.workload.metadata.name,
    );
  const [db, audit] = [workload('db', 'postgres'), workload('audit', 'postgres')];

  it('finds the primary and its replicas among other workloads', () => {
    expect(pair([workload('db-read', 'postgres', { component: 'read' }), workload('cache', 'redis'), db])).toEqual([
      'db',
      'db-read',
    ]);
    expect(pair([audit, db], { others: ['sts/audit'] })).toEqual(['db']);
    expect(pair([audit, db], { to: 'sts/db' })).toEqual(['db']);
  });

  it.each([
    [[audit, db], {}, /Choose one with --to/],
    [[workload('db', 'postgres', { replicas: 2 })], {}, /also reach empty servers/],
    [[db], { others: ['sts/db'] }, /already exists/],
    [[workload('db', 'postgres', { volumeClaimTemplates: [] })], {}, /on no claim/],
    [[workload('db', 'mysql')], { profile: profileOf('mariadb') }, /no StatefulSet or Deployment that runs MariaDB/],
    [[workload('db', 'mariadb', { replicas: 2 })], { profile: profileOf('mariadb') }, /have replicas/],
  ])('refuses case %#', (manifests, more, message) => expect(() => pair(manifests, more)).toThrow(message));

  it('takes only what the database needs, and no hook', () => {
    const hook = {
      kind: 'Service',
      metadata: { name: 'hook', annotations: { 'helm.sh/hook': 'test' } },
      spec: { selector: { app: 'db' } },
    };
    const others = ['db', 'app'].flatMap((name) => [
      object('Secret', name),
      object('Service', name, { spec: { selector: { app: name } } }),
    ]);
    const all = normalized([hook, ...others, object('NetworkPolicy', 'deny', { spec: { podSelector: {} } })], 'shop');
    expect(belongingsAmong(all, [part('db', 'postgres')]).map(keyOfObject)).toEqual(['Secret/db', 'Service/db']);
  });
});

it('puts the present password into the new Secret and its URLs, and nowhere else', () => {
  const texts = { password: 'app', user: 'app', uri: 'postgresql://app:app@db/app' };
  const [secret] = normalized([object('Secret', 'db', { stringData: texts })], 'shop');
  const rendered = [{ user: 'app', password: 'app', secret: { name: 'db', key: 'password' } }];
  const { data } = withPasswords(secret, rendered, [{ user: 'app', password: 'p@$&s' }]);
  expect(Object.values(data).map(atob)).toEqual(['p@$&s', 'app', 'postgresql://app:p%40%24%26s@db/app']);
});

describe('a former Service', () => {
  const replaces = [part('old', 'postgres'), part('old-read', 'postgres')];
  const own = [part('new', 'postgres', { port: 5433 }), part('new-read', 'postgres')];
  const service = (app, targetPort = 'sql') =>
    object('Service', app, { spec: { selector: { app }, ports: [{ port: 5432, targetPort }] } });

  it('leads to the first new member only, on its own port', () =>
    expect(aliasSpec(service('old'), { own, replaces })).toEqual({
      selector: { app: 'new', 'statefulset.kubernetes.io/pod-name': 'new-0' },
      ports: [{ port: 5432, targetPort: 5433 }],
      publishNotReadyAddresses: true,
    }));

  it('leads readers to replicas that are Ready, or else to the primary', () => {
    expect(aliasSpec(service('old-read'), { own, replaces })).toMatchObject({
      selector: { app: 'new-read' },
      publishNotReadyAddresses: false,
    });
    expect(aliasSpec(service('old-read'), { own: own.slice(0, 1), replaces }).selector.app).toBe('new');
  });

  it('stays as it is if it serves metrics', () =>
    expect(aliasSpec(service('old', 'metrics'), { own, replaces })).toBeUndefined());
});

describe('the comparison', () => {
  const facts = (all) => new Map(Object.entries(all));

  it('names what is missing or changed, but not its value', () => {
    const source = facts({ 'account app': 'secret', 'database shop': '' });
    expect(whyUnequal(source, facts({ 'account app': 'secret', 'database shop': '', more: '' }))).toBeUndefined();
    expect(whyUnequal(source, facts({ 'account app': 'secret' }))).toBe('the new server lacks database shop');
    expect(whyUnequal(source, facts({ 'account app': 'other', 'database shop': '' }))).toBe(
      'the new server differs in account app',
    );
  });

  it('predicts the loss of a runtime setting, but not what the restore test has turned off', () => {
    const source = facts({ carried: '7', runtime: 'on', workers: '4' });
    const copy = facts({ carried: '7', runtime: 'off', workers: '0' });
    const expected = expectedSettings({
      source,
      copy,
      migrated: copy,
      empty: facts({ carried: '1', runtime: 'off', workers: '4' }),
    });
    expect(differencesOf(source, expected)).toEqual([{ setting: 'runtime', from: 'on', to: 'off' }]);
  });

  it('does not take an emptied server for the one that was compared', () => {
    const server = (items, password = 'x') => descriptionIn(`holds\taccount default\t${password}\nitems\t${items}\n`);
    expect([server(990), server(0), server(1000, 'y')].map((now) => matches(fingerprintOf(server(1000)), now))).toEqual(
      [true, false, false],
    );
  });
});

describe("a replica's volume is superseded", () => {
  const link = (more = {}) => ({ known: true, value: { receiving: true, applying: true, ...more } });
  const isSuperseded = (more) => {
    const replica = { name: 'read-0', role: 'follower', link: link(), ...more };
    return follows(replica, { members: [{ name: 'db-0', role: 'leader' }, replica] }, 'db-0');
  };
  it('if it follows the primary', () => expect(isSuperseded({})).toBe(true));
  it.each([
    ['was promoted', { role: 'leader' }],
    ['does not answer', { role: null }],
    ['is disconnected', { link: link({ receiving: false }) }],
    ['is delayed', { link: link({ delayed: true }) }],
    ['has its own writes', { soleCopies: { known: true, value: { count: 1, examples: [] } } }],
    ['may have its own writes', { soleCopies: { known: false } }],
  ])('unless it %s', (_, more) => expect(isSuperseded(more)).toBe(false));
});

describe('the time that the last pass adds to the rehearsal', () => {
  const [KIB, GIB] = [2 ** 10, 2 ** 30];
  const pass = (bytes, seconds) => ({ bytes, seconds });

  it.each([
    ['scales with the bytes, without the fixed cost', GIB, [pass(2 * GIB, 24), pass(0, 4)], 10],
    ['is not the fixed cost of a tiny copy, multiplied', 96 * KIB, [pass(24 * KIB, 5)], 0],
    ['is not negative', GIB, [pass(GIB, 3), pass(0, 4)], 0],
    ['is nothing if all was copied during the pause', GIB, [], 0],
  ])('%s', (_, bytes, passes, seconds) => expect(secondsToCopy(bytes, passes)).toBeCloseTo(seconds, 1));
});

it.each([
  ['postgresql', 'postgres:17.2', 'postgres:16.4', /cannot read the data of version 17.2/],
  ['postgresql', 'postgres:17.2', 'postgres:17.1', undefined],
  ['mysql', 'mysql:8.0.40', 'mysql:9.1.0', /Upgrade to 8.4 first/],
  ['redis', 'valkey:9.0.1', 'redis:8.0.1', /cannot read the files/],
  ['redis', 'redis:8.0.1', 'redis:7.4.1', undefined],
  ['redis', 'redis:8.0.1', 'valkey:7.2.8', undefined],
])('judges the versions of %s from %s to %s', (profile, from, to, expected) => {
  const release = (image) => ({ image, version: image.split(':')[1] });
  const why = whyNoWay(profile, migrationOf(profile), { from: release(from), to: release(to) });
  expect(why).toEqual(expected && expect.stringMatching(expected));
});

describe('the new manifests alone', () => {
  const secret = (key) => ({ apiVersion: 'v1', ...object('Secret', 'db', { data: { [key]: 'eA==' } }) });
  const at = (mountPath) => {
    const each = part('db', 'postgres:18.1');
    each.workload.metadata.namespace = 'shop';
    each.workload.spec.template.spec.containers[0].volumeMounts[0].mountPath = mountPath;
    return each;
  };

  it.each([
    ['are sound', '/var/lib/postgresql', [secret('password')], []],
    [
      'miss the claim',
      '/var/lib/postgresql/data',
      [secret('password')],
      [/18.docker .* lost when the pod is replaced/],
    ],
    ['lack a Secret', '/var/lib/postgresql', [], [/need Secret db/]],
    ['lack a key', '/var/lib/postgresql', [secret('other')], [/the key password of Secret db/]],
  ])('show that they %s', (_, mountPath, existing, expected) => {
    const objections = manifestObjections({ parts: [at(mountPath)], objects: [], existing }, 0);
    expect(objections.map(({ why }) => why)).toEqual(expected.map((each) => expect.stringMatching(each)));
  });
});

it.each([
  ['same', 1, true],
  ['same', 7, false],
  ['same', -1, false],
  ['other', 1, false],
])('in the %s circumstances, reuses a backup after %d hours: %s', (circumstances, hours, expected) => {
  const rehearsed = { backup: 'b', takenAt: '2026-01-01T00:00:00Z', circumstances: 'same' };
  expect(isReusable(rehearsed, circumstances, Date.parse(rehearsed.takenAt) + hours * 3_600_000)).toBe(expected);
});
