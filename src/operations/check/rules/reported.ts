// Checks of what the members report when they are queried, and of the DataPolicy that queries them.

import { logsOf } from '../../base/commands.ts';
import { policySpec } from '../../base/data-policy.ts';
import { ordinalIn } from '../../base/facts/owner.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { PROFILES } from '../../databases/index.ts';
import { PROFILE_ANNOTATION, profileOf } from '../../databases/profile.ts';
import { partnersOf, totalReplicas } from '../../databases/roles.ts';
import { lagsOf } from '../../members/may-stop.ts';
import { profileFor } from '../../members/select.ts';
import { objectionToHealth } from '../../members/verdicts.ts';
import { editSet } from '../fixes.ts';
import { check } from '../rule.ts';

const source = 'docs/why.md, members that keep data';

export const noLeader = check({
  id: 'no-leader',
  severity: 'warning',
  summary: 'Every member reports that it is a follower',
  rule: { text: 'Followers can be Ready and serve reads while no member accepts writes.', source },
  find(target) {
    const { members = [] } = reportsOf(target.set, target.world) ?? {};
    if (members.length < Math.max(1, target.replicas) || partnersOf(target.set, target.world).length > 0) return null;
    if (members.some(({ role }) => role !== 'follower')) return null;
    return {
      says: reason(
        'NoLeader',
        {},
        () => 'every member is a follower; writes fail unless the leader runs outside this StatefulSet',
      ),
    };
  },
});

export const memberLags = check({
  id: 'member-lags',
  severity: 'risk',
  summary: 'A follower is behind the leader',
  rule: {
    text: 'A follower that is behind is not a complete copy. Promoting it takes longer or loses writes.',
    source,
  },
  find(target) {
    const data = reportsOf(target.set, target.world);
    if (data?.members.filter(({ role }) => role === 'leader').length !== 1 || data.verdicts === true) return null;
    const policy = policyOf(target.set, target.world);
    const maxLag = policy === undefined ? 0 : policySpec(policy).maxLag;
    const members = data.members
      .map((member) => ({ name: member.name, lag: lagsOf(member, data).received ?? 0 }))
      .filter(({ lag }) => lag > maxLag);
    const [first] = members;
    if (first === undefined) return null;
    return {
      says: reason('MemberBehind', { members, unit: data.unit }, (p) =>
        listed(p.members.map(({ name, lag }) => `${name} is ${lag} ${p.unit} behind the leader`)),
      ),
      ways: [fix('read its log', logsOf(target.namespace, first.name, target.main.name))],
    };
  },
});

export const memberUnhealthy = check({
  id: 'member-unhealthy',
  severity: 'risk',
  summary: 'The database reports a member as unhealthy or recovering',
  rule: { text: 'A pod can be Ready while its member is out of the cluster, out of sync or still recovering.', source },
  find(target) {
    const own =
      reportsOf(target.set, target.world)?.members.filter(({ name }) => ordinalIn(target.set, name) >= 0) ?? [];
    const members = own.flatMap((member) => {
      const why = objectionToHealth(member);
      return why === null ? [] : [{ name: member.name, cause: { ...why } }];
    });
    const [first] = members;
    if (first === undefined) return null;
    return {
      says: reason('MembersUnhealthy', { members }, (p) =>
        listed(
          p.members.map(({ cause }) => cause.message),
          2,
        ),
      ),
      ways: [fix('read its log', logsOf(target.namespace, first.name, target.main.name))],
    };
  },
});

export const memberSilent = check({
  id: 'member-silent',
  severity: 'note',
  summary: 'A member did not report its role',
  rule: { text: 'A member that does not respond counts neither as a copy nor as a vote.', source },
  find(target) {
    const silent =
      reportsOf(target.set, target.world)?.members.filter(
        ({ role, healthy }) => role === null && healthy === undefined,
      ) ?? [];
    if (silent.length === 0) return null;
    return {
      says: reason(
        'MemberStateUnknown',
        { members: silent.map(({ name }) => name), error: silent[0]?.silent },
        (p) => `the state of ${listed(p.members)} is unknown: ${p.error ?? 'the response contains no role'}`,
      ),
    };
  },
});

export const votersLeft = check({
  id: 'voters-left',
  severity: 'risk',
  summary: 'The database counts more voters than there are members',
  rule: {
    text: 'Scaling down deletes pods, not votes. A member counts toward the quorum until it is removed from the membership.',
    source,
  },
  find(target) {
    const { set, world } = target;
    const data = reportsOf(target.set, target.world);
    if (!data?.votes) return null;
    const voters = Math.max(0, ...data.members.map((member) => member.voters ?? 0));
    const members = Math.max(data.members.length, totalReplicas([set, ...partnersOf(set, world)]));
    if (voters <= members) return null;
    return {
      says: reason(
        'StaleVoters',
        { voters, members },
        (p) =>
          `the database counts ${p.voters} voters but has ${p.members} members; remove the others from the membership unless they run elsewhere`,
      ),
    };
  },
});

export const policyCannotWork = check({
  id: 'policy-cannot-work',
  severity: 'risk',
  summary: 'The DataPolicy has no profile, or the update strategy is OnDelete',
  rule: {
    text: 'A DataPolicy needs a profile to query the members, and the partition of a RollingUpdate to order their updates.',
    source: 'docs/data-policies.md',
  },
  find(target) {
    const { set, world } = target;
    const { beside } = world.observed;
    if (beside === undefined || policyOf(set, world) === undefined) return null;
    if (set.spec.updateStrategy?.type === 'OnDelete')
      return {
        says: reason(
          'PolicyWithOnDelete',
          {},
          () => 'the DataPolicy cannot order updates, because the update strategy is OnDelete',
        ),
        ways: [editSet(target, 'use the RollingUpdate strategy')],
      };
    const custom = beside.flatMap((object) => (object.kind === 'DataProfile' ? (profileOf(object) ?? []) : []));
    const profiles = [...custom.filter(({ images }) => Array.isArray(images)), ...PROFILES];
    if (profileFor(set, profiles, policySpec(policyOf(set, world)).connection.container) !== undefined) return null;
    return {
      says: reason(
        'PolicyWithoutProfile',
        {},
        () => 'the StatefulSet has a DataPolicy but no matching profile was found; without one, every rollout is held',
      ),
      ways: [editSet(target, `name a profile in the ${PROFILE_ANNOTATION} annotation, or write a DataProfile`)],
    };
  },
});
