import { sameSubject } from '../../base/subject.ts';
import { countOf, type Report } from '../report.ts';
import type { CheckSeverity } from '../survey.ts';
import { messageOf } from './sarif.ts';

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  '\n': '&#10;',
};

/** XML 1.0 has no place for most control characters, nor for half of a pair. */
const fits = (char: string): boolean =>
  /[\t\n\r]/.test(char) || (char >= ' ' && !/[\ud800-\udfff\ufffe\uffff]/u.test(char));

const xml = (text: string): string =>
  [...text]
    .filter(fits)
    .map((char) => ENTITIES[char] ?? char)
    .join('');

/** A suite for each set, as CI servers read it; findings of a severity in `fails` are failures, others are told in passing. */
export function junitReport(report: Report, fails: readonly CheckSeverity[]): string {
  const suites = report.sets.map((set) => {
    const mine = report.findings.filter((finding) => sameSubject(finding.set, set));
    const name = xml(`${set.namespace}/${set.name}`);
    const cases = mine.map((finding) => {
      const { check, severity, says } = finding;
      const text = xml(messageOf(finding));
      const inner = fails.includes(severity)
        ? `<failure type="${severity}" message="${xml(says)}">${text}</failure>`
        : `<system-out>${severity}: ${text}</system-out>`;
      return `    <testcase classname="${name}" name="${xml(check)}">${inner}</testcase>`;
    });
    if (cases.length === 0) cases.push(`    <testcase classname="${name}" name="production"/>`);
    const failed = mine.filter(({ severity }) => fails.includes(severity)).length;
    return `  <testsuite name="${name}" tests="${cases.length}" failures="${failed}">\n${cases.join('\n')}\n  </testsuite>`;
  });
  const failures = fails.reduce((sum, severity) => sum + countOf(report, severity), 0);
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="perdure check" failures="${failures}">\n${suites.join('\n')}\n</testsuites>\n`;
}
