import { policySpec } from '../../base/data-policy.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { failoverCondition } from '../../base/failover.ts';
import { subjectOf } from '../../base/subject.ts';
import { shortened } from '../../base/text.ts';
import { querySet } from '../../members/query-set.ts';
import { responds } from '../../members/verdicts.ts';
import { claimInfo, profileOfSet, type SetState } from '../set-state.ts';
import type { Members } from '../types.ts';
import type { ViewContext } from './context.ts';

const QUERY_EVERY_MS = 5000;
/**
 * The query interval while no member answers. The user may lack permission to exec into pods, in which case frequent
 * retries would not help.
 */
const UNANSWERED_EVERY_MS = 60_000;
const MAX_MEMBERS = 200;

/** Keeps querying the members of a StatefulSet for as long as a view keeps calling this function. */
export function keepQuerying(state: SetState, context: ViewContext): Members['querying'] {
  const { key, facts, policy, members } = state;
  const { answers, cache, clock, memberClient: client } = context;
  if (profileOfSet(state, context) === undefined) return 'no-profile';
  if (client === undefined) return 'disabled';
  if (policySpec(policy).connection.secret !== undefined) return 'needs-secret';
  if (!cache.isLive || !cache.isComplete) return 'yes';
  const isUnanswered = answers.peek(key)?.members.some(responds) === false;
  answers.demand(key, {
    everyMs: isUnanswered ? UNANSWERED_EVERY_MS : QUERY_EVERY_MS,
    version: members.map(({ pod, state: is }) => `${pod?.metadata.uid} ${is}`).join(),
    load: () =>
      querySet(subjectOf('StatefulSet', facts.set), cache.observed([facts.namespace]), { client, clock }).catch(
        () => undefined,
      ),
  });
  return 'yes';
}

export function failoverOf({ policy, world }: Pick<SetState, 'policy' | 'world'>): Members['failover'] {
  if (!policySpec(policy).failsOver) return undefined;
  const condition = failoverCondition(policy?.status ?? {}, world.now);
  if (condition === undefined) return { why: 'no operator has checked it' };
  const isPossible = condition.status === 'Unknown' ? undefined : condition.status === 'True';
  return { isPossible, why: world.quote(condition.message) };
}

export function membersView(state: SetState, context: ViewContext): Members {
  const { key, members, reports, world } = state;
  const querying = keepQuerying(state, context);
  const error = context.answers.peek(key)?.members.find(({ silent }) => silent !== undefined)?.silent;
  return {
    members: members.slice(0, MAX_MEMBERS).map(({ name, pod, state: is, revision, claims, report }) => ({
      ...{ name, state: is, revision, report },
      node: pod?.spec.nodeName,
      restarts: pod === null ? 0 : containersOf(pod).reduce((sum, { status }) => sum + (status?.restartCount ?? 0), 0),
      claims: claims.map((claim) => claimInfo(claim, context)),
    })),
    more: Math.max(0, members.length - MAX_MEMBERS),
    querying,
    source: reports?.source,
    queryError: reports?.source === 'policy' && error !== undefined ? shortened(world.quote(error), 400) : undefined,
    profile: reports?.profile ?? profileOfSet(state, context)?.name,
    unit: reports?.unit,
    failover: failoverOf(state),
  };
}
