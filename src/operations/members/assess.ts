// Judges a database's health from its members' reports. `why`, `check`, `ui`, and the DataPolicy's condition and
// metrics all show this one assessment instead of making their own.
import type { DataHealth } from '../base/data-policy.ts';
import { type MemberFacts, SAFETY_FACTS, type SafetyFact, type SetDataFacts } from '../base/member-facts.ts';
import type { Reason } from '../base/reason.ts';
import { listed, shortened } from '../base/text.ts';
import { NOT_RUNNING } from './facts.ts';
import {
  isDisconnected,
  isPartlyReadOnly,
  whyBroken,
  whyNotHealthy,
  whyNotWritable,
  whySplit,
  whyUnique,
} from './health.ts';
import { whyDataLost } from './history.ts';
import { lagsOf, leaderOf, whyDiverged } from './lineage.ts';
import { trouble } from './reasons.ts';
import { responds } from './verdicts.ts';

export interface DataProblem {
  /**
   * - `blocking`: writes or logins fail, or data is lost or diverging.
   * - `warning`: redundancy is reduced, or some clients are affected.
   * - `risk`: nothing is wrong yet.
   */
  readonly severity: 'blocking' | 'warning' | 'risk';
  readonly member?: string;
  readonly why: Reason;
}

export interface UnknownFact {
  readonly member: string;
  /**
   * Which fact is unknown: `state` if the member did not answer, `position` for its log position, or else the name of a
   * safety fact.
   */
  readonly fact: string;
  readonly why: string;
}

export interface DataAssessment {
  /** `healthy` only if every member answered, and nothing is unknown. */
  readonly health: DataHealth;
  /** The most severe first. */
  readonly problems: readonly DataProblem[];
  readonly examined: readonly string[];
  readonly unknown: readonly UnknownFact[];
  /** What the profile does not report, and what could not be read about the service to clients. */
  readonly notChecked: readonly string[];
}

const TOPICS: Readonly<Record<SafetyFact, string>> = {
  identity: 'data identity',
  link: 'replication links',
  writes: 'writability',
  commit: 'synchronous replicas',
  soleCopies: 'sole copies',
};

const SEVERITIES = ['blocking', 'warning', 'risk'];
const MEANS_UNKNOWN = ['MemberStateUnknown', 'MemberPositionUnknown', 'FactUnknown'];

const problem = (severity: DataProblem['severity'], why: Reason | null, member?: string): readonly DataProblem[] =>
  why === null || MEANS_UNKNOWN.includes(why.reason)
    ? []
    : [{ severity, why, ...(member !== undefined && { member }) }];

function leaderless({ members, verdicts, votes, absent = [] }: SetDataFacts): readonly DataProblem[] {
  // If Perdure computes health from roles and log positions, a missing leader is always a problem.
  // A database that reports its own health (`verdicts`) may be leaderless by design, or have its leader in another
  // StatefulSet. There, a missing leader is a problem only if the database uses a quorum and all followers are
  // unhealthy.
  const followers = members.filter(({ role }) => role === 'follower');
  const needsLeader =
    verdicts !== true || (votes && followers.length > 0 && followers.every(({ healthy }) => healthy?.value === false));
  const running = members.filter(({ name }) => !absent.includes(name));
  if (!needsLeader || running.length === 0 || running.some(({ role }) => role === 'leader')) return [];
  const silent = running.filter((each) => !responds(each)).map(({ name }) => name);
  // A silent member may be a working leader that only we cannot reach, unless its followers have lost it too.
  const isLost = followers.length > 0 && followers.every(isDisconnected);
  if (silent.length > 0) return isLost ? problem('blocking', trouble.LeaderUnreachable({ members: silent })) : [];
  const [source] = running.flatMap(({ link }) =>
    link?.known && link.value.receiving && link.value.upstream === null ? (link.value.source ?? []) : [],
  );
  return source === undefined || absent.length > 0
    ? problem('blocking', trouble.NoLeader({}))
    : problem('warning', trouble.ExternalLeader({ source: shortened(source) }));
}

function whyUndeclared({ set, members, independent, declaredIndependent }: SetDataFacts): Reason | null {
  const leaders = members.filter(responds).map(({ name }) => name);
  return independent && !declaredIndependent && leaders.length > 1
    ? trouble.SeparateDatabases({ members: leaders, name: set })
    : null;
}

export function commitProblems({ name: member, commit }: MemberFacts): readonly DataProblem[] {
  if (!commit?.known || commit.value.by.length >= commit.value.needed) return [];
  const { needed, by, setting, fallsBack, stalled } = commit.value;
  const params = { member, needed, connected: by.length, setting };
  return fallsBack === true
    ? problem('warning', trouble.CommitsUnreplicated(params), member)
    : problem('blocking', trouble.CommitsBlocked({ ...params, ...(stalled && { stalled }) }), member);
}

function replicationProblems(report: MemberFacts, data: SetDataFacts, maxLag: number): readonly DataProblem[] {
  const { name: member, link } = report;
  // Lag is meaningless if there are several leaders, each with its own log.
  const isSplit = whySplit(data) !== null;
  const [diverged, unhealthy] = [
    whyDiverged(report, data),
    (isSplit ? whyBroken : whyNotHealthy)(report, data, maxLag),
  ];
  if (unhealthy !== null)
    return [
      ...problem('blocking', diverged, member),
      ...problem('warning', unhealthy.reason === diverged?.reason ? null : unhealthy, member),
    ];
  const { applied: lag } = lagsOf(report, data);
  if (isSplit || data.verdicts === true || report.role !== 'follower' || lag === null || lag <= maxLag) return [];
  const severity = link?.known && link.value.delayed === true ? 'risk' : 'warning';
  return problem(severity, trouble.ApplyLagging({ member, lag, unit: data.unit }), member);
}

const problemsOf = (report: MemberFacts, data: SetDataFacts, maxLag: number): readonly DataProblem[] => [
  ...problem(isPartlyReadOnly(report) ? 'risk' : 'blocking', whyNotWritable(report), report.name),
  ...commitProblems(report),
  ...(report.mayStop?.why?.reason === 'DataOutsideVolume' ? problem('warning', report.mayStop.why, report.name) : []),
  ...replicationProblems(report, data, maxLag),
  ...(data.members.length > 1
    ? problem(
        report.soleCopies?.known && report.soleCopies.value.errant ? 'warning' : 'risk',
        whyUnique(report),
        report.name,
      )
    : []),
  ...(report.notices ?? []).flatMap(({ severity, why }) => problem(severity, why, report.name)),
];

function unknownOf(report: MemberFacts, data: SetDataFacts, maxLag: number): readonly UnknownFact[] {
  const { name: member, silent, learner } = report;
  const code = learner === true && silent === undefined ? undefined : whyNotHealthy(report, data, maxLag)?.reason;
  if (!responds(report) || code === 'MemberStateUnknown')
    return [{ member, fact: 'state', why: silent ?? 'its answer has neither a role nor a verdict' }];
  const facts = SAFETY_FACTS.flatMap((fact) => {
    const value = report[fact];
    return value?.known === false ? [{ member, fact, why: value.why }] : [];
  });
  const leader = leaderOf(report, data);
  const lacksApplied = data.verdicts !== true && report.applied === null && leader?.applied != null;
  const hasNoPosition =
    leader !== undefined && (code === 'MemberPositionUnknown' || (code === undefined && lacksApplied));
  return hasNoPosition ? [...facts, { member, fact: 'position', why: 'it or its leader reports none' }] : facts;
}

const topicsIn = ({ members }: SetDataFacts): readonly string[] => [
  ...new Set(members.flatMap(({ checked = {} }) => Object.keys(checked))),
];

const unreadIn = (data: SetDataFacts): readonly string[] =>
  topicsIn(data).flatMap((topic) => {
    const unread = data.members.filter(({ checked }) => checked?.[topic] === false).map(({ name }) => name);
    if (unread.length === 0) return [];
    return unread.length === data.members.length ? topic : `${topic} of ${listed(unread)}`;
  });

function examinedIn(data: SetDataFacts): readonly string[] {
  const has = (test: (member: MemberFacts) => unknown): boolean => data.members.some(test);
  return [
    ...(has(({ role }) => role) ? ['roles'] : []),
    ...(data.verdicts === true && has(({ healthy }) => healthy) ? ['member health'] : []),
    ...(has((each) => each.role !== 'leader' && lagsOf(each, data).received !== null) ? ['lag'] : []),
    ...SAFETY_FACTS.filter((fact) => has((each) => each[fact]?.known)).map((fact) => TOPICS[fact]),
    ...topicsIn(data).filter((topic) => has(({ checked }) => checked?.[topic])),
  ];
}

/** Judges a database by its members' reports. Replication lag of up to `maxLag` is not a problem. */
export function assessData(data: SetDataFacts, maxLag = 0): DataAssessment {
  const { members, absent = [], notChecked = [] } = data;
  const problems = [
    ...problem('blocking', whyDataLost(data)),
    ...problem('blocking', whySplit(data)),
    ...problem('warning', whyUndeclared(data)),
    ...leaderless(data),
    ...members.flatMap((each) => problemsOf(each, data, maxLag)),
  ].toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  const unknown = [
    ...members.filter(({ name }) => !absent.includes(name)).flatMap((each) => unknownOf(each, data, maxLag)),
    ...absent.map((member) => ({ member, fact: 'state', why: NOT_RUNNING })),
  ];
  const worst = problems[0]?.severity;
  const otherwise = unknown.length > 0 || members.length === 0 ? 'unknown' : 'healthy';
  const health = worst === 'blocking' ? 'failing' : worst === 'warning' ? 'degraded' : otherwise;
  return {
    health,
    problems,
    examined: examinedIn(data),
    unknown,
    notChecked: [...notChecked.map((fact) => TOPICS[fact]), ...unreadIn(data)],
  };
}
