import { controllerOf } from '../../../client/meta.ts';
import { cause } from '../../base/cause.ts';
import { kubectl, mergePatch } from '../../base/commands.ts';
import { isForPod, syncFailure } from '../../base/facts/budget-facts.ts';
import { type Fix, fix } from '../../base/finding.ts';
import type { PodDisruptionBudget } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed, namesOf, plural } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { describeFix } from '../fixes.ts';

const RULE = {
  text: 'A budget allows no evictions while its status is out of date. To evaluate maxUnavailable or a percentage, the controller of every selected pod must have a scale subresource.',
  source: 'PodDisruptionBudget status.conditions (DisruptionAllowed)',
};

/** The built-in workload kinds without a scale subresource. Each value is a label key found on that kind's pods. */
const UNSCALABLE: Readonly<Record<string, string>> = { Job: 'job-name', DaemonSet: 'pod-template-generation' };
const SCALABLE: readonly string[] = ['StatefulSet', 'ReplicaSet', 'ReplicationController'];

/** The selected pods whose controller has no scale subresource. Finished pods count too. */
function unscalablePods(budget: PodDisruptionBudget, message: string, world: World) {
  return world.observed.pods.flatMap((pod) => {
    const owner = controllerOf(pod);
    if (owner === undefined || SCALABLE.includes(owner.kind) || !isForPod(budget, pod)) return [];
    // A custom owner kind may or may not have a scale subresource. The only evidence is the disruption controller's
    // error, so check whether it names the owner's API group.
    const isNamed = message.includes(`.${owner.apiVersion.split('/')[0]} does not implement the scale subresource`);
    return Object.hasOwn(UNSCALABLE, owner.kind) || isNamed ? [{ pod, owner }] : [];
  });
}

function excludeFix({ metadata, spec }: PodDisruptionBudget, kinds: readonly string[]): Fix {
  const { namespace, name = '' } = metadata;
  const does = `exclude the ${listed(kinds)} pods from the budget's selector`;
  if (!kinds.every((kind) => Object.hasOwn(UNSCALABLE, kind)))
    return fix(does, kubectl(namespace, 'edit', 'pdb', name));
  const matchExpressions = [
    ...(spec.selector?.matchExpressions ?? []),
    ...kinds.map((kind) => ({ key: UNSCALABLE[kind], operator: 'DoesNotExist' })),
  ];
  return fix(does, mergePatch(namespace, 'pdb', name, { spec: { selector: { matchExpressions } } }));
}

/** The disruption controller cannot compute the budget, and therefore allows no eviction. */
export const budgetUnsynced = cause({
  id: 'budget-unsynced',
  kind: 'PodDisruptionBudget',
  applies(budget, world) {
    const failed = syncFailure(budget);
    const ways = [describeFix(subjectOf('PodDisruptionBudget', budget))];
    if (failed === undefined) {
      const { generation = 0 } = budget.metadata;
      const { observedGeneration = 0 } = budget.status;
      if (observedGeneration >= generation) return null;
      const says = reason(
        'BudgetNotObserved',
        { generation, observedGeneration },
        (p) => `the disruption controller has not processed generation ${p.generation} of the budget yet`,
      );
      return { severity: 'blocks', says, rule: RULE, ways };
    }
    const message = world.quoteInline(failed.message);
    const found = unscalablePods(budget, failed.message, world);
    if (found.length === 0) {
      const says = reason('BudgetSyncFailed', { message }, (p) => `the budget cannot be computed: ${p.message}`);
      return { severity: 'blocks', says, rule: RULE, ways };
    }
    const owners = [...new Set(found.map(({ owner }) => `${owner.kind}/${owner.name}`))];
    return {
      severity: 'blocks',
      says: reason(
        'BudgetSelectsUnscalablePods',
        { pods: namesOf(found.map(({ pod }) => pod)), owners, message },
        (p) =>
          `the budget allows no evictions because it selects ${plural(p.pods, 'pod')} ${listed(p.pods)} of ${listed(p.owners)}: ${p.message}`,
      ),
      rule: RULE,
      ways: [excludeFix(budget, [...new Set(found.map(({ owner }) => owner.kind))])],
    };
  },
});
