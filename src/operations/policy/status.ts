import { rfc3339 } from '../../base/time.ts';
import {
  ACCEPT_DATA,
  type DataPolicy,
  type HealthStatus,
  type ObservedFormat,
  type Phase,
  type PolicyStatus,
  type TimelineEntry,
  withOverrideHint,
} from '../base/data-policy.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Reason } from '../base/reason.ts';
import { whyDataLost, withHistory, withLossAccepted } from '../members/history.ts';
import { approvalOf } from './approval.ts';
import { renewalsAfter } from './certificates/decide.ts';
import { type Decision, overrideCommand } from './decision.ts';
import { leadersAfter } from './failovers.ts';
import { formatBarrier } from './format-barrier.ts';
import { formerMembersAfter } from './former-members.ts';
import { healthAfter, healthWithoutQuery, historyAfter } from './health.ts';
import { membersAfter, withoutStaleMembers } from './members.ts';
import { withReadiness } from './readiness.ts';
import { about, type Statement } from './reasons.ts';
import { leaderAfter } from './roles.ts';
import { governedMembers, isStopped } from './sets.ts';
import { imageOf, type ObjectSnapshot, type PolicySnapshot, reportOf, withPartnersOf } from './snapshot.ts';

const MAX_ENTRIES = 30;
const MAX_IMAGES = 10;
const LAST_CONDITIONS = ['Healthy', 'Guarded'];

/**
 * Whether a member runs an image that `formatBarrier` considers unsafe for its data. That happens if a user overrode
 * the barrier. `learnedFormats` must not take this as proof that the image can read the format, because a server may
 * start on data that it then corrupts.
 */
const isPastBarrier = (name: string, image: string, format: string, snapshot: PolicySnapshot): boolean =>
  (snapshot.status.formats ?? []).some(({ formats }) => formats.includes(format)) &&
  snapshot.facts.members.some((member) => imageOf(member, snapshot) !== image) &&
  formatBarrier([name], snapshot, image) !== null;

/**
 * Returns `status.formats`, extended by the data format that each member now reports with its image. These observations
 * are the only way to know which formats an image can read.
 */
function learnedFormats(snapshot: PolicySnapshot): readonly ObservedFormat[] {
  const known = new Map((snapshot.status.formats ?? []).map((each) => [each.image, each]));
  for (const member of governedMembers(snapshot)) {
    const format = reportOf(member.name, snapshot)?.format ?? null;
    const image = imageOf(member, snapshot);
    if (format === null || image === undefined) continue;
    const { formats = [] } = known.get(image) ?? {};
    if (formats.includes(format) || isPastBarrier(member.name, image, format, snapshot)) continue;
    known.set(image, { image, formats: [...formats, format] });
  }
  return [...known.values()].slice(-MAX_IMAGES);
}

/**
 * Compares the members' reports with `status.history` to detect lost data. The comparison is skipped, and no history is
 * kept, if the policy allows data loss, as for a cache.
 */
function compared(data: SetDataFacts, { facts, partners = [], status, spec, override }: ObjectSnapshot): SetDataFacts {
  const sets = [facts, ...partners.map((each) => each.facts)].map(({ set }) => set);
  return spec.allowDataLoss
    ? data
    : (override === ACCEPT_DATA ? withLossAccepted : withHistory)(data, status.history ?? [], sets);
}

/** Adds the members' answers to a snapshot, and updates the parts of its status that follow from them. */
export function withAnswers(objects: ObjectSnapshot, answers: SetDataFacts | null, now: number): PolicySnapshot {
  if (answers === null)
    return {
      ...objects,
      data: null,
      now,
      status: withHealth(withoutStaleMembers(objects), healthWithoutQuery({ ...objects, now }), now),
    };
  const data = compared(answers, objects);
  const other =
    data.profile === objects.profile?.name ? undefined : objects.profiles?.find(({ name }) => name === data.profile);
  const profile = other === undefined ? objects.profile : { ...other, connection: objects.spec.connection };
  const snapshot: PolicySnapshot = { ...withPartnersOf(data, objects), profile, data, now };
  const { leaders, events } = leadersAfter(snapshot.status, data);
  const loss = objects.status.history?.some(({ lost }) => lost) ? null : whyDataLost(data);
  const { renewals, events: served } = renewalsAfter(snapshot);
  const losses = loss === null ? [] : [about(objects.facts.name, loss, overrideCommand(objects, ACCEPT_DATA))];
  const changes = [...events, ...losses, ...served];
  const { renewals: _, ...before } = snapshot.status;
  const leader = snapshot.spec.labelRoles ? leaderAfter(snapshot.status.leader, data) : undefined;
  const formats = learnedFormats(snapshot);
  const learned = {
    ...(formats.length > 0 && { formats }),
    ...(renewals.length > 0 && { renewals }),
    members: membersAfter(snapshot, data),
    ...{ profile: data.profile, unit: data.unit },
    ...(leader && { leader }),
    ...((data.history ?? objects.status.history) && { history: historyAfter(snapshot, data) }),
    ...((leaders.length > 0 || snapshot.status.leaders !== undefined) && { leaders }),
    ...(changes.length > 0 && { timeline: withEvents(snapshot.status, changes, now) }),
  };
  return {
    ...snapshot,
    changes,
    status: withHealth({ ...before, ...learned }, healthAfter(snapshot, data), now),
  };
}

/** Sets `status.health`, and the `Healthy` condition that summarizes it. */
function withHealth(status: PolicyStatus, health: HealthStatus | undefined, now: number): PolicyStatus {
  if (health === undefined) return status;
  const { state, problems } = health;
  const { reason = 'Healthy', message = '' } = (state === 'healthy' ? undefined : problems[0]) ?? {};
  const holds = state === 'unknown' ? null : state === 'healthy';
  const conditions = withCondition(status, 'Healthy', holds, reason, message, now);
  return withReadiness({ ...status, health, conditions }, now);
}

/** Drops what only a query can keep current. The history stays, because later answers are compared with it. */
export function withoutFacts(status: PolicyStatus, why: Reason, now: number): PolicyStatus {
  const { members: _, heldEvictions: __, ...rest } = status;
  const observedAt = rest.health?.problems[0]?.reason === why.reason ? rest.health.observedAt : rfc3339(now);
  return withHealth(rest, { state: 'unknown', problems: [{ severity: 'warning', ...why }], observedAt }, now);
}

/** Sets the phase, its reason, and the condition that `kubectl wait` uses. */
export function withPhase(before: PolicyStatus, phase: Phase, why: Statement | undefined, now: number): PolicyStatus {
  const { override: _, ...rest } = before;
  const next = why === undefined ? before : { ...rest, ...why, message: withOverrideHint(why.message, why.override) };
  const conditions = withCondition(before, 'Settled', phase === 'Settled', phase, next.message ?? '', now);
  return withReadiness({ ...next, phase, conditions }, now);
}

export function withCondition(
  { conditions = [] }: PolicyStatus,
  type: string,
  holds: boolean | null,
  reason: string,
  message: string,
  now: number,
) {
  const status = holds === null ? 'Unknown' : holds ? 'True' : 'False';
  const last = conditions.find((each) => each.type === type);
  const next = {
    type,
    status,
    reason,
    message,
    lastTransitionTime: last?.status === status ? last.lastTransitionTime : rfc3339(now),
  };
  const all = last === undefined ? [...conditions, next] : conditions.map((each) => (each === last ? next : each));
  // Keep `LAST_CONDITIONS` at the end, because scripts read the other conditions by index.
  return all.toSorted((a, b) => LAST_CONDITIONS.indexOf(a.type) - LAST_CONDITIONS.indexOf(b.type));
}

/** Says why the operator's webhooks do not cover a policy. Null if they do. */
export type Reach = (policy: DataPolicy) => Reason | null;

/** Sets `Guarded` to False if there is a gap, and removes it if `gap` is null. Undefined means that it is not known. */
export function withWebhooks(status: PolicyStatus, gap: Reason | null | undefined, now: number): PolicyStatus {
  if (gap === undefined) return status;
  const conditions =
    gap === null
      ? (status.conditions ?? []).filter(({ type }) => type !== 'Guarded')
      : withCondition(status, 'Guarded', false, gap.reason, gap.message, now);
  return withReadiness({ ...status, conditions }, now);
}

const SERVICES_KEPT = 'ServicesKept';

/** Whether a policy names Services, or did at the last reconciliation. */
export const hasServices = ({ spec, status }: ObjectSnapshot): boolean =>
  Object.keys(spec.services).length > 0 || (status.conditions ?? []).some(({ type }) => type === SERVICES_KEPT);

/** Sets the condition of the role Services. */
export function withServices(
  status: PolicyStatus,
  problems: readonly string[],
  { spec, now }: PolicySnapshot,
): PolicyStatus {
  const isOk = problems.length === 0;
  const conditions =
    isOk && Object.keys(spec.services).length === 0
      ? (status.conditions ?? []).filter(({ type }) => type !== SERVICES_KEPT)
      : withCondition(status, SERVICES_KEPT, isOk, isOk ? 'Kept' : 'Failed', problems.join('; '), now);
  return withReadiness({ ...status, conditions }, now);
}

/** Appends to the timeline, and drops its oldest entries. */
export const withEvents = (
  { timeline = [] }: PolicyStatus,
  events: readonly Statement[],
  now: number,
): readonly TimelineEntry[] =>
  [...timeline, ...events.map(({ message, ...data }) => ({ time: rfc3339(now), says: message, ...data }))].slice(
    -MAX_ENTRIES,
  );

/** The status that records a decision. */
export function statusAfter(snapshot: PolicySnapshot, decision: Decision): PolicyStatus {
  const { status, now } = snapshot;
  const { phase, why, permit, action, events, revision = status.revision, switchover } = decision;
  const {
    permit: _,
    action: __,
    afterRolloutDue,
    handOvers = 0,
    members,
    formats = [],
    timeline: ___,
    formerMembers: ____,
    scaleUp: storedScaleUp,
    analysis: storedAnalysis,
    ...kept
  } = status;
  const { scaleUp = storedScaleUp, analysis = storedAnalysis, renewals } = decision;
  const isSameStep = revision === status.revision && (permit === undefined || switchover !== undefined);
  const switchovers = (isSameStep ? handOvers : 0) + (switchover === undefined ? 0 : 1);
  const timeline = withEvents(status, events, now);
  const formerMembers = formerMembersAfter(snapshot, decision);
  const isNew =
    permit !== undefined &&
    permit.uid !== '' &&
    (permit.uid !== status.permit?.uid || permit.since !== status.permit.since);
  return {
    ...withPhase(kept, phase, why, now),
    ...(revision === undefined ? {} : { revision }),
    ...(permit === undefined ? {} : { permit }),
    ...(isNew && { approval: approvalOf(permit, snapshot) }),
    ...(action === undefined ? {} : { action }),
    ...(scaleUp && { scaleUp }),
    ...(analysis && { analysis }),
    ...(renewals && { renewals }),
    ...(formerMembers.length > 0 && { formerMembers }),
    ...((decision.afterRolloutDue ?? afterRolloutDue) === true && { afterRolloutDue: true }),
    ...(switchovers === 0 ? {} : { handOvers: switchovers }),
    ...(members === undefined || isStopped(snapshot) ? {} : { members }),
    ...(formats.length === 0 ? {} : { formats }),
    ...(timeline.length === 0 ? {} : { timeline }),
  };
}
