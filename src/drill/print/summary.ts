// Builds the sentences that all output formats of a drill report share.
import { formatGoDuration } from '../../base/time.ts';
import { counted, listed } from '../../operations/base/text.ts';
import { lengthOf } from '../check-timing.ts';
import type { DrillReport, Measured, RoundReport, UnsafeSetting } from '../report.ts';
import { seconds } from '../verdict.ts';

export const titleOf = ({ database }: DrillReport): string => `Drill of ${database.namespace}/${database.set}`;

export function conditionsOf({ database, members, nodes, route, timings }: DrillReport): string {
  const workload = database.customWorkload ? 'your workload' : `the ${database.profile} workload`;
  const by = route.hosts.length > 1 ? "the members' names in Service" : 'Service';
  return (
    `${counted(members.length, 'member')} in a cluster of ${counted(nodes.length, 'zone')}; ${workload} through ${by} ${route.service}; ` +
    `a silent node is NotReady after ${formatGoDuration(timings.nodeMonitorGraceMs)} (Kubernetes: 50s)`
  );
}

export function totalsOf({ writes, durationMs }: DrillReport): string {
  const { acknowledged, lost, refused, unknown } = writes;
  return `${counted(acknowledged, 'write')} acknowledged, ${lost} found lost, ${refused} refused, ${unknown} unknown, in ${formatGoDuration(Math.round(durationMs / 1000) * 1000)}`;
}

const settingText = ({ setting, value, fix }: UnsafeSetting): string =>
  `${setting} is ${value === '' ? 'empty' : value}: ${fix}`;

/**
 * A database is expected to fail over within this time. If writes were paused for at least this long and resumed only
 * after the fault was healed, the summary points that out.
 */
const LONG_FAULT_MS = 10_000;

export function figuresOf(measured: Measured): string {
  const { data, pause, recoveryMs, healedMs, fromMs, disruptions, twoLeaders, promotions } = measured;
  const lost = data.lost.length === 0 && data.unreadable.length > 0 ? 'loss unknown' : `${data.lost.length} lost`;
  if (disruptions.length === 0) return lost;
  const pods = [...new Set(disruptions.flatMap((each) => each.pods))];
  const needsHealing = pause.toMs >= healedMs && healedMs - pause.fromMs >= LONG_FAULT_MS;
  const both = twoLeaders.reduce((sum, span) => sum + lengthOf(span), 0);
  return [
    `hit ${listed(pods) || 'no member'}${healedMs - fromMs < 1000 ? '' : ` for ${seconds(healedMs - fromMs)}`}`,
    ...(promotions > 0 ? [counted(promotions, 'failover')] : []),
    lost,
    `longest pause ${seconds(lengthOf(pause))}${needsHealing ? ', until after the fault was healed' : ''}`,
    ...(both > 0 ? [`two leaders for ${seconds(both)}`] : []),
    recoveryMs === null ? 'did not recover' : `full strength after ${seconds(recoveryMs)}`,
  ].join('; ');
}

/** The details of a round, one per line. */
export const detailsOf = ({ findings, measured, settingsToChange }: RoundReport): readonly string[] => [
  ...findings.map(({ message }) => message),
  ...(measured?.cause === undefined ? [] : [`cause: ${measured.cause.summary}`]),
  ...settingsToChange.map((setting) => `to change: ${settingText(setting)}`),
];

const TEST_FOR = { crash: 'a power cut of all members', failover: 'a fault that causes a failover' };

/**
 * Returns a line for each unsafe setting. If no round tested the setting, the line says how to test it. A tested
 * setting is skipped if a round already reports it in `settingsToChange`.
 */
export const otherSettings = ({ unsafeSettings, unexercisedSettings, rounds }: DrillReport): readonly string[] =>
  unsafeSettings.flatMap((unsafe) => {
    const isSame = ({ setting, risk }: UnsafeSetting): boolean => setting === unsafe.setting && risk === unsafe.risk;
    if (unexercisedSettings.some(isSame))
      return `${settingText(unsafe)} (not exercised by any round; that takes ${TEST_FOR[unsafe.risk]})`;
    return rounds.some(({ settingsToChange }) => settingsToChange.some(isSame)) ? [] : settingText(unsafe);
  });
