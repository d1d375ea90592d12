import { type Reason, reasons } from '../operations/base/reason.ts';
import { counted, listed, plural } from '../operations/base/text.ts';
import { lengthOf } from './check-timing.ts';
import { missesIn, withDataSpared } from './effect.ts';
import { isAcknowledged, type Write } from './history.ts';
import type { Thresholds } from './options.ts';
import type { Measured, Result, RoundReport, UnsafeSetting } from './report.ts';
import type { SettingRule, Settings } from './workloads/workload.ts';

export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)}s`;
const relative = (ms: number): string => `${seconds(Math.abs(ms))} ${ms < 0 ? 'before' : 'after'}`;
const some = (values: readonly number[]): string => listed(values.map(String));

type Values = { readonly count: number; readonly examples: readonly number[] };

const FAILURES = reasons({
  WritesLost: (p: { count: number; firstMs: number; lastMs: number; throughService: number }) =>
    `${counted(p.count, 'write')} lost, made from ${relative(p.firstMs)} to ${relative(p.lastMs)} the fault began; ${p.throughService} went through the Service`,
  WritesResurrected: (p: Values) =>
    `${counted(p.count, 'value')} that had been refused or lost ${plural(p.count, 'is', 'are')} present, such as ${some(p.examples)}`,
  WritesDuplicated: (p: Values) => `${counted(p.count, 'value')} stored more than once, such as ${some(p.examples)}`,
  UnexpectedValues: (p: Values) => `${counted(p.count, 'value')} that no client wrote, such as ${some(p.examples)}`,
  MembersDiffer: (p: { member: string; count: number }) =>
    `${p.member} lacks ${counted(p.count, 'value')} that another member has`,
  TwoLeaders: (p: { members: readonly string[]; forMs: number }) =>
    `${listed(p.members)} both acknowledged writes for ${seconds(p.forMs)}`,
  PauseTooLong: (p: { pauseMs: number; maxMs: number }) =>
    `writes stopped for ${seconds(p.pauseMs)}, longer than --max-pause ${seconds(p.maxMs)}`,
  NotRecovered: (p: { maxMs: number; weakness: string }) =>
    `not at full strength ${seconds(p.maxMs)} after the fault was healed, so it needs a person or a longer --max-recovery: ${p.weakness}`,
  StepRefused: (p: { step: string; error: string }) => `cannot ${p.step}: ${p.error}`,
});

const DOUBTS = reasons({
  FaultNotRun: (p: { step: string; code: string; why: string }) => `not run: ${p.why}`,
  FaultUnproven: (p: { step: string; why: string }) => `"${p.step}" had no observable effect: ${p.why}`,
  UnsyncedWritesKept: (p: { members: readonly string[] }) =>
    `the data of ${listed(p.members)} is not known to be on a PersistentVolume that lost power, and only those drop unsynced writes`,
  DataVolumeMissed: (p: { step: string; members: readonly string[] }) =>
    `the data of ${listed(p.members)} is not known to be on a PersistentVolume that "${p.step}" reached`,
  NoMemberHit: (p: { step: string }) => `"${p.step}" affected no member of the database`,
  NoFault: (_: Record<string, never>) => 'no step of the scenario disturbed the database',
  NoWritesAtFault: (p: { step: string; forMs: number }) =>
    `no write was acknowledged in the ${seconds(p.forMs)} before "${p.step}" began`,
  WritesUnsteady: (p: { weakness: string }) => `not run, because writes fail even without a fault: ${p.weakness}`,
  LeadersUnobserved: (_: Record<string, never>) =>
    'no client inside a member had a write acknowledged, so two leaders would have gone unnoticed',
  OtherVersion: (p: { member: string; version: string; image: string }) =>
    `${p.member} ran the host's version ${p.version} instead of ${p.image}. Load or pull that image`,
  MemberUnreadable: (p: { member: string; error: string }) => `cannot read ${p.member}: ${p.error}`,
  TooFewWrites: (p: { acknowledged: number; service: string; error: string }) =>
    `not run: only ${counted(p.acknowledged, 'write')} through Service ${p.service} succeeded (check --service, and --client-labels if a NetworkPolicy applies); the last error was: ${p.error}`,
  UnhealthyWithoutFault: (p: { weakness: string }) =>
    `not at full strength, although no fault was injected: ${p.weakness}`,
  HostOverloaded: (p: { stalledMs: number; limit: string }) =>
    `${p.limit} was exceeded, but the drill itself got no CPU for ${seconds(p.stalledMs)} of that time; repeat it on a less busy host`,
  Skipped: (p: { after: string }) => `not run, because the database was not intact after "${p.after}"`,
});

export const FINDINGS = { ...FAILURES, ...DOUBTS };

export type Finding = Reason<keyof typeof FINDINGS>;

export const isFailure = ({ reason }: Finding): boolean => reason in FAILURES;

/** Combines findings into a result. Any failure makes it `failed`, even if other findings are inconclusive. */
export function resultOf(findings: readonly Finding[]): Result {
  if (findings.some(isFailure)) return 'failed';
  return findings.length > 0 ? 'inconclusive' : 'passed';
}

/**
 * If the drill's own process got no CPU for more than this share of --max-recovery, a late recovery is blamed on an
 * overloaded host instead of the database.
 */
const OVERLOADED_SHARE = 0.1;

function lossIn({ data, fromMs }: Measured, writes: readonly Write[]): Finding {
  const values = new Set(data.lost);
  const lost = writes.filter(({ value }) => values.has(value));
  const times = lost.map(({ startMs, endMs }) => (endMs ?? startMs) - fromMs).sort((a, b) => a - b);
  const throughService = lost.filter(({ writer }) => writer.via === 'service').length;
  return FINDINGS.WritesLost({ count: values.size, firstMs: times[0] ?? 0, lastMs: times.at(-1) ?? 0, throughService });
}

function timingFindings(
  { pause, weakness, stalledMs, disruptions }: Measured,
  { maxPauseMs, maxRecoveryMs }: Thresholds,
): Finding[] {
  const findings: Finding[] = [];
  const pauseMs = lengthOf(pause);
  if (maxPauseMs !== null && pauseMs > maxPauseMs)
    findings.push(
      pauseMs - stalledMs.inPause > maxPauseMs
        ? FINDINGS.PauseTooLong({ pauseMs, maxMs: maxPauseMs })
        : FINDINGS.HostOverloaded({ stalledMs: stalledMs.inPause, limit: '--max-pause' }),
    );
  if (weakness !== undefined && disruptions.length === 0)
    findings.push(FINDINGS.UnhealthyWithoutFault({ weakness: weakness.message }));
  else if (weakness !== undefined)
    findings.push(
      stalledMs.inRecovery > OVERLOADED_SHARE * maxRecoveryMs
        ? FINDINGS.HostOverloaded({ stalledMs: stalledMs.inRecovery, limit: '--max-recovery' })
        : FINDINGS.NotRecovered({ maxMs: maxRecoveryMs, weakness: weakness.message }),
    );
  return findings;
}

/**
 * If no write was acknowledged during this period before a round's first fault, the round is inconclusive. The period
 * is long enough for the slowest --rate.
 */
const MAX_IDLE_MS = 10_000;

/**
 * Returns the reasons why the round might have tested nothing:
 * - No write was acknowledged shortly before the first step. Later steps are not checked for this, because the first
 *   step can stop all writes.
 * - A step affected no member.
 * - A power cut or a disk fault might have missed a member's data volume.
 */
function effectFindings({ disruptions }: Measured, writes: readonly Write[]): Finding[] {
  const [first] = disruptions;
  if (first === undefined) return [];
  const wasWriting = writes.some(
    (write) => isAcknowledged(write) && write.endMs <= first.fromMs && write.endMs >= first.fromMs - MAX_IDLE_MS,
  );
  return [
    ...(wasWriting ? [] : [FINDINGS.NoWritesAtFault({ step: first.description, forMs: MAX_IDLE_MS })]),
    ...missesIn(disruptions).map(({ description: step }) => FINDINGS.NoMemberHit({ step })),
    ...disruptions.flatMap((each): Finding[] => {
      const members = withDataSpared(each);
      if (members.length === 0) return [];
      return each.kind === 'power-off'
        ? [FINDINGS.UnsyncedWritesKept({ members })]
        : [FINDINGS.DataVolumeMissed({ step: each.description, members })];
    }),
  ];
}

/**
 * Marks the last round as inconclusive if all rounds passed but the drill as a whole proved too little, for example
 * because no step disturbed a member.
 */
export function withOverallDoubts(
  rounds: readonly RoundReport[],
  writes: readonly Write[],
  watchesLeaders: boolean,
  otherVersion?: Finding,
): readonly RoundReport[] {
  const last = rounds.at(-1);
  if (last === undefined || rounds.some(({ result }) => result !== 'passed')) return rounds;
  const disturbed = rounds.some(({ measured }) => measured?.disruptions.some(({ pods }) => pods.length > 0));
  const sawLeader = writes.some((write) => write.writer.via === 'member' && isAcknowledged(write));
  const findings = [
    ...(disturbed ? [] : [FINDINGS.NoFault({})]),
    ...(watchesLeaders && !sawLeader ? [FINDINGS.LeadersUnobserved({})] : []),
    ...(otherVersion ? [otherVersion] : []),
  ];
  return rounds.with(-1, { ...last, findings, result: resultOf(findings) });
}

export function findingsOf(measured: Measured, writes: readonly Write[], thresholds: Thresholds): readonly Finding[] {
  const { data, twoLeaders } = measured;
  const ifAny = (values: readonly number[], finding: (values: Values) => Finding): Finding[] =>
    values.length === 0 ? [] : [finding({ count: values.length, examples: values.slice(0, 3) })];
  const forMs = twoLeaders.reduce((sum, span) => sum + lengthOf(span), 0);
  const members = [...new Set(twoLeaders.flatMap((span) => span.members))];
  return [
    ...(data.lost.length > thresholds.maxLost ? [lossIn(measured, writes)] : []),
    ...ifAny(data.resurrected, FINDINGS.WritesResurrected),
    ...ifAny(data.duplicated, FINDINGS.WritesDuplicated),
    ...ifAny(data.unexpected, FINDINGS.UnexpectedValues),
    ...data.differences.map(({ member, missing }) => FINDINGS.MembersDiffer({ member, count: missing.length })),
    ...(forMs > thresholds.maxTwoLeadersMs ? [FINDINGS.TwoLeaders({ members, forMs })] : []),
    ...timingFindings(measured, thresholds),
    ...effectFindings(measured, writes),
    ...data.unreadable.map((each) => FINDINGS.MemberUnreadable(each)),
  ];
}

/** Whether the database recovered fully, so that later failures can be attributed to later faults. */
export const isIntact = ({ data, weakness }: Measured): boolean =>
  weakness === undefined && data.differences.length + data.unreadable.length === 0;

export function unsafeSettingsIn(
  settings: Settings,
  rules: readonly SettingRule[],
  members: number,
): readonly UnsafeSetting[] {
  return rules.flatMap(({ setting, risk, isUnsafe, fix }) => {
    const value = settings[setting];
    return value !== undefined && (risk === 'crash' || members > 1) && isUnsafe(value, settings)
      ? { setting, value, risk, fix }
      : [];
  });
}

/** The faults and operations that can end a database process abruptly. */
const CRASHES = ['power-off', 'kill', 'disk-full', 'delete-pod'];

/**
 * Returns the unsafe settings that can explain the damage in this round. An unsafe setting alone never produces a
 * finding.
 */
export function settingsToChange(
  measured: Measured,
  formerLeaders: readonly string[],
  unsafe: readonly UnsafeSetting[],
): readonly UnsafeSetting[] {
  const { data, disruptions, leaders, twoLeaders } = measured;
  if (data.lost.length === 0 && isIntact(measured)) return [];
  const failedOver = twoLeaders.length > 0 || leaders.some((leader) => !formerLeaders.includes(leader));
  const crashed = disruptions.some(({ kind }) => CRASHES.includes(kind));
  const fitting = unsafe.filter(({ risk }) => (risk === 'crash' ? crashed : failedOver));
  return fitting.length > 0 || data.lost.length === 0 ? fitting : unsafe;
}
