import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isCordoned, nodesOfVolume, topologyOf, topologyText, unusable } from '../../base/facts/node-facts.ts';
import { setOf } from '../../base/facts/owner.ts';
import { claimsOf, isDone } from '../../base/facts/pod-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, plural } from '../../base/text.ts';
import { moveFix } from '../day-two.ts';
import { VOLUME_TOPOLOGY_RULE } from '../messages.ts';

/**
 * Finds pods whose volumes can be used only on this node. After a drain, these pods stay Pending until the node is
 * back.
 */
export const drainStrands = cause({
  id: 'drain-strands',
  kind: 'Node',
  applies(node, world) {
    const { name = '' } = node.metadata;
    const stranded = world.observed.pods
      .filter((pod) => pod.spec.nodeName === name && !isDone(pod))
      .flatMap((pod) => {
        const claims = claimsOf(pod, world).flatMap((claim) => {
          const volume = world.volume(claim.spec.volumeName);
          const topology = topologyOf(volume);
          if (volume === undefined || topology === null) return [];
          const canMove = nodesOfVolume(volume, world).some((other) => other !== node && unusable(other) === null);
          return canMove ? [] : [{ claim: claim.metadata.name, topology }];
        });
        return claims.length === 0 ? [] : [{ pod, claims }];
      });
    const pods = stranded.map(({ pod, claims }) => ({ pod: pod.metadata.name, claims }));
    if (pods.length === 0) return null;
    const hasDestination = world.observed.nodes.some((other) => other !== node && unusable(other) === null);
    const moves = stranded.flatMap(({ pod }) => {
      const set = setOf(pod, world);
      return set && hasDestination ? moveFix(set, pod, world) : [];
    });
    return {
      severity: 'risk',
      says: reason('DrainStrandsPods', { pods }, (p) => {
        const texts = p.pods.map(
          ({ pod, claims }) =>
            `${pod} (${listed(claims.map(({ claim, topology }) => `${claim} ${topologyText(topology)}`))})`,
        );
        return `after a drain, ${listed(texts)} would stay Pending: no other node can use ${plural(texts, 'its', 'their')} volumes`;
      }),
      rule: VOLUME_TOPOLOGY_RULE,
      ways: isCordoned(node)
        ? [fix('uncordon the node after the maintenance', kubectl(undefined, 'uncordon', name)), ...moves]
        : moves,
    };
  },
});
