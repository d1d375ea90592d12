import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { over, pod, set } from '../base/testing/objects.ts';
import { PROFILES } from '../databases/index.ts';
import { credentialsIn } from './in-cluster.ts';
import { mayStop, shownLags } from './may-stop.ts';
import { discoverPartners } from './partners.ts';
import { queryDatabase, runStep } from './query.ts';
import { containerFor, profileFor } from './select.ts';

const PASSWORD = ` p'"$(x)\\ss `;
const profile = (more) => ({ name: 'own', images: [], unit: 'seconds', votes: false, ...more });
const json = (...names) => Object.fromEntries(names.map((name) => [name, { json: `.${name}` }]));
const http = { port: 80, path: 'status' };
const sets = [{ set: set(), pods: [pod(0), pod(1), pod(2)] }];
const query = (access, profiles?) => queryDatabase({ sets, ...access }, () => 0, profiles);
const answering = (answers) => ({ http: async ({ metadata }) => answers[metadata.name] });

describe('connection settings', () => {
  const commands = [];
  const transport = {
    async exec(_pod, _container, [file, ...args], _timeout, { input }) {
      commands.push([file, ...args]);
      return execFileSync(file, args, { input, encoding: 'utf8', stdio: 'pipe' });
    },
  };
  const printing = (script, connection) =>
    profile({
      connection,
      observe: [{ exec: { command: ['sh', '-c', script] }, facts: { version: { match: '(.*)' } } }],
    });
  const credentials = async () => ({ username: 'admin', password: PASSWORD });

  it("pass a Secret's password on standard input, and the rest in variables", async () => {
    const own = printing('printf %s "$PERDURE_USERNAME|$PERDURE_PASSWORD|$PERDURE_PORT|$PERDURE_TLS"', {
      port: 7,
      tls: {},
    });
    const { members } = await query({ profile: own, transport, credentials });
    expect(members[0].version).toBe(`admin|${PASSWORD}|7|true`);
    expect(commands.flat().filter((word) => word.includes(PASSWORD))).toEqual([]);
  });

  it('keep a password that the database quotes out of the error', async () => {
    const own = printing('printf "bad password %s" "$PERDURE_PASSWORD" >&2; exit 1', {});
    expect((await query({ profile: own, transport, credentials })).members[0].silent).toMatch(/bad password \*\*\*$/);
  });

  it('make every member unknown if the Secret or the container is missing', async () => {
    const client = { get: async () => ({ data: { other: 'eA==' } }) };
    const noKey = () => credentialsIn(client, 'shop', { secret: { name: 'login' } });
    for (const access of [
      { profile: printing('', {}), credentials: noKey },
      { profile: printing('', { container: 'none' }) },
    ]) {
      const { members } = await query({ transport, ...access });
      expect(members.map(({ silent }) => /key password|container none/.test(silent))).toEqual([true, true, true]);
    }
  });
});

describe('a declared profile', () => {
  it('may report only a lag, in seconds', async () => {
    const own = profile({ observe: [{ http, facts: json('role', 'lag') }] });
    const transport = answering({
      'web-0': { role: 'leader' },
      'web-1': { role: 'follower', lag: 4 },
      'web-2': { role: 'follower' },
    });
    const data = await query({ profile: own, transport });
    expect(data.members.map((member) => shownLags(member, data).received)).toEqual([0, 4, null]);
    const known = { ...data, members: data.members.slice(0, 2) };
    expect([0, 5].map((maxLag) => mayStop(data.members[0], known, maxLag))).toEqual([false, true]);
  });

  it('asks a question to the cluster once, of a member that responds', async () => {
    const facts = { mayStop: { json: '.{member}.ok' }, mayStopReason: { json: '.{member}.why' } };
    const own = profile({ verdicts: true, observe: [{ http, sendTo: 'any', facts }] });
    const asked = [];
    const transport = {
      async http({ metadata }) {
        if (asked.push(metadata.name) === 1) throw new Error('refused');
        return { 'web-0': { ok: true }, 'web-1': { ok: false, why: 'last copy of shard 7' } };
      },
    };
    const data = await query({ profile: own, transport });
    expect(asked).toEqual(['web-0', 'web-1']);
    expect(data.members.map((member) => mayStop(member, data))).toEqual([true, false, null]);
    expect(data.members[1].mayStop.why.params).toEqual({ text: 'last copy of shard 7' });
  });

  it('hands over to the profile that a member names, but not in a circle', async () => {
    const naming = (name, other) => profile({ name, observe: [{ http, facts: { profile: { json: `.${other}` } } }] });
    const profiles = [naming('a', 'b'), naming('b', 'a')];
    const transport = { http: async () => ({ a: 'a', b: 'b' }) };
    expect((await query({ profile: profiles[0], transport }, profiles)).profile).toBe('b');
  });

  it('completes an action only when the response says so', async () => {
    const drain = { http: { port: 80, path: 'drain/{id}' }, until: { json: '.done' }, remaining: { json: '.left' } };
    const own = profile({ observe: [], actions: { drain } });
    const step = (answer, task = { member: 'web-2', id: '7' }) =>
      runStep('drain', task, {
        sets,
        profile: own,
        transport: { http: async (_pod, _port, path) => path === 'drain/7' && answer },
      });
    expect([await step({ left: 3 }), await step({ done: true })]).toEqual([
      { done: false, remaining: 3 },
      { done: true },
    ]);
    await expect(step({}, { member: 'web-2' })).rejects.toThrow('ID of web-2 is unknown');
  });
});

describe('primary and replicas as two StatefulSets', () => {
  const component = (name, instance = 'shop') =>
    set({
      metadata: {
        name,
        labels: {
          'app.kubernetes.io/name': 'db',
          'app.kubernetes.io/instance': instance,
          'app.kubernetes.io/component': name,
        },
      },
    });
  const own = profile({ observe: [{ http, facts: json('role', 'received') }] });
  const both = [
    sets[0],
    { set: component('primary'), pods: [pod(0, { metadata: { name: 'primary-0' } })], discovered: true },
  ];
  const follower = { role: 'follower', received: 5 };
  const answers = {
    'web-0': follower,
    'web-1': follower,
    'web-2': follower,
    'primary-0': { role: 'leader', received: 9 },
  };

  it('are found by their labels', () => {
    const all = [component('replicas'), component('primary'), component('other', 'blog'), set()];
    expect(discoverPartners(all[0], all, PROFILES)).toEqual([all[1]]);
    expect(discoverPartners(set(), all, PROFILES)).toEqual([]);
  });

  it('are found by the address of the primary', () => {
    const containers = [{ name: 'db', image: 'postgres:17', args: ['--host=primary-0.db'] }];
    const all = [
      over(set(), { spec: { template: { spec: { containers } } } }),
      component('primary'),
      component('other'),
    ];
    expect(discoverPartners(all[0], all, PROFILES)).toEqual([all[1]]);
  });

  it('measure lag against the primary, and report none without it', async () => {
    const lags = async (some) => {
      const data = await query({ sets: some, profile: own, transport: answering(answers) });
      return shownLags(data.members[0], data).received;
    };
    expect([await lags(both), await lags(sets)]).toEqual([4, null]);
  });

  it('are two databases if each has a leader', async () => {
    const data = await query({
      sets: both,
      profile: own,
      transport: answering({ ...answers, 'web-0': { role: 'leader' } }),
    });
    expect([data.partners, data.members.length]).toEqual([undefined, 3]);
  });
});

it('does not take a sidecar for the database', () => {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const withContainers = (...containers) => over(set(), { spec: { template: { spec: { containers } } } });
  const cache = withContainers({ name: 'cache', image: 'redis:7' }, { name: 'app', image: 'shop:1', volumeMounts });
  expect([profileFor(cache, PROFILES), profileFor(cache, PROFILES, 'cache').name]).toEqual([undefined, 'redis']);
  const dumped = withContainers(
    { name: 'backup', image: 'postgres:17', volumeMounts },
    { name: 'db', image: 'postgres:17', volumeMounts },
  );
  expect(containerFor(dumped, profileFor(dumped, PROFILES)).name).toBe('db');
});
