import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { DELETED_POLICY, IDLE_PARTITION, POLICY_ANNOTATION } from '../../base/data-policy.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { belowPartition, revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';

/** The rollout stops at the partition. That is intended, but often forgotten. */
export const partitionHolds = cause({
  id: 'partition-holds',
  kind: 'StatefulSet',
  applies(set, world) {
    if (policyOf(set, world) !== undefined || set.metadata.annotations?.[POLICY_ANNOTATION] === DELETED_POLICY)
      return null;
    const facts = setFacts(set, world);
    const { partition, updateRevision, namespace, name } = facts;
    if (partition === 0 || partition === IDLE_PARTITION || facts.onDelete || updateRevision === '') return null;
    const pods = belowPartition(facts).outdated;
    if (pods.length === 0) return null;
    const patch = '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}';
    return {
      severity: 'note',
      says: reason(
        'HeldByPartition',
        { partition, pods, revision: revisionRef(facts, updateRevision, world) },
        (p) => `partition ${p.partition} excludes ${listed(p.pods)} from the rollout to ${revisionText(p.revision)}`,
      ),
      rule: {
        text: 'Only ordinals at or above the partition are updated. Pods below it are recreated at the old revision.',
        source: 'spec.updateStrategy.rollingUpdate.partition',
      },
      ways: [
        fix(
          'finish the rollout',
          kubectl(namespace, 'patch', 'sts', name, '-p', patch),
          risk('each of these pods restarts once; volumes are kept'),
        ),
      ],
    };
  },
});
