import { cause } from '../../base/cause.ts';
import { patchTemplate } from '../../base/commands.ts';
import { unusable, ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { largestGroup, majorityOf } from '../../base/facts/quorum.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';

const RULE = {
  text: "By default the scheduler only prefers to spread a StatefulSet's pods. A topology spread constraint or anti-affinity makes it a requirement.",
  source: 'spec.template.spec.topologySpreadConstraints',
};

const TWO_DOMAINS_RULE = {
  text: 'The pods are already spread as evenly as two nodes or two zones allow. To keep a majority when any one of them fails, add a third.',
  source: RULE.source,
};

type Share = { readonly count: number; readonly replicas: number };

function shareText({ count, replicas }: Share): string {
  if (count < replicas) return `${count} of ${replicas} pods are`;
  return count === 2 ? 'both pods are' : `all ${count} pods are`;
}

const lossText = ({ count, replicas }: Share): string => (count === replicas ? 'every member' : 'the majority');

/** A majority of the members share one node or one zone. */
export const replicasTogether = cause({
  id: 'replicas-together',
  kind: 'StatefulSet',
  applies(set, world) {
    const { members, replicas } = setFacts(set, world);
    const scheduled = members.flatMap(({ pod }) => (pod?.spec.nodeName === undefined ? [] : [pod]));
    if (scheduled.length < 2 || replicas < 2) return null;
    const usable = world.observed.nodes.filter((node) => unusable(node) === null);
    const quorum = majorityOf(replicas);
    // A spread constraint cannot help if the fullest node or zone has no more than its even share of the pods.
    const advice = (topologyKey: string, count: number, domains: number) =>
      domains === 2 && count <= Math.ceil(replicas / domains)
        ? { rule: TWO_DOMAINS_RULE }
        : { rule: RULE, ways: [spread(set, topologyKey)] };
    const byNode = largestGroup(scheduled, ({ spec }) => spec.nodeName);
    if (byNode !== null && byNode.items.length >= quorum) {
      const onlyNode = world.sees('nodes') && usable.length < 2;
      const says = reason(
        'MajorityOnOneNode',
        { count: byNode.items.length, replicas, node: byNode.key, onlyNode },
        (p) =>
          `${shareText(p)} on node ${p.node}${p.onlyNode ? ', the only schedulable node' : ''}, so a node failure takes down ${lossText(p)}`,
      );
      return onlyNode
        ? { severity: 'note', says }
        : { severity: 'risk', says, ...advice('kubernetes.io/hostname', byNode.items.length, usable.length) };
    }
    const zones = new Set(usable.flatMap(({ metadata }) => metadata.labels?.[ZONE_LABEL] ?? []));
    const byZone = largestGroup(scheduled, ({ spec }) => world.node(spec.nodeName)?.metadata.labels?.[ZONE_LABEL]);
    if (zones.size < 2 || byZone === null || byZone.items.length < quorum) return null;
    return {
      severity: 'risk',
      says: reason(
        'MajorityInOneZone',
        { count: byZone.items.length, replicas, zone: byZone.key },
        (p) => `${shareText(p)} in zone ${p.zone}, so a zone outage takes down ${lossText(p)}`,
      ),
      ...advice(ZONE_LABEL, byZone.items.length, zones.size),
    };
  },
});

function spread(set: StatefulSet, topologyKey: string): Fix {
  const constraint = { maxSkew: 1, topologyKey, whenUnsatisfiable: 'DoNotSchedule', labelSelector: set.spec.selector };
  return fix(
    'add a topology spread constraint (triggers a rollout)',
    patchTemplate(set.metadata.namespace ?? '', set.metadata.name ?? '', { topologySpreadConstraints: [constraint] }),
    risk('a member whose volume is tied to its node or zone cannot move, and may stay Pending'),
  );
}
