import { cause } from '../../base/cause.ts';
import { deletePod } from '../../base/commands.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import { revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { waysToEndUpgrade } from '../../base/facts/unfinished-upgrade.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listedAre } from '../../base/text.ts';

const RULE = 'With OnDelete, a pod gets the new template only when you delete it.';
const IF_FAILING =
  'An updated pod is not Ready, so delete no others yet. If perdure upgrade or perdure recreate failed, run it with the former image or manifest to go back.';

/** With OnDelete, pods stay at an old revision until they are deleted. */
export const onDeleteOutdated = cause({
  id: 'on-delete-outdated',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const { onDelete, outdated, updateRevision, namespace } = facts;
    const [first] = outdated;
    if (!onDelete || first === undefined || updateRevision === '') return null;
    const isFailing = facts.members.some((each) => each.pod !== null && !outdated.includes(each) && !isReady(each.pod));
    return {
      severity: 'note',
      says: reason(
        'OutdatedWithOnDelete',
        { pods: outdated.map(({ name }) => name).reverse(), revision: revisionRef(facts, updateRevision, world) },
        (p) => `${listedAre(p.pods)} not at ${revisionText(p.revision)} and will not be updated automatically`,
      ),
      rule: { text: isFailing ? `${RULE} ${IF_FAILING}` : RULE, source: 'spec.updateStrategy.type' },
      ways:
        waysToEndUpgrade(set) ??
        (isFailing
          ? []
          : [
              fix(
                'delete the pods one at a time, highest ordinal first, and wait for each to be Ready',
                deletePod(namespace, first.name),
              ),
            ]),
    };
  },
});
