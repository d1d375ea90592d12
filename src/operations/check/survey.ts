import type { Finding } from '../base/finding.ts';
import { bySeverity, type Fix, type Rule } from '../base/finding.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed } from '../base/observed.ts';
import type { Params } from '../base/reason.ts';
import { standbyOf } from '../base/standby-set.ts';
import { type Subject, sameSubject, subjectOf } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { missingSets } from '../why/causes/unfinished-operation.ts';
import { findingsFor, isIgnored } from './findings.ts';
import type { CheckSeverity } from './rule.ts';

/** Worst first. */
export const CHECK_SEVERITIES: readonly CheckSeverity[] = ['warning', 'risk', 'note'];

export interface CheckFinding {
  /** The check's ID. */
  readonly check: string;
  readonly severity: CheckSeverity;
  /** The StatefulSet that was checked. */
  readonly set: Subject;
  /** The object to fix: the StatefulSet, its PodDisruptionBudget, one of its claims, and so on. */
  readonly subject: Subject;
  /** A CamelCase code that is stable across releases. One check may produce several different codes. */
  readonly reason: string;
  /**
   * The values that appear in the message. If the check could not confirm the finding, `params.caveat` says why, and
   * the finding has a lower severity.
   */
  readonly params: Params;
  /** The message. Its wording may change. */
  readonly says: string;
  readonly rule?: Rule;
  readonly ways: readonly Fix[];
}

interface Survey {
  readonly sets: readonly Subject[];
  readonly findings: readonly CheckFinding[];
  /** The number of findings that annotations suppress. */
  readonly ignored: number;
}

const checkFinding = (
  { cause, severity, subject, reason, params, says, rule, ways }: Finding & { readonly severity: CheckSeverity },
  set: Subject,
): CheckFinding => ({ check: cause, severity, set, subject, reason, params, says, ...(rule && { rule }), ways });

/**
 * Checks the StatefulSets in `only`, or all of them if `only` is empty. `reports` holds the results of any queries to
 * their databases.
 */
export function survey(
  observed: Observed,
  now: number,
  only: readonly Subject[] = [],
  reports: readonly SetDataFacts[] = observed.reports ?? [],
): Survey {
  const world = new World({ ...observed, reports }, now);
  const sets = observed.statefulSets
    .map((set) => ({ set, subject: subjectOf('StatefulSet', set) }))
    // The operator derives its standbys from their leader, so that is where a finding is fixed.
    .filter(({ set, subject }) =>
      only.length === 0 ? standbyOf(set) === undefined : only.some((each) => sameSubject(each, subject)),
    );
  let ignored = 0;
  const missing = only.length === 0 ? missingSets(world) : [];
  const findings = sets.flatMap(({ set }) => {
    const found = findingsFor(set, world);
    const reported = found.filter((finding) => !isIgnored(finding, set));
    ignored += found.length - reported.length;
    return reported.sort(bySeverity).map((each) => checkFinding(each, subjectOf('StatefulSet', set)));
  });
  return {
    sets: [...missing, ...sets].map(({ subject }) => subject),
    findings: [...missing.map((each) => checkFinding({ ...each, severity: 'warning' }, each.subject)), ...findings],
    ignored,
  };
}
