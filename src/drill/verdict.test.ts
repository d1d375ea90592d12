import { describe, expect, it } from 'vitest';
import { PROFILES } from '../operations/members/index.ts';
import { PLAIN } from '../operations/why/index.ts';
import type { Disruption } from './disrupt.ts';
import { changedPods, unexercisedIn } from './effect.ts';
import type { Write } from './history.ts';
import type { Thresholds } from './options.ts';
import { printHtml } from './print/html.ts';
import { printJunit } from './print/junit.ts';
import { printText } from './print/text.ts';
import type { DrillReport, Measured } from './report.ts';
import { WEAK } from './strength.ts';
import { findingsOf, resultOf, settingsToChange, unsafeSettingsIn, withOverallDoubts } from './verdict.ts';
import { WORKLOADS } from './workloads/index.ts';

const THRESHOLDS: Thresholds = { maxLost: 0, maxPauseMs: 10_000, maxTwoLeadersMs: 0, maxRecoveryMs: 60_000 };
const DATA = { lost: [], resurrected: [], duplicated: [], unexpected: [], differences: [], unreadable: [] };
const CLEAN: Measured = {
  ...{ fromMs: 1000, healedMs: 2000, toMs: 9000, data: DATA, twoLeaders: [], recoveryMs: 3000, leaders: ['db-0'] },
  disruptions: [
    {
      kind: 'power-off',
      description: 'cut',
      pods: ['db-0'],
      nodes: [],
      dataVolumes: { 'db-0': ['pv'] },
      evidence: [{ code: 'FileSystemShutDown', subject: 'pv', message: '' }],
      fromMs: 1000,
      toMs: 2000,
    },
  ],
  pause: { fromMs: 1000, toMs: 5000 },
  stalledMs: { inPause: 0, inRecovery: 0 },
};
const WRITES: Write[] = [
  { value: 7, writer: { via: 'service', name: 'node-1' }, startMs: 790, endMs: 800, outcome: 'acknowledged' },
];
const LOST = { data: { ...DATA, lost: [7] } };
const UNREADABLE = [{ member: 'db-1', error: '<b>&\u001b' }];
const LONG_PAUSE = { pause: { fromMs: 0, toMs: 12_000 } };
const TWO = { twoLeaders: [{ members: ['db-0', 'db-1'] as const, fromMs: 0, toMs: 500 }] };
const STUCK = { recoveryMs: null, weakness: WEAK.NoLeader({}) };

const steps = (...changes: Partial<Disruption>[]) => ({
  disruptions: changes.flatMap((change) => CLEAN.disruptions.map((each) => ({ ...each, ...change }))),
});
function round(changes: Partial<Measured>) {
  const measured = { ...CLEAN, ...changes };
  const findings = findingsOf(measured, WRITES, THRESHOLDS);
  return { name: 'a <round>', result: resultOf(findings), findings, settingsToChange: [], measured };
}

describe('the proof that a round tested something', () => {
  const SENTINEL = { pods: [], otherPods: ['sentinel-0'] };
  it.each<[string, Partial<Disruption>[], string[]]>([
    ['an empty zone', [{ pods: [] }], ['NoMemberHit']],
    ['a rollout that replaces nothing', [{ kind: 'roll', pods: [] }], ['NoMemberHit']],
    ['only another pod', [SENTINEL], ['NoMemberHit']],
    ['another pod and a member', [SENTINEL, {}], []],
    ['data beside the claim', [{ dataVolumes: { 'db-0': [null] } }], ['UnsyncedWritesKept']],
    ['a member whose volumes are unknown', [{ pods: ['db-0', 'db-1'] }], ['UnsyncedWritesKept']],
    [
      'a full disk elsewhere',
      [{ kind: 'disk-full', evidence: [{ code: 'WriteRefused', subject: 'other', message: '' }] }],
      ['DataVolumeMissed'],
    ],
    ['an idle database', [{ fromMs: 20_000 }], ['NoWritesAtFault']],
    ['a second fault during the outage of the first', [{}, { fromMs: 20_000 }], []],
  ])('%s', (_, changes, reasons) => {
    const { result, findings } = round(steps(...changes));
    expect([result, findings.map(({ reason }) => reason)]).toEqual([
      reasons.length > 0 ? 'inconclusive' : 'passed',
      reasons,
    ]);
  });

  it('needs a fault in some round, and a client that can see two leaders', () => {
    const doubts = (changes: Partial<Measured>, watchesLeaders: boolean) =>
      withOverallDoubts([round(changes)], WRITES, watchesLeaders)[0]?.findings.map(({ reason }) => reason);
    expect(doubts({}, false)).toEqual([]);
    expect(doubts(steps({ kind: 'annotate', pods: [] }), false)).toEqual(['NoFault']);
    expect(doubts({}, true)).toEqual(['LeadersUnobserved']);
  });

  it('counts the pods that an operation replaced, removed or added', () => {
    const uids = (pods: Record<string, string>) => new Map(Object.entries(pods));
    expect(changedPods(uids({ a: '1', b: '2', c: '3' }), uids({ a: '1', b: '4', d: '5' }))).toEqual(['b', 'c', 'd']);
  });
});

describe('the verdict', () => {
  it.each<[string, Partial<Measured>, Partial<Thresholds>, string, string[]]>([
    ['nothing wrong', {}, {}, 'passed', []],
    ['a weakness without a fault', { ...STUCK, disruptions: [] }, {}, 'inconclusive', ['UnhealthyWithoutFault']],
    ['a lost write', LOST, {}, 'failed', ['WritesLost']],
    ['a loss within the limit', LOST, { maxLost: 1 }, 'passed', []],
    ['an unreadable member', { data: { ...DATA, unreadable: UNREADABLE } }, {}, 'inconclusive', ['MemberUnreadable']],
    ['both', { data: { ...LOST.data, unreadable: UNREADABLE } }, {}, 'failed', ['WritesLost', 'MemberUnreadable']],
    [
      'members that differ',
      { data: { ...DATA, differences: [{ member: 'db-1', missing: [7] }] } },
      {},
      'failed',
      ['MembersDiffer'],
    ],
    [
      'a power cut without a volume',
      { disruptions: CLEAN.disruptions.map((each) => ({ ...each, evidence: [] })) },
      {},
      'inconclusive',
      ['UnsyncedWritesKept'],
    ],
    ['two leaders', TWO, {}, 'failed', ['TwoLeaders']],
    ['two leaders within the limit', TWO, { maxTwoLeadersMs: 500 }, 'passed', []],
    ['a long pause', LONG_PAUSE, {}, 'failed', ['PauseTooLong']],
    ['a pause without a limit', LONG_PAUSE, { maxPauseMs: null }, 'passed', []],
    [
      'a pause that the host caused',
      { ...LONG_PAUSE, stalledMs: { inPause: 3000, inRecovery: 0 } },
      {},
      'inconclusive',
      ['HostOverloaded'],
    ],
    ['no recovery', STUCK, {}, 'failed', ['NotRecovered']],
    [
      'no recovery on a starved host',
      { ...STUCK, stalledMs: { inPause: 0, inRecovery: 30_000 } },
      {},
      'inconclusive',
      ['HostOverloaded'],
    ],
  ])('%s', (_, measured, thresholds, result, reasons) => {
    const findings = findingsOf({ ...CLEAN, ...measured }, WRITES, { ...THRESHOLDS, ...thresholds });
    expect([resultOf(findings), findings.map(({ reason }) => reason)]).toEqual([result, reasons]);
  });

  it('dates a loss from the start of the fault', () => {
    expect(findingsOf({ ...CLEAN, ...LOST }, WRITES, THRESHOLDS)[0]?.params).toMatchObject({
      count: 1,
      firstMs: -200,
      throughService: 1,
    });
  });
});

describe('settings', () => {
  const { rules = [] } = WORKLOADS.get('postgresql') ?? {};
  const settings = { fsync: 'off', synchronous_commit: 'on', synchronous_standby_names: '' };
  const unsafe = unsafeSettingsIn(settings, rules, 3);
  const blamed = (measured: Partial<Measured>) =>
    settingsToChange({ ...CLEAN, ...measured }, ['db-0'], unsafe).map(({ setting }) => setting);

  it('blames the setting whose risk came true, and none without a finding', () => {
    expect(blamed({})).toEqual([]);
    expect(blamed(LOST)).toEqual(['fsync']);
    const disruptions = CLEAN.disruptions.map((each) => ({ ...each, kind: 'partition' as const }));
    expect(blamed({ ...LOST, disruptions, leaders: ['db-1'] })).toEqual(['synchronous_standby_names']);
  });

  it('names the settings that no round exercised', () => {
    const left = (changes: Partial<Measured>) =>
      unexercisedIn([round(steps()), round(changes)], unsafe).map(({ risk }) => risk);
    expect(left(steps({ kind: 'kill' }))).toEqual(['crash', 'failover']);
    expect(left(steps({ dataVolumes: { 'db-0': ['pv'], 'db-1': ['other'] } }))).toEqual(['crash', 'failover']);
    expect(left({})).toEqual(['failover']);
    expect(left({ ...steps({ kind: 'kill' }), leaders: ['db-1'] })).toEqual(['crash']);
  });

  it('asks no single server for a standby', () => {
    expect(unsafeSettingsIn(settings, rules, 1).map(({ setting }) => setting)).toEqual(['fsync']);
  });
});

it('has a workload for every built-in profile that holds data', () => {
  expect(PROFILES.map(({ name }) => name).filter((name) => !WORKLOADS.has(name))).toEqual(['redis-sentinel']);
});

describe('reports', () => {
  const report: DrillReport = {
    ...{ result: 'failed', thresholds: THRESHOLDS, durationMs: 9000, unsafeSettings: [], history: WRITES, nodes: [] },
    database: { namespace: 'default', set: 'db', profile: 'postgresql', customWorkload: false, singleLeader: true },
    unexercisedSettings: [],
    route: { service: 'db', hosts: ['db'], port: 5432 },
    timings: { nodeLeaseMs: 8000, nodeMonitorGraceMs: 14_000 },
    writes: { acknowledged: 1, refused: 0, unknown: 0, lost: 1 },
    rounds: [CLEAN, { ...CLEAN, ...LOST }, { ...CLEAN, data: { ...DATA, unreadable: UNREADABLE } }].map(round),
    members: [{ name: 'db-0', states: [{ fromMs: 0, toMs: 9000, state: 'ready', node: 'node-1' }] }],
  };

  it('marks an unexercised setting in every format', () => {
    const unsafeSettings = [{ setting: 'fsync', value: 'off', risk: 'crash', fix: 'set fsync=on' }] as const;
    const marked = { ...report, unsafeSettings, unexercisedSettings: unsafeSettings };
    for (const text of [printJunit(marked), printHtml(marked), printText(marked, PLAIN, String)])
      expect(text).toContain('not exercised');
  });

  it('tells the three results apart in JUnit', () => {
    const xml = printJunit(report);
    expect(xml).toContain('tests="3" failures="1" errors="1"');
    expect(xml).toMatch(/<failure type="WritesLost".*<error type="MemberUnreadable"/s);
  });

  it("keeps a database's words as text", () => {
    for (const text of [printJunit(report), printHtml(report)]) expect(text).not.toMatch(/<b>&|<round>/);
    expect(printText(report, PLAIN, (text) => text.replaceAll('\u001b', '?'))).toContain('<b>&?');
  });
});
