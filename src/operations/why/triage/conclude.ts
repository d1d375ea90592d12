// Puts one cause first: the first step of a probe that fails, or else the errors behind the first symptom.
import { parseTime } from '../../../base/time.ts';
import { logsOf } from '../../base/commands.ts';
import { isOwnedBy } from '../../base/facts/owner.ts';
import { isReady, unreadyFor } from '../../base/facts/pod-facts.ts';
import { bySeverity, type Chain, type Finding, fix, isUnsolved, type Severity } from '../../base/finding.ts';
import { bounded } from '../../base/quote.ts';
import { reason } from '../../base/reason.ts';
import { type Subject, subjectOf } from '../../base/subject.ts';
import { ageText, counted, listed, plural } from '../../base/text.ts';
import type { ErrorGroup, ProbeStep, Triage } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { managedBy } from '../../databases/day-two.ts';
import { changesBefore } from './changes.ts';
import { readOnlyFinding } from './client-errors.ts';
import { errorsOf, type RankedGroup } from './errors.ts';
import { routesTo } from './routes.ts';
import { STEP_ORDER, stepFinding } from './step-finding.ts';

const MAX_QUOTED = 3;
const MAX_LISTED = 8;
const MAX_MESSAGE_LENGTH = 600;

/** The causes that say what is wrong with a server, but not why. */
const SYMPTOMS: ReadonlySet<string> = new Set([
  ...['crash-loop', 'init-container', 'liveness-kills', 'startup-kills', 'readiness-fails', 'not-ready'],
  ...['recent-restarts', 'peers-unnamed', 'no-leader', 'no-failover', 'data-unhealthy', 'member-unhealthy'],
  ...['member-lags', 'member-silent'],
]);

const WITHOUT_SUCCESSOR: ReadonlySet<string> = new Set(['cannot-fail-over', 'no-failover']);

const KNOWN: ReadonlySet<string> = new Set(['clients-affected', 'service-broken']);

/** Logins fail too if the leader has lost its data, and repairing them would send clients to it. */
const DATA_LOSSES: ReadonlySet<string> = new Set([
  'IdentityDiffers',
  'AheadOfLeader',
  'LeaderLostData',
  'LeaderIdentityChanged',
  'LeaderRewound',
]);

const isTrouble = (finding: Finding): boolean => isUnsolved(finding) || finding.severity === 'warning';

const masked = (text: string, world: World): string => bounded(world.quoteInline(text), MAX_MESSAGE_LENGTH);

const maskedStep = ({ affects, ...step }: ProbeStep, world: World): ProbeStep => ({
  ...step,
  target: masked(step.target, world),
  ...(step.message !== undefined && { message: masked(step.message, world) }),
  ...(step.outcome === 'failed' && affects && { affects }),
});

const maskedGroup = ({ pods, level, message, count, first, last }: ErrorGroup, world: World): ErrorGroup => ({
  pods,
  level: masked(level, world),
  message: masked(message, world),
  count,
  first,
  last,
});

function errorsFinding(groups: readonly RankedGroup[], severity: Severity, triage: Triage, world: World): Finding {
  const errors = groups.slice(0, MAX_QUOTED).map((group) => ({ ...maskedGroup(group, world) }));
  const pods = [...new Set(errors.flatMap((each) => each.pods))].sort();
  const says = reason('ErrorsLogged', { pods, errors }, (p) => {
    const quotes = p.errors.map(
      ({ level, message, count }) => `${level} "${message}"${count > 1 ? ` (${counted(count, 'time')})` : ''}`,
    );
    return `${listed(p.pods)} ${plural(p.pods, 'reports', 'report')} ${quotes.map((each) => each.trim()).join('; ')}`;
  });
  const log = triage.logs.find(({ pod }) => pod === errors[0]?.pods[0]);
  return {
    cause: 'errors-logged',
    severity,
    subject: { kind: 'StatefulSet', namespace: triage.namespace, name: triage.set },
    reason: says.reason,
    params: says.params,
    says: says.message,
    ways: log && !log.hasEnded ? [fix('read the log', logsOf(triage.namespace, log.pod, log.container))] : [],
    because: [],
  };
}

/** Only the errors of a run that has ended, or a fatal one, are known to belong to the trouble. */
function errorsBehind(groups: readonly RankedGroup[], { severity }: Finding, triage: Triage, world: World): Finding {
  const found = errorsFinding(groups, severity, triage, world);
  const [{ rank, hasEnded, lastMs }] = groups as [RankedGroup];
  if (rank === 'fatal' || hasEnded) return found;
  return {
    ...found,
    says: `possible cause, last logged ${ageText(Math.max(0, world.now - lastMs))} ago: ${found.says}`,
  };
}

function isAbout({ kind, name }: Subject, triage: Triage, world: World): boolean {
  const [set, pod] = [world.statefulSet(triage.namespace, triage.set), world.pod(triage.namespace, name)];
  return kind === 'StatefulSet' ? name === triage.set : kind === 'Pod' && !!set && !!pod && isOwnedBy(pod, set);
}

/** Quotes the errors below the first symptom in a chain. Undefined if it has no symptom, or there are no errors. */
function withErrors(finding: Finding, triage: Triage, world: World): Finding | undefined {
  const [next, ...rest] = finding.because;
  if (next !== undefined) {
    const deeper = withErrors(next, triage, world);
    return deeper && { ...finding, because: [deeper, ...rest] };
  }
  if (!SYMPTOMS.has(finding.cause) || !isAbout(finding.subject, triage, world)) return undefined;
  const pod = finding.subject.kind === 'Pod' ? finding.subject.name : undefined;
  const all = errorsOf(triage, world, pod);
  const current = all.filter(({ isCurrent }) => isCurrent);
  // A member may log the cause of a lasting symptom only once.
  const member = pod ?? String(finding.params.member);
  const earlier = all.filter(({ isCurrent, rank, pods }) => !isCurrent && rank !== 'warning' && pods.includes(member));
  const groups = current.some(({ rank }) => rank !== 'warning') ? current : [...current, ...earlier];
  if (groups.length === 0) return undefined;
  // The usual message guesses that the leader is in another StatefulSet.
  const says = finding.reason === 'NoLeader' ? 'there is no leader' : finding.says;
  return { ...finding, says, because: [errorsBehind(groups, finding, triage, world)] };
}

/** The finding about the first step that fails. `worst` is the severity of what else is wrong. */
function firstFailure(triage: Triage, worst: Severity | undefined, world: World): Finding | undefined {
  const severityOf = ({ affects }: ProbeStep): Severity | undefined =>
    affects === 'all' ? 'blocks' : affects === 'some' ? (worst === 'blocks' ? worst : 'warning') : worst;
  const failed = triage.steps
    .flatMap((step) => {
      const severity = step.outcome === 'failed' ? severityOf(step) : undefined;
      return severity === undefined ? [] : [{ step: maskedStep(step, world), severity }];
    })
    .toSorted(
      (a, b) =>
        Number(b.step.affects === 'all') - Number(a.step.affects === 'all') ||
        STEP_ORDER.indexOf(a.step.step) - STEP_ORDER.indexOf(b.step.step),
    );
  const [first] = failed;
  const same = failed.map(({ step }) => step).filter(({ step }) => step === first?.step.step);
  return first && stepFinding(same, first.severity, triage);
}

const hasSymptom = (finding: Finding): boolean => SYMPTOMS.has(finding.cause) || finding.because.some(hasSymptom);

/** A step that timed out does not say why, so the errors that it does not already quote go below it. */
function withOtherErrors(failure: Finding, triage: Triage, world: World): Finding {
  const quoted = String(failure.params.error);
  // The server's rejection of an account needs no further explanation.
  if (managedBy(triage.profile)?.diagnosis?.client?.errors.rejected.test(quoted)) return failure;
  const others = errorsOf(triage, world).filter(
    ({ isCurrent, message }) => isCurrent && !quoted.includes(masked(message.split(' | ')[0]!, world)),
  );
  return others.length === 0 ? failure : { ...failure, because: [errorsBehind(others, failure, triage, world)] };
}

/** Whether a Service is broken, and no other with a cluster IP leads to the database. */
function isLastService({ cause }: Finding, triage: Triage, world: World): boolean {
  const port = managedBy(triage.profile)?.diagnosis?.client?.port;
  if (cause !== 'service-broken' || port === undefined) return false;
  const members = world.observed.pods.filter((pod) => isAbout(subjectOf('Pod', pod), triage, world));
  const isForClients = world.observed.services.some(
    (service) => service.spec.ports?.some((each) => each.port === port) && service.spec.clusterIP !== 'None',
  );
  return isForClients && routesTo(members, port, world).every(({ clusterIP }) => clusterIP === undefined);
}

const blocking = (finding: Finding): Finding => ({ ...finding, severity: 'blocks' });

const isLeaderless = ({ cause, severity }: Finding): boolean => cause === 'no-leader' && severity === 'blocks';

const isAboutPod = (finding: Finding): boolean => finding.subject.kind === 'Pod' || finding.because.some(isAboutPod);

function concluded(findings: readonly Finding[], triage: Triage, world: World): readonly Finding[] {
  const own = findings.filter((finding) => isTrouble(finding) && isAbout(finding.subject, triage, world));
  const failure = firstFailure(triage, own.find(hasSymptom)?.severity, world);
  // Errors are quoted once for the whole database, and once more for a pod that is down.
  const [explained] = own
    .filter((finding) => failure === undefined || isAboutPod(finding))
    .toSorted((a, b) => Number(isLeaderless(b)) - Number(isLeaderless(a)))
    .flatMap((finding) => {
      const found = withErrors(finding, triage, world);
      return found === undefined ? [] : [{ finding, found }];
    });
  const rest = findings.map((finding) => {
    if (finding === explained?.finding) return explained.found;
    return own.includes(finding) && isLastService(finding, triage, world) ? blocking(finding) : finding;
  });
  const alarming = failure || explained ? [] : errorsOf(triage, world).filter(({ isAlarming }) => isAlarming);
  // A finding that already blocks, such as a read-only leader, says more.
  const readOnly = own.some(({ severity }) => severity === 'blocks') ? undefined : readOnlyFinding(triage, world);
  const isDataLost = rest.some((finding) => DATA_LOSSES.has(finding.reason));
  const ordered = [
    ...rest.filter((finding) => finding.reason === 'OperationUnfinished'),
    // A failover that does not happen is why the outage lasts, and its fixes are what ends it.
    ...rest.filter(({ cause, severity }) => WITHOUT_SUCCESSOR.has(cause) && severity === 'blocks'),
    ...rest.filter((finding) => failure !== undefined && DATA_LOSSES.has(finding.reason)),
    ...(failure === undefined ? [] : [withOtherErrors(failure, triage, world)]),
    ...(readOnly === undefined ? [] : [readOnly]),
    // Without a leader, the other members may fail their probes too.
    ...rest.filter((finding) => isLeaderless(finding) && !isDataLost),
    // A rule that knows the trouble has a fix for it, so it comes before the quote.
    ...rest.filter(({ cause, severity }) => severity === 'warning' && KNOWN.has(cause)),
    ...(explained === undefined || isUnsolved(explained.found) ? [] : [explained.found]),
    ...(alarming.length === 0 ? [] : [errorsFinding(alarming, 'warning', triage, world)]),
    ...rest,
  ];
  return [...new Set(ordered)].sort(bySeverity);
}

/** Adds what the probes and logs show to the findings, and orders them. */
export const withCauseFirst = (findings: readonly Finding[], world: World): readonly Finding[] =>
  (world.observed.triage ?? []).reduce((all, triage) => concluded(all, triage, world), findings);

/** The probes, errors and changes, as the result of `why` shows them. Changes are shown only if there is trouble. */
export function triageOf(findings: readonly Finding[], world: World): Pick<Chain, 'probes' | 'errors' | 'changes'> {
  const { triage = [] } = world.observed;
  if (triage.length === 0) return {};
  const troubled = triage.filter((each) =>
    findings.some((finding) => isTrouble(finding) && isAbout(finding.subject, each, world)),
  );
  const errors = triage.flatMap((each) =>
    errorsOf(each, world)
      .filter(({ rank }) => rank !== 'warning' || troubled.includes(each))
      .slice(0, MAX_LISTED),
  );
  const unready = world.observed.pods.filter(
    (pod) => !isReady(pod) && troubled.some((each) => each.logs.some((log) => log.pod === pod.metadata.name)),
  );
  const onset = Math.min(
    world.now,
    ...errors.map(({ first }) => parseTime(first)),
    ...unready.map((pod) => world.now - (unreadyFor(pod, world) || 0)),
  );
  const changes = new Map(troubled.flatMap((each) => each.changes).map((change) => [JSON.stringify(change), change]));
  return {
    probes: triage.flatMap(({ steps }) => steps.map((step) => maskedStep(step, world))),
    errors: errors.map((group) => maskedGroup(group, world)),
    changes: changesBefore([...changes.values()], onset),
  };
}
