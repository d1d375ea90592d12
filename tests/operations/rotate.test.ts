// perdure rotate on the real control plane, with simulated nodes and servers. tests/databases/rotate.test.ts runs its scripts.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { sleep } from '../../src/base/clock.ts';
import { parseReport } from '../../src/operations/accounts/reports.ts';
import { askEach } from '../../src/operations/databases/driver.ts';
import { PROFILES } from '../../src/operations/databases/index.ts';
import { rotate } from '../../src/operations/index.ts';
import { END_OF_OUTPUT } from '../../src/operations/members/transport.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { intercepted, isWrite, killed } from '../rig/simulated/interrupt.ts';

const { STATEFUL_SETS, DEPLOYMENTS, PODS, SECRETS, CONFIG_MAPS, NAMESPACES } = resources;

// Each profile is reduced to one query that needs the password.
vi.mock('../../src/operations/members/in-cluster.ts', async (original) => ({
  ...(await original()),
  profilesIn: async () => SIMPLIFIED,
}));
const observe = (session) => askEach(session.members, (each) => session.exec(each, ['status']).then(JSON.parse));
const SIMPLIFIED = PROFILES.filter(({ name }) => ['postgresql', 'mysql', 'redis'].includes(name)).map(
  ({ name, images, discover, unit }) => ({
    name,
    images,
    discover,
    unit,
    votes: false,
    observe: [],
    driver: { observe },
    reports: ['identity', 'link'],
  }),
);

const [OLD, NEW] = ['old-secret', `new-secret '"\\$ü`];
const VARIABLES = { postgres: 'POSTGRES_PASSWORD', mysql: 'MYSQL_ROOT_PASSWORD', redis: 'REDIS_PASSWORD' };
const CHANGES = ['add', 'follow', 'revoke'];

let cluster: TestCluster;
let namespace: string;
let serial = 0;
/** `accepted`: the passwords of all members, except in Redis. `upstream`: the one with which the replica logs in. */
let database: {
  image: string;
  accepted: string[];
  upstream: string;
  readsFile: boolean;
  down?: string;
  isReconnecting?: boolean;
  extra?: string;
  ignores?: string;
};
/** By the UID of the pod. */
let servers: Map<string, { given: string; accepted: string[] }>;

const here = (resource) => ({ ...resource, namespace });
const list = async (resource, client = cluster.client) => (await client.list(here(resource))).items;
const names = async (resource) => (await list(resource)).map(({ metadata }) => metadata.name);
const decode = (text: string) => Buffer.from(text, 'base64').toString();
const stored = async (client = cluster.client) => decode((await client.get(here(SECRETS), 'db')).data.password);
const setSecret = (password: string) =>
  cluster.client.patch(here(SECRETS), 'db', 'merge', { stringData: { password } });
const fromKey = (name: string, key = 'password') => ({ name, valueFrom: { secretKeyRef: { name: 'db', key } } });
const accountOn = ({ metadata }) => (database.image === 'redis' ? servers.get(metadata.uid) : database);

/** A pod keeps the password that the Secret had when it was created. */
async function members(client = cluster.client) {
  const [given, pods] = [
    await stored(client),
    (await list(PODS, client)).filter(({ metadata }) => metadata.name.startsWith('db-')),
  ];
  for (const { metadata } of pods)
    if (!servers.has(metadata.uid)) servers.set(metadata.uid, { given, accepted: [given] });
  return pods;
}

async function answer(client, name: string, command: string[], input: string[]): Promise<string> {
  if (name === database.down) throw new Error('connection refused');
  const pod = (await members(client)).find(({ metadata }) => metadata.name === name);
  const given = database.readsFile ? await stored(client) : servers.get(pod.metadata.uid).given;
  const [account, leads, { image }] = [accountOn(pod), name === 'db-0', database];
  if (command.includes('status')) {
    if (!account.accepted.includes(input[1] ?? given)) throw new Error('access denied');
    const isSynced = leads || !database.isReconnecting;
    return JSON.stringify({
      ...{ role: leads ? 'leader' : 'follower', term: 1, received: 9, applied: 9 },
      identity: image === 'redis' ? { id: isSynced ? 'shared' : 'own', of: 'stream' } : null,
      link: image === 'redis' ? { receiving: isSynced, applying: isSynced } : null,
    });
  }
  if (image === 'app' || command.join().includes("'absent'")) return `${database.extra ?? ''}${END_OF_OUTPUT}`;
  const [old, next] = input;
  const outcome = (password: string) =>
    account.accepted.includes(password) && database.extra !== 'expired' ? 'accepted' : 'rejected';
  const is = (verb: string) => command.includes(verb) && verb !== database.ignores;
  if (image === 'mysql' && is('inspect') && ![old, next].map(outcome).includes('accepted'))
    throw new Error('access denied');
  if (is('add') && next.includes('weak')) throw new Error(`${next} is too short`);
  if (is('add')) account.accepted = image === 'postgres' ? [next] : [next, account.accepted[0]];
  if (is('revoke')) account.accepted.length = 1;
  if (is('follow')) database.upstream = next;
  const lines = [
    is('values') && given,
    is('outdated') && given !== next && command.at(-1),
    is('inspect') && [
      `login ${outcome(old)} ${outcome(next)}`,
      (leads || image === 'redis') && 'writable',
      !leads && image !== 'postgres' && 'follows',
      database.extra,
    ],
  ];
  return `${lines.flat().filter(Boolean).join('\n')}${END_OF_OUTPUT}`;
}

const withDatabase = (context) =>
  intercepted(async (call, verb, args) => {
    if (args[0].resource !== 'secrets')
      expect(JSON.stringify(verb === 'exec' ? args[0] : args)).not.toMatch(/(old|new)-secret/);
    else if (isWrite(verb, args)) await members(context.client);
    if (verb !== 'exec') return call();
    const [{ pod, command }, { input, output }] = args;
    output.write(await answer(context.client, pod, command, input?.read().toString().split('\n') ?? []));
  })(context);

const run = (options = {}, operation = rotate, change = (context) => context) =>
  cluster.operate((context) =>
    operation({ namespace, name: 'db', timeoutMs: 60_000, ...options }, change(withDatabase(context))),
  );

/** The rotation, killed after this many scripts that change the database. */
const killedInDatabase = (count: number, operation) => (request, context) =>
  new Promise((resolve, reject) => {
    let made = 0;
    const dying = intercepted(async (call, verb, [{ command }]) => {
      if (made < count) {
        if (verb !== 'exec' || !CHANGES.some((each) => command.includes(each)) || ++made < count) return call();
        await call().then(() => resolve(true));
      }
      return new Promise(() => {});
    });
    operation(request, dying(context)).then(() => resolve(false), reject);
  });

function workload(
  name: string,
  image: string,
  { kind = 'StatefulSet', replicas = 1, labels = {}, volumeClaimTemplates, ...container } = {},
) {
  const volumes = container.volumeMounts ? [{ name: 'secret', secret: { secretName: 'db' } }] : [];
  const containers = [{ name: 'main', image, env: [fromKey(VARIABLES[image] ?? 'PASSWORD')], ...container }];
  const template = { metadata: { labels: { name } }, spec: { containers, volumes } };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, labels },
    spec: {
      replicas,
      ...(kind === 'StatefulSet' && { serviceName: name, volumeClaimTemplates }),
      selector: { matchLabels: { name } },
      template,
    },
  };
}

async function install({ image = 'postgres', secret = {}, others = [], state = {}, ...settings } = {}) {
  await cluster.client.delete(NAMESPACES, namespace ?? 'none').catch(() => {});
  namespace = `shop-${serial++}`;
  database = { image, accepted: [OLD], upstream: OLD, readsFile: false, ...state };
  servers = new Map();
  await cluster.client.create(NAMESPACES, { metadata: { name: namespace } });
  await cluster.client.create(here(SECRETS), {
    stringData: { password: OLD, other: 'x' },
    ...secret,
    metadata: { name: 'db', ...secret.metadata },
  });
  for (const each of [workload('db', image, { replicas: 2, ...settings }), ...others]) {
    const target = here(each.kind === 'Deployment' ? DEPLOYMENTS : STATEFUL_SETS);
    await cluster.client.create(target, each);
    await cluster.waitFor(target, each.metadata.name, ({ spec, status }) => status.readyReplicas === spec.replicas);
  }
}

async function expectRotated() {
  const password = await stored();
  expect(password).not.toBe(OLD);
  expect((await members()).map((pod) => accountOn(pod).accepted)).toEqual([[password], [password]]);
  if (database.image !== 'postgres') expect(database.upstream).toBe(password);
  expect([await names(SECRETS), await names(CONFIG_MAPS)]).toEqual([['db'], ['kube-root-ca.crt']]);
}

const component = (name: string) => ({
  'app.kubernetes.io/name': 'db',
  'app.kubernetes.io/instance': 'db',
  'app.kubernetes.io/component': name,
});
const mounted = (mount = {}) => ({
  env: [{ name: 'POSTGRES_PASSWORD_FILE', value: '/secrets/password' }],
  volumeMounts: [{ name: 'secret', mountPath: '/secrets/', ...mount }],
});
const TWO_SETS = {
  replicas: 1,
  labels: component('primary'),
  others: [workload('db-read', 'postgres', { labels: component('read') })],
};

beforeEach(async () => {
  cluster = await startCluster({ nodes: 2 });
});
afterEach(() => cluster.stop());

it.each(
  Object.keys(VARIABLES),
)('runs one script at a time in a slow member, whenever another fails: %s', async (image) => {
  for (let [failsFrom, hasFailed] = [1, true]; hasFailed; failsFrom++) {
    await install({ image });
    let [asked, running, most] = [0, 0, 0];
    const uneven = (context) =>
      intercepted(async (call, verb, [{ pod, command }]) => {
        if (verb !== 'exec' || !command.includes('inspect')) return call();
        if (pod === 'db-1') return ++asked < failsFrom ? call() : Promise.reject(new Error('container not found'));
        most = Math.max(most, ++running);
        await sleep(context.clock, 10_000);
        running--;
        return call();
      })(context);
    hasFailed = await run({}, rotate, uneven).then(
      () => false,
      () => asked >= failsFrom,
    );
    expect(most, `db-1 fails from its script ${failsFrom}`).toBe(1);
  }
});

describe('killed after any write or script, a Secret has a working password and a second run finishes', () => {
  it.each([
    ['PostgreSQL in two StatefulSets', TWO_SETS],
    ['MySQL', { image: 'mysql' }],
    ['Redis', { image: 'redis' }],
  ])('%s', { timeout: 600_000 }, async (_, settings) => {
    for (const kill of [killed, killedInDatabase])
      for (let count = 1; ; count++) {
        await install(settings);
        if (!(await run({}, kill(count, rotate)))) {
          expect(count).toBeGreaterThan(1);
          break;
        }
        // Only PostgreSQL has a moment at which the user's own Secret is behind.
        const known =
          database.image === 'postgres'
            ? (await list(SECRETS)).flatMap(({ data }) => Object.values(data).map(decode))
            : [await stored()];
        for (const pod of await members())
          expect(known.some((each) => accountOn(pod).accepted.includes(each))).toBe(true);
        const hasEnded = (await names(CONFIG_MAPS)).length === 1;
        if (!hasEnded) await run();
        await expectRotated();
        expect(servers.size, 'each member restarts once').toBe(4);
      }
  });
});

describe('rotate', () => {
  const readOnly = intercepted((call, verb, args) =>
    isWrite(verb, args) || CHANGES.some((each) => args[0].command?.includes(each))
      ? Promise.reject(new Error('it wrote'))
      : call(),
  );

  it.each([
    ['a variable', {}, ['db-1', 'db-0']],
    [
      'envFrom',
      {
        env: [{ name: 'POSTGRES_PASSWORD', value: '$(DB_password)' }],
        envFrom: [{ prefix: 'DB_', secretRef: { name: 'db' } }],
      },
      ['db-1', 'db-0'],
    ],
    ['a file', { ...mounted(), state: { readsFile: true } }, []],
    ['a subPath', mounted({ mountPath: '/secrets/password', subPath: 'password' }), ['db-1', 'db-0']],
    ['an argument', { image: 'redis', env: [fromKey('AUTH')], args: ['--requirepass', '$(AUTH)'] }, ['db-1', 'db-0']],
    ['two StatefulSets', TWO_SETS, ['db-read-0', 'db-0']],
  ])('follows a password in %s', async (_, settings, restarted) => {
    await install(settings);
    const result = await run({ password: NEW });
    expect([result.restarts.map(({ member }) => member), await stored()]).toEqual([restarted, NEW]);
    expect(JSON.stringify(result)).not.toMatch(/(old|new)-secret/);
    await expectRotated();
    expect((await run({ password: NEW }, rotate, readOnly)).steps).toEqual([]);
  });

  const withApp = (key: string) => ({
    image: 'mysql',
    env: [fromKey(VARIABLES.mysql), { name: 'MYSQL_USER', value: 'app' }, fromKey('MYSQL_PASSWORD', key)],
  });
  it.each([
    ['does not come from a Secret', { env: [{ name: 'POSTGRES_PASSWORD', value: 'literal' }] }],
    ['none of the password variables(?!.*scale)', { env: [] }],
    ['has no profile', { image: 'app' }],
    ['perdure.dev/data-profile=postgresql', { image: 'app', state: { extra: '1 (postgres) S 0 0' } }],
    ['is immutable', { secret: { immutable: true } }],
    ['another controller', { secret: { metadata: { labels: { 'reconcile.external-secrets.io/managed': 'true' } } } }],
    ['sts/cache is another database', { others: [workload('cache', 'redis')] }],
    ['also the password of app', withApp('password')],
    ['choose among root and app', withApp('other'), { user: 'nobody' }],
    ['a second copy', { image: 'redis', env: [fromKey('REDIS_PASSWORD'), fromKey('REDIS_MASTER_PASSWORD', 'other')] }],
    ['replication also uses', { env: [fromKey('POSTGRES_PASSWORD'), fromKey('POSTGRES_REPLICATION_PASSWORD')] }],
    ['variables.*scale to 0', { image: 'redis', env: [] }],
    ['a Sentinel whose ID starts with 0a1b2c3d', { image: 'redis', state: { extra: 'monitor 0a1b2c3d' } }],
    ['livenessProbe', { livenessProbe: { exec: { command: ['sh', '-c', 'PGPASSWORD=$POSTGRES_PASSWORD psql -l'] } } }],
    [
      'readinessProbe',
      { readinessProbe: { exec: { command: ['sh', '-c', 'PGPASSWORD=$POSTGRESQL_PASSWORD psql -l'] } } },
    ],
    ['not healthy', { state: { down: 'db-1' } }],
    ['a replica outside', { image: 'mysql', state: { extra: 'replica' } }],
    ['an ACL file', { image: 'redis', state: { extra: 'obstacle an ACL file' } }],
    ['at most 32 bytes', { image: 'mysql' }, { password: 'ü'.repeat(17) }],
    ['one line', {}, { password: 'a\nb' }],
    ['one line', {}, { password: '' }],
    ['cannot keep the old password', {}, { keepOld: true }],
  ])('refuses with "%s"', async (message, settings, options = {}) => {
    await install(settings);
    await expect(run(options, rotate, readOnly)).rejects.toThrow(new RegExp(`^nothing was changed: .*${message}`));
  });

  it.each([
    ['the administrator', true, { image: 'mysql' }],
    ['an accepted risk', false, { image: 'mysql' }, { accept: ['absent-members'] }],
    ["an application's account", false, withApp('other'), { user: 'app' }],
    [
      'another account for replication',
      false,
      { env: [fromKey('POSTGRES_PASSWORD'), fromKey('POSTGRES_REPLICATION_PASSWORD', 'other')] },
    ],
    ['Redis, which stores no password', false, { image: 'redis' }],
  ])('with %s, refuses because of a replica that was scaled away: %s', async (_, refuses, settings, options = {}) => {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await install({
      ...settings,
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }],
      secret: { stringData: { password: OLD, other: options.user ? OLD : 'x' } },
    });
    await cluster.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 1 } });
    await cluster.advance(60_000);
    const planning = run({ ...options, dryRun: true });
    if (refuses) await expect(planning).rejects.toThrow(/data-db-1.*--accept absent-members/);
    else expect((await planning).steps).not.toEqual([]);
  });

  it("rotates the next account if the image ignored the administrator's variable", async () => {
    const env = [
      fromKey('POSTGRES_POSTGRES_PASSWORD', 'other'),
      { name: 'POSTGRES_USER', value: 'app' },
      fromKey('POSTGRES_PASSWORD'),
    ];
    await install({ env, state: { extra: 'absent' } });
    await run();
    await expectRotated();
  });

  it("is refused for the copies of the password in an application's own Secret", async () => {
    await install();
    const stringData = { DB_URL: `postgres://postgres:${OLD}@db`, DB_PASS: OLD, DB_NAME: OLD, MAIL_PASS: 'x' };
    await cluster.client.create(here(SECRETS), { metadata: { name: 'web' }, stringData });
    const web = workload('web', 'web', { kind: 'Deployment', env: [], envFrom: [{ secretRef: { name: 'web' } }] });
    await cluster.client.create(here(DEPLOYMENTS), web);
    const { message } = await run({}, rotate, readOnly).catch((error) => error);
    expect(message.match(/(DB|MAIL)_\w+/g).sort()).toEqual(['DB_PASS', 'DB_URL']);
    await run({ password: NEW, accept: ['locked-accounts'] });
    await cluster.client.delete(here(SECRETS), 'web');
    await expectRotated();
  });

  it.for(['Deployment', 'StatefulSet'])('restarts a %s that reads the password', async (kind) => {
    await install({ others: [workload('web', 'web', { kind })] });
    const clients = async () => (await list(PODS)).filter(({ metadata }) => metadata.name.startsWith('web'));
    const before = (await clients()).map(({ metadata }) => metadata.uid);
    await expect(run({ restartClients: false }, rotate, readOnly)).rejects.toThrow('--accept locked-accounts');
    expect((await run({ password: NEW })).warnings.join()).not.toContain('web');
    expect(before).not.toEqual([]);
    expect((await clients()).filter(({ metadata }) => before.includes(metadata.uid))).toEqual([]);
  });

  it('is refused while a pod that it cannot restart reads the password', async () => {
    await install();
    const { spec } = workload('tool', 'tool').spec.template;
    await cluster.client.create(here(PODS), { metadata: { name: 'tool' }, spec });
    await expect(run({}, rotate, readOnly)).rejects.toThrow(/pod\/tool.*--accept locked-accounts/);
  });

  it('is refused under GitOps, names Helm in the plan, and restarts Deployments while both passwords work', async () => {
    const annotations = { 'meta.helm.sh/release-name': 'shop', 'argocd.argoproj.io/tracking-id': 'x' };
    await install({
      image: 'mysql',
      secret: { metadata: { annotations } },
      others: [workload('web', 'web', { kind: 'Deployment' })],
    });
    await expect(run({}, rotate, readOnly)).rejects.toThrow(/GitOps.*--accept locked-accounts/);
    const accept = ['locked-accounts'];
    expect((await run({ dryRun: true, accept }, rotate, readOnly)).risks.join()).toContain('Helm release shop');
    await run({ password: NEW, keepOld: true, restartClients: true, accept });
    expect([database.accepted, await stored()]).toEqual([[NEW, OLD], NEW]);
    await expect(run({ password: 'third' })).rejects.toThrow('an earlier rotation is unfinished');
    const findings = async () => JSON.stringify(await cluster.explain('sts/db', namespace));
    expect(await findings()).toMatch(/OperationUnfinished.*perdure rotate sts\/db/);
    await run({ restartClients: true });
    await expectRotated();
    expect(await findings()).not.toContain('OperationUnfinished');
    expect((await cluster.client.get(here(DEPLOYMENTS), 'web')).metadata.generation).toBe(2);
  });

  it('does not claim to keep an old password that a restart has dropped', async () => {
    await install({ image: 'redis' });
    await run({ password: NEW, keepOld: true });
    expect((await run({ keepOld: true })).steps).toEqual([]);
    await cluster.client.delete(here(PODS), 'db-1');
    await cluster.advance(30_000);
    await expect(run({ keepOld: true })).rejects.toThrow(/db-1 .*To finish the rotation/);
  });

  it("rewrites the account's URLs in the Secret, restarts their users, and names other copies", async () => {
    const stringData = {
      password: OLD,
      uri: `postgresql://postgres:${OLD}@db/x`,
      foreign: `postgresql://app:${OLD}@db/x`,
    };
    await install({ secret: { stringData }, others: [workload('web', 'web', { env: [fromKey('URL', 'uri')] })] });
    const { steps, warnings } = await run({ password: NEW, accept: ['locked-accounts'] });
    expect(steps.map(({ description }) => description)).toContain('restart sts/web');
    expect(warnings.join()).toContain('in foreign of Secret/db.');
    const { uri, foreign } = (await cluster.client.get(here(SECRETS), 'db')).data;
    expect([decodeURIComponent(new URL(decode(uri)).password), decode(foreign)]).toEqual([NEW, stringData.foreign]);
  });

  it('leaves the URLs of other servers with the same login', async () => {
    const url = (host: string, password = OLD) => `postgresql://postgres:${password}@${host}/x`;
    const others = ['queue-0.queue:5432', 'db.elsewhere.svc', 'db.example.com', 'localhost'].map((host) => url(host));
    await install();
    const own = ['db-1.db:5432', `other,db.${namespace}.svc.cluster.local`];
    const urls = (password: string) => [...own.map((host) => url(host, password)), ...others].join(' ');
    await cluster.client.patch(here(SECRETS), 'db', 'merge', { stringData: { urls: urls(OLD) } });
    await run({ password: 'plain' });
    expect(decode((await cluster.client.get(here(SECRETS), 'db')).data.urls)).toBe(urls('plain'));
  });

  it('keeps the old password valid if the Secret is reverted, and finishes later', async () => {
    await install({ image: 'mysql' });
    await run({ password: NEW, keepOld: true });
    const reverting = (context) =>
      intercepted(async (call, verb, args) => {
        if (verb === 'createSub' && args[1] === 'db-0' && isWrite(verb, args))
          await context.client.patch(here(SECRETS), 'db', 'merge', { stringData: { password: OLD } });
        return call();
      })(context);
    await expect(run({}, rotate, reverting)).rejects.toThrow('another client has changed');
    expect(database.accepted).toEqual([NEW, OLD]);
    await setSecret('third');
    await expect(run()).rejects.toThrow('was changed during a rotation');
    await setSecret(OLD);
    await run();
    await expectRotated();
  });

  it("gives the Secret the leader's password while a follower is down", async () => {
    await install();
    await run({ password: NEW }, killedInDatabase(1, rotate));
    database.down = 'db-1';
    await expect(run()).rejects.toThrow('db-1');
    expect(await stored()).toBe(NEW);
  });

  it('leaves the Secret alone if the database rejects the password, and does not quote it', async () => {
    await install();
    await expect(run({ password: 'weak' })).rejects.toThrow('db-0: *** is too short');
    expect(await stored()).toBe(OLD);
    await run({ password: NEW });
    await expectRotated();
  });

  it.each([false, true])('names an expired role, and works once it is valid (unfinished: %s)', async (isUnfinished) => {
    await install();
    if (isUnfinished) await run({ password: NEW }, killedInDatabase(1, rotate));
    const { accepted } = database;
    database.extra = 'expired';
    await expect(run()).rejects.toThrow(/^nothing was changed.*has expired.*ALTER ROLE "postgres" VALID UNTIL/);
    expect([database.accepted, await stored()]).toEqual([accepted, OLD]);
    database.extra = undefined;
    await run();
    await expectRotated();
  });

  it.each([
    ['db-0 does not accept the new password', { state: { ignores: 'add' } }],
    ['accepts both passwords', { image: 'mysql', state: { ignores: 'revoke' } }],
    ['/secrets/password in db-0 does not have the new password', mounted()],
  ])('fails and keeps both passwords with "%s"', async (message, settings) => {
    await install(settings);
    await expect(run()).rejects.toThrow(message);
    expect(await names(SECRETS)).toEqual(['db', 'perdure-rotate-db']);
  });

  it('takes only a login on a route that checks passwords as evidence', () => {
    const accepts = (...routes: string[]) => parseReport(routes.map((each) => `login ${each}`).join('\n')).accepts;
    expect(accepts()).toBe('unknown');
    expect(accepts('unknown accepted', 'rejected accepted')).toBe('unknown');
    expect(accepts('accepted rejected', 'rejected accepted')).toBe('mixed');
    expect(accepts('unknown unknown', 'rejected accepted')).toBe('new');
  });
});

it('restarts no member whose settings cannot be read', async () => {
  await install();
  const unreadable = intercepted((call, verb, args) =>
    verb === 'exec' && args[0].command.join().includes('pg_file_settings')
      ? Promise.reject(new Error('denied'))
      : call(),
  );
  await expect(run({}, rotate, unreadable)).rejects.toThrow(/nothing was changed.*keeps its settings/);
});

it('restarts no leader that holds a deleted data file open', async () => {
  await install();
  const damaged = intercepted((call, verb, args) => {
    if (verb === 'exec' && args[0].command.join().includes('(deleted)'))
      args[1].output.write('deleted 8192 1 base/5/7\n');
    return call();
  });
  await expect(run({}, rotate, damaged)).rejects.toThrow(/base\/5\/7.*--accept side-effects/);
});

it('refuses if a member cannot run a check, or its exec fails', async () => {
  await install();
  const onCheck = (act) =>
    intercepted(async (call, verb, args) => {
      if (verb === 'exec' && args[0].command.join().includes('(deleted)')) await act(args[1].output);
      return call();
    });
  const broken = onCheck(() => Promise.reject(new Error('connection reset')));
  await expect(run({}, rotate, broken)).rejects.toThrow(/loads the same data again: .*connection reset/);
  const limited = onCheck((output) => output.write('unknown links the image has no usable find\n'));
  for (const dryRun of [true, false])
    await expect(run({ dryRun }, rotate, limited)).rejects.toThrow(/no usable find.*--accept side-effects/);
});

describe.each(['postgres', 'mysql', 'redis'])('a rotation of %s', (image) => {
  async function expectOnly(password: string) {
    expect([await stored(), await names(SECRETS)]).toEqual([password, ['db']]);
    const pods = await members();
    expect(pods.map((pod) => [servers.get(pod.metadata.uid).given, ...accountOn(pod).accepted])).toEqual(
      Array(2).fill([password, password]),
    );
  }
  /** As `helm upgrade` does with the password in its values. */
  async function overwritten(...restarted: string[]) {
    await install({ image });
    await run({ password: NEW });
    await members();
    await setSecret(OLD);
    for (const name of restarted) await cluster.client.delete(here(PODS), name);
    await cluster.advance(60_000);
    await members();
  }

  it('is reversed by the old password, wherever it was killed', async () => {
    for (let count = 1; ; count += 3) {
      await install({ image });
      if (!(await run({ password: NEW }, killed(count, rotate)))) break;
      await run({ password: OLD });
      await expectOnly(OLD);
    }
  });

  it.each([
    ['the password in the Secret', OLD, ['db-1']],
    ["the database's password", NEW, ['db-1']],
    ['a third password', 'third', []],
  ])('to %s repairs an overwritten Secret', async (_, password, restarted) => {
    await overwritten(...restarted);
    await run({ password });
    await expectOnly(password);
  });

  it.each([
    ['is finished', 'earlier', 'earlier', undefined],
    ['is reversed', 'earlier', 'earlier', OLD],
    ['is cancelled', 'earlier', 'earlier', 'earlier'],
    ['is finished', OLD, OLD, undefined],
    ...(image === 'redis'
      ? []
      : [
          ['is finished', OLD, NEW, undefined],
          ['is cancelled', 'earlier', NEW, 'earlier'],
        ]),
    ...(image === 'postgres' ? [['is finished', 'earlier', NEW, undefined]] : []),
  ])('%s after a restore left %s in the database and %s in the Secret', async (_, restored, inSecret, password) => {
    await install({ image });
    const failing = intercepted((call, verb, args) =>
      args[2] === 'eviction' && isWrite(verb, args) ? Promise.reject(new Error('planted')) : call(),
    );
    await expect(run({ password: NEW }, rotate, failing)).rejects.toThrow('planted');
    Object.assign(database, { accepted: [restored], upstream: restored });
    await setSecret(inSecret);
    for (const name of ['db-0', 'db-1']) await cluster.client.delete(here(PODS), name);
    await cluster.advance(60_000);
    await run({ password });
    await expectOnly(password ?? NEW);
  });

  it.runIf(image === 'postgres')('replaces a password that no one knows any more', async () => {
    await overwritten('db-0', 'db-1');
    await run();
    await expectRotated();
  });
});

describe('a resumed rotation with a disconnected Redis replica', () => {
  /** The replica has synced 15 s after the first query. */
  const reconnecting = (context) =>
    intercepted((call, verb) => {
      if (verb === 'exec') context.clock.setTimer(15_000, () => Object.assign(database, { isReconnecting: false }));
      return call();
    })(context);

  it.each([
    ['before any member has the password', killed(3, rotate)],
    ['after the master has the password', killedInDatabase(1, rotate)],
  ])('waits for it %s', async (_, interrupted) => {
    await install({ image: 'redis' });
    await run({}, interrupted);
    expect(await names(SECRETS)).toHaveLength(2);
    database.isReconnecting = true;
    await run({}, rotate, reconnecting);
    await expectRotated();
  });

  it('is refused if it does not reconnect', async () => {
    await install({ image: 'redis' });
    await run({}, killed(3, rotate));
    database.isReconnecting = true;
    await expect(run()).rejects.toThrow(/nothing was changed.*holds different data/);
  });
});
