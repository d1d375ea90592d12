import { labelSelectorMatcher } from '../../../schema/selectors.ts';
import { kubectl } from '../../base/commands.ts';
import { budgetsOf } from '../../base/facts/budget-facts.ts';
import { ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { majorityOf } from '../../base/facts/quorum.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import type { PodDisruptionBudget } from '../../base/observed.ts';
import { counted, listed } from '../../base/text.ts';
import { partnersOf, totalReplicas, votingSets } from '../../databases/roles.ts';
import { type Asked, check, edited, inTemplate } from '../rule.ts';

const HOST_LABEL = 'kubernetes.io/hostname';

/** Members may come to one node. */
export const noSpread = check({
  id: 'no-spread',
  severity: 'risk',
  summary: 'Nothing spreads the replicas across nodes or zones',
  rule: {
    text: 'Without a word on it the scheduler prefers nodes with room, and weighs spreading only beside that.',
    source: 'spec.template.spec.topologySpreadConstraints',
  },
  finds(asked) {
    const { spec, replicas, database, set, world } = asked;
    const said = (spec.topologySpreadConstraints ?? []).length > 0 || spec.affinity?.podAntiAffinity !== undefined;
    if (replicas < 2 || database === null || said) return null;
    const constraints = [ZONE_LABEL, HOST_LABEL].map((topologyKey) => ({
      maxSkew: 1,
      topologyKey,
      whenUnsatisfiable: 'ScheduleAnyway',
      labelSelector: set.spec.selector,
    }));
    return {
      // In a cluster one sees where they are.
      severity: world.observed.written === true ? 'risk' : 'note',
      says: `nothing keeps its ${replicas} members on different nodes, or in different zones`,
      ways: [inTemplate(asked, 'have them spread wherever that can be', { topologySpreadConstraints: constraints })],
    };
  },
});

/** A constraint that counts other pods does nothing for these. */
export const spreadOfOthers = check({
  id: 'spread-of-others',
  severity: 'warning',
  summary: "The spread constraints and anti-affinity do not select the set's own pods",
  rule: {
    text: 'A spread constraint or anti-affinity counts the pods that its selector matches; those of the set have to be among them.',
    source: 'spec.template.spec.topologySpreadConstraints[].labelSelector',
  },
  finds(asked) {
    const { spec, set, replicas } = asked;
    const labels = set.spec.template.metadata?.labels;
    const terms = spec.affinity?.podAntiAffinity;
    const selectors = [
      ...(spec.topologySpreadConstraints ?? []),
      ...(terms?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(terms?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
    ].map(({ labelSelector }) => labelSelector);
    const own = selectors.some((selector) => labelSelectorMatcher(selector).matches(labels));
    if (replicas < 2 || selectors.length === 0 || own) return null;
    return {
      says: 'it is spread by the labels of other pods: its own members may all come to one node',
      ways: [edited(asked, `select ${JSON.stringify(set.spec.selector?.matchLabels ?? {})} there`)],
    };
  },
});

/** Values that the template demands of a node label. */
function demanded({ spec }: Asked, label: string): readonly string[] {
  const selected = spec.nodeSelector?.[label];
  if (selected !== undefined) return [selected];
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  return terms.flatMap(({ matchExpressions = [] }) =>
    matchExpressions.flatMap(({ key, operator, values = [] }) => (key === label && operator === 'In' ? values : [])),
  );
}

export const onePlace = check({
  id: 'one-place',
  severity: 'risk',
  summary: 'All replicas are pinned to one node or zone',
  rule: { text: 'A node selector holds for every member.', source: 'spec.template.spec.nodeSelector, nodeAffinity' },
  finds(asked) {
    if (asked.replicas < 2) return null;
    const node = asked.spec.nodeName ? [asked.spec.nodeName] : demanded(asked, HOST_LABEL);
    const zone = demanded(asked, ZONE_LABEL);
    const [what, name] = node.length === 1 ? ['node', node[0]] : zone.length === 1 ? ['zone', zone[0]] : [];
    if (what === undefined) return null;
    return {
      says: `all ${asked.replicas} members have to run in ${what} ${name}: its loss is the loss of all`.replace(
        'in node',
        'on node',
      ),
      ways: [edited(asked, `let them run in other ${what}s too`)],
    };
  },
});

function budgetPatch({ namespace }: Asked, { metadata }: PodDisruptionBudget, does: string): readonly Fix[] {
  const name = metadata.name ?? '';
  const patch = { spec: { minAvailable: null, maxUnavailable: 1 } };
  return [
    {
      does,
      commands: [kubectl(namespace, 'patch', 'pdb', name, '--type=merge', '-p', JSON.stringify(patch))],
      data: risk('volumes stay; drains take longer'),
      patch: { kind: 'PodDisruptionBudget', name, patch },
    },
  ];
}

/** The budget of the members, when there is exactly one. */
function budgetOf({ set, world }: Pick<Asked, 'set' | 'world'>): PodDisruptionBudget | undefined {
  const pod = setFacts(set, world).members.find((member) => member.pod !== null)?.pod;
  const budgets = pod === undefined || pod === null ? [] : budgetsOf(pod, world);
  return budgets.length === 1 ? budgets[0] : undefined;
}

/** A drain may take the quorum. */
export const budgetTooWide = check({
  id: 'budget-too-wide',
  severity: 'risk',
  summary: 'The PodDisruptionBudget allows a drain to take the database down',
  rule: {
    text: 'Drains take as many members at once as the budget allows, whatever the database needs.',
    source: 'PodDisruptionBudget spec.maxUnavailable',
  },
  finds(asked) {
    const { replicas, database } = asked;
    const budget = budgetOf(asked);
    if (budget === undefined || database === null || replicas < 2) return null;
    const { expectedPods = 0, desiredHealthy = 0 } = budget.status;
    const gone = expectedPods - desiredHealthy;
    const needed = database.votes ? majorityOf(replicas) : 1;
    if (expectedPods !== replicas || replicas - gone >= needed || gone <= 1) return null;
    return {
      says: `budget ${budget.metadata.name} lets drains take ${gone} of ${counted(replicas, 'member')} at once: ${database.name} then ${database.votes ? 'has no majority' : 'is away'}`,
      ways: budgetPatch(asked, budget, 'let one go at a time'),
    };
  },
});

/** One budget for several sets: one set spends what the other needs. */
export const budgetShared = check({
  id: 'budget-shared',
  severity: 'risk',
  summary: 'One PodDisruptionBudget covers unrelated StatefulSets',
  rule: {
    text: 'A budget counts all pods that it selects as one group.',
    source: 'PodDisruptionBudget spec.selector',
  },
  finds(asked) {
    const { set, world, namespace, name } = asked;
    const budget = budgetOf(asked);
    if (budget === undefined) return null;
    const matcher = labelSelectorMatcher(budget.spec.selector);
    // Sets that are one database do well to share one.
    const partners = partnersOf(set, world);
    const others = world.observed.statefulSets
      .filter((other) => other !== set && !partners.includes(other) && other.metadata.namespace === namespace)
      .filter((other) => matcher.matches(other.spec.template.metadata?.labels))
      .map(({ metadata }) => metadata.name ?? '');
    if (others.length === 0) return null;
    return {
      says: `budget ${budget.metadata.name} is for ${listed([name, ...others])} together: a member of one that is away keeps the others from being drained, or lets more of one go than it can spare`,
      ways: [
        {
          does: 'give each set a budget with its own selector',
          commands: [kubectl(namespace, 'edit', 'pdb', budget.metadata.name ?? '')],
          data: { kind: 'keeps' },
        },
      ],
    };
  },
});

/** Voters in several sets, each with a budget that is right for it alone. */
export const budgetsApart = check({
  id: 'budgets-apart',
  severity: 'risk',
  summary: 'Separate PodDisruptionBudgets together allow a loss of quorum',
  rule: {
    text: 'Each budget counts its own pods; a majority counts all that vote.',
    source: 'PodDisruptionBudget spec.selector',
  },
  finds({ set, world, database, namespace }) {
    const sets = votingSets(set, world);
    // Told once, of the first by name.
    if (sets.map(({ metadata }) => metadata.name).sort()[0] !== set.metadata.name) return null;
    const budgets = [...new Set(sets.flatMap((each) => budgetOf({ set: each, world }) ?? []))];
    const gone = budgets.reduce(
      (sum, { status }) => sum + (status.expectedPods ?? 0) - (status.desiredHealthy ?? 0),
      0,
    );
    const voters = totalReplicas(sets);
    if (budgets.length < 2 || voters - gone >= majorityOf(voters)) return null;
    const names = budgets.map(({ metadata }) => metadata.name ?? '');
    return {
      says: `budgets ${listed(names)} together let drains take ${gone} of ${voters} voters at once: ${database?.name} then has no majority`,
      ways: [
        fix('have one budget select all voters, and delete the others', kubectl(namespace, 'edit', 'pdb', names[0]!)),
      ],
    };
  },
});
