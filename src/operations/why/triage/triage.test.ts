import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../base/clock.ts';
import { forbidden } from '../../../schema/status.ts';
import { contextOf } from '../../base/context.ts';
import type { Observed } from '../../base/observed.ts';
import { ago, changed, container, healthy, NOW, pod, service, set, silent } from '../../base/testing/objects.ts';
import { reporting } from '../../base/testing/reports.ts';
import { explainWithChecks } from '../../check/findings.ts';
import { END_OF_OUTPUT } from '../../members/transport.ts';
import { PLAIN, printChain } from '../print.ts';
import { at } from '../testing/cases.ts';
import { withTriage } from './gather.ts';

const LEADER = { role: 'leader' } as const;
const PASSWORD = 'first-password';
const REJECTED =
  'psql: error: connection to server at "10.0.0.9", port 5432 failed: FATAL:  password authentication failed';
const fromSecret = (name: string, secret: string) => ({
  name,
  valueFrom: { secretKeyRef: { name: secret, key: 'password' } },
});
const CLIENTS = service({ metadata: { name: 'db' }, spec: { clusterIP: '10.0.0.9', ports: [{ port: 5432 }] } });
const APP = pod(9, {
  metadata: { name: 'app', labels: { app: 'app' }, ownerReferences: [] },
  spec: {
    containers: [
      {
        name: 'app',
        env: [
          { name: 'DB_HOST', value: 'db.shop' },
          { name: 'DB_USER', value: 'app' },
          fromSecret('DB_PASSWORD', 'app'),
        ],
      },
    ],
  },
});
const denyAll = (policyTypes: readonly string[]) => ({
  metadata: { name: 'deny', namespace: 'shop', creationTimestamp: ago(60) },
  spec: { podSelector: {}, policyTypes },
});

interface Scene {
  readonly objects?: Partial<Observed>;
  readonly members?: readonly object[];
  readonly profile?: string;
  /** The lines of web-0's log, each with its age in seconds. */
  readonly log?: readonly (readonly [number, string])[];
  /** The results of member.sh, by the start of the probe. */
  readonly probes?: Readonly<Record<string, string>>;
  readonly login?: (user: string) => string | null;
  readonly restrictions?: string;
  readonly logsEverywhere?: boolean;
  readonly isForbidden?: boolean;
}

/** Runs `why` against members whose answers are scripted. */
async function why({ objects = {}, members = [LEADER, {}, {}], profile = 'postgresql', log = [], ...scene }: Scene) {
  const logins: string[] = [];
  const commands: string[] = [];
  const refuse = (resource: string) => Promise.reject(forbidden({ resource, group: '' }, '', 'no'));
  async function answer(command: readonly string[], input: string): Promise<string> {
    if (command.join().includes('pg_hba_file_rules')) return scene.restrictions ?? '';
    if (input === '')
      return command
        .filter((word) => /^(name|port|volume):/.test(word))
        .map(
          (probe) =>
            `${probe} ${Object.entries(scene.probes ?? {}).find(([start]) => probe.startsWith(start))?.[1] ?? 'passed'}\n`,
        )
        .join('');
    const [user = '', password] = input.split('\n');
    if (password !== '') logins.push(`${user}:${password}`);
    const error = password === '' ? 'fe_sendauth: no password supplied' : scene.login?.(user);
    if (error?.startsWith('read-only')) return `status 0\n${error}\n`;
    return error ? `status 2\n${error}\n` : 'status 0\n';
  }
  const client = {
    list: async ({ resource }) => (scene.isForbidden ? refuse(resource) : { items: [] }),
    async get({ resource }, name: string) {
      if (scene.isForbidden) return refuse(resource);
      const managedFields = [{ manager: 'helm', time: ago(120), fieldsV1: { 'f:data': {} } }];
      const data = { password: Buffer.from(name === 'app' ? 'app-password' : PASSWORD).toString('base64') };
      return { metadata: { name, creationTimestamp: ago(900_000), managedFields }, data };
    },
    logs: async ({ pod: name }) =>
      scene.isForbidden
        ? refuse('pods/log')
        : (name === 'web-0' || scene.logsEverywhere ? log : []).map(([age, line]) => `${ago(age)} ${line}\n`).join(''),
    async exec({ command }, { input, output }) {
      if (scene.isForbidden) return refuse('pods/exec');
      commands.push(command.join(' '));
      output.write((await answer(command, String((await input?.toArray()) ?? ''))) + END_OF_OUTPUT);
    },
  };
  const env = [{ name: 'PGDATA', value: '/data/db' }, fromSecret('POSTGRES_PASSWORD', 'db')];
  const statefulSets = [set({ spec: { template: { spec: { containers: [container({ env })] } } } })];
  const reports = reporting(false, ...members).reports.map((each) => ({ ...each, profile }));
  const base = changed(healthy(), { statefulSets, services: [CLIENTS] });
  const observed = { ...changed(base, objects), referenced: [], reports };
  const clock = { now: () => NOW, setTimer: (ms, run) => systemClock.setTimer(ms > 2000 ? 600_000 : 0, run) };
  const examined = await withTriage(observed, observed.statefulSets, contextOf({ client, clock } as never));
  const chain = explainWithChecks(at('sts/web'), examined, NOW);
  return {
    ...chain,
    logins,
    commands,
    first: chain.findings[0],
    text: printChain(chain, { width: 200, paint: PLAIN, now: NOW }),
  };
}

function withUrl(value: string, scene: Scene = {}) {
  const containers = [{ name: 'app', env: [{ name: 'URL', value }] }];
  return why({ ...scene, objects: { ...scene.objects, pods: [{ ...APP, spec: { ...APP.spec, containers } }] } });
}

const repeated = (line: string, ages = [30, 20, 10]) => ages.map((age) => [age, line] as const);
const logged = (level: string, message: string) => `2026-01-15 11:59:00.000 UTC [7] ${level}:  ${message}`;

describe('as a client', () => {
  it('says that nothing blocks it only after a login', async () => {
    expect(await why({})).toMatchObject({ headline: 'nothing blocks it, 3 of 3 pods ready', changes: [] });
  });

  it('names the Secret whose password is rejected, and its change', async () => {
    const { first, text, logins, commands } = await why({ login: () => `${REJECTED} with ${PASSWORD}` });
    expect(first).toMatchObject({ severity: 'blocks', reason: 'LoginFails', params: { secret: 'db' } });
    expect(text).toContain('2m ago: Secret db was changed by helm');
    expect(logins).toEqual([`postgres:${PASSWORD}`]);
    expect(text + commands.join()).not.toContain(PASSWORD);
  });

  it("uses an application's own Secret, and only warns of an account that it does not need", async () => {
    const failing = (user: string) =>
      why({ objects: { pods: [APP] }, login: (each) => (each === user ? REJECTED : null) });
    expect((await failing('app')).first).toMatchObject({ severity: 'blocks', params: { secret: 'app' } });
    expect((await failing('postgres')).first).toMatchObject({ severity: 'warning', params: { secret: 'db' } });
  });

  it.each([
    ['the account can be locked', { restrictions: 'lockable *\n' }],
    ['failed logins delay later ones', { restrictions: 'delayed *\n' }],
    ['the server cannot say whether it can', { members: [{ role: null, silent: 'no response' }] }],
    ['nothing may be read or run', { isForbidden: true }],
  ])('sends no password if %s', async (_, scene) => {
    const { logins, findings, probes } = await why({ ...scene, login: () => REJECTED });
    expect(logins).toEqual([]);
    expect(findings.map(({ cause }) => cause)).not.toContain('probe-fails');
    expect(probes).toContainEqual(expect.objectContaining({ step: 'login', outcome: 'not-tried' }));
  });

  it("takes the rejection of Perdure's query as the result, without another failed login", async () => {
    const { logins, first } = await why({ members: [{ role: null, silent: REJECTED }] });
    expect([logins, first?.reason]).toEqual([[], 'LoginFails']);
  });

  it("does not blame the database for the probe's own error", async () => {
    expect((await why({ login: () => 'timeout: psql: not found' })).headline).toMatch(/not tried as a client$/);
  });

  it("reports a client's read-only session, which blocks once the server keeps refusing writes", async () => {
    const login = () => 'read-only: the server is a standby';
    const log = repeated(logged('ERROR', 'cannot execute INSERT in a read-only transaction'));
    const found = async (scene: Scene) =>
      (await why({ login, ...scene })).findings.find(({ reason }) => reason === 'SessionReadOnly')?.severity;
    const objects = { pods: [APP] };
    expect([await found({}), await found({ objects }), await found({ objects, log })]).toEqual([
      undefined,
      'risk',
      'blocks',
    ]);
  });

  it("takes the rejection of its own address for a failure only if a client's is rejected too", async () => {
    const rejection = (host: string) => `pg_hba.conf rejects connection for host "${host}", user "app"`;
    const objects = { pods: [APP, pod(0, { status: { podIP: '10.1.0.7' } })] };
    const stateAfter = async (host: string) => {
      const errors = ['sh: psql: not found', `FATAL:  ${rejection('10.1.0.7')}`];
      const login = () => errors.shift() ?? null;
      return (await why({ objects, login, log: repeated(logged('FATAL', rejection(host))) })).state;
    };
    expect([await stateAfter('10.1.0.7'), await stateAfter('10.1.0.99')]).toEqual(['fine', 'blocked']);
  });

  it('blames neither the Secret nor other errors for a password that has expired', async () => {
    const log = repeated(logged('ERROR', 'odd'));
    const { first } = await why({ restrictions: 'expired postgres\n', login: () => REJECTED, log });
    expect(first).toMatchObject({ says: expect.stringMatching(/has expired\)$/), ways: [], because: [] });
  });

  it("uses a client's own port and TLS mode, and says if it knows no account", async () => {
    const wrongPort = await withUrl('postgres://app:app-password@db:5433/shop');
    expect(wrongPort.first).toMatchObject({ severity: 'warning', params: { target: 'Service db port 5433' } });
    expect(wrongPort.logins).toEqual([`postgres:${PASSWORD}`]);
    const { commands, state } = await withUrl('postgres://app:app-password@db:5432/shop?sslmode=verify-full');
    expect([state, commands.filter((each) => each.endsWith('5432 require')).length]).toEqual(['fine', 1]);
    const { text, headline } = await withUrl('postgres://app@db/shop');
    expect(text).toMatch(/not tried .* for pod app: its variables give no/);
    expect(headline).toMatch(/^no blocker found/);
  });

  it.each([
    ['postgresql://app:a,b@c@web-0.db:5432,web-1.db:5432/shop?target_session_attrs=read-write', 'blocks'],
    ['postgres://app:a,b@c@web-0.db/shop,postgres://app:a,b@c@web-1.db/shop', 'blocks'],
    ['postgres://app:a,b@c@db.example.com,db/shop', 'warning'],
  ])('tries the account of a client with several hosts once: %s', async (url, severity) => {
    const { first, logins } = await withUrl(url, { login: (user) => (user === 'app' ? REJECTED : null) });
    expect(first).toMatchObject({ severity, reason: 'LoginFails' });
    expect(logins).toEqual(['app:a,b@c', `postgres:${PASSWORD}`]);
  });

  it('lets a client with several hosts meet a standby', async () => {
    const login = () => 'read-only: the server is a standby';
    const { findings } = await withUrl('postgres://app:app-password@web-0.db,web-1.db/shop', { login });
    expect(findings.map(({ reason }) => reason)).not.toContain('SessionReadOnly');
  });

  it('reports a read-only session on the leader to a client with several hosts', async () => {
    const login = () => 'read-only: default_transaction_read_only is on';
    const services = [{ ...CLIENTS, spec: { ...CLIENTS.spec, clusterIP: 'None' } }];
    const containers = [{ name: 'app', env: [{ name: 'URL', value: 'postgres://app:pw@web-0.db,web-1.db/shop' }] }];
    const pods = [{ ...APP, spec: { ...APP.spec, containers } }, pod(0, { status: { podIP: '10.1.0.7' } })];
    const { findings } = await why({ login, objects: { services, pods } });
    expect(findings.map(({ reason }) => reason)).toContain('SessionReadOnly');
  });

  it('puts a denied client without a fallback before one that has one', async () => {
    const env = ['db,db.example.com', 'db'].map((hosts, n) => ({
      name: `URL${n}`,
      value: `postgres://app:pw@${hosts}/shop`,
    }));
    const pods = [{ ...APP, spec: { ...APP.spec, containers: [{ name: 'app', env }] } }];
    const { first } = await why({ objects: { pods, networkPolicies: [denyAll(['Ingress'])] } });
    expect(first).toMatchObject({ severity: 'blocks', reason: 'ConnectFails' });
  });

  it.each([
    ['web-0.db,web-1.db', 'blocks'],
    ['db,db.example.com', 'warning'],
  ])('judges a NetworkPolicy that denies a client of %s', async (hosts, severity) => {
    const objects = { networkPolicies: [denyAll(['Ingress'])] };
    const { first } = await withUrl(`postgres://app:app-password@${hosts}/shop`, { objects });
    expect(first).toMatchObject({ severity, reason: 'ConnectFails' });
  });

  it('puts a leader with other data before the logins that fail because of it', async () => {
    const members = [LEADER, {}].map((each, n) => ({ ...each, identity: { known: true, value: { id: `${n}` } } }));
    const { findings } = await why({ members, login: () => REJECTED });
    expect(findings.slice(0, 2).map(({ reason }) => reason)).toEqual(['IdentityDiffers', 'LoginFails']);
  });

  it('does not take a missing hairpin route for an outage', async () => {
    expect((await why({ probes: { 'port:10.0.0.9': 'failed timed out' } })).state).toBe('fine');
    expect((await why({ probes: { 'port:10.0.0.9': 'failed Connection refused' } })).first?.reason).toBe(
      'ConnectFails',
    );
  });

  it('names the NetworkPolicy that keeps an application out', async () => {
    const { first, text } = await why({ objects: { pods: [APP], networkPolicies: [denyAll(['Ingress'])] } });
    expect(first).toMatchObject({ severity: 'blocks', params: { error: 'NetworkPolicy deny denies the connection' } });
    expect(text).toContain('60s ago: NetworkPolicy deny was created');
  });

  it('blocks if the only Service for clients selects no member', async () => {
    const services = [service({ ...CLIENTS, spec: { ...CLIENTS.spec, selector: { app: 'wbe' } } })];
    const pods = [0, 1, 2].map((n) =>
      pod(n, { spec: { containers: [container({ ports: [{ containerPort: 5432 }] })] } }),
    );
    expect((await why({ objects: { services, pods } })).first).toMatchObject({
      cause: 'service-broken',
      severity: 'blocks',
    });
  });
});

describe('from a member', () => {
  const mute = { role: null, silent: 'no response within 5 s' };

  it('puts DNS before the silent members that follow from it', async () => {
    const { findings } = await why({ members: [LEADER, mute, mute], probes: { name: 'failed no address' } });
    expect(findings.slice(0, 2)).toMatchObject([
      { severity: 'blocks', says: 'cluster DNS does not work in web-0, web-1 and web-2: no address' },
      { reason: 'MemberStateUnknown' },
    ]);
  });

  it('accepts a healthy database that a NetworkPolicy keeps from DNS', async () => {
    const objects = { networkPolicies: [denyAll(['Egress'])] };
    expect(
      (await why({ objects, probes: { name: 'failed no address' } })).findings.map(({ cause }) => cause),
    ).not.toContain('probe-fails');
  });

  it('calls a read-only volume an outage, not an unknown state', async () => {
    const { state, first } = await why({ members: [mute], probes: { volume: 'failed Read-only file system' } });
    expect([state, first?.says]).toEqual([
      'blocked',
      'web-0 cannot use claim data-web-0 at /data: Read-only file system',
    ]);
  });
});

describe('errors', () => {
  it('quotes the error behind a missing leader, instead of a guess', async () => {
    const log = [
      [40, '2026-01-15 11:59:20,000 ERROR: Permission denied'],
      [40, 'Traceback (most recent call last):'],
      [40, '  File "kubernetes.py", line 1, in wrapper'],
      [40, 'Reason: Forbidden'],
      [30, logged('FATAL', 'could not connect to the primary server')],
    ] as const;
    const { first } = await why({ profile: 'patroni', members: [{}, {}, {}], log });
    expect(first?.says).toBe('there is no leader');
    expect(first?.because[0]?.says).toMatch(
      /^possible cause, last logged 40s ago: web-0 reports ERROR "Permission denied \| Reason: Forbidden"; FATAL/,
    );
  });

  it('gives no error that has stopped as the cause of a missing leader', async () => {
    const { first } = await why({ members: [{}, {}, {}], log: repeated(logged('ERROR', 'odd'), [300, 290, 280]) });
    expect(first).toMatchObject({ reason: 'NoLeader', because: [] });
  });

  it('groups and counts an error that no rule knows, without its statement, detail or secrets', async () => {
    const log = [30, 20, 10].flatMap((age) =>
      [
        logged('ERROR', `widget ${age} broke for ${PASSWORD}`),
        logged('DETAIL', 'private'),
        logged('STATEMENT', 'private'),
      ].map((line) => [age, line] as const),
    );
    const { state, first, text } = await why({ log });
    expect([state, first?.says]).toEqual(['warned', 'web-0 reports ERROR "widget 10 broke for ***" (3 times)']);
    expect(text).not.toContain('private');
  });

  it.each([
    ['one error', repeated(logged('ERROR', 'odd'), [10]), 1],
    ['errors that have stopped', repeated(logged('ERROR', 'odd'), [300, 290, 280]), 1],
    ['warnings', repeated(logged('WARNING', 'odd')), 0],
    ['constraint violations', repeated(logged('ERROR', 'duplicate key value violates unique constraint "t"')), 0],
    ['its own attempts', repeated(logged('FATAL', 'role "perdure_probe" does not exist')), 0],
  ])('makes no finding of %s', async (_, log, listed) => {
    const { state, errors } = await why({ log });
    expect([state, errors?.length]).toEqual(['fine', listed]);
  });

  it('makes no finding of one event that every member logs', async () => {
    const { state, errors } = await why({ log: repeated(logged('ERROR', 'odd'), [10]), logsEverywhere: true });
    expect([state, errors?.[0]?.count]).toEqual(['fine', 3]);
  });

  it('ignores an error that comes at the pace of a probe, but not one that is faster', async () => {
    const pods = [pod(0, { spec: { containers: [container({ readinessProbe: { periodSeconds: 10 } })] } })];
    const every = (seconds: number) => Array.from({ length: 20 }, (_, n) => (20 - n) * seconds);
    const stateAt = async (seconds: number) =>
      (await why({ objects: { pods }, log: repeated(logged('FATAL', 'role "root" does not exist'), every(seconds)) }))
        .state;
    expect([await stateAt(10), await stateAt(1)]).toEqual(['fine', 'warned']);
  });
});

describe('wording', () => {
  const reasons = async (scene: Scene) => (await why(scene)).findings.map(({ reason }) => reason);

  it('warns that a dead node can return with a former leader', async () => {
    const objects = { nodes: [silent('n2', 600)] };
    expect(await reasons({ objects, members: [{ ...LEADER, term: 2 }, {}] })).toContain('LeaderMayReturn');
    expect(await reasons({ objects, members: [LEADER, {}] })).not.toContain('LeaderMayReturn');
  });

  it('does not say that a running pod never starts', async () => {
    const initContainers = [{ name: 'wait', command: ['sh', '-c', 'until nc -z web-0.web 5432; do sleep 1; done'] }];
    const statefulSets = [set({ spec: { template: { spec: { initContainers } } } })];
    const running = pod(0, { spec: { initContainers } });
    expect(await reasons({ objects: { statefulSets } })).toContain('InitContainerWaitsForOwnPod');
    expect(await reasons({ objects: { statefulSets, pods: [running] } })).not.toContain('InitContainerWaitsForOwnPod');
  });
});

describe('the first finding', () => {
  it("is Patroni's missing leader and its reason, and not the Service that waits for one", async () => {
    const selector = { app: 'web', role: 'master' };
    const ofLeader = service({ metadata: { name: 'web-primary' }, spec: { selector, ports: [{ port: 5432 }] } });
    const log = [
      ...repeated(logged('FATAL', 'could not connect to the primary server'), [50, 40, 30]),
      ...repeated('2026-01-15 11:59:00,000 INFO: My wal position exceeds maximum replication lag'),
    ];
    const scene = { profile: 'patroni', objects: { services: [ofLeader] } };
    const { first, text } = await why({ ...scene, members: [{}, {}, {}], log });
    expect(first?.says).toBe('there is no leader');
    expect(first?.because[0]?.says).toMatch(/^web-0 reports INFO "My wal position exceeds/);
    expect(text).not.toContain('correct the selector');
  });

  it('does not call the members that share their data behind the one that has other data', async () => {
    const member = (id: string, more = {}) => ({ identity: { known: true, value: { id } }, ...more });
    const members = [member('new', { ...LEADER, term: 2 }), member('old', { ...LEADER, term: 3 }), member('old')];
    const { text } = await why({ members });
    expect(text).toContain('web-0 holds different data than web-1');
    expect(text).not.toMatch(/behind|older term/);
  });
});

it("logs in from a client's own pod, and says so if it has to use a member", async () => {
  const loginOf = ({ probes }) => probes.find(({ step, target }) => step === 'login' && target.includes('as app'));
  const objects = { pods: [APP] };
  expect(loginOf(await why({ objects }))).toMatchObject({ pod: 'app', target: expect.stringMatching(/from pod app$/) });
  const errors = ['sh: psql: not found'];
  expect(loginOf(await why({ objects, login: () => errors.shift() ?? null }))).toMatchObject({
    pod: 'web-0',
    outcome: 'passed',
    target: expect.stringMatching(/from web-0, with the account of pod app$/),
  });
});
