import { describe, expect, it } from 'vitest';
import { claimChanges, dueForRestart, whyNotReady } from './upkeep.ts';

const NOW = Date.parse('2026-06-01T12:00:00Z');
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();
const claimSpec = (storage: string, storageClassName = 'fast') => ({
  storageClassName,
  resources: { requests: { storage } },
});

function standby(ordinal, { revision = 'new', readyFor = 60, age = 600, status = {}, claimAge = 900, ...rest } = {}) {
  const name = `db-standby-${ordinal}`;
  const ready = { type: 'Ready', status: readyFor === null ? 'False' : 'True', lastTransitionTime: ago(readyFor ?? 0) };
  return {
    name,
    set: {
      metadata: { generation: 2, creationTimestamp: ago(30) },
      status: { observedGeneration: 2, updateRevision: 'new' },
    },
    pod: {
      metadata: { name, creationTimestamp: ago(age), labels: { 'controller-revision-hash': revision } },
      spec: { nodeName: 'n1' },
      status: { phase: 'Running', conditions: [ready], ...status },
    },
    claim: { metadata: { creationTimestamp: ago(claimAge) }, spec: claimSpec('1Gi') },
    awaitsRestart: false,
    isFollowing: true,
    ...rest,
  };
}

describe('restarts', () => {
  const old = { revision: 'old' };
  it.each([
    ['none that is current', {}, {}, false, []],
    ['one at a time', old, old, false, [1]],
    ['one whose settings need it', { awaitsRestart: true }, {}, false, [0]],
    ['none that lacks the new settings', { ...old, settingsError: 'failed' }, {}, false, []],
    ['none while another is starting', old, { readyFor: null, age: 5 }, false, []],
    ['none while another has only just come back', old, { readyFor: 3, age: 20 }, false, []],
    ['none while another has no pod', old, { pod: null }, false, []],
    ['one although another never starts', old, { readyFor: null }, false, [0]],
    ['all that do not serve anyway', { ...old, readyFor: null }, { ...old, readyFor: null }, true, [0, 1]],
    ['none that serves during a change', old, old, true, []],
  ])('%s', (_, first, second, isLocked, ordinals) => {
    const due = dueForRestart([standby(0, first), standby(1, second)], isLocked, NOW);
    expect(due.map(({ metadata }) => metadata.name)).toEqual(ordinals.map((each) => `db-standby-${each}`));
  });
});

describe('claims', () => {
  function changes(wanted, second = {}, template = wanted) {
    const all = [standby(0), standby(1, { claimAge: 10, ...second })];
    for (const { set } of all) set.spec = { volumeClaimTemplates: [{ spec: template }] };
    return claimChanges(all, wanted, NOW).map(
      ({ size, mayReplace }) => `${size ?? 'other class'}${mayReplace ? ', or replace' : ''}`,
    );
  }

  it("follows the leader's size and class, and never shrinks", () => {
    expect(changes(claimSpec('2Gi'))).toEqual(['2Gi, or replace', '2Gi']);
    expect(changes(claimSpec('1Gi', 'slow'))).toEqual(['other class, or replace', 'other class']);
    expect(changes(claimSpec('512Mi'))).toEqual([]);
  });

  it.each([{ isFollowing: false }, { readyFor: 2 }])('replaces none while another standby is %j', (other) => {
    expect(changes(claimSpec('2Gi'), other)).toEqual(['2Gi', '2Gi']);
  });

  it('replaces none from an outdated template', () => {
    expect(changes(claimSpec('2Gi'), {}, claimSpec('1Gi'))).toEqual(['2Gi', '2Gi']);
  });
});

it('quotes why a copy has failed, also while it is tried again', () => {
  const lastState = { terminated: { exitCode: 1, message: 'waiting\nno pg_hba.conf entry\n' } };
  const status = {
    initContainerStatuses: [{ name: 'perdure-clone', restartCount: 1, state: { running: {} }, lastState }],
  };
  expect(whyNotReady([standby(0), standby(1, { readyFor: null, status })], 2)).toMatchObject({
    reason: 'StandbyBlocked',
    params: { member: 'db-standby-1', state: 'no pg_hba.conf entry' },
  });
  expect(whyNotReady([standby(0), standby(1)], 2)).toBeNull();
  expect(whyNotReady([], 2)?.reason).toBe('StandbysAwaitLeader');
});
