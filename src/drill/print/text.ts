import type { Paint } from '../../operations/why/index.ts';
import type { DrillReport, Result } from '../report.ts';
import { conditionsOf, detailsOf, figuresOf, otherSettings, titleOf, totalsOf } from './summary.ts';

const INDENT = ' '.repeat('inconclusive'.length + 2);

/** Formats the report for a terminal. `printable` sanitizes any text that came from the database. */
export function printText(report: DrillReport, paint: Paint, printable: (text: string) => string): string {
  const colour = (result: Result) => ({ passed: paint.good, failed: paint.bad, inconclusive: paint.warn })[result];
  const rounds = report.rounds.flatMap((round) => [
    `${colour(round.result)(round.result.padEnd(INDENT.length))}${paint.bold(round.name)}`,
    ...(round.measured === undefined ? [] : [`${INDENT}${figuresOf(round.measured)}`]),
    ...detailsOf(round).map((line) => `${INDENT}· ${printable(line)}`),
  ]);
  const settings = otherSettings(report).map((setting) => `· ${printable(setting)}`);
  return [
    ...[paint.bold(titleOf(report)), paint.dim(conditionsOf(report)), '', ...rounds, ''],
    ...(settings.length === 0
      ? []
      : ['Settings that can lose writes, though this drill traced no loss to them:', ...settings, '']),
    `${colour(report.result)(report.result.toUpperCase())}: ${totalsOf(report)}\n`,
  ].join('\n');
}
