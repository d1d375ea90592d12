import { stringify } from 'yaml';
import { forCluster } from '../../base/commands.ts';
import type { Fix } from '../../base/finding.ts';
import { sameSubject, shortName } from '../../base/subject.ts';
import { counted } from '../../base/text.ts';
import { type PrintOptions, wrapped } from '../../why/print.ts';
import { countOf, type Report } from '../report.ts';
import type { CheckFinding } from '../survey.ts';
import { fixLabel } from './message.ts';

/** The report for a terminal: grouped by StatefulSet, worst first, with each finding's rule and fixes. */
export function textReport(report: Report, options: PrintOptions): string {
  const { paint } = options;
  // Each rule is printed once, even if several StatefulSets violate it.
  const explained = new Set<string>();
  const isNew = ({ check }: CheckFinding): boolean => !explained.has(check) && explained.add(check) !== undefined;
  const blocks = report.sets.map((set) => {
    const findings = report.findings.filter((finding) => sameSubject(finding.set, set));
    const place = report.placeOf(set);
    const where = place === undefined ? '' : paint.dim(` (${place.file}:${place.line})`);
    const head = `${paint.bold(`StatefulSet ${set.namespace}/${set.name}`)}${where}`;
    if (findings.length === 0) return `${head}: ${paint.good('no findings')}`;
    return [head, ...findings.map((finding) => findingText(finding, isNew(finding), report, options))].join('\n\n');
  });
  return `${[...blocks, summaryLine(report)].join('\n\n')}\n`;
}

function summaryLine(report: Report): string {
  const { sets, ignored, accepted, unseen } = report;
  const counts = [
    counted(countOf(report, 'warning'), 'warning'),
    counted(countOf(report, 'risk'), 'risk'),
    counted(countOf(report, 'note'), 'note'),
  ];
  const hidden = [
    ...(accepted === 0 ? [] : [`${accepted} in the baseline`]),
    ...(ignored === 0 ? [] : [`${ignored} ignored by annotation`]),
  ];
  const hiddenText = hidden.length === 0 ? '' : ` (not shown: ${hidden.join(', ')})`;
  const unseenText = unseen.length === 0 ? '' : `\n! not checked: ${unseen.join('; ')}. Findings may be missing.`;
  return `${counts.join(', ')} in ${counted(sets.length, 'StatefulSet')}${hiddenText}.${unseenText}`;
}

function findingText(finding: CheckFinding, first: boolean, report: Report, options: PrintOptions): string {
  const { width, paint } = options;
  const { severity, check, set, subject, says, rule, ways } = finding;
  const object = sameSubject(set, subject) ? '' : `${shortName(subject)}: `;
  const color = { warning: paint.bad, risk: paint.warn, note: paint.dim }[severity];
  const head = wrapped(`${object}${says} [${check}]`, width, `  ${severity}: `, '    ').replace(
    severity,
    color(severity),
  );
  const ruleText =
    rule === undefined || !first ? [] : [wrapped(`${rule.text} [${rule.source}]`, width, '    · ', '      ')];
  const inManifests = report.placeOf(set) !== undefined;
  return [head, ...ruleText, ...ways.map((way) => fixText(way, inManifests, options))].join('\n');
}

/**
 * Formats a fix as shell commands. If the StatefulSet came from a manifest file and the fix has a patch, prints the
 * patch as YAML instead.
 */
function fixText(fix: Fix, inManifests: boolean, options: PrintOptions): string {
  const { width, paint } = options;
  const { patch, commands } = fix;
  const label = wrapped(fixLabel(fix), width, '    - ', '      ');
  if (inManifests && patch !== undefined) {
    const lines = stringify(patch.patch, { lineWidth: 0 }).trimEnd().split('\n');
    return [label, ...lines.map((line) => `        ${line}`)].join('\n');
  }
  // `kubectl edit` does not apply to manifests.
  const useful = inManifests
    ? commands.filter((command) => !/^kubectl( -n \S+)? edit /.test(command)).map(asManifest)
    : commands;
  return [label, ...useful.map((command) => `        ${paint.dim('$')} ${forCluster(command, options)}`)].join('\n');
}

/** Makes a command print the manifest of the object that it would create. */
const asManifest = (command: string): string =>
  /^kubectl( -n \S+)? create |\| kubectl( -n \S+)? apply -f -$/.test(command)
    ? `${command} --dry-run=client -o yaml`
    : command;
