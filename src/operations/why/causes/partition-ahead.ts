import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { belowPartition, revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listedAre } from '../../base/text.ts';
import { ROLLBACK_RISK } from '../fixes.ts';

/** The partition was raised after members below it had been updated. */
export const partitionAhead = cause({
  id: 'partition-ahead',
  kind: 'StatefulSet',
  applies(set, world) {
    if (policyOf(set, world) !== undefined) return null;
    const facts = setFacts(set, world);
    const { partition, updateRevision, currentRevision, namespace } = facts;
    if (partition === 0 || facts.onDelete || updateRevision === currentRevision) return null;
    const pods = belowPartition(facts).updated.reverse();
    if (pods.length === 0) return null;
    return {
      severity: 'note',
      says: reason(
        'UpdatedBelowPartition',
        { pods, partition, revision: revisionRef(facts, updateRevision, world) },
        (p) => `${listedAre(p.pods)} below partition ${p.partition} but already at ${revisionText(p.revision)}`,
      ),
      rule: {
        text: 'Raising the partition does not roll back members that are already updated. A pod below the partition is recreated at the old revision.',
        source: 'spec.updateStrategy.rollingUpdate.partition, kubernetes#91676',
      },
      ways: [
        fix(
          `roll back to ${revisionText(revisionRef(facts, currentRevision, world))} by deleting the pods in this order, waiting for each to be Ready`,
          pods.map((name) => deletePod(namespace, name)),
          ROLLBACK_RISK,
        ),
        fix('list the revisions', kubectl(namespace, 'rollout', 'history', `sts/${facts.name}`)),
      ],
    };
  },
});
