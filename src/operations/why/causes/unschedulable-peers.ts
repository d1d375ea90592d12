import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { setOf } from '../../base/facts/owner.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, losesData, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { counted, listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { addPerdureNode, editCommand, templateFix } from '../fixes.ts';
import { unschedulableText } from '../messages.ts';

const MAKE_PREFERRED = 'change the rule from required to preferred';

/** Pod affinity or anti-affinity rules out the nodes. */
export const unschedulablePeers = cause({
  id: 'unschedulable-peers',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /pod (anti-)?affinity rules|existing pods anti-affinity/);
    if (refused === null) return null;
    const { podAntiAffinity, podAffinity } = pod.spec.affinity ?? {};
    const isAnti = refused.reasons.some((each) => each.includes('anti-affinity'));
    const terms = (isAnti ? podAntiAffinity : podAffinity)?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const topologyKeys = [...new Set(terms.map(({ topologyKey }) => topologyKey))];
    const params = { ...refused, topologyKeys };
    const keysText = (p: typeof params): string =>
      p.topologyKeys.length === 0 ? '' : ` (topologyKey ${listed(p.topologyKeys)})`;
    if (!isAnti)
      return {
        severity: 'blocks',
        says: reason(
          'PodAffinityMismatch',
          params,
          (p) => `${unschedulableText(p, 'lacks', 'lack')} the pods that its affinity requires${keysText(p)}`,
        ),
        rule: {
          text: 'Required pod affinity needs a matching pod in the same topology domain.',
          source: 'spec.affinity.podAffinity',
        },
        ways: templateFix(pod, world, MAKE_PREFERRED, editCommand),
      };
    const set = setOf(pod, world);
    return {
      severity: 'blocks',
      says: reason(
        'PodAntiAffinityConflict',
        params,
        (p) => `${unschedulableText(p, 'is', 'are')} ruled out by pod anti-affinity${keysText(p)}`,
      ),
      rule: {
        text: 'Required anti-affinity keeps pods apart even if no other node is left. Terminating pods count too.',
        source: 'spec.affinity.podAntiAffinity',
      },
      ways: [
        fix(
          `add or uncordon a node${topologyKeys.includes(ZONE_LABEL) ? ' in another zone' : ''}`,
          kubectl(undefined, 'get', 'nodes', '-L', ZONE_LABEL),
        ),
        ...addPerdureNode(world, topologyKeys),
        ...(set === undefined ? [] : scaleDownFixes(set, world)),
      ],
    };
  },
});

/**
 * Suggests two fixes. Both scale down to the members that could be scheduled. The second then relaxes the anti-affinity
 * rule, rolls out the change, and scales up again. Editing the template alone is not enough: running pods keep the old
 * rule (kubernetes#110718), so they keep new pods away until they are replaced.
 */
function scaleDownFixes(set: StatefulSet, world: World): Fix[] {
  const { namespace, name, members, replicas } = setFacts(set, world);
  const scheduled = members.findIndex(({ pod }) => pod?.spec.nodeName === undefined);
  if (scheduled <= 0) return [];
  const scale = (count: number): string => kubectl(namespace, 'scale', 'sts', name, `--replicas=${count}`);
  const loss =
    set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete'
      ? losesData(`the claims of ${listed(members.slice(scheduled).map((member) => member.name))}`)
      : undefined;
  return [
    fix(`scale down to the ${counted(scheduled, 'member')} that can be scheduled`, scale(scheduled), loss),
    fix(
      `${MAKE_PREFERRED}: scale down to the running members, roll out the change, then scale up again`,
      [
        scale(scheduled),
        kubectl(namespace, 'edit', 'sts', name),
        kubectl(namespace, 'rollout', 'status', `sts/${name}`),
        scale(replicas),
      ],
      loss ?? risk('members may then share a node and fail together'),
    ),
  ];
}
