import { stripVTControlCharacters } from 'node:util';
import { type ClusterFlags, forCluster } from '../base/commands.ts';
import { type Chain, dataText, type Finding, type Fix } from '../base/finding.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import { neutralised } from '../base/quote.ts';
import { type Subject, sameSubject } from '../base/subject.ts';
import { counted } from '../base/text.ts';
import { memberTable } from '../members/table.ts';
import { printEvidence } from './print-evidence.ts';
import { printTriage } from './print-triage.ts';

/** Functions that colour text, or leave it unchanged if colours are off. */
export interface Paint {
  readonly bold: (text: string) => string;
  readonly dim: (text: string) => string;
  readonly good: (text: string) => string;
  readonly warn: (text: string) => string;
  readonly bad: (text: string) => string;
}

const same = (text: string): string => text;
export const PLAIN: Paint = { bold: same, dim: same, good: same, warn: same, bad: same };

export interface PrintOptions extends ClusterFlags {
  /** Terminal columns. */
  readonly width: number;
  readonly paint: Paint;
  /** The current time, for ages. Without it, evidence shows timestamps. */
  readonly now?: number;
}

/** Wraps at spaces and neutralises control characters. Long words stay whole, so that they can be copied. */
export function wrapped(text: string, width: number, first: string, rest: string): string {
  const lines: string[] = [];
  let line = first;
  let empty = true;
  for (const word of neutralised(text).split(' ')) {
    if (!empty && stripVTControlCharacters(line).length + 1 + word.length > width) {
      lines.push(line);
      line = rest + word;
    } else {
      line += empty ? word : ` ${word}`;
    }
    empty = false;
  }
  lines.push(line);
  return lines.join('\n');
}

const TIMELINE_INDENT = ' '.repeat('  2026-01-01T00:00:00Z  '.length);

const nameOf = ({ kind, namespace, name }: Subject): string =>
  `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;

const latest = ({ members }: SetDataFacts): number => Math.max(...members.map(({ at }) => at));

export function headOf({ state, subject, headline }: Chain, { paint }: PrintOptions): string {
  const colour = state === 'blocked' ? paint.bad : state === 'fine' ? paint.good : paint.warn;
  return `${paint.bold(nameOf(subject))}: ${colour(headline)}`;
}

export const membersOf = ({ data, maxLag }: Chain, { now }: PrintOptions): string =>
  data === undefined ? '' : memberTable(data, now ?? latest(data), maxLag);

/** What the answer rests on, and what it could not take into account. */
export function limitsOf(chain: Chain, { width, paint }: PrintOptions): readonly string[] {
  const line = (label: string, items: readonly string[]): string[] =>
    items.length === 0 || chain.state !== 'fine' ? [] : [wrapped(`${items.join(', ')}.`, width, `${label}: `, '  ')];
  const unread = `could not read ${chain.unseen.join('; ')}. The explanation may be incomplete.`;
  return [
    [...line('Examined', chain.examined), ...line('Not checked', chain.notChecked)].join('\n'),
    ...(chain.profileNotes ?? []).map((note) => wrapped(note, width, 'note: ', '  ')),
    chain.unseen.length === 0 ? '' : wrapped(unread, width, `${paint.warn('!')} `, '  '),
  ];
}

/** Prints the headline, the chain of causes, the evidence, the rules, the fixes and the other findings. Ends with a newline. */
export function printChain(chain: Chain, options: PrintOptions): string {
  const { paint } = options;
  const blocks: string[] = [headOf(chain, options), membersOf(chain, options)];
  if (chain.timeline !== undefined)
    blocks.push(
      chain.timeline.map(({ time, says }) => wrapped(says, options.width, `  ${time}  `, TIMELINE_INDENT)).join('\n'),
    );
  const main = chain.findings.filter(({ severity }) => severity === 'blocks' || severity === 'waits');
  const rest = chain.findings.filter((finding) => !main.includes(finding));
  const isAboutOther = (finding: Finding): boolean => !sameSubject(finding.subject, chain.subject);
  const evidence = [printTriage(chain, paint, options.now), printEvidence(chain.evidence, paint, options.now)]
    .filter(Boolean)
    .join('\n\n');
  if (main.length > 0) {
    const trees = main.map((finding) => treeOf(finding, 0, options, isAboutOther(finding)));
    // Omit the rules from a namespace overview, which is already long.
    const rules = main.some(isAboutOther) ? '' : rulesOf(main, options);
    blocks.push(trees.join('\n'), evidence, rules, fixesOf(main, options));
  }
  for (const finding of rest) blocks.push(asideOf(finding, options, isAboutOther(finding)));
  if (main.length === 0) blocks.push(evidence);
  const { worst = [], more = 0 } = chain.production ?? {};
  for (const finding of worst) blocks.push(asideOf(finding, options));
  if (more > 0) {
    const { namespace, name } = chain.subject;
    const command = `perdure check sts/${name} -n ${namespace}${options.reach ?? ''}`;
    blocks.push(`${counted(more, 'more production risk')}:\n  ${paint.dim('$')} ${command}`);
  }
  if (chain.findings.length + worst.length + chain.evidence.length === 0) blocks.push('  No problems found.');
  blocks.push(...limitsOf(chain, options));
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

export const textOf = ({ subject, says }: Finding, named: boolean): string =>
  named ? `${subject.kind} ${subject.name}: ${says}` : says;

export function treeOf(finding: Finding, depth: number, options: PrintOptions, named = true): string {
  const indent = `  ${'  '.repeat(depth)}`;
  const arrow = depth === 0 ? '' : '← ';

  const text = wrapped(textOf(finding, named), options.width, `${indent}${arrow}`, `${indent}  `);
  return [text, ...finding.because.map((deeper) => treeOf(deeper, depth + 1, options))].join('\n');
}

/** Flattens the findings so that each root cause precedes its effects, because the user should start there. */
function deepestFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.flatMap((finding) => [...deepestFirst(finding.because), finding]);
}

function rulesOf(findings: readonly Finding[], { width, paint }: PrintOptions): string {
  const rules = new Map(
    deepestFirst(findings).flatMap(({ rule }) => (rule === undefined ? [] : [[rule.text, rule.source] as const])),
  );
  if (rules.size === 0) return '';
  const lines = [...rules].map(([text, source]) => wrapped(`${text} [${source}]`, width, '  · ', '    '));
  return [paint.bold('Background'), ...lines].join('\n');
}

export function distinctFixes(findings: readonly Finding[]): readonly Fix[] {
  const fixes = deepestFirst(findings).flatMap((finding) => finding.ways);
  const distinct = [...new Map(fixes.map((each) => [each.commands.join('\n'), each])).values()];
  return distinct.sort((a, b) => Number(a.data.kind === 'loses') - Number(b.data.kind === 'loses'));
}

function fixesOf(findings: readonly Finding[], options: PrintOptions): string {
  const texts = distinctFixes(findings).map((each, index) => fixText(each, `  ${index + 1}. `, options));
  return texts.length === 0 ? '' : [options.paint.bold('Fixes'), ...texts].join('\n');
}

export function fixText(
  { does, commands, data }: Fix,
  label: string,
  { width, paint, ...cluster }: PrintOptions,
): string {
  const indent = ' '.repeat(label.length);
  // The non-breaking space keeps "keeps data" on one line. Colours are added after wrapping, because their escape codes
  // would be counted as text width.
  const effect = data.kind === 'keeps' ? 'keeps\u00a0data' : dataText(data);
  const colour = { keeps: paint.good, loses: paint.bad, risk: paint.warn }[data.kind];
  const text = wrapped(`${does} [${effect}]`, width, label, indent).replace(
    /\[(keeps\u00a0data|loses|risk:)/,
    (_, words: string) => `[${colour(words.replace('\u00a0', ' '))}`,
  );
  const lines = commands.map((command) => `${indent}  ${paint.dim('$')} ${forCluster(neutralised(command), cluster)}`);
  return [text, ...lines].join('\n');
}

function asideOf(finding: Finding, options: PrintOptions, named = false): string {
  const { width, paint } = options;
  const label = finding.severity;
  const painted = finding.severity === 'note' ? paint.dim(label) : paint.warn(label);
  const head = wrapped(textOf(finding, named), width, `${label}: `, '  ').replace(label, painted);
  const deeper = finding.because.map((each) => treeOf(each, 1, options));
  const rule =
    finding.rule === undefined ? [] : [wrapped(`${finding.rule.text} [${finding.rule.source}]`, width, '  · ', '    ')];
  const fixes = distinctFixes([finding]).map((each) => fixText(each, '  - ', options));
  return [head, ...deeper, ...rule, ...fixes].join('\n');
}
