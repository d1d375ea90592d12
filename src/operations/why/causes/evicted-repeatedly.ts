import { parseTime } from '../../../base/time.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { type SetFacts, setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { ageText, shortened } from '../../base/text.ts';
import type { TimedEvent, World } from '../../base/world.ts';

/** Reasons with which a kubelet's admission rejects a pod that was scheduled to its node. */
const REJECTED =
  /^(OutOf.+|SysctlForbidden|AppArmor|NodeAffinity|NodePorts|NodeShutdown|TopologyAffinityError|SMTAlignmentError|UnexpectedAdmissionError|PodOSNotSupported)$/;
/** A kubelet can take this long to measure the disk usage of a new pod. */
const SHORTEST_CALM_MS = 180_000;

/** One event for each pod of this name that a kubelet evicted or rejected under the current template, newest first. */
function removalsOf(member: string, facts: SetFacts, world: World): readonly TimedEvent[] {
  const revision = world.observed.revisions.find(
    ({ metadata }) => metadata.name === facts.updateRevision && metadata.namespace === facts.namespace,
  );
  const since = parseTime((revision ?? facts.set).metadata.creationTimestamp);
  const byPod = new Map<string | undefined, TimedEvent>();
  for (const seen of world.events('Pod', facts.namespace, member)) {
    const { uid } = seen.event.involvedObject;
    if ((seen.reason === 'Evicted' || REJECTED.test(seen.reason)) && !(seen.at < since) && !byPod.has(uid))
      byPod.set(uid, seen);
  }
  return [...byPod.values()];
}

/**
 * A kubelet evicts or rejects a member, and the set recreates it. Each new pod looks healthy or new, so only the events of its
 * predecessors show the loop.
 */
export const evictedRepeatedly = cause({
  id: 'evicted-repeatedly',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const [worst] = facts.members
      .map(({ name }) => ({ name, removals: removalsOf(name, facts, world) }))
      .sort((a, b) => b.removals.length - a.removals.length);
    const [last, previous] = worst?.removals ?? [];
    if (worst === undefined || last === undefined) return null;
    const age = world.now - last.at;
    const continues = previous !== undefined && age < Math.max(SHORTEST_CALM_MS, 2 * (last.at - previous.at));
    const what = last.reason === 'Evicted' ? 'evicted by its kubelet' : `rejected by its kubelet (${last.reason})`;
    const when = previous === undefined ? '' : `${worst.removals.length} times, most recently `;
    const node = last.event.source?.host;
    const selector = `involvedObject.name=${worst.name},reason=${last.reason}`;
    return {
      severity: continues ? 'blocks' : previous === undefined ? 'note' : 'warning',
      says: `${worst.name} was ${what} ${when}${ageText(age)} ago: ${shortened(last.message, 400).replace(/\.$/, '')}`,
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
