import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { selects } from '../../base/facts/selects.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, losesData, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf } from '../../base/text.ts';

const labelsOf = (set: StatefulSet) => set.spec.template.metadata?.labels;

/** Another StatefulSet's selector matches this set's pods, or the other way round. */
export const overlappingSelectors = cause({
  id: 'overlapping-selectors',
  kind: 'StatefulSet',
  applies(set, world) {
    const { namespace, name } = setFacts(set, world);
    const others = world.observed.statefulSets.filter(
      (other) =>
        other.metadata.uid !== set.metadata.uid &&
        other.metadata.namespace === namespace &&
        (selects(other.spec.selector, labelsOf(set)) || selects(set.spec.selector, labelsOf(other))),
    );
    if (others.length === 0) return null;
    return {
      severity: 'warning',
      says: reason(
        'OverlappingSelectors',
        { sets: namesOf(others) },
        (p) =>
          `the selector overlaps with that of ${listed(p.sets)}, so Services and budgets treat their pods as one group`,
      ),
      rule: {
        text: 'Kubernetes does not check that selectors are disjoint. A StatefulSet manages only pods with its own name, but budgets, Services, spread constraints and anti-affinity select by label.',
        source: 'spec.selector',
      },
      ways: [
        fix(
          'recreate the StatefulSet with a distinct label in its selector and template, because the selector is immutable',
          [kubectl(namespace, 'delete', 'sts', name), kubectl(namespace, 'apply', '-f', 'set.yaml')],
          set.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete'
            ? losesData(`the claims of ${name}`)
            : risk('all members are down in the meantime; their volumes are reused'),
        ),
      ],
    };
  },
});
