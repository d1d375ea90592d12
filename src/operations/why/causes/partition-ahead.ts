import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** A partition that was raised: members below it run the new revision all the same. */
export const partitionAhead = cause({
  id: 'partition-ahead',
  kind: 'StatefulSet',
  applies(set, world) {
    if (policyOf(set, world) !== undefined) return null;
    const facts = setFacts(set, world);
    const { partition, boundary, updateRevision, currentRevision, namespace } = facts;
    if (partition === 0 || facts.onDelete || updateRevision === currentRevision) return null;
    const ahead = facts.members.filter(
      ({ ordinal, pod }) => ordinal < boundary && pod !== null && revisionLabel(pod) === updateRevision,
    );
    if (ahead.length === 0) return null;
    const names = ahead.map(({ name }) => name).reverse();
    return {
      severity: 'note',
      says: `${listed(names)} ${names.length === 1 ? 'runs' : 'run'} ${revisionText(facts, updateRevision, world)} although partition ${partition} would keep ${names.length === 1 ? 'it' : 'them'} at the one before: raising a partition takes no member back`,
      rule: {
        text: 'A partition says which members a rollout may touch. What it has touched already stays; below the partition a pod that is made anew comes from the old revision.',
        source: 'spec.updateStrategy.rollingUpdate.partition, kubernetes#91676',
      },
      ways: [
        fix(
          `take ${names.length === 1 ? 'it' : 'them'} back to ${revisionText(facts, currentRevision, world)}, the highest first, each when the one before is Ready`,
          names.map((name) => deletePod(namespace, name)),
          risk('the volumes stay, but if the new version changed the data on them the old one may not read it'),
        ),
        fix('see what changed between the two', kubectl(namespace, 'rollout', 'history', `sts/${facts.name}`)),
      ],
    };
  },
});
