import { kubectl } from '../../base/commands.ts';
import { budgetsOf } from '../../base/facts/budget-facts.ts';
import { majorityOf } from '../../base/facts/quorum.ts';
import { selects } from '../../base/facts/selects.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import type { PodDisruptionBudget, StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { partnersOf, totalReplicas, votingSets } from '../../databases/roles.ts';
import { check } from '../rule.ts';

/** The PodDisruptionBudget of a StatefulSet's pods, if there is exactly one. */
function budgetOf(set: StatefulSet, world: World): PodDisruptionBudget | undefined {
  const pod = setFacts(set, world).members.find((member) => member.pod !== null)?.pod;
  const budgets = pod ? budgetsOf(pod, world) : [];
  return budgets.length === 1 ? budgets[0] : undefined;
}

/** How many evictions a budget allows while all pods are healthy. */
const evictionsAllowed = ({ status }: PodDisruptionBudget): number =>
  (status.expectedPods ?? 0) - (status.desiredHealthy ?? 0);

export const budgetTooWide = check({
  id: 'budget-too-wide',
  severity: 'risk',
  summary: 'The PodDisruptionBudget allows a drain to take the database down',
  rule: {
    text: 'Drains evict as many pods at once as the budget allows, regardless of what the database needs.',
    source: 'PodDisruptionBudget spec.maxUnavailable',
  },
  find({ set, world, replicas, database, namespace }) {
    const budget = budgetOf(set, world);
    if (budget === undefined || database === null || replicas < 2) return null;
    const evictions = evictionsAllowed(budget);
    const needed = database.votes ? majorityOf(replicas) : 1;
    if (budget.status.expectedPods !== replicas || replicas - evictions >= needed || evictions <= 1) return null;
    const name = budget.metadata.name ?? '';
    const patch = { spec: { minAvailable: null, maxUnavailable: 1 } };
    return {
      says: reason(
        'BudgetTooPermissive',
        { budget: name, evictions, replicas, database: database.name, votes: database.votes },
        (p) =>
          `PodDisruptionBudget ${p.budget} allows ${p.evictions} of ${p.replicas} pods to be evicted at once; ${p.database} would ${p.votes ? 'lose its quorum' : 'be down'}`,
      ),
      ways: [
        {
          ...fix(
            'allow one eviction at a time',
            kubectl(namespace, 'patch', 'pdb', name, '--type=merge', '-p', JSON.stringify(patch)),
            risk('drains take longer'),
          ),
          patch: { kind: 'PodDisruptionBudget', name, patch },
        },
      ],
    };
  },
});

export const budgetShared = check({
  id: 'budget-shared',
  severity: 'risk',
  summary: 'One PodDisruptionBudget covers unrelated StatefulSets',
  rule: {
    text: 'A budget counts all the pods that it selects as one group.',
    source: 'PodDisruptionBudget spec.selector',
  },
  find({ set, world, namespace, name }) {
    const budget = budgetOf(set, world);
    if (budget === undefined) return null;
    // Do not report StatefulSets of the same database cluster, because they are supposed to share a
    // PodDisruptionBudget.
    const partners = partnersOf(set, world);
    const others = world.observed.statefulSets
      .filter((other) => other !== set && !partners.includes(other) && other.metadata.namespace === namespace)
      .filter(
        (other) => other.spec.replicas !== 0 && selects(budget.spec.selector, other.spec.template.metadata?.labels),
      )
      .map(({ metadata }) => metadata.name ?? '');
    if (others.length === 0) return null;
    return {
      says: reason(
        'BudgetShared',
        { budget: budget.metadata.name, sets: [name, ...others] },
        (p) =>
          `PodDisruptionBudget ${p.budget} covers ${listed(p.sets)} together; one set can block evictions for the others, or lose more pods than it tolerates`,
      ),
      ways: [
        fix('give each StatefulSet its own budget', kubectl(namespace, 'edit', 'pdb', budget.metadata.name ?? '')),
      ],
    };
  },
});

export const budgetsApart = check({
  id: 'budgets-apart',
  severity: 'risk',
  summary: 'Separate PodDisruptionBudgets together allow a loss of quorum',
  rule: {
    text: 'Each budget counts only its own pods, but a quorum counts all voters.',
    source: 'PodDisruptionBudget spec.selector',
  },
  find({ set, world, database, namespace }) {
    const sets = votingSets(set, world);
    // The finding concerns all voting StatefulSets, so report it only for the StatefulSet whose name sorts first.
    if (sets.map(({ metadata }) => metadata.name).sort()[0] !== set.metadata.name) return null;
    const budgets = [...new Set(sets.flatMap((each) => budgetOf(each, world) ?? []))];
    const evictions = budgets.reduce((sum, budget) => sum + evictionsAllowed(budget), 0);
    const voters = totalReplicas(sets);
    if (budgets.length < 2 || voters - evictions >= majorityOf(voters)) return null;
    const names = budgets.map(({ metadata }) => metadata.name ?? '');
    return {
      says: reason(
        'BudgetsAllowQuorumLoss',
        { budgets: names, evictions, voters, database: database?.name },
        (p) =>
          `PodDisruptionBudgets ${listed(p.budgets)} together allow ${p.evictions} of ${p.voters} voters to be evicted at once; ${p.database} would lose its quorum`,
      ),
      ways: [
        fix('select all voters with one budget, and delete the others', kubectl(namespace, 'edit', 'pdb', names[0]!)),
      ],
    };
  },
});
