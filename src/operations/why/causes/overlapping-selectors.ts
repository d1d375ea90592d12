import { labelSelectorMatcher } from '../../../schema/selectors.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, losesData, risk } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** Another set's selector matches our pods, or ours matches theirs. */
export const overlappingSelectors = cause({
  id: 'overlapping-selectors',
  kind: 'StatefulSet',
  applies(set, world) {
    const { namespace, name } = setFacts(set, world);
    const labelsOf = (other: typeof set) => other.spec.template.metadata?.labels;
    const others = world.observed.statefulSets.filter(
      (other) =>
        other.metadata.uid !== set.metadata.uid &&
        other.metadata.namespace === namespace &&
        (labelSelectorMatcher(other.spec.selector).matches(labelsOf(set)) ||
          labelSelectorMatcher(set.spec.selector).matches(labelsOf(other))),
    );
    if (others.length === 0) return null;
    const names = others.map(({ metadata }) => metadata.name ?? '');
    return {
      severity: 'warning',
      says: `its selector overlaps with that of ${listed(names)}: services and budgets count both sets' pods as one`,
      rule: {
        text: 'Selectors of sets in a namespace should match no pod in common; nothing checks it. A set keeps to pods of its own name, but budgets, services, spread and anti-affinity go by labels.',
        source: 'spec.selector',
      },
      ways: [
        fix(
          'a selector cannot be changed: delete one set, give its selector and its template a label of their own, and apply it again',
          [kubectl(namespace, 'delete', 'sts', name), kubectl(namespace, 'apply', '-f', 'set.yaml')],
          set.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete'
            ? losesData(`the claims of ${name}`)
            : risk('volumes stay and are taken up again; its members are away meanwhile'),
        ),
      ],
    };
  },
});
