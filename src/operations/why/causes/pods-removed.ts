import type { KubeObject } from '../../../schema/object.ts';
import { cause, causeForKinds } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import {
  isAboutEarlierPod,
  isRecentWarning,
  isRemoval,
  onePerPod,
  recentRemovals,
} from '../../base/facts/pod-history.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { lacksPods, OTHER_WORKLOAD_KINDS } from '../../base/facts/workloads.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { removalReason } from '../messages.ts';

const WINDOW_MS = 180_000;
/** A member counts as being recreated in a loop once it has had this many pods within the time window. */
const LOOP_PODS = 3;

/**
 * Kubelets have recently evicted or rejected a workload's pods. If the subject is a single pod, earlier pods with the
 * same name count too. StatefulSets have their own cause, `evicted-repeatedly`.
 */
export const podsRemoved = causeForKinds([...OTHER_WORKLOAD_KINDS, 'Pod'], {
  id: 'pods-removed',
  applies(object: KubeObject, world, subject) {
    const removals = recentRemovals(subject, world);
    const [last] = removals;
    const isPod = subject.kind === 'Pod';
    // If the only eviction or rejection is the one that made this pod fail, leave it to the `pod-failed` cause.
    if (last === undefined || (isPod && removals.length === 1 && object.status.phase === 'Failed')) return null;
    const isDown = isPod ? object.status.phase !== 'Running' : lacksPods(subject, world);
    const recent = removals.filter(({ at }) => world.now - at < WINDOW_MS).length;
    return {
      severity: recent >= LOOP_PODS && isDown ? 'blocks' : recent > 0 ? 'warning' : 'note',
      says: removalReason(last, removals.length, world, isPod ? undefined : subject),
      rule: {
        text: 'A controller replaces an evicted or rejected pod with one that has the same spec. It fails again until the limit, the usage or the node changes.',
        source: 'resources.limits, emptyDir.sizeLimit, node-pressure eviction',
      },
      ways: [
        fix(
          'list these events',
          kubectl(subject.namespace, 'get', 'events', '--field-selector', `reason=${last.reason}`),
        ),
      ],
    };
  },
});

/**
 * A member's pod keeps being recreated. The current pod may be missing or too new to show the problem, so this cause
 * looks at the Warning events of the earlier pods. `evicted-repeatedly` handles evictions and rejections by a kubelet.
 */
export const recreatedRepeatedly = cause({
  id: 'recreated-repeatedly',
  kind: 'StatefulSet',
  applies(set, world) {
    const { members, namespace } = setFacts(set, world);
    for (const { name, pod } of members) {
      const events = world
        .events('Pod', namespace, name)
        .filter((event) => world.now - event.at < WINDOW_MS && isAboutEarlierPod(event, pod ?? undefined));
      const warnings = onePerPod(events.filter((event) => isRecentWarning(event, world)));
      const [last] = warnings;
      if (last === undefined || warnings.length < LOOP_PODS || events.some(isRemoval)) continue;
      return {
        severity: pod?.status.phase === 'Running' ? 'warning' : 'blocks',
        says: reason(
          'PodRecreatedRepeatedly',
          {
            pod: name,
            count: warnings.length,
            windowMs: WINDOW_MS,
            reason: last.reason,
            message: world.quoteInline(last.message),
          },
          (p) =>
            `${p.pod} was deleted and recreated ${p.count} times within ${ageText(p.windowMs)}; its last warning was ${p.reason}: ${p.message}`,
        ),
        ways: [
          fix(
            'list its events',
            kubectl(namespace, 'get', 'events', '--field-selector', `involvedObject.name=${name}`),
          ),
        ],
      };
    }
    return null;
  },
});
