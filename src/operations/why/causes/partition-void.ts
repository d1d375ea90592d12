import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isOwnedBy } from '../../base/facts/owner.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { belowPartition, revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listedAre } from '../../base/text.ts';

/** The partition has no effect, because the StatefulSet no longer tracks the previous revision. */
export const partitionVoid = cause({
  id: 'partition-void',
  kind: 'StatefulSet',
  applies(set, world) {
    if (policyOf(set, world) !== undefined) return null;
    const facts = setFacts(set, world);
    const { partition, updateRevision, currentRevision, namespace, name } = facts;
    if (partition === 0 || facts.onDelete || updateRevision === '' || updateRevision !== currentRevision) return null;
    const pods = belowPartition(facts).updated;
    // If the template never changed, there is nothing to hold back.
    const hasHistory = world.observed.revisions.some(
      (revision) => isOwnedBy(revision, set) && revision.metadata.name !== updateRevision,
    );
    if (pods.length === 0 || !hasHistory) return null;
    return {
      severity: 'note',
      says: reason(
        'PartitionHasNoEffect',
        { partition, pods, revision: revisionRef(facts, updateRevision, world) },
        (p) => `partition ${p.partition} has no effect: ${listedAre(p.pods)} already at ${revisionText(p.revision)}`,
      ),
      rule: {
        text: 'A rollout is complete once no pod is at an older revision. A StatefulSet that is scaled to 0 therefore completes it immediately, whatever its partition.',
        source: 'status.currentRevision, kubernetes#121534',
      },
      ways: [
        fix(
          'roll back, if these pods were meant to stay at the previous revision',
          kubectl(namespace, 'rollout', 'undo', `sts/${name}`),
        ),
      ],
    };
  },
});
