import { isForPod } from '../base/facts/budget-facts.ts';
import { claimsOfMember, setFacts } from '../base/facts/set-facts.ts';
import { bySeverity, type Finding, type Fix, type Rule, type Severity } from '../base/finding.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed, StatefulSet } from '../base/observed.ts';
import type { Params } from '../base/reason.ts';
import { type Subject, sameSubject, subjectOf } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { autoscalerCaveat } from './autoscalers.ts';
import { findingsAbout } from './findings.ts';
import { type CheckSeverity, operatorCaveat, withCaveat } from './rule.ts';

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
  /** CamelCase, and stable across releases. One check may have several. */
  readonly reason: string;
  /** The facts in `says`. If `caveat` is among them, the finding is not confirmed and its severity was lowered. */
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

/** Lists the IDs of checks to skip for a StatefulSet, such as `no-budget,class-unnamed`. */
export const IGNORE = 'perdure.dev/ignore-checks';

/** Pod causes that follow from the template alone, so that one pod represents all. */
export const TEMPLATE_CAUSES: ReadonlySet<string> = new Set(['prestop-overruns']);

/** Claim and node causes that do not affect a running pod until it restarts. */
export const INFRASTRUCTURE_CAUSES: ReadonlySet<string> = new Set([
  'claim-terminating',
  'claim-lost',
  'claim-resize',
  'node-pressure',
]);

/** Causes that an autoscaler or an operator may resolve, by scaling or by moving pods itself. */
const MANAGED_CAUSES: ReadonlySet<string> = new Set(['budget-zero']);

/** A wait resolves by itself, so it is not reported. */
const AS_CHECK_SEVERITY: Readonly<Record<Severity, CheckSeverity | null>> = {
  blocks: 'warning',
  waits: null,
  warning: 'warning',
  risk: 'risk',
  note: 'note',
};

/** The findings about a StatefulSet, its budgets, pods, claims and nodes. */
function findingsFor(set: StatefulSet, world: World): readonly Finding[] {
  const facts = setFacts(set, world);
  const pods = facts.members.flatMap(({ pod }) => pod ?? []);
  const budgets = world.observed.budgets.filter((budget) => pods.some((pod) => isForPod(budget, pod)));
  const claims = facts.members.flatMap(({ name }) => claimsOfMember(facts, name, world));
  const nodes = new Set(pods.flatMap(({ spec }) => world.node(spec.nodeName) ?? []));
  const infrastructure = [
    ...claims.map((claim) => subjectOf('PersistentVolumeClaim', claim)),
    ...[...nodes].map((node) => subjectOf('Node', node)),
  ];
  const about = (subjects: readonly Subject[], only?: ReadonlySet<string>): readonly Finding[] =>
    subjects.flatMap((subject) => findingsAbout(subject, world)).filter(({ cause }) => only?.has(cause) ?? true);
  return [
    ...about([subjectOf('StatefulSet', set), ...budgets.map((budget) => subjectOf('PodDisruptionBudget', budget))]),
    ...about(
      pods.slice(0, 1).map((pod) => subjectOf('Pod', pod)),
      TEMPLATE_CAUSES,
    ),
    ...about(world.observed.written ? [] : infrastructure, INFRASTRUCTURE_CAUSES),
  ];
}

function asCheckFinding(finding: Finding, set: StatefulSet, { observed }: World): CheckFinding | null {
  const { cause, subject, reason, params, says: message, rule, ways } = finding;
  const found = AS_CHECK_SEVERITY[finding.severity];
  if (found === null) return null;
  const caveat = MANAGED_CAUSES.has(cause)
    ? (autoscalerCaveat(set, observed.beside) ?? operatorCaveat(set))
    : undefined;
  const { severity, says } = withCaveat(found, { reason, params, message }, caveat);
  return {
    check: cause,
    severity,
    set: subjectOf('StatefulSet', set),
    subject,
    reason,
    params: says.params,
    says: says.message,
    ...(rule && { rule }),
    ways,
  };
}

/** Checks every StatefulSet, or `only` some. `reports` is what their members reported, if they were queried. */
export function survey(
  observed: Observed,
  now: number,
  only: readonly Subject[] = [],
  reports: readonly SetDataFacts[] = observed.reports ?? [],
): Survey {
  const world = new World({ ...observed, reports }, now);
  const sets = observed.statefulSets
    .map((set) => ({ set, subject: subjectOf('StatefulSet', set) }))
    .filter(({ subject }) => only.length === 0 || only.some((each) => sameSubject(each, subject)));
  let ignored = 0;
  const findings = sets.flatMap(({ set }) => {
    const found = findingsFor(set, world).flatMap((finding) => asCheckFinding(finding, set, world) ?? []);
    const skipped = new Set((set.metadata.annotations?.[IGNORE] ?? '').split(/[\s,]+/));
    const reported = found.filter(({ check }) => !skipped.has(check));
    ignored += found.length - reported.length;
    return reported.sort(bySeverity);
  });
  return { sets: sets.map(({ subject }) => subject), findings, ignored };
}
