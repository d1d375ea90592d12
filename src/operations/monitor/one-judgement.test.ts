import { expect, it } from 'vitest';
import type { Observed } from '../base/observed.ts';
import { ago, budget, changed, container, healthy, NOW, service, set } from '../base/testing/objects.ts';
import { reporting } from '../base/testing/reports.ts';
import { World } from '../base/world.ts';
import { explainWithChecks, findingsWithChecks } from '../check/findings.ts';
import { survey } from '../check/survey.ts';
import { unqueried } from '../why/coverage.ts';
import { at } from '../why/testing/cases.ts';
import { diagnosisOf } from './rows.ts';

const LEADER = { role: 'leader' } as const;
const SILENT = { role: null, received: null, silent: 'NOAUTH' };
const known = <T>(value: T) => ({ known: true, value, from: '', at: NOW }) as const;
const members = (...reported: readonly object[]): Partial<Observed> => ({
  reports: reporting(false, ...reported).reports,
});
const own = (kind: string, part: object) => ({
  apiVersion: 'perdure.dev/v1alpha1',
  kind,
  metadata: { name: 'web', namespace: 'shop' },
  spec: {},
  ...part,
});
const namespaces = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }];
const why = (subject: string, observed: Observed) => explainWithChecks(at(subject), observed, NOW);

const refusal = { reason: 'ReadOnly', params: {}, message: 'read-only' };
const recorded = {
  state: 'failing',
  observedAt: ago(5),
  problems: [{ severity: 'blocking', reason: 'LeaderRewound', params: {}, message: 'rewound' }],
};
const failing = own('BackupSchedule', {
  status: { conditions: [{ type: 'Succeeding', status: 'False', message: 'forbidden' }] },
});

const DATA: readonly (readonly [string, string, Partial<Observed>])[] = [
  ['NoLeader', 'blocked', members({}, {}, {})],
  ['MultipleLeaders', 'blocked', members(LEADER, LEADER, {})],
  ['WritesRefused', 'blocked', members({ ...LEADER, writes: known({ refusal }) }, {}, {})],
  ['ReplicationDown', 'warned', members(LEADER, { link: known({ receiving: false, applying: true }) }, {})],
  ['MemberStateUnknown', 'warned', members(SILENT, SILENT, SILENT)],
  ['FactUnknown', 'warned', members(LEADER, { link: { known: false, why: 'denied' } }, {})],
  ['LeaderRewound', 'blocked', { policies: [own('DataPolicy', { status: { phase: 'Settled', health: recorded } })] }],
];

it.each([
  ...DATA,
  ['ScheduleFailing', 'warned', { beside: [failing] }],
  ['ScheduleLate', 'warned', { beside: [own('BackupSchedule', { spec: { suspend: true } })] }],
  [
    'VolumeOutOfInodes',
    'blocked',
    {
      volumeUsage: [
        {
          namespace: 'shop',
          claim: 'data-web-1',
          capacityBytes: 1e10,
          availableBytes: 9e9,
          inodes: 1e4,
          inodesFree: 0,
        },
      ],
    },
  ],
  [
    'TargetPortNotDeclared',
    'warned',
    {
      services: [
        service(),
        service({
          metadata: { name: 'client' },
          spec: { clusterIP: '10.0.0.1', ports: [{ port: 5432, targetPort: 5433 }] },
        }),
      ],
    },
  ],
] as typeof DATA)('%s is %s for why and ui, and a warning for check', (reason, state, part) => {
  const observed = { ...healthy(), namespaces, ...part };
  for (const subject of ['sts/web', 'ns/shop']) {
    expect(why(subject, observed).state).toBe(state);
    expect(JSON.stringify(why(subject, observed).findings)).toContain(`"${reason}"`);
  }
  expect(diagnosisOf(findingsWithChecks(at('sts/web'), new World(observed, NOW)), {}).health).toBe(state);
  expect(JSON.stringify(survey(observed, NOW).findings.filter(({ severity }) => severity === 'warning'))).toContain(
    `"${reason}"`,
  );
});

it.each(DATA)('%s is %s for a pod of the set too', (_, state, part) => {
  expect(why('pod/web-2', { ...healthy(), ...part }).state).toBe(state);
});

it('cuts no warning for a risk, unless the check is ignored', () => {
  const spec = { template: { spec: { containers: [container({ image: 'postgres' })] } } };
  const stateWith = (annotations: object) =>
    why('sts/web', {
      ...healthy(),
      statefulSets: [set({ metadata: { annotations }, spec })],
      budgets: [],
      beside: [failing],
    }).state;
  expect([stateWith({}), stateWith({ 'perdure.dev/ignore-checks': 'backup-late' })]).toEqual(['warned', 'fine']);
});

it('counts what check finds around the set', () => {
  const budgets = [budget({ spec: { maxUnavailable: 0 }, status: { disruptionsAllowed: 0, desiredHealthy: 3 } })];
  expect(why('sts/web', changed(healthy(), { budgets })).findings.map(({ cause }) => cause)).toEqual(['budget-zero']);
});

it('does not take a schedule that never succeeded for a backup', () => {
  expect(survey({ ...healthy(), beside: [failing] }, NOW).findings.map(({ check }) => check)).toContain('no-backup');
});

it('says what it examined, and which members it did not hear from', () => {
  const answered = why('sts/web', { ...healthy(), ...members(LEADER, {}, {}) });
  expect(answered).toMatchObject({ state: 'fine', unseen: [], notChecked: [] });
  expect(answered.examined.at(-1)).toContain('roles');
  expect(why('sts/web', { ...healthy(), ...members(LEADER, SILENT, {}) }).unseen).toEqual(['state of web-1: NOAUTH']);
  expect(diagnosisOf([], unqueried([set()], new World(healthy(), NOW), '')).health).toBe('unconfirmed');
});
