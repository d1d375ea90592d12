import { cause } from '../../base/cause.ts';
import { deletePod } from '../../base/commands.ts';
import { revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listedAre } from '../../base/text.ts';

/** With OnDelete, pods stay at an old revision until they are deleted. */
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
      says: reason(
        'OutdatedWithOnDelete',
        { pods: outdated.map(({ name }) => name).reverse(), revision: revisionRef(facts, updateRevision, world) },
        (p) => `${listedAre(p.pods)} not at ${revisionText(p.revision)} and will not be updated automatically`,
      ),
      rule: {
        text: 'With OnDelete, a pod gets the new template only when you delete it.',
        source: 'spec.updateStrategy.type',
      },
      ways: [
        fix(
          'delete the pods one at a time, highest ordinal first, and wait for each to be Ready',
          deletePod(namespace, first.name),
        ),
      ],
    };
  },
});
