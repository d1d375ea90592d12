import { describe, expect, it } from 'vitest';
import { unless } from '../../base/member-facts.ts';
import { reason } from '../../base/reason.ts';
import { scaleUpSpec } from '../../base/scale-up.ts';
import { ago, pod, set } from '../../base/testing/objects.ts';
import { decide, needsAnswers } from '../decide.ts';
import { judgeStop } from '../stop.ts';
import { KINDS, snapshotOf } from '../testing/scene.ts';
import { ageOf } from './facts.ts';

const DRIVER = { counts() {}, join() {}, cancelJoin() {}, rebalance() {}, cancelRebalance() {} };
const OUTSIDE = { role: null, healthy: unless(reason('Outside', {}, () => 'outside')) };
const roster = (...states) => states.flatMap((state, ordinal) => (state ? { name: `web-${ordinal}`, state } : []));
const action = (name, more = {}) => ({ name, profile: 'test', since: ago(60), ...more });

/** web-2 is new, unless `states` says otherwise. */
function scene({ states = ['Joined', 'Joined'], running, facts, spec, driver, act = 'evict', status, ...more } = {}) {
  const scaleUp = { members: roster(...states), ...(running && { action: running }) };
  const profile = { ...KINDS.verdicts, scaleUp: { ...DRIVER, ...driver } };
  const snapshot = snapshotOf({ profile, reports: { 2: OUTSIDE }, status: { scaleUp, ...status }, ...more }, act);
  return {
    ...snapshot,
    spec: { ...snapshot.spec, scaleUp: scaleUpSpec({ join: true, rebalance: true }), ...spec },
    scaleUp: { claims: { 'web-2': 'new' }, counted: {}, ...facts },
  };
}

/** The action that runs a step, or else the phase and its reason. */
function outcome(options) {
  const { scaleUp, scaleUpStep, phase, why } = decide(scene(options));
  return scaleUpStep ? `${scaleUp.action.name} ${scaleUp.action.member ?? ''}`.trim() : `${phase} ${why.reason}`;
}
const standings = (options) => decide(scene(options)).scaleUp.members.map(({ state }) => state);
const ALL = ['Joined', 'Joined', 'Joined'];
const used = (counted) => ({ claims: { 'web-2': 'used' }, counted: { 'web-2': counted } });

describe('a new member', () => {
  it('joins only if the policy has opted in', () => {
    expect(outcome({})).toBe('join web-2');
    expect(decide(scene({ spec: { scaleUp: undefined } }))).toMatchObject({ phase: 'Settled', scaleUp: null });
  });

  it('waits while an established member is unhealthy, is disrupted, or the policy is paused', () => {
    const permit = { member: 'web-1', uid: 'earlier', reason: 'Stop', since: ago(5) };
    for (const running of [undefined, action('join', { member: 'web-2' })]) {
      const states = ['Joined', 'Joined', 'Joining'];
      expect(outcome({ states, running, reports: { 1: OUTSIDE, 2: OUTSIDE } })).toBe('Updating MemberUnhealthy');
      expect(outcome({ states, running, status: { permit } })).toBe('Waiting Soaking');
      expect(outcome({ states, running, spec: { paused: true } })).toBe('Paused Paused');
    }
  });

  it('gets its data although the database is unhealthy, if that repairs an interrupted move', () => {
    const rebalancing = { states: ['Joined', 'Joined', 'Balancing'], running: action('rebalance') };
    const reports = { 1: OUTSIDE, 2: { ...OUTSIDE, interrupted: true } };
    const permit = { member: 'web-1', uid: 'earlier', reason: 'Stop', since: ago(5) };
    expect(outcome(rebalancing)).toBe('Updating MemberUnhealthy');
    expect(outcome({ ...rebalancing, reports })).toBe('rebalance');
    expect(outcome({ ...rebalancing, reports, status: { permit } })).toBe('rebalance');
  });

  it('gets time to join by itself', () => {
    const spec = { scaleUp: scaleUpSpec({ join: true, selfJoinSeconds: 100 * 86_400 }) };
    expect(outcome({ spec })).toBe('Updating AwaitingSelfJoin');
  });

  it('counts as joined after an abandoned join only once it is healthy', () => {
    const states = ['Joined', 'Joined', 'Abandoned'];
    expect([outcome({ states }), standings({ states })]).toEqual(['Updating JoinAbandoned', states]);
    const healthy = { states, reports: {} };
    expect([outcome(healthy), standings(healthy)]).toEqual(['Settled UpToDate', ALL]);
  });

  it('is followed by one rebalancing, unless its join was abandoned', () => {
    const states = ['Joined', 'Joined', 'Joining'];
    const joined = { states, running: action('join', { member: 'web-2', done: true }), reports: {} };
    expect(outcome(joined)).toBe('rebalance');
    const abandoned = { states, running: action('join', { member: 'web-2' }), override: 'join', reports: {} };
    expect(outcome(abandoned)).toBe('Updating JoinAbandoned');
    const balanced = {
      states: ['Joined', 'Joined', 'Balancing'],
      running: action('rebalance', { done: true }),
      reports: {},
    };
    expect([outcome(balanced), standings(balanced)]).toEqual(['Settled UpToDate', ALL]);
  });
});

it('leaves the members that a policy finds, and then needs no queries', () => {
  expect([outcome({ states: [], reports: {} }), standings({ states: [], reports: {} })]).toEqual([
    'Settled UpToDate',
    ALL,
  ]);
  expect([needsAnswers(scene({ states: [] })), needsAnswers(scene({ states: ALL }))]).toEqual([true, false]);
  expect(outcome({ states: ALL })).toBe('Settled UpToDate');
});

describe('claims that are older than their pod', () => {
  it('are set aside only if the database is known not to rely on them', () => {
    expect(outcome({ facts: used(false) })).toBe('setAside web-2');
    expect(outcome({ facts: used({ error: 'no leader' }) })).toBe('Updating MembershipUnknown');
    expect(outcome({ facts: used(undefined) })).toBe('Updating MembershipUnknown');
    expect([outcome({ facts: used(true) }), standings({ facts: used(true) })]).toEqual(['Settled UpToDate', ALL]);
  });

  it('stay if the new pod could found another cluster on empty ones', () => {
    const settings = { idle: {}, whyIgnored: () => reason('Ignored', {}, () => '') };
    expect(decide(scene({ facts: used(false), driver: { settings } })).scaleUp.action).toBeUndefined();
  });

  it('need an override if the StatefulSet did not create them', () => {
    const facts = { claims: { 'web-2': 'foreign' }, counted: { 'web-2': false } };
    expect(outcome({ facts })).toBe('Held ClaimNotCreatedForPod');
    expect(standings({ facts, override: 'setAside' }).at(-1)).toBe('Joining');
  });

  it('let only their own pod be deleted past the gates', () => {
    const snapshot = scene({ facts: used(false) });
    const stored = { ...snapshot, status: { scaleUp: decide(snapshot).scaleUp } };
    const verdicts = [1, 2].map((n) =>
      judgeStop(snapshot.facts.members[n].pod, stored, { byController: false, force: false }),
    );
    expect(verdicts).toEqual([expect.objectContaining({ kind: 'refused' }), { kind: 'allowed' }]);
  });

  it('are told from new ones by their age, labels and owner', () => {
    const claim = (seconds, more = {}) => ({
      metadata: { creationTimestamp: ago(seconds), labels: { app: 'web' }, ...more },
    });
    const age = (each, own = pod(2, { metadata: { creationTimestamp: ago(10) } })) =>
      ageOf([each], own, { set: set() });
    expect([age(claim(11)), age(claim(60)), age(claim(60, { labels: {} }))]).toEqual(['new', 'used', 'foreign']);
    expect([age(claim(1), null), age(claim(60, { ownerReferences: [{ kind: 'Pod' }] }), null)]).toEqual([
      'used',
      'new',
    ]);
  });
});

describe('a scale-up that is taken back', () => {
  it.each([
    ['Joining', action('join', { member: 'web-2', state: 'adding' }), 'cancelJoin'],
    ['Balancing', action('rebalance', { state: 'batch' }), 'cancelRebalance'],
  ])('undoes the action of a member that is %s before it removes it', (state, running, undo) => {
    const options = { states: ['Joined', 'Joined', state], act: 'remove', reports: {} };
    const { permit, scaleUp, scaleUpStep } = decide(scene({ ...options, running }));
    expect([permit, scaleUpStep]).toEqual([undefined, true]);
    expect(scaleUp.action).toMatchObject({ name: undo, state: running.state });
    expect(decide(scene({ ...options, running: undefined })).permit.member).toBe('web-2');
  });

  it('stops the rebalancing during a pause, and keeps it due', () => {
    const options = { states: ['Joined', 'Joined', 'Balancing'], running: action('rebalance'), spec: { paused: true } };
    expect([outcome(options), standings(options).at(-1)]).toEqual(['cancelRebalance', 'Balancing']);
  });
});

it('does not hold an eviction for a rebalancing', () => {
  const snapshot = scene({ states: ['Joined', 'Joined', 'Balancing'], running: action('rebalance'), reports: {} });
  expect(judgeStop(snapshot.facts.members[1].pod, snapshot, { byController: false, force: false }).kind).toBe(
    'allowed',
  );
});
