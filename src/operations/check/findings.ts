import { bySeverity, type Chain, type Finding, isUnsolved } from '../base/finding.ts';
import type { Observed } from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { applyCauses, explain, findingsOf } from '../why/explain.ts';
import { CHECKS } from './rules/index.ts';

const checksOf = (subject: Subject, world: World): readonly Finding[] =>
  subject.kind === 'StatefulSet' ? applyCauses(CHECKS, subject, world) : [];

/** Everything found about an object, worst first: its causes and, for a StatefulSet, the failed checks. */
export function findingsAbout(subject: Subject, world: World): readonly Finding[] {
  return [...findingsOf(subject, world), ...checksOf(subject, world)].sort(bySeverity);
}

const MAX_RISKS = 3;

/**
 * `why`'s answer plus the worst failed checks. It shows at most three risks in all, and none while the set is stuck.
 * Notes appear only in `perdure check`.
 */
export function explainWithChecks(subject: Subject, observed: Observed, now: number): Chain {
  const chain = explain(subject, observed, now);
  const failed = checksOf(subject, new World(observed, now)).filter(({ severity }) => severity !== 'note');
  if (failed.length === 0) return chain;
  const shown = chain.findings.filter(({ severity }) => severity === 'risk').length;
  const room = chain.findings.some(isUnsolved) ? 0 : Math.max(0, MAX_RISKS - shown);
  return { ...chain, production: { worst: failed.slice(0, room), more: Math.max(0, failed.length - room) } };
}
