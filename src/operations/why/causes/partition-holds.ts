import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { IDLE_PARTITION } from '../../base/data-policy.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** A rollout that stops where the partition says: as asked for, often forgotten. */
export const partitionHolds = cause({
  id: 'partition-holds',
  kind: 'StatefulSet',
  applies(set, world) {
    if (policyOf(set, world) !== undefined) return null;
    const facts = setFacts(set, world);
    const { partition, boundary, updateRevision, namespace, name } = facts;
    if (partition === 0 || partition === IDLE_PARTITION || facts.onDelete || updateRevision === '') return null;
    const held = facts.members.filter(
      ({ ordinal, pod }) => ordinal < boundary && pod !== null && revisionLabel(pod) !== updateRevision,
    );
    if (held.length === 0) return null;
    const patch = '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}';
    return {
      severity: 'note',
      says: `partition ${partition} keeps ${listed(held.map((member) => member.name))} at the revision before ${revisionText(facts, updateRevision, world)}; the rollout stops there on purpose`,
      rule: {
        text: 'Only ordinals from start + partition on are updated; those below are even made anew from the old revision.',
        source: 'spec.updateStrategy.rollingUpdate.partition',
      },
      ways: [
        fix(
          'let the rollout go on to the end',
          kubectl(namespace, 'patch', 'sts', name, '-p', patch),
          risk('volumes stay, each of these pods is restarted once'),
        ),
      ],
    };
  },
});
