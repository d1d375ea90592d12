// Rules about the status that database members report, and about the StatefulSet's DataPolicy.

import { policyOf } from '../../base/facts/policy.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { reason } from '../../base/reason.ts';
import { whyVersionUnknown } from '../../databases/known-versions.ts';
import { PROFILE_ANNOTATION } from '../../databases/profile.ts';
import { partnersOf, totalReplicas } from '../../databases/roles.ts';
import { hasProfile, recognitionFor } from '../../why/coverage.ts';
import { editSet } from '../fixes.ts';
import { check } from '../rule.ts';

const source = 'docs/reference/why.md, members that keep data';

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

export const versionUnknown = check({
  id: 'version-unknown',
  severity: 'risk',
  summary: 'A member runs a major version that its profile does not know',
  rule: {
    text: 'Status output and file formats change between major versions. Test a rollout and a restore before you rely on them.',
    source: 'docs/reference/databases.md',
  },
  find({ set, world }) {
    const data = reportsOf(set, world);
    const [says] = data?.members.flatMap(({ version }) => whyVersionUnknown(data.profile, version) ?? []) ?? [];
    return says === undefined ? null : { says };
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
    if (hasProfile(set, world)) return null;
    const likely = recognitionFor(set, world)?.profile ?? target.database?.profile?.name;
    return {
      says: reason(
        'PolicyWithoutProfile',
        {},
        () => 'the StatefulSet has a DataPolicy but no matching profile was found; without one, every rollout is held',
      ),
      ways: [
        editSet(
          target,
          likely
            ? `add the annotation ${PROFILE_ANNOTATION}=${likely}`
            : `name a profile in the ${PROFILE_ANNOTATION} annotation, or write a DataProfile`,
        ),
      ],
    };
  },
});
