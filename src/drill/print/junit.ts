import { xml } from '../../operations/check/print/junit.ts';
import { lengthOf } from '../check-timing.ts';
import type { DrillReport, Result, RoundReport } from '../report.ts';
import { isFailure } from '../verdict.ts';
import { detailsOf, figuresOf, otherSettings } from './summary.ts';

/**
 * Returns the content of a round's <testcase> element. An inconclusive round is reported as an error rather than as
 * skipped, because CI systems show a skipped test as a success.
 */
function bodyOf(round: RoundReport): string {
  const text = xml([...(round.measured ? [figuresOf(round.measured)] : []), ...detailsOf(round)].join('\n'));
  const finding = round.findings.find(isFailure) ?? round.findings[0];
  if (finding === undefined) return `<system-out>${text}</system-out>`;
  const tag = round.result === 'failed' ? 'failure' : 'error';
  return `<${tag} type="${finding.reason}" message="${xml(finding.message)}">${text}</${tag}>`;
}

/** Formats the report as JUnit XML, with one test case for each round. */
export function printJunit(report: DrillReport): string {
  const { database, rounds, durationMs } = report;
  const settings = otherSettings(report).join('\n');
  const notes = settings === '' ? '' : `    <system-out>${xml(settings)}</system-out>\n`;
  const name = xml(`${database.namespace}/${database.set}`);
  const count = (result: Result): number => rounds.filter((round) => round.result === result).length;
  const totals = `tests="${rounds.length}" failures="${count('failed')}" errors="${count('inconclusive')}" time="${durationMs / 1000}"`;
  const cases = rounds.map(
    (round, index) =>
      `    <testcase classname="${name}" name="${xml(`${index} ${round.name}`)}" time="${round.measured ? lengthOf(round.measured) / 1000 : 0}">${bodyOf(round)}</testcase>\n`,
  );
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="perdure drill" ${totals}>\n  <testsuite name="${name}" ${totals}>\n${cases.join('')}${notes}  </testsuite>\n</testsuites>\n`;
}
