import { describe, expect, it } from 'vitest';
import { unknown } from '../base/fact.ts';
import { ago, over } from '../base/testing/objects.ts';
import { whyDiverged } from '../members/lineage.ts';
import { decide } from './decide.ts';
import { PolicyReader } from './reader.ts';
import { statusAfter, withAnswers } from './status.ts';
import { judgeStop, judgeWithoutQuery } from './stop.ts';
import { ACTIONS, KINDS, outcomeOf, snapshotOf } from './testing/scene.ts';

const outcomes = (scene) => Object.keys(ACTIONS).map((action) => outcomeOf(scene, action));
const all = (outcome) => Array(4).fill(outcome);
const conditionOf = ({ status }) => status.conditions.find(({ type }) => type === 'Healthy');
const DOWN = { link: { receiving: false } };
const READ_ONLY = { writes: { refusal: { reason: 'ReadOnly', params: {}, message: 'read-only' } } };
const onlyDestroy = (reason) => ['yes', 'yes', 'yes', reason];

it.each(Object.entries(KINDS))('never holds a healthy %s database', (_, profile) => {
  expect(outcomes({ profile })).toEqual(all('yes'));
  expect(conditionOf(snapshotOf({ profile })).status).toBe('True');
});

it.each([
  ['the leader has other data', { 0: { identity: { id: 'b' } } }, all('IdentityDiffers'), 'failing'],
  ['it has other data', { 2: { identity: { id: 'b' } } }, all('IdentityDiffers'), 'failing'],
  ['it is ahead', { 2: { ahead: 8 } }, all('AheadOfLeader'), 'failing'],
  ['it is empty', { 2: { ...DOWN, identity: { id: 'b', empty: true } } }, all('yes'), 'degraded'],
  ['another follower is disconnected', { 1: DOWN }, all('ReplicationDown'), 'degraded'],
  ['another follows a stranger', { 1: { link: { upstream: null } } }, all('WrongUpstream'), 'degraded'],
  ['another has paused', { 1: { link: { applying: false } } }, all('ReplicationPaused'), 'degraded'],
  ['the other lags', { 1: { received: 1, applied: 1 } }, all('MemberLagging'), 'degraded'],
  ['it is disconnected', { 2: DOWN }, onlyDestroy('ReplicationDown'), 'degraded'],
  ['both are disconnected', { 1: DOWN, 2: DOWN }, ['yes', 'yes', 'ReplicationDown', 'ReplicationDown'], 'degraded'],
  [
    'it feeds the other',
    { 1: { link: { upstream: 'web-2' } } },
    ['yes', 'yes', 'FeedsReplicas', 'FeedsReplicas'],
    'healthy',
  ],
  ['commits need it', { 0: { commit: { needed: 2 } } }, all('NeededForCommits'), 'healthy'],
  ['commits hang', { 0: { commit: { needed: 3 } } }, all('NeededForCommits'), 'failing'],
  ['the commit rule is unknown', { 0: { commit: unknown('denied') } }, all('FactUnknown'), 'unknown'],
  ['the leader is read-only', { 0: READ_ONLY }, onlyDestroy('WritesRefused'), 'failing'],
  ['it has a sole copy', { 2: { soleCopies: { count: 1 } } }, onlyDestroy('SoleCopies'), 'healthy'],
  [
    'only it persists',
    { 0: { persistent: false }, 1: { persistent: null } },
    onlyDestroy('LastPersistentCopy'),
    'healthy',
  ],
  [
    'a restart discards its sole copy',
    { 2: { soleCopies: { count: 1, volatile: true } } },
    ['SoleCopies', 'SoleCopies', 'yes', 'SoleCopies'],
    'healthy',
  ],
  ['two others lead', { 1: { role: 'leader' } }, all('MultipleLeaders'), 'failing'],
  [
    'it refuses the login',
    { 2: { silent: 'NOAUTH' } },
    ['ReadyButStateUnknown', 'ReadyButStateUnknown', 'LeaveUnknown', 'LeaveUnknown'],
    'unknown',
  ],
])('evicts, updates, removes or destroys a follower when %s', (_, reports, expected, health) => {
  expect(outcomes({ reports })).toEqual(expected);
  expect(snapshotOf({ reports }).status.health.state).toBe(health);
  expect(outcomes({ reports, override: 'web-2' })).toEqual(all('yes'));
});

it('lets commits stop with allowDowntime', () => {
  expect(outcomes({ reports: { 0: { commit: { needed: 2 } } }, rollout: { allowDowntime: true } })).toEqual(all('yes'));
});

it('does not count a replica that never connected as a copy, although both are at position 0', () => {
  const never = { ...DOWN, received: 0, identity: { id: 'b', empty: true } };
  expect(outcomeOf({ reports: { 0: { received: 0 }, 1: never, 2: never } }, 'evict', 0)).toBe('OnlyCopy');
});

it('keeps a leader that is not Ready and has its data only in memory', () => {
  const evict = (report) => outcomeOf({ reports: { 0: report }, unready: [0] }, 'evict', 0);
  expect(evict({ persistent: false })).toBe('LeaderNotPersistent');
  expect(evict({ silent: 'NOAUTH', persistent: null })).toBe('PossibleLeaderMayRestartEmpty');
});

it.each([
  'evict',
  'update',
])('%s: a running member that is not Ready is down only if it refuses connections', (action) => {
  const outcome = (report) => outcomeOf({ reports: { 2: report }, unready: [2] }, action);
  expect(outcome({ silent: 'timeout' })).toBe('RunningButStateUnknown');
  expect(outcome({ silent: 'connection refused', listening: false })).toBe('yes');
  expect(outcomeOf({ reports: { 2: { silent: 'timeout' } }, unready: [2], override: 'web-2' }, action)).toBe('yes');
});

it('names the way out of waiting for a member that does not recover', () => {
  const status = { permit: { member: 'web-1', uid: 'earlier', reason: 'Stop', since: ago(600) } };
  const next = (override) => decide(snapshotOf({ status, reports: { 1: DOWN }, override }, 'update'));
  expect(next().why.override).toMatch(/=endPermit$/);
  expect(next('endPermit')).toMatchObject({ phase: 'Held', permit: undefined, overrideUsed: true });
});

it.each([
  ['ClaimTerminating', async () => ({ metadata: { deletionTimestamp: ago(5) } })],
  ['ClaimUnknown', () => Promise.reject(new Error('forbidden'))],
  ['yes', async () => ({ metadata: {} })],
])("reads a member's claims before a restart: %s", async (outcome, get) => {
  const before = snapshotOf({});
  const { snapshot } = await new PolicyReader({ client: { get } }).withClaimsOf(before.facts.members[2].pod, {
    snapshot: before,
  });
  expect(['evict', 'update'].map((action) => outcomeOf({}, action, 2, snapshot))).toEqual([outcome, outcome]);
});

it('says when an override would delete data, whatever the hold is for', () => {
  const { why } = decide(snapshotOf({ unready: [1] }, 'destroy'));
  expect(why).toMatchObject({ reason: 'MemberNotReady', params: { overrideDeletesData: true } });
  expect(decide(snapshotOf({ unready: [1] }, 'remove')).why.params.overrideDeletesData).toBeUndefined();
});

it('does not let the database choose a successor that has not applied its log', () => {
  const profile = { ...KINDS.switching, observe: [{ facts: { applied: {} } }], handOver: { otherwise: {} } };
  const evict = (reports) => {
    const snapshot = snapshotOf({ profile, reports });
    return judgeStop(snapshot.facts.members[0].pod, snapshot, {});
  };
  expect(evict({}).switchover.exact).toBeUndefined();
  expect(evict({ 1: { applied: 1 } }).switchover).toMatchObject({ to: 'web-2', exact: true });
  expect(evict({ 1: { applied: 1 }, 2: { applied: 1 } }).why.reason).toBe('NoSwitchoverCandidate');
});

it('does not remove the good follower first if the next removal would be held', () => {
  const toOne = (report) => {
    const snapshot = snapshotOf({ reports: { 1: report } }, 'destroy');
    const { members, condemned } = snapshot.facts;
    return decide(over(snapshot, { facts: { members: [members[0]], condemned: [...condemned, members[1].pod] } })).why
      .reason;
  };
  expect([{}, DOWN, { silent: 'timeout' }].map(toOne)).toEqual([
    'RemovingMember',
    'ReplicationDown',
    'MemberStateUnknown',
  ]);
});

it.each(['DataOutsideVolume', 'StorageUnknown'])('keeps a member that is not Ready for %s', (reason) => {
  const mayStop = { value: false, why: { reason, params: {}, message: '' } };
  expect(outcomeOf({ reports: { 2: { mayStop } }, unready: [2] }, 'evict')).toBe('StopUnsafe');
});

it('judges a retried eviction again', () => {
  const status = { permit: { member: 'web-2', uid: 'pod-uid-2', reason: 'Stop', since: ago(1) } };
  expect(outcomeOf({ status }, 'evict')).toBe('yes');
  expect(outcomeOf({ status, unready: [1] }, 'evict')).toBe('MemberNotReady');
  expect(outcomeOf({ status, reports: { 1: DOWN } }, 'evict')).toBe('ReplicationDown');
});

it.each(Object.keys(ACTIONS))('reports a profile that does not exist, and does not %s', (action) => {
  const annotations = { 'perdure.dev/data-profile': 'postgress' };
  const objects = over(snapshotOf({}, action), { profile: undefined, facts: { set: { metadata: { annotations } } } });
  const snapshot = withAnswers(objects, null, objects.now);
  const why = { reason: 'ProfileNotFound' };
  expect(decide(snapshot)).toMatchObject({ phase: 'Held', why });
  expect(judgeWithoutQuery(snapshot.facts.members[1].pod, snapshot, {})).toMatchObject({ why });
  expect(conditionOf(snapshot)).toMatchObject({ status: 'Unknown', ...why });
});

it('records the facts that a permit relied on, and those that were not checked', () => {
  const approval = (profile) => {
    const snapshot = snapshotOf({ profile }, 'destroy');
    return statusAfter(snapshot, decide(snapshot)).approval;
  };
  const { evidence, notChecked } = approval(KINDS.replicated);
  expect(evidence[0]).toMatchObject({
    member: 'web-2',
    facts: { identity: 'a', source: 'web-0', receiving: true, lag: 0 },
  });
  expect([evidence[1].facts.writable, notChecked]).toEqual([true, undefined]);
  expect(approval(KINDS.custom).notChecked).toEqual(['identity', 'link', 'writes', 'commit', 'soleCopies']);
});

it('lets a drain repair its interrupted step while the database is unhealthy', () => {
  const profile = { ...KINDS.verdicts, actions: { drain: {} } };
  const status = { action: { name: 'drain', member: 'web-2', profile: 'test', since: ago(9) } };
  const step = (interrupted) =>
    decide(snapshotOf({ profile, status, reports: { 1: { healthy: { value: false } }, 2: { interrupted } } }, 'remove'))
      .step;
  expect([step(true), step(false)]).toEqual([true, false]);
});

it('lets a drain repair its step while another member recovers, or its own pod does not run', () => {
  const profile = { ...KINDS.verdicts, actions: { drain: {} } };
  const action = { name: 'drain', member: 'web-2', profile: 'test', since: ago(9) };
  const permit = { member: 'web-1', uid: 'former', reason: 'Stop', since: ago(9) };
  const reports = { 1: { healthy: { value: false }, interrupted: true }, 2: { interrupted: true } };
  expect(decide(snapshotOf({ profile, status: { action, permit }, reports }, 'remove')).step).toBe(true);
  const snapshot = snapshotOf({ profile, status: { action }, reports }, 'remove');
  const members = snapshot.data.members.filter(({ name }) => name !== 'web-2');
  expect(decide({ ...snapshot, data: { ...snapshot.data, members } }).step).toBe(true);
});

describe('the history', () => {
  const everywhere = ({ run, ...identity }) => [0, 1, 2].map(() => ({ identity, run }));
  const observing = (...identities) => {
    let scene = {};
    for (const [index, identity] of identities.entries())
      scene = { reports: everywhere(identity), status: index === 0 ? {} : snapshotOf(scene).status };
    return scene;
  };
  const stream = (id, items, more = {}) => ({ of: 'stream', id, items, empty: items === 0, ...more });

  it.each([
    ['with other data', [{}, { id: 'b' }], 'LeaderIdentityChanged'],
    ['with a new server_id and its transactions', [{ position: 9 }, { id: 'b', inherited: 9 }], 'yes'],
    [
      'with a new server_id and other transactions',
      [{ position: 9 }, { id: 'b', inherited: 8 }],
      'LeaderIdentityChanged',
    ],
    [
      'empty, and then with another server_id',
      [{}, { id: 'b', inherited: 0 }, { id: 'c', inherited: 99 }],
      'LeaderIdentityChanged',
    ],
    ['with its old volume', [{}, { id: 'b' }, {}], 'yes'],
    ['rewound', [{}, { position: 20 }], 'LeaderRewound'],
    ['rewound, and has written since', [{}, { position: 20 }, { position: 99 }], 'LeaderRewound'],
    ['rewound, and then with its old volume', [{}, { position: 20 }, { run: '2' }], 'yes'],
    [
      'rewound, has written and restarted',
      [{}, { position: 20 }, { position: 99 }, { position: 99, run: '2' }],
      'LeaderRewound',
    ],
    ['with a new stream and its keys', [stream('a', 100), stream('b', 98)], 'yes'],
    ['with a new stream and few keys', [stream('a', 100), stream('b', 3), stream('b', 200)], 'LeaderLostData'],
    ['from an old snapshot', [stream('a', 100), stream('b', 90, { parent: { id: 'a', until: 40 } })], 'LeaderLostData'],
    ['after its user deleted the keys', [stream('a', 100), stream('a', 0), stream('b', 0)], 'yes'],
  ])('of a leader that is back %s', (_, identities, outcome) => {
    expect(outcomes(observing(...identities))).toEqual(all(outcome));
  });

  it('is replaced by the override, once', () => {
    const snapshot = snapshotOf({ ...observing({}, { id: 'b' }, { id: 'b' }), override: 'acceptData' });
    expect(decide(snapshot)).toMatchObject({ overrideUsed: true, events: [{ reason: 'DataAccepted' }] });
    expect(outcomes({ reports: everywhere({ id: 'b' }), status: snapshot.status })).toEqual(all('yes'));
  });

  it('keeps the claims of replicas that reconnect to a rewound primary with the same GTIDs', () => {
    const scene = observing({ of: 'server' }, { of: 'server', position: 2 }, { of: 'server' });
    const { status } = snapshotOf({ ...scene, override: 'acceptData' });
    expect(outcomes({ ...scene, status })).toEqual(onlyDestroy('MayHoldLostData'));
    const before = snapshotOf({ ...scene, status });
    const whileAway = withAnswers(before, { ...before.data, members: before.data.members.slice(0, 2) }, before.now);
    expect(outcomeOf({ ...scene, status: whileAway.status }, 'destroy')).toBe('MayHoldLostData');
  });

  it('ends with its StatefulSet', () => {
    const history = snapshotOf({}).status.history.map((each) => ({ ...each, setUid: 'earlier' }));
    expect(outcomes({ reports: everywhere({ id: 'b' }), status: { history } })).toEqual(all('yes'));
  });
});

it('counts what a connected follower has applied as received', () => {
  const update = (applied) => outcomeOf({ reports: { 1: { received: 10, applied } } }, 'update');
  expect([update(50), update(40)]).toEqual(['yes', 'MemberLagging']);
});

it.each([
  ['stream', DOWN, {}, true],
  ['stream', {}, {}, false],
  ['stream', DOWN, { 0: { identity: { empty: true } } }, false],
  ['stream', DOWN, { 0: { role: 'follower' } }, false],
  ['stream', DOWN, { 1: { role: 'leader' } }, false],
  [undefined, DOWN, {}, false],
])('wording: a sync may settle an identity of %s with %j and others %j: %s', (of, link, others, expected) => {
  const { data } = snapshotOf({ reports: { ...others, 2: { ...link, identity: { id: 'b', of } } } });
  expect(whyDiverged(data.members[2], data).message.includes('once it has synced')).toBe(expected);
});

it('lets independent members restart and leave, but not lose their data', () => {
  const alone = (id: string) =>
    ({ role: 'leader', standalone: true, identity: { id }, received: null, applied: null }) as const;
  const profile = { ...KINDS.replicated, requires: [] };
  const scene = { profile, reports: { 0: alone('a'), 1: alone('b'), 2: alone('c') } };
  const outcomes = (['evict', 'update', 'remove', 'destroy'] as const).map((action) => outcomeOf(scene, action));
  expect(outcomes).toEqual(['yes', 'yes', 'yes', 'NotReplicated']);
});
