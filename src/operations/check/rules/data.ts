import { logsOf } from '../../base/commands.ts';
import { policySpec } from '../../base/data-policy.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { fix } from '../../base/finding.ts';
import type { SetDataFacts } from '../../base/member-facts.ts';
import { listed, shortened } from '../../base/text.ts';
import { PROFILES } from '../../databases/index.ts';
import { PROFILE_ANNOTATION, profileOf } from '../../databases/profile.ts';
import { partnersOf, totalReplicas } from '../../databases/roles.ts';
import { lagsOf } from '../../members/may-stop.ts';
import { profileFor } from '../../members/query.ts';
import { type Asked, check, edited } from '../rule.ts';

const source = 'docs/why.md, members that keep data';

/** What the members of this set said, where they were asked. */
function answersOf({ world: { observed }, name, namespace }: Asked): SetDataFacts | undefined {
  return observed.data?.set === name && observed.data.namespace === namespace ? observed.data : undefined;
}

export const noLeader = check({
  id: 'no-leader',
  severity: 'warning',
  summary: 'Every member reports that it is a follower',
  rule: { text: 'Followers serve reads, and may be Ready, while nobody takes writes.', source },
  finds(asked) {
    const { members = [] } = answersOf(asked) ?? {};
    if (members.length < Math.max(1, asked.replicas) || partnersOf(asked.set, asked.world).length > 0) return null;
    if (members.some(({ role }) => role !== 'follower')) return null;
    return 'every member says that it follows: unless their leader is elsewhere, nothing can be written';
  },
});

export const memberLags = check({
  id: 'member-lags',
  severity: 'risk',
  summary: 'A follower is behind the leader',
  rule: { text: 'A follower that is behind is no full copy, and cannot take over without loss or delay.', source },
  finds(asked) {
    const data = answersOf(asked);
    if (data?.members.filter(({ role }) => role === 'leader').length !== 1) return null;
    const policy = policyOf(asked.set, asked.world);
    const most = policy === undefined ? 0 : policySpec(policy).maxLag;
    const behind = data.members.filter((member) => (lagsOf(member, data).received ?? 0) > most);
    const [first] = behind;
    if (first === undefined) return null;
    return {
      says: listed(
        behind.map((member) => `${member.name} lacks the last ${lagsOf(member, data).received} ${data.unit}`),
      ),
      ways: [fix('see what it says', logsOf(asked.namespace, first.name, asked.main.name))],
    };
  },
});

export const memberSilent = check({
  id: 'member-silent',
  severity: 'note',
  summary: 'A member did not report its role',
  rule: { text: 'A member that does not answer counts neither as a copy nor as a vote.', source },
  finds(asked) {
    const silent = answersOf(asked)?.members.filter(({ role }) => role === null) ?? [];
    if (silent.length === 0) return null;
    const why = shortened(silent[0]?.silent ?? 'the answer names no role');
    return `nothing is known of the data of ${listed(silent.map(({ name }) => name))}: ${why}`;
  },
});

export const votersLeft = check({
  id: 'voters-left',
  severity: 'risk',
  summary: 'The database counts more voters than there are members',
  rule: {
    text: 'Scaling down removes pods, not votes: a member counts for the majority until it is struck off.',
    source,
  },
  finds(asked) {
    const { set, world } = asked;
    const data = answersOf(asked);
    if (data?.votes !== true) return null;
    const voters = Math.max(0, ...data.members.map((member) => member.voters ?? 0));
    const members = Math.max(data.members.length, totalReplicas([set, ...partnersOf(set, world)]));
    if (voters <= members) return null;
    return `the database counts ${voters} voters, and there are ${members} members: unless the others run elsewhere, strike them off`;
  },
});

export const policyIdle = check({
  id: 'policy-cannot-work',
  severity: 'risk',
  summary: 'The DataPolicy has no profile, or the update strategy is OnDelete',
  rule: {
    text: 'A DataPolicy asks the members as their profile says, and updates them by the partition of a RollingUpdate.',
    source: 'docs/data-policies.md',
  },
  finds(asked) {
    const { set, world } = asked;
    const { beside } = world.observed;
    if (beside === undefined || policyOf(set, world) === undefined) return null;
    if (set.spec.updateStrategy?.type === 'OnDelete')
      return {
        says: 'it has a DataPolicy and is updated OnDelete: the policy cannot put its updates in order',
        ways: [edited(asked, 'take the strategy RollingUpdate')],
      };
    const own = beside.flatMap((object) => (object.kind === 'DataProfile' ? (profileOf(object) ?? []) : []));
    if (profileFor(set, [...own.filter(({ images }) => Array.isArray(images)), ...PROFILES]) !== undefined) return null;
    return {
      says: 'it has a DataPolicy, and no profile in sight says how its members are asked: without one every rollout is held',
      ways: [edited(asked, `name a profile in the annotation ${PROFILE_ANNOTATION}, or write a DataProfile`)],
    };
  },
});
