import { dataText } from '../../base/finding.ts';
import { shortName } from '../../base/subject.ts';
import { keyOf } from '../baseline.ts';
import type { Report } from '../report.ts';
import type { CheckFinding, CheckSeverity } from '../survey.ts';

const LEVEL: Readonly<Record<CheckSeverity, string>> = { warning: 'error', risk: 'warning', note: 'note' };

/** SARIF 2.1.0 (OASIS), as code hosts show it beside the lines of a change. */
export function sarifReport(report: Report, version: string): string {
  const rules = [...new Map(report.findings.map((finding) => [finding.check, finding])).values()];
  const log = {
    $schema: 'https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json',
    version: '2.1.0',
    runs: [
      {
        tool: { driver: { name: 'perdure check', version, rules: rules.map(ruleOf) } },
        results: report.findings.map((finding) => ({
          ruleId: finding.check,
          ruleIndex: rules.findIndex(({ check }) => check === finding.check),
          level: LEVEL[finding.severity],
          message: { text: messageOf(finding) },
          locations: [locationOf(finding, report)],
          partialFingerprints: { 'perdure/v1': keyOf(finding) },
        })),
      },
    ],
  };
  return `${JSON.stringify(log, null, 2)}\n`;
}

const ruleOf = ({ check, rule, severity }: CheckFinding) => ({
  id: check,
  ...(rule === undefined
    ? {}
    : { shortDescription: { text: rule.text }, fullDescription: { text: `${rule.text} [${rule.source}]` } }),
  defaultConfiguration: { level: LEVEL[severity] },
});

/** What was found, and what mends it. */
export function messageOf({ subject, says, ways }: CheckFinding): string {
  const mends = ways.map(({ does, data, commands }) => {
    const effect = data.kind === 'keeps' ? '' : ` [${dataText(data)}]`;
    return `- ${does}${effect}:\n${commands.map((command) => `  ${command}`).join('\n')}`;
  });
  return [`${shortName(subject)}: ${says}`, ...mends].join('\n');
}

function locationOf({ subject, set }: CheckFinding, { placeOf }: Report): object {
  const place = placeOf(subject) ?? placeOf(set);
  const logicalLocations = [{ fullyQualifiedName: `${subject.namespace}/${shortName(subject)}`, kind: 'object' }];
  if (place === undefined) return { logicalLocations };
  const path = place.file.split('/').map(encodeURIComponent).join('/');
  const uri = path.startsWith('/') ? `file://${path}` : path;
  return {
    physicalLocation: { artifactLocation: { uri }, region: { startLine: place.line } },
    logicalLocations,
  };
}
