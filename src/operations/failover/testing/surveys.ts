// An armed database with two standbys, for the tests of the decisions. Each function takes what differs from that.
import type { FailoverStatus } from '../../base/failover.ts';
import type { LeaderReport, ServerReport, StandbyReport } from '../../databases/standby-driver.ts';
import { standbyName } from '../names.ts';
import type { SeenMember, SeenPod, Silence, Survey } from '../survey.ts';

export const NOW = Date.parse('2030-01-01T00:00:00Z');

export const nameOf = (ordinal: number): string => standbyName(`db-${ordinal}`, 1);

export const RECORD: FailoverStatus = {
  leader: 'db-0',
  term: 5,
  firstTerm: 1,
  armed: true,
  standbys: [1, 2].map((at) => ({ member: `db-${at}`, name: nameOf(at), claimUid: `claim-${at}` })),
  identity: 'ours',
  timeline: 2,
  port: 5432,
  directory: '/data',
  revision: 'first',
  podUid: 'pod-0',
  restarts: 0,
  observedAt: '2030-01-01T00:00:00Z',
};

const COMMON = { identity: 'ours', term: 5, position: 100, directory: '/data', settings: 'same', obstacle: null };

export const leaderReport = (changes: Partial<LeaderReport> = {}): LeaderReport => ({
  ...COMMON,
  role: 'leader',
  timeline: 2,
  digest: 'end',
  rewrittenBefore: null,
  port: 5432,
  waitsFor: [nameOf(1), nameOf(2)],
  ownWait: [],
  followers: [1, 2].map((at) => ({ name: nameOf(at), position: 100 })),
  hasWaitingCommits: false,
  isWritingLog: false,
  isNew: false,
  createdAt: NOW,
  hasCommitted: true,
  retainsLog: false,
  unloadedFile: null,
  ...changes,
});

function member(ordinal: number, answer: ServerReport | Silence['kind'], pod: Partial<SeenPod>): SeenMember {
  const place = { node: `node-${ordinal}`, zone: undefined, address: undefined, isNodeLost: false };
  const start = {
    restarts: 0,
    hasStarted: true,
    startedAt: NOW,
    isReady: true,
    lastReadyStart: 0,
    hasReadinessProbe: true,
  };
  const isSilent = typeof answer === 'string';
  return {
    name: `db-${ordinal}`,
    pod: { ...place, ...start, uid: `pod-${ordinal}`, revision: 'first', state: 'running', ...pod },
    claimUid: `claim-${ordinal}`,
    report: isSilent ? undefined : answer,
    silence: isSilent ? { kind: answer, error: 'no response' } : undefined,
    obstacle: null,
  };
}

export const leader = (answer: Partial<LeaderReport> | Silence['kind'] = {}, pod: Partial<SeenPod> = {}): SeenMember =>
  member(0, typeof answer === 'string' ? answer : leaderReport(answer), pod);

export function standby(
  ordinal: number,
  answer: Partial<StandbyReport> | Silence['kind'] = {},
  pod: Partial<SeenPod> = {},
): SeenMember {
  if (typeof answer === 'string') return member(ordinal, answer, pod);
  const link = {
    isAttached: true,
    isStreaming: true,
    resumesAt: 96,
    isOverwritten: false,
    hasUnreplayedLog: false,
    silentMs: 0,
    leader: 'answers',
    slot: null,
  } as const;
  const names = { name: nameOf(ordinal), ownName: 'own' };
  return member(ordinal, { ...COMMON, ...link, ...names, role: 'follower', freeBytes: 2 ** 30, ...answer }, pod);
}

export const both = (answer: Partial<StandbyReport> | Silence['kind'] = {}): readonly SeenMember[] =>
  [1, 2].map((ordinal) => standby(ordinal, answer));

export const survey = (first = leader(), standbys = both()): Survey => ({
  leader: first,
  startsEmpty: undefined,
  ranInEarlierPod: false,
  clearance: { at: 0, container: 'pod-0/0', isHarmless: true },
  hasDiverged: false,
  standbys,
  operation: undefined,
});
