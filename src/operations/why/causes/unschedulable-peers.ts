import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { setOf } from '../../base/facts/owner.ts';
import { nodesText, refusedBy } from '../../base/facts/pod-gates.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, keepsData, losesData, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { changedTemplate } from '../changed-template.ts';

/** Affinity or anti-affinity towards other pods. */
export const unschedulablePeers = cause({
  id: 'unschedulable-peers',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /pod (anti-)?affinity rules|existing pods anti-affinity/);
    if (refused === null) return null;
    const { podAntiAffinity, podAffinity } = pod.spec.affinity ?? {};
    const apart = refused.reasons.some((reason) => reason.includes('anti-affinity'));
    const terms = (apart ? podAntiAffinity : podAffinity)?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const keys = [...new Set(terms.map(({ topologyKey }) => topologyKey))];
    const per = keys.length === 0 ? '' : ` (one per ${listed(keys)})`;
    const set = setOf(pod, world);
    return {
      severity: 'blocks',
      says: apart
        ? `no node takes it: ${nodesText(refused)} ${refused.count === 1 ? 'holds' : 'hold'} a pod it must not be with${per}`
        : `no node takes it: ${nodesText(refused)} ${refused.count === 1 ? 'lacks' : 'lack'} the pods it must be near${keys.length === 0 ? '' : ` (same ${listed(keys)})`}`,
      rule: {
        text: apart
          ? 'Required anti-affinity keeps pods apart, even when there is nowhere else; it also counts terminating pods.'
          : 'Required affinity needs a matching pod in the same place.',
        source: apart ? 'spec.affinity.podAntiAffinity' : 'spec.affinity.podAffinity',
      },
      ways: [
        ...(apart
          ? [
              fix(
                `add a node${keys.includes('topology.kubernetes.io/zone') ? ' in another zone' : ''}, or uncordon one`,
                kubectl(undefined, 'get', 'nodes', '-L', 'topology.kubernetes.io/zone'),
              ),
            ]
          : []),
        ...(set === undefined
          ? []
          : apart
            ? fewerThenAll(set, world)
            : [
                changedTemplate(
                  pod,
                  set,
                  'or make it a preference (required… → preferred…)',
                  kubectl(pod.metadata.namespace, 'edit', 'sts', set.metadata.name ?? ''),
                ),
              ]),
      ],
    };
  },
});

/**
 * Members that run keep others out by the rule they were made with, whatever the template says since
 * (kubernetes#110718): they have to be replaced before there is room for more.
 */
function fewerThenAll(set: StatefulSet, world: World): Fix[] {
  const { namespace, name, members, replicas } = setFacts(set, world);
  const placed = members.findIndex(({ pod }) => pod?.spec.nodeName === undefined);
  if (placed <= 0) return [];
  const scale = (count: number): string => kubectl(namespace, 'scale', 'sts', name, `--replicas=${count}`);
  const deletes = set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
  const removed = members.slice(placed).map((member) => member.name);
  return [
    fix(
      `or do with ${placed}, as many as there are places`,
      scale(placed),
      deletes ? losesData(`the claims of ${listed(removed)}`) : keepsData,
    ),
    fix(
      'or make it a preference (required… → preferred…): scale down to those that run, let all of them be replaced, then scale up again',
      [
        scale(placed),
        kubectl(namespace, 'edit', 'sts', name),
        kubectl(namespace, 'rollout', 'status', `sts/${name}`),
        scale(replicas),
      ],
      deletes
        ? losesData(`the claims of ${listed(removed)}`)
        : risk('members may then share a node and be lost together'),
    ),
  ];
}
