import { cause } from '../../base/cause.ts';
import { deletePod } from '../../base/commands.ts';
import { revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** OnDelete: pods of an earlier revision stay until somebody deletes them. */
export const onDeleteOutdated = cause({
  id: 'on-delete-outdated',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const { onDelete, outdated, updateRevision, namespace } = facts;
    const [first] = outdated;
    if (!onDelete || first === undefined || updateRevision === '') return null;
    return {
      severity: 'note',
      says: `${listed(outdated.map(({ name }) => name).reverse())} ${outdated.length === 1 ? 'is' : 'are'} not of ${revisionText(facts, updateRevision, world)} and will not be updated by the set`,
      rule: {
        text: 'With OnDelete a changed template reaches a pod only when the pod is deleted by hand.',
        source: 'spec.updateStrategy.type',
      },
      ways: [
        fix(
          'delete them one by one, the highest ordinal first, and wait until each is Ready again',
          deletePod(namespace, first.name),
        ),
      ],
    };
  },
});
