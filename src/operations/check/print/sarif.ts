import { createHash } from 'node:crypto';
import { shortName } from '../../base/subject.ts';
import { keyOf } from '../baseline.ts';
import { CHECK_CATALOG } from '../catalog.ts';
import type { Report } from '../report.ts';
import type { CheckSeverity } from '../rule.ts';
import type { CheckFinding } from '../survey.ts';
import { messageOf } from './message.ts';

const LEVEL: Readonly<Record<CheckSeverity, string>> = { warning: 'error', risk: 'warning', note: 'note' };

/**
 * Formats the report as SARIF 2.1.0, with every property that GitHub code scanning requires. GitHub rejects a result
 * without a physical location, so a finding that has no file gets the path `NAMESPACE/KIND/NAME`.
 *
 * The caller must ensure that `report.placeOf` returns only real files.
 */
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
          partialFingerprints: {
            'perdure/v1': keyOf(finding),
            // GitHub uses only this fingerprint. It normally computes the value from the source file, but some findings
            // have no file.
            primaryLocationLineHash: `${createHash('sha256').update(keyOf(finding)).digest('hex').slice(0, 16)}:1`,
          },
        })),
      },
    ],
  };
  return `${JSON.stringify(log, null, 2)}\n`;
}

function ruleOf({ check, rule, severity }: CheckFinding): object {
  const entry = CHECK_CATALOG.find(({ id }) => id === check);
  const summary = entry?.summary ?? check;
  const description = rule === undefined ? summary : `${rule.text} [${rule.source}]`;
  return {
    id: check,
    shortDescription: { text: summary },
    fullDescription: { text: description },
    help: { text: description },
    defaultConfiguration: { level: LEVEL[entry?.severity ?? severity] },
  };
}

function locationOf({ subject, set }: CheckFinding, { placeOf }: Report): object {
  const name = `${subject.namespace}/${shortName(subject)}`;
  const { file, line } = placeOf(subject) ?? placeOf(set) ?? { file: name.replace(/^\//, ''), line: 1 };
  const path = file
    .split('/')
    .map(encodeURIComponent)
    .join('/')
    // Turn the drive letter of an absolute Windows path into its file URI form, such as `/C:/`.
    .replace(/^([a-z])%3A\//i, '/$1:/');
  return {
    physicalLocation: {
      artifactLocation: { uri: path.startsWith('/') ? `file://${path}` : path },
      region: { startLine: line, startColumn: 1, endLine: line, endColumn: 1 },
    },
    logicalLocations: [{ fullyQualifiedName: name, kind: 'object' }],
  };
}
