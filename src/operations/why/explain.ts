import { deepEqual } from '../../base/json.ts';
import type { Cause, Found } from '../base/cause.ts';
import { isReadOnly } from '../base/commands.ts';
import { policySpec } from '../base/data-policy.ts';
import { policyOf } from '../base/facts/policy.ts';
import { reportsOf } from '../base/facts/reports.ts';
import { controllerSubject, objectsIn } from '../base/facts/workloads.ts';
import { bySeverity, type Chain, type Finding, isUnsolved, type Severity, stateOf } from '../base/finding.ts';
import type { Observed, StatefulSet } from '../base/observed.ts';
import { type Subject, sameSubject, subjectKey, subjectOf } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { DATA_CAUSES } from './causes/data-problems.ts';
import { CAUSES, SUBJECT_CAUSES } from './causes/index.ts';
import { operationsWithoutSet } from './causes/unfinished-operation.ts';
import { coverageOf, setsAbout } from './coverage.ts';
import { evidenceOf } from './evidence.ts';
import { isPrecaution, withDataEffects } from './fix-effect.ts';
import { headline } from './headline.ts';
import { triageOf, withCauseFirst } from './triage/conclude.ts';

/**
 * The maximum number of objects in a chain of causes. From symptom to root cause, the longest chain is: CronJob, Job,
 * pod, claim, node, PodDisruptionBudget, another pod.
 */
const MAX_DEPTH = 7;
const MAX_TIMELINE_ENTRIES = 8;

/** Evaluates the given causes for one object, instead of the default causes. Returns the worst finding first. */
export function applyCauses(causes: readonly Cause[], subject: Subject, world: World): readonly Finding[] {
  return evaluate(causes, subject, world, []).sort(bySeverity);
}

/**
 * Returns the findings about one object, worst first. `trail` lists the objects that are already in the chain of
 * causes. They are not revisited, because the chain could loop: a pod and its claim can wait for each other.
 */
export function findingsOf(subject: Subject, world: World, trail: readonly Subject[] = []): Finding[] {
  return trail.length >= MAX_DEPTH ? [] : withoutRepeats(evaluate(CAUSES, subject, world, trail).sort(bySeverity));
}

/**
 * Evaluates the causes in three rounds:
 * 1. Ordinary causes always run.
 * 2. `fallback` causes run only if nothing has explained the object yet.
 * 3. `suspect` causes are guesses. They run only if the object was found to be blocked or waiting.
 */
function evaluate(
  causes: readonly Cause[],
  subject: Subject,
  world: World,
  trail: readonly Subject[],
  known: readonly Finding[] = [],
): Finding[] {
  const object = world.find(subject);
  if (object === undefined) return [];
  const own = causes.filter(({ kind }) => kind === subject.kind);
  const findings: Finding[] = [];
  let isExplained = known.some(isUnsolved);
  const apply = (cause: Cause, severity?: Severity): void => {
    for (const found of [cause.applies(object, world) ?? []].flat()) {
      const finding = toFinding(cause.id, severity === undefined ? found : { ...found, severity }, subject, world, [
        ...trail,
        subject,
      ]);
      if (finding !== null) findings.push(finding);
      // `toFinding` returns null in two cases:
      // - The finding points back to an earlier object in the chain. That object explains this one.
      // - The finding needs a deeper cause (`onlyIfExplained`), and none was found. It then explains nothing.
      isExplained ||= finding === null ? found.onlyIfExplained !== true : isUnsolved(finding);
    }
  };
  for (const cause of own) if (!cause.fallback && !cause.suspect) apply(cause);
  for (const cause of own) if (cause.fallback && !isExplained) apply(cause);
  const [worst] = findings.filter(isUnsolved).sort(bySeverity);
  for (const cause of own) if (cause.suspect && worst !== undefined) apply(cause, worst.severity);
  return findings;
}

const keyOf = ({ cause, subject }: Finding): string => `${cause} ${subjectKey(subject)}`;

const keysBelow = (finding: Finding): string[] =>
  finding.because.flatMap((deeper) => [keyOf(deeper), ...keysBelow(deeper)]);

/**
 * Drops the findings that an earlier chain already shows. Also drops a finding that has no fix, if all of its causes
 * are already shown.
 */
function withoutRepeats(findings: readonly Finding[]): Finding[] {
  const shown = new Set<string>();
  return findings.filter((finding) => {
    const leadsToShown = finding.because.length > 0 && finding.because.every((deeper) => shown.has(keyOf(deeper)));
    if (shown.has(keyOf(finding)) || (finding.ways.length === 0 && leadsToShown)) return false;
    for (const key of keysBelow(finding)) shown.add(key);
    return true;
  });
}

/**
 * Builds a finding and the chain of causes below it. Returns null if the finding only points back to earlier objects in
 * the chain. Also returns null if `onlyIfExplained` is set and there is no deeper finding.
 */
function toFinding(
  id: string,
  found: Found,
  subject: Subject,
  world: World,
  trail: readonly Subject[],
): Finding | null {
  const ahead = (found.next ?? []).filter((next) => !trail.some((done) => sameSubject(done, next)));
  if (found.severity === 'follows' && found.next !== undefined && found.next.length > 0 && ahead.length === 0)
    return null;
  // The objects in `next` may have unrelated risks and notes. Keep only the findings that could be a cause.
  const explains = (finding: Finding): boolean =>
    isUnsolved(finding) || (found.withWarnings === true && finding.severity === 'warning');
  const below = ahead.flatMap((next) => findingsOf(next, world, trail)).filter(explains);
  if (found.onlyIfExplained === true && below.length === 0) return null;
  const deeper = found.instead === true ? below.map(withReadOnlyFixes) : below;
  const severity =
    found.severity !== 'follows' ? found.severity : ([...deeper].sort(bySeverity)[0]?.severity ?? 'blocks');
  return {
    cause: id,
    severity,
    subject,
    reason: found.says.reason,
    params: found.says.params,
    says: found.says.message,
    ...(found.override === undefined ? {} : { override: found.override }),
    ...(found.rule === undefined ? {} : { rule: found.rule }),
    ways: withDataEffects(found.ways ?? [], subject.namespace, world),
    because: deeper,
  };
}

function withReadOnlyFixes(finding: Finding): Finding {
  const ways = finding.ways.filter((way) => way.commands.every(isReadOnly) && !isPrecaution(way));
  return { ...finding, ways, because: finding.because.map(withReadOnlyFixes) };
}

/**
 * Returns the findings about the object that the user asked about. Unlike `findingsOf`, this function also examines
 * related objects (`SUBJECT_CAUSES`) and the health of the database (`DATA_CAUSES`).
 */
export function findingsOfRoot(subject: Subject, world: World): readonly Finding[] {
  const findings = findingsOf(subject, world);
  const sets = subject.kind === 'StatefulSet' || subject.kind === 'Pod' ? setsAbout(subject, world) : [];
  return [
    ...findings,
    ...evaluate(SUBJECT_CAUSES, subject, world, [], findings),
    ...sets.flatMap((set) => applyCauses(DATA_CAUSES, subjectOf('StatefulSet', set), world)),
  ].sort(bySeverity);
}

/** Supplies extra findings about a StatefulSet. They are treated like the findings of the built-in causes. */
type MoreFindings = (set: StatefulSet, world: World, isStuck: boolean) => readonly Finding[];

function withMore(
  findings: readonly Finding[],
  roots: readonly Subject[],
  world: World,
  more: MoreFindings,
): readonly Finding[] {
  const known = new Set(findings.flatMap((finding) => [keyOf(finding), ...keysBelow(finding)]));
  const added = roots
    .filter(({ kind }) => kind === 'StatefulSet')
    .flatMap((root) => {
      const isStuck = findings.some((finding) => isUnsolved(finding) && sameSubject(finding.subject, root));
      return setsAbout(root, world).flatMap((set) => more(set, world, isStuck));
    });
  const fresh = added.filter((finding) => !known.has(keyOf(finding)) && known.add(keyOf(finding)));
  return withoutRepeats([...findings, ...fresh].sort(bySeverity));
}

/**
 * The IDs of claim causes that a namespace overview omits, because the claim's StatefulSet reports the same problem.
 */
const REPORTED_BY_SET: readonly string[] = ['claims-smaller', 'claim-recreated'];

/**
 * Examines a subject, and returns the examined objects with their findings. Usually only the subject itself is
 * examined. For a namespace that is not being deleted, the objects in the namespace are examined instead.
 */
export function analyse(
  subject: Subject,
  world: World,
  more: MoreFindings = () => [],
): { readonly roots: readonly Subject[]; readonly findings: readonly Finding[] } {
  if (subject.kind !== 'Namespace' || world.find(subject)?.metadata.deletionTimestamp !== undefined)
    return { roots: [subject], findings: withMore(findingsOfRoot(subject, world), [subject], world, more) };
  const content = objectsIn(subject.name, world).filter(
    (each) => controllerSubject(world.find(each)!, world) === undefined || each.kind === 'PersistentVolumeClaim',
  );
  const unhealthy = content
    .flatMap((each) => findingsOfRoot(each, world))
    .filter((finding) => isUnsolved(finding) || finding.severity === 'warning' || finding.cause === 'next-start-fails')
    // Drop `service-broken` from a namespace overview, where it would repeat the findings about the Service itself.
    .filter(({ cause }) => cause !== 'service-broken')
    .filter(({ cause, subject: { kind } }) => kind !== 'PersistentVolumeClaim' || !REPORTED_BY_SET.includes(cause));
  const unreported = operationsWithoutSet(world).filter(
    (each) =>
      each.subject.namespace === subject.name &&
      !unhealthy.some(({ reason, params }) => reason === each.reason && deepEqual(params, each.params)),
  );
  return { roots: content, findings: withMore([...unreported, ...unhealthy], content, world, more) };
}

/**
 * Explains the state of an object: the chain of causes, their rules and fixes, and the evidence. A pure function of what was
 * observed and the time (milliseconds since the epoch), so it works alike for a live cluster, a recording and a simulation.
 * @throws RangeError if the subject is not among the observed objects
 */
export function explain(subject: Subject, observed: Observed, now: number, more?: MoreFindings): Chain {
  const world = new World(observed, now);
  if (world.find(subject) === undefined) {
    const where = subject.namespace === '' ? '' : ` in namespace ${subject.namespace}`;
    throw new RangeError(`there is no ${subject.kind} ${subject.name}${where}`);
  }
  const { roots, findings: ruled } = analyse(subject, world, more);
  const findings = withCauseFirst(ruled, world);
  const evidence = evidenceOf(subject, roots, ruled, world);
  const set = subject.kind === 'StatefulSet' ? world.statefulSet(subject.namespace, subject.name) : undefined;
  const data = set && reportsOf(set, world);
  const policy = set && policyOf(set, world);
  const status = policy?.status;
  const timeline = status?.phase === 'Settled' ? undefined : status?.timeline?.slice(-MAX_TIMELINE_ENTRIES);
  return {
    subject,
    state: stateOf(findings),
    headline: headline(subject, world, findings, evidence),
    findings,
    evidence,
    ...(data && { data }),
    ...(data && policy && { maxLag: policySpec(policy).maxLag }),
    ...triageOf(findings, world),
    ...(timeline && { timeline }),
    ...coverageOf(subject, world),
  };
}
