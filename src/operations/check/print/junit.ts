import { sameSubject } from '../../base/subject.ts';
import { countOf, type Report } from '../report.ts';
import type { CheckSeverity } from '../rule.ts';
import { messageOf } from './message.ts';

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  '\n': '&#10;',
};

/** Whether XML 1.0 allows this character. It forbids unpaired surrogates and most control characters. */
const isAllowed = (char: string): boolean =>
  /[\t\n\r]/.test(char) || (char >= ' ' && !/[\ud800-\udfff\ufffe\uffff]/u.test(char));

export const xml = (text: string): string =>
  [...text]
    .filter(isAllowed)
    .map((char) => ENTITIES[char] ?? char)
    .join('');

/** One test suite per StatefulSet. Findings with a severity in `fails` are failures; the others go to system-out. */
export function junitReport(report: Report, fails: readonly CheckSeverity[]): string {
  const suites = report.sets.map((set) => {
    const findings = report.findings.filter((finding) => sameSubject(finding.set, set));
    const name = xml(`${set.namespace}/${set.name}`);
    const cases = findings.map((finding) => {
      const { check, severity, says } = finding;
      const text = xml(messageOf(finding));
      const inner = fails.includes(severity)
        ? `<failure type="${severity}" message="${xml(says)}">${text}</failure>`
        : `<system-out>${severity}: ${text}</system-out>`;
      return `    <testcase classname="${name}" name="${xml(check)}">${inner}</testcase>`;
    });
    if (cases.length === 0) cases.push(`    <testcase classname="${name}" name="production"/>`);
    const failed = findings.filter(({ severity }) => fails.includes(severity)).length;
    return `  <testsuite name="${name}" tests="${cases.length}" failures="${failed}">\n${cases.join('\n')}\n  </testsuite>`;
  });
  const failures = fails.reduce((sum, severity) => sum + countOf(report, severity), 0);
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="perdure check" failures="${failures}">\n${suites.join('\n')}\n</testsuites>\n`;
}
