// What every built-in profile must do when the database does not cooperate. Real servers are in tests/databases.
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { ACTION_NAMES } from '../base/data-policy.ts';
import { over, pod, set } from '../base/testing/objects.ts';
import { PROFILES } from '../databases/index.ts';
import { checkedProfile } from './check-profile.ts';
import { mayStop } from './may-stop.ts';
import { hasAction, queryDatabase, runStep } from './query.ts';
import { openSession } from './session.ts';
import { MemberTimeout } from './transport.ts';

const PASSWORD = 'correct-horse';
/** A failure, or output that is no answer of any database. */
const RESPONSES = {
  'refuses connections': () => Promise.reject(new Error('connection refused')),
  'times out': () => Promise.reject(new MemberTimeout('no response within 5 s')),
  'prints nothing': async () => '',
  'prints an empty object': async () => '{}',
  'prints an empty list': async () => '[]',
  'prints an error page': async () => '<html>401 Unauthorized</html>\n',
};

describe.each(PROFILES)('the profile $name', (profile) => {
  const containers = [{ name: 'db', image: `${profile.images[0]}:1` }];
  const database = over(set({ spec: { replicas: 2 } }), { spec: { template: { spec: { containers } } } });
  const pods = [0, 1, 2].map((ordinal) => pod(ordinal, { spec: { containers } }));

  function accessWith(respond, sent = []) {
    const send = (request) => {
      sent.push(request);
      return respond();
    };
    return {
      sets: [{ set: database, pods }],
      profile: { ...profile, connection: { secret: { name: 'login' } } },
      credentials: async () => ({ username: 'admin', password: PASSWORD }),
      transport: {
        exec: (_pod, _container, command) => send(command),
        http: async (_pod, _port, path, post) => JSON.parse(await send([path, JSON.stringify(post ?? {})])),
      },
    };
  }
  const actions = ACTION_NAMES.filter((name) => hasAction(profile, name));
  const step = (name, access) => runStep(name, { member: 'web-2', id: '2' }, access).catch(() => ({ done: false }));

  it.each(Object.entries(RESPONSES))('claims nothing about a database that %s', async (_, respond) => {
    const data = await queryDatabase(accessWith(respond), () => 0, []);
    expect(data.members.map(({ name }) => name)).toEqual(['web-0', 'web-1', 'web-2']);
    for (const member of data.members) {
      expect([member.role, member.healthy?.value || null, member.mayLeave?.value || null]).toEqual([null, null, null]);
      expect(mayStop(member, data)).not.toBe(true);
    }
    for (const name of actions.filter((each) => each === 'drain' || each === 'beforeStop'))
      expect([name, (await step(name, accessWith(respond))).done]).toEqual([name, false]);
  });

  it('puts no password into a request, and sends scripts that a POSIX shell can parse', async () => {
    const sent = [];
    const access = accessWith(RESPONSES['refuses connections'], sent);
    await queryDatabase(access, () => 0, []);
    for (const name of actions) await step(name, access);
    expect(sent.length).toBeGreaterThan(0);
    expect(sent.flat().filter((word) => word.includes(PASSWORD))).toEqual([]);
    const scripts = sent.flatMap((words) => words.filter((_, at) => words[at - 1] === '-c' && words[at - 2] === 'sh'));
    for (const input of new Set(scripts)) expect(spawnSync('sh', ['-n'], { input, encoding: 'utf8' }).stderr).toBe('');
    // The command is part of a URL.
    expect(Math.max(...sent.map((words) => encodeURIComponent(words.join(' ')).length))).toBeLessThan(60_000);
  });

  it.each(
    profile.scaleUp ? Object.entries(RESPONSES) : [],
  )('does not scale up a database that %s', async (_, respond) => {
    const { counts, join, rebalance } = profile.scaleUp;
    const session = await openSession(accessWith(respond), 'action');
    await expect(counts(session, 'web-2')).rejects.toThrow();
    const task = { member: 'web-2', newMembers: ['web-2'], bytesPerSecond: 1, intervalSeconds: 1 };
    for (const action of [join, rebalance ?? join])
      expect((await action(session, task).catch(() => ({}))).done).toBeFalsy();
  });

  it('can undo each action that it starts', () => {
    if (actions.includes('drain')) expect(actions).toContain('cancelDrain');
    if (profile.verdicts)
      expect([profile.handOver, profile.leave, profile.forget]).toEqual([undefined, undefined, undefined]);
  });

  it.runIf(profile.driver === undefined)('is a valid DataProfile', () => {
    const {
      name,
      matches: _,
      reports: __,
      requires: ___,
      shutdown: ____,
      saveBeforeStop: _____,
      scaleUp: ______,
      leavesForGood: _______,
      ...spec
    } = profile;
    spec.backup &&= {
      ...spec.backup,
      state: undefined,
      volatile: undefined,
      adoptPassword: undefined,
      logins: undefined,
      accounts: undefined,
      ...(spec.backup.log?.stopped && { log: { ...spec.backup.log, stopped: undefined, settings: undefined } }),
    };
    const object = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataProfile', metadata: { name }, spec };
    expect(checkedProfile(JSON.parse(JSON.stringify(object))).name).toBe(name);
  });
});

it('rejects a DataProfile with a misspelt field or fact', () => {
  const checked = (spec) => () =>
    checkedProfile({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataProfile', metadata: { name: 'own' }, spec });
  expect(checked({ observe: [{ sql: 'x', facts: { roll: {} } }] })).toThrow('unknown fact roll');
  expect(checked({ observe: [{ sq: 'x', facts: {} }] })).toThrow('unknown field spec.observe[0].sq');
  expect(checked({ observe: [{ facts: {} }], actions: { drian: {} } })).toThrow('spec.actions');
});
