import { rfc3339 } from '../../base/time.ts';
import type { ObservedFormat, Phase, PolicyStatus } from '../base/data-policy.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Decision } from './decision.ts';
import { membersAfter } from './members.ts';
import { leaderAfter } from './roles.ts';
import { formatBarrier, imageOf, type Seen, saidBy } from './snapshot.ts';

const MOST_ENTRIES = 30;
const MOST_IMAGES = 10;

/** One member that was let past the barrier proves nothing for the others: a program may start on data that it spoils. */
const isPastBarrier = (name: string, image: string, format: string, seen: Seen): boolean =>
  (seen.status.formats ?? []).some(({ formats }) => formats.includes(format)) &&
  seen.facts.members.some((member) => imageOf(member, seen) !== image) &&
  formatBarrier([name], seen, image) !== null;

/** Which data formats each image was seen with. What an image can read is known by no other means. */
function learnedFormats(seen: Seen): readonly ObservedFormat[] {
  const known = new Map((seen.status.formats ?? []).map((each) => [each.image, each]));
  for (const member of seen.facts.members) {
    const format = saidBy(member.name, seen)?.format ?? null;
    const image = imageOf(member, seen);
    if (format === null || image === undefined) continue;
    const { formats = [] } = known.get(image) ?? {};
    if (formats.includes(format) || isPastBarrier(member.name, image, format, seen)) continue;
    known.set(image, { image, formats: [...formats, format] });
  }
  return [...known.values()].slice(-MOST_IMAGES);
}

/** What is seen once the members have answered. */
export function withAnswers(asked: Omit<Seen, 'data'>, data: SetDataFacts | null, now: number): Seen {
  const seen: Seen = { ...asked, data, now };
  if (data === null) return seen;
  const leader = seen.spec.labelRoles ? leaderAfter(seen.status.leader, data) : undefined;
  const learned = { formats: learnedFormats(seen), members: membersAfter(seen, data), ...(leader && { leader }) };
  return { ...seen, status: { ...seen.status, ...learned } };
}

/** The phase with its condition, for `kubectl wait`. */
export function phaseOf(
  before: PolicyStatus,
  phase: Phase,
  message: string,
  now: number,
): Pick<PolicyStatus, 'phase' | 'message' | 'conditions'> {
  return { phase, message, conditions: withCondition(before, 'Settled', phase === 'Settled', phase, message, now) };
}

function withCondition(
  { conditions = [] }: PolicyStatus,
  type: string,
  holds: boolean,
  reason: string,
  message: string,
  now: number,
) {
  const status = holds ? 'True' : 'False';
  const last = conditions.find((each) => each.type === type);
  const next = {
    type,
    status,
    reason,
    message,
    lastTransitionTime: last?.status === status ? last.lastTransitionTime : rfc3339(now),
  };
  return last === undefined ? [...conditions, next] : conditions.map((each) => (each === last ? next : each));
}

const SERVICES_KEPT = 'ServicesKept';

/** Whether a policy names Services, or did when it was last looked at. */
export const hasServices = ({ spec, status }: Omit<Seen, 'data'>): boolean =>
  Object.keys(spec.services).length > 0 || (status.conditions ?? []).some(({ type }) => type === SERVICES_KEPT);

/** The status with what became of the Services by role. */
export function withServices(status: PolicyStatus, problems: readonly string[], { spec, now }: Seen): PolicyStatus {
  const isWell = problems.length === 0;
  if (isWell && Object.keys(spec.services).length === 0)
    return { ...status, conditions: (status.conditions ?? []).filter(({ type }) => type !== SERVICES_KEPT) };
  const reason = isWell ? 'Kept' : 'Failed';
  return { ...status, conditions: withCondition(status, SERVICES_KEPT, isWell, reason, problems.join('; '), now) };
}

/** The timeline with what is new; its oldest entries go. */
export const withNews = ({ timeline = [] }: PolicyStatus, news: readonly string[], now: number) =>
  [...timeline, ...news.map((says) => ({ time: rfc3339(now), says }))].slice(-MOST_ENTRIES);

/** The status that says what was decided. */
export function statusAfter(seen: Seen, decision: Decision): PolicyStatus {
  const { status, now } = seen;
  const { phase, message, permit, tells, revision = status.revision, handOver } = decision;
  const isSameStep = revision === status.revision && (permit === undefined || handOver !== undefined);
  const moved = (isSameStep ? (status.handOvers ?? 0) : 0) + (handOver === undefined ? 0 : 1);
  const { formats = [], leader, members } = status;
  const timeline = withNews(status, tells, now);
  return {
    ...phaseOf(status, phase, message, now),
    ...(revision === undefined ? {} : { revision }),
    ...(permit === undefined ? {} : { permit }),
    ...(moved === 0 ? {} : { handOvers: moved }),
    ...(members === undefined || seen.facts.replicas === 0 ? {} : { members }),
    ...(formats.length === 0 ? {} : { formats }),
    ...(leader === undefined ? {} : { leader }),
    ...(timeline.length === 0 ? {} : { timeline }),
  };
}
