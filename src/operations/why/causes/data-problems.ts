// Turns the assessment of a database into findings. All health decisions are made in members/assess.ts, not in this
// file.

import { type Cause, cause, type Found } from '../../base/cause.ts';
import { kubectl, perdure } from '../../base/commands.ts';
import { setOf } from '../../base/facts/owner.ts';
import { isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { FORCE_FAILOVER, FORGET_PEERS, isNoFailover, noFailover } from '../../databases/failover-reasons.ts';
import type { DataProblem } from '../../members/assess.ts';
import { managerOf, whyManagerFails } from '../../members/failover-manager.ts';
import { clients } from '../../members/reasons.ts';
import { containerFor } from '../../members/select.ts';
import { responds } from '../../members/verdicts.ts';
import { clientFixes } from '../client-fixes.ts';
import { dataHealthOf } from '../data-health.ts';
import { rebuildFix } from '../day-two.ts';
import { readLog } from '../fixes.ts';
import { leaderMayReturn } from './leader-may-return.ts';

const source = 'docs/reference/why.md, members that keep data';
const SEVERITIES = { blocking: 'blocks', warning: 'warning', risk: 'risk' } as const;

/** Maps a problem's reason code to the ID of the cause that reports it. `data-unhealthy` reports all other codes. */
const CAUSE_IDS: Readonly<Record<string, string>> = {
  MultipleLeaders: 'several-leaders',
  NoLeader: 'no-leader',
  ExternalLeader: 'no-leader',
  MemberLagging: 'member-lags',
  ApplyLagging: 'member-lags',
  MemberUnhealthy: 'member-unhealthy',
  MemberRecovering: 'member-unhealthy',
  ...Object.fromEntries(Object.keys(clients).map((code) => [code, 'clients-affected'])),
  ...Object.fromEntries(Object.keys(noFailover).map((code) => [code, 'no-failover'])),
};

/** Sanitizes a reason, because it can contain text from the database. */
const quoted = (why: Reason, world: World): Reason =>
  JSON.parse(JSON.stringify(why), (key, value) =>
    typeof value === 'string' && key !== 'reason' ? world.quoteInline(value) : value,
  );

function isServing(set: StatefulSet, member: string, world: World): boolean {
  const pod = world.pod(set.metadata.namespace ?? '', member);
  return pod !== undefined && isReady(pod) && !isTerminating(pod);
}

function logOf(set: StatefulSet, member: string | undefined, world: World): readonly Fix[] {
  const pod = world.pod(set.metadata.namespace ?? '', member ?? '');
  const container = pod && containerFor(set, undefined, pod.spec.containers);
  return pod && container ? [readLog(pod, container.name)] : [];
}

type Adapt = (problem: DataProblem, set: StatefulSet, world: World) => Partial<Found>;

/** Builds a cause that returns one finding for each database problem that belongs to `id` (see `CAUSE_IDS`). */
const problemCause = (id: string, text: string, adapt: Adapt = () => ({})): Cause =>
  cause({
    id,
    kind: 'StatefulSet',
    applies: (set, world) =>
      (dataHealthOf(set, world)?.problems ?? [])
        .filter(({ why }) => (CAUSE_IDS[why.reason] ?? 'data-unhealthy') === id)
        .map((problem) => ({ ...problem, why: quoted(problem.why, world) }))
        .map(
          (problem): Found => ({
            severity: SEVERITIES[problem.severity],
            says: problem.why,
            rule: { text, source },
            ways: logOf(set, problem.member, world),
            ...adapt(problem, set, world),
          }),
        ),
  });

const severalLeaders = problemCause(
  'several-leaders',
  'The members of a single-leader database must agree on the leader. Diverged histories cannot be merged: all but one must be discarded. The newer term need not have the newer writes, so find out where clients have written, and back up each side.',
  ({ why }, set, world) => {
    const leaders = [why.params.leaders].flat().map(String);
    const reports = reportsOf(set, world)?.members.filter(({ name }) => leaders.includes(name)) ?? [];
    const newest = Math.max(...reports.map(({ term }) => term ?? 0));
    // The terms of different databases say nothing about each other.
    const isOneDatabase = new Set(reports.map(({ identity }) => identity?.known && identity.value.id)).size === 1;
    const stale = reports.filter(({ term }) => isOneDatabase && term !== null && term < newest).map(({ name }) => name);
    return {
      says: reason(
        'MultipleLeaders',
        { leaders, stale },
        (p) =>
          `split brain: ${listed(p.leaders)} each report being the leader${p.stale.length === 0 ? '' : ` (${listed(p.stale)} in an older term)`}, so writes to one do not reach the others`,
      ),
    };
  },
);

const noLeader = problemCause(
  'no-leader',
  'Followers can be Ready and serve reads while no member accepts writes.',
  // Lower the severity if a member neither serves nor answers, because it may be a leader that is restarting. The
  // findings about its pod show whether the user has to intervene.
  (_, set, world) => {
    const answering = reportsOf(set, world)?.members.filter(responds) ?? [];
    const isUp = (name: string): boolean => isServing(set, name, world) || answering.some((each) => each.name === name);
    return setFacts(set, world).members.every(({ name }) => isUp(name)) ? {} : { severity: 'warning' };
  },
);

const memberLags = problemCause(
  'member-lags',
  'A follower that is behind is not a complete copy. Promoting it takes longer or loses writes.',
  ({ member: name, why }) => ({
    says: reason(
      'MemberBehind',
      { members: [{ name, lag: why.params.lag }], unit: why.params.unit, cause: { ...why } },
      (p) => p.cause.message,
    ),
  }),
);

const memberUnhealthy = problemCause(
  'member-unhealthy',
  'A pod can be Ready while its member is out of the cluster, out of sync or still recovering.',
  ({ member: name, why }) => ({
    says: reason(
      'MembersUnhealthy',
      { members: [{ name, cause: { ...why } }], cause: { ...why } },
      (p) => p.cause.message,
    ),
  }),
);

const dataUnhealthy = problemCause(
  'data-unhealthy',
  'A pod can be Ready while its database refuses writes, does not replicate, or holds other data than its peers.',
  ({ member }, set, world) =>
    member === undefined ? {} : { ways: [...logOf(set, member, world), ...rebuildFix(set, member, world)] },
);

const clientsAffected = problemCause(
  'clients-affected',
  'A pod can be Ready, and an administrator can log in, while ordinary clients are rejected, wait or get errors.',
  ({ member = '', why }, set, world) => {
    const pod = world.pod(set.metadata.namespace ?? '', member);
    const owner = (pod && setOf(pod, world)) ?? set;
    const container = pod && containerFor(owner, undefined, pod.spec.containers);
    return pod && container ? { ways: clientFixes(why, owner, pod, container) } : {};
  },
);

/** What keeps a failover manager in another StatefulSet from replacing this set's leader. */
function managerTrouble(set: StatefulSet, world: World): readonly Pick<Found, 'says' | 'ways'>[] {
  const [data, manager] = [reportsOf(set, world), managerOf(set, world.observed.statefulSets)];
  if (data === undefined || manager === undefined) return [];
  const { name = '', namespace = '' } = manager.set.metadata;
  const why = whyManagerFails(data, { name, data: reportsOf(manager.set, world), isGuess: manager.isGuess });
  const ways = [fix('examine the failover manager', perdure(namespace, 'why', `sts/${name}`))];
  return why === null ? [] : [{ says: quoted(why, world), ways }];
}

function forgetPeersFix({ why, member = '', severity }: DataProblem, set: StatefulSet, world: World): readonly Fix[] {
  const { namespace = '' } = set.metadata;
  const container = containerFor(set, undefined, world.pod(namespace, member)?.spec.containers);
  if (!why.params.gone || container === undefined) return [];
  const shell = kubectl(namespace, 'exec', '-it', member, '-c', container.name, '--', 'sh');
  if (severity !== 'blocking') return [fix(FORGET_PEERS, shell)];
  return [fix(FORCE_FAILOVER, shell, risk('the promoted replica may lack the last writes'))];
}

const failoverImpossible = cause({
  id: 'no-failover',
  kind: 'StatefulSet',
  applies(set, world) {
    const reported = (dataHealthOf(set, world)?.problems ?? []).filter(({ why }) => isNoFailover(why));
    const distinct = [...new Map(reported.map((problem) => [JSON.stringify(problem.why), problem])).values()];
    const own = distinct.map((problem) => ({
      severity: SEVERITIES[problem.severity],
      says: quoted(problem.why, world),
      ways: forgetPeersFix(problem, set, world),
    }));
    return [...own, ...managerTrouble(set, world)].map(
      (found): Found => ({
        severity: 'warning',
        rule: {
          text: 'Replicas can be healthy while nothing would promote one. Sentinel needs its quorum, a majority of all Sentinels, and a replica whose priority is not 0.',
          source,
        },
        ...found,
      }),
    );
  },
});

const memberSilent = cause({
  id: 'member-silent',
  kind: 'StatefulSet',
  applies(set, world) {
    const own = setFacts(set, world).members.map(({ name }) => name);
    // Skip this StatefulSet's members that are not serving, because other causes explain why their pods are down.
    const unknown = (dataHealthOf(set, world)?.unknown ?? []).filter(
      ({ member }) => isServing(set, member, world) || !own.includes(member),
    );
    return [...new Set(unknown.map(({ fact }) => fact))].map((fact): Found => {
      const all = unknown.filter((each) => each.fact === fact);
      const params = { members: all.map(({ member }) => member), error: world.quoteInline(all[0]!.why) };
      return {
        severity: 'warning',
        says:
          fact === 'state'
            ? reason('MemberStateUnknown', params, (p) => `the state of ${listed(p.members)} is unknown: ${p.error}`)
            : reason(
                'FactUnknown',
                { ...params, fact },
                (p) => `${listed(p.members)} did not report the fact "${p.fact}": ${p.error}`,
              ),
        rule: {
          text: 'What a member does not report is unknown, and never counts as healthy. To see the query, run perdure profile try.',
          source,
        },
      };
    });
  },
});

/**
 * The causes about a StatefulSet's database. They are evaluated when the user asks `why` about the StatefulSet, its
 * namespace or one of its pods.
 */
export const DATA_CAUSES: readonly Cause[] = [
  severalLeaders,
  noLeader,
  dataUnhealthy,
  clientsAffected,
  memberUnhealthy,
  memberLags,
  failoverImpossible,
  memberSilent,
  leaderMayReturn,
];
