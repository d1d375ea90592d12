import { isForPod } from '../base/facts/budget-facts.ts';
import { claimsOfMember, setFacts } from '../base/facts/set-facts.ts';
import { bySeverity, type Fix, type Rule, type Severity } from '../base/finding.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed } from '../base/observed.ts';
import { type Subject, sameSubject, subjectOf } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { findingsAbout } from './findings.ts';

export type CheckSeverity = Extract<Severity, 'warning' | 'risk' | 'note'>;

/** Worst first. */
export const CHECK_SEVERITIES: readonly CheckSeverity[] = ['warning', 'risk', 'note'];

/** One answer that production would not like. */
export interface CheckFinding {
  readonly check: string;
  readonly severity: CheckSeverity;
  /** The set it is about. */
  readonly set: Subject;
  /** The object that has to be mended: the set, its budget … */
  readonly subject: Subject;
  readonly says: string;
  readonly rule?: Rule;
  readonly ways: readonly Fix[];
}

export interface Survey {
  readonly sets: readonly Subject[];
  readonly findings: readonly CheckFinding[];
  /** Findings that the sets themselves ask to leave out. */
  readonly ignored: number;
}

/** Checks that a set does without, by their names: `no-budget,class-unnamed`. */
export const IGNORE = 'perdure.dev/ignore-checks';

/** Causes of pods that follow from the template alone: one pod speaks for all. */
export const TEMPLATE_CAUSES: ReadonlySet<string> = new Set(['prestop-overruns']);

/** Causes of claims and nodes that a member runs on with, until its next restart. */
export const INFRASTRUCTURE_CAUSES: ReadonlySet<string> = new Set([
  'claim-terminating',
  'claim-lost',
  'claim-resize',
  'node-pressure',
]);

const KEPT: Readonly<Record<Severity, CheckSeverity | null>> = {
  blocks: 'warning',
  // Goes on by itself.
  waits: null,
  warning: 'warning',
  risk: 'risk',
  note: 'note',
};

/** Asks all questions about all sets, or about those named. Worst first, set by set. `answers`: of members that were asked. */
export function survey(
  observed: Observed,
  now: number,
  only: readonly Subject[] = [],
  answers: readonly SetDataFacts[] = [],
): Survey {
  const unasked = new World(observed, now);
  const sets = observed.statefulSets
    .map((set) => ({ set, subject: subjectOf('StatefulSet', set) }))
    .filter(({ subject }) => only.length === 0 || only.some((each) => sameSubject(each, subject)));
  let ignored = 0;
  const findings = sets.flatMap(({ set, subject }) => {
    const data = answers.find((each) => each.set === subject.name && each.namespace === subject.namespace);
    const world = data === undefined ? unasked : new World({ ...observed, data }, now);
    const facts = setFacts(set, world);
    const { members } = facts;
    const pods = members.flatMap(({ pod }) => pod ?? []);
    const budgets = observed.budgets.filter((budget) => pods.some((pod) => isForPod(budget, pod)));
    const [first] = pods;
    const claims = members.flatMap(({ name }) => claimsOfMember(facts, name, world));
    const nodes = new Set(pods.flatMap(({ spec }) => world.node(spec.nodeName) ?? []));
    const beneath = [
      ...claims.map((claim) => subjectOf('PersistentVolumeClaim', claim)),
      ...[...nodes].map((node) => subjectOf('Node', node)),
    ];
    const found = [
      ...findingsAbout(subject, world),
      ...budgets.flatMap((budget) => findingsAbout(subjectOf('PodDisruptionBudget', budget), world)),
      ...(first === undefined ? [] : findingsAbout(subjectOf('Pod', first), world)).filter(({ cause }) =>
        TEMPLATE_CAUSES.has(cause),
      ),
      ...(observed.written ? [] : beneath)
        .flatMap((each) => findingsAbout(each, world))
        .filter(({ cause }) => INFRASTRUCTURE_CAUSES.has(cause)),
    ].sort(bySeverity);
    const ignore = new Set((set.metadata.annotations?.[IGNORE] ?? '').split(/[\s,]+/));
    const mine = found.flatMap(({ cause, severity, subject: of, says, rule, ways }): CheckFinding[] => {
      const kept = KEPT[severity];
      if (kept === null) return [];
      return [{ check: cause, severity: kept, set: subject, subject: of, says, ...(rule && { rule }), ways }];
    });
    const heeded = mine.filter(({ check }) => !ignore.has(check));
    ignored += mine.length - heeded.length;
    return heeded;
  });
  return { sets: sets.map(({ subject }) => subject), findings, ignored };
}
