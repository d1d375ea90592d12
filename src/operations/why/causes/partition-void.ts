import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isOwnedBy } from '../../base/facts/owner.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** A partition that keeps nobody back, because the set has forgotten the revision before. */
export const partitionVoid = cause({
  id: 'partition-void',
  kind: 'StatefulSet',
  applies(set, world) {
    if (policyOf(set, world) !== undefined) return null;
    const facts = setFacts(set, world);
    const { partition, boundary, updateRevision, currentRevision, namespace, name } = facts;
    if (partition === 0 || facts.onDelete || updateRevision === '' || updateRevision !== currentRevision) return null;
    const below = facts.members.filter(
      ({ ordinal, pod }) => ordinal < boundary && pod !== null && revisionLabel(pod) === updateRevision,
    );
    // A set whose template never changed has nothing that could be kept back.
    const earlier = world.observed.revisions.some(
      (revision) => isOwnedBy(revision, set) && revision.metadata.name !== updateRevision,
    );
    if (below.length === 0 || !earlier) return null;
    return {
      severity: 'note',
      says: `partition ${partition} keeps nobody back: ${listed(below.map((member) => member.name))} ${below.length === 1 ? 'runs' : 'run'} ${revisionText(facts, updateRevision, world)} already`,
      rule: {
        text: 'When all members are of one revision the rollout to it counts as complete, and the one before is forgotten; a set without members, scaled to 0, is such a case.',
        source: 'status.currentRevision, kubernetes#121534',
      },
      ways: [
        fix(
          'if they were to stay at the revision before: go back to it',
          kubectl(namespace, 'rollout', 'undo', `sts/${name}`),
        ),
      ],
    };
  },
});
