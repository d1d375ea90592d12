import { parseTime } from '../../../base/time.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isRemoval, onePerPod } from '../../base/facts/pod-history.ts';
import { revisionNamed } from '../../base/facts/rollout.ts';
import { type SetFacts, setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { TimedEvent, World } from '../../base/world.ts';
import { removalReason } from '../messages.ts';

/**
 * The minimum time without an eviction before an eviction loop counts as over. A kubelet can take this long to notice
 * that a new pod uses too much disk space.
 */
const MIN_QUIET_MS = 180_000;

/**
 * The kubelets' eviction and rejection events for a member, newest first, with one event per pod. Events from before
 * the current template was created are ignored.
 */
function removalsOf(member: string, facts: SetFacts, world: World): readonly TimedEvent[] {
  const since = parseTime((revisionNamed(facts, facts.updateRevision, world) ?? facts.set).metadata.creationTimestamp);
  return onePerPod(
    world.events('Pod', facts.namespace, member).filter((each) => isRemoval(each) && !(each.at < since)),
  );
}

/**
 * A kubelet keeps evicting or rejecting a member's pod, and the StatefulSet keeps recreating it. The current pod looks
 * healthy or just started, so the loop is detected from the events of earlier pods with the same name.
 */
export const evictedRepeatedly = cause({
  id: 'evicted-repeatedly',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const [worst] = facts.members
      .map((member) => ({ member, removals: removalsOf(member.name, facts, world) }))
      .sort((a, b) => b.removals.length - a.removals.length);
    const [last, previous] = worst?.removals ?? [];
    if (worst === undefined || last === undefined) return null;
    const { name, pod } = worst.member;
    const ageMs = world.now - last.at;
    // If earlier pods were rejected, a running pod shows that the loop is over, because the kubelet has admitted it. If
    // they were evicted, a running pod proves nothing, because it may still be evicted too.
    const isOver = last.reason !== 'Evicted' && pod?.status.phase === 'Running';
    const continues = previous !== undefined && !isOver && ageMs < Math.max(MIN_QUIET_MS, 2 * (last.at - previous.at));
    const node = last.event.source?.host;
    const selector = `involvedObject.name=${name},reason=${last.reason}`;
    return {
      severity: continues ? 'blocks' : previous === undefined ? 'note' : 'warning',
      says: removalReason(last, worst.removals.length, world),
      rule: {
        text: 'A StatefulSet recreates an evicted or rejected pod at once, with the same spec. It fails again until the limit, the usage or the node changes.',
        source: 'resources.limits, emptyDir.sizeLimit, node-pressure eviction',
      },
      ways: [
        fix('list these events', kubectl(facts.namespace, 'get', 'events', '--field-selector', selector)),
        ...(node === undefined ? [] : [fix('check the node', kubectl(undefined, 'describe', 'node', node))]),
      ],
    };
  },
});
