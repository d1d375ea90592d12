import { isReadOnly } from '../../../operations/base/commands.ts';
import type { Chain, Finding, Fix } from '../../../operations/why/index.ts';

/** One line of an explanation. `depth` 0 is what is stuck, and each deeper level is a cause of the one above. */
interface ChainLine {
  readonly depth: number;
  readonly text: string;
}

/** A short explanation: the blocker, its causes, the rule that applies, and the first fix. */
interface Condensed {
  /** IDs of the causes. Two explanations with equal IDs describe the same problem. */
  readonly causes: string;
  readonly lines: readonly ChainLine[];
  readonly rule: string | null;
  readonly way: Fix | null;
}

function linesOf(finding: Finding, depth: number): ChainLine[] {
  const { kind, name } = finding.subject;
  const text = depth === 0 ? finding.says : `${kind} ${name}: ${finding.says}`;
  return [{ depth, text }, ...finding.because.flatMap((deeper) => linesOf(deeper, depth + 1))];
}

const withCauses = (finding: Finding): Finding[] => [...finding.because.flatMap(withCauses), finding];

/** Condenses an explanation to the findings that block the subject. */
export function condensed({ findings, headline }: Chain): Condensed {
  const holding = findings.filter(({ severity }) => severity === 'blocks' || severity === 'waits');
  if (holding.length === 0) return { causes: '', lines: [{ depth: 0, text: headline }], rule: null, way: null };
  const causes = holding.flatMap(withCauses);
  const rule = [...holding, ...causes].find((finding) => finding.rule !== undefined)?.rule;
  // Pick the first suggested command that changes something. A command that only inspects the cluster is not a fix.
  const acts =
    holding.flatMap((finding) => finding.ways).find(changes) ?? causes.flatMap(({ ways }) => ways).find(changes);
  return {
    causes: causes.map(({ cause, subject }) => `${cause} ${subject.name}`).join(),
    lines: holding.flatMap((finding) => linesOf(finding, 0)),
    rule: rule === undefined ? null : `${rule.text} [${rule.source}]`,
    way: acts ?? null,
  };
}

const changes = ({ commands }: Fix): boolean => commands.length === 0 || !commands.every(isReadOnly);
