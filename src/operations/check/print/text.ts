import { stringify } from 'yaml';
import { dataText, type Fix } from '../../base/finding.ts';
import { sameSubject, shortName } from '../../base/subject.ts';
import { counted } from '../../base/text.ts';
import { type PrintOptions, wrapped } from '../../why/print.ts';
import { countOf, type Report } from '../report.ts';
import type { CheckFinding } from '../survey.ts';

/** For people: set by set, worst first, each with its reason and what mends it. */
export function textReport(report: Report, options: PrintOptions): string {
  const { paint } = options;
  // A reason is given once, however many sets it is true of.
  const given = new Set<string>();
  const isNew = ({ check }: CheckFinding): boolean => !given.has(check) && given.add(check) !== undefined;
  const blocks = report.sets.map((set) => {
    const mine = report.findings.filter((finding) => sameSubject(finding.set, set));
    const place = report.placeOf(set);
    const where = place === undefined ? '' : paint.dim(` (${place.file}:${place.line})`);
    const head = `${paint.bold(`StatefulSet ${set.namespace}/${set.name}`)}${where}`;
    if (mine.length === 0) return `${head}: ${paint.good('nothing found')}`;
    return [head, ...mine.map((finding) => findingText(finding, isNew(finding), report, options))].join('\n\n');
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
  const left = [
    ...(accepted === 0 ? [] : [`${accepted} in the baseline`]),
    ...(ignored === 0 ? [] : [`${ignored} ignored by annotation`]),
  ];
  const beside = left.length === 0 ? '' : ` (not shown: ${left.join(', ')})`;
  const blind =
    unseen.length === 0 ? '' : `\n! could not look at ${unseen.join('; ')}. What lies there was not checked.`;
  return `${counts.join(', ')} in ${counted(sets.length, 'StatefulSet')}${beside}.${blind}`;
}

function findingText(finding: CheckFinding, first: boolean, report: Report, options: PrintOptions): string {
  const { width, paint } = options;
  const { severity, check, set, subject, says, rule, ways } = finding;
  const who = sameSubject(set, subject) ? '' : `${shortName(subject)}: `;
  const colour = { warning: paint.bad, risk: paint.warn, note: paint.dim }[severity];
  const head = wrapped(`${who}${says} [${check}]`, width, `  ${severity}: `, '    ').replace(
    severity,
    colour(severity),
  );
  const reason =
    rule === undefined || !first ? [] : [wrapped(`${rule.text} [${rule.source}]`, width, '    · ', '      ')];
  const written = report.placeOf(set) !== undefined;
  return [head, ...reason, ...ways.map((way) => wayText(way, written, options))].join('\n');
}

/** In manifests one writes the field, in a cluster one runs the command. */
function wayText({ does, data, patch, commands }: Fix, written: boolean, options: PrintOptions): string {
  const { width, paint, kubectl = 'kubectl' } = options;
  const effect = data.kind === 'keeps' ? '' : ` [${dataText(data)}]`;
  const label = wrapped(`${does}${effect}`, width, '    - ', '      ');
  if (written && patch !== undefined) {
    const lines = stringify(patch.patch, { lineWidth: 0 }).trimEnd().split('\n');
    return [label, ...lines.map((line) => `        ${line}`)].join('\n');
  }
  // An editor of objects in a cluster is of no use to who has files.
  const useful = written
    ? commands.filter((command) => !/^kubectl( -n \S+)? edit /.test(command)).map(asManifest)
    : commands;
  return [
    label,
    ...useful.map((command) => `        ${paint.dim('$')} ${command.replaceAll(/(^|\| )kubectl\b/g, `$1${kubectl}`)}`),
  ].join('\n');
}

/** The command that creates an object, so that it prints its manifest. */
const asManifest = (command: string): string =>
  /^kubectl( -n \S+)? create |\| kubectl( -n \S+)? apply -f -$/.test(command)
    ? `${command} --dry-run=client -o yaml`
    : command;
