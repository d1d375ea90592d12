import { controllerOf } from '../../../client/meta.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { evictionRefusal } from '../../base/facts/budget-facts.ts';
import { isCordoned } from '../../base/facts/node-facts.ts';
import { isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { fix, keepsData, losesData } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf, plural } from '../../base/text.ts';

const MIRROR = 'kubernetes.io/config.mirror';

const hasEmptyDir = (pod: Pod): boolean => (pod.spec.volumes ?? []).some(({ emptyDir }) => emptyDir !== undefined);

/** The node is cordoned. Reports the pods that can still be evicted, and the `kubectl drain` flags that they need. */
export const drainLeftovers = cause({
  id: 'drain-leftovers',
  kind: 'Node',
  applies(node, world) {
    if (!isCordoned(node)) return null;
    const { name = '' } = node.metadata;
    const remaining = world.observed.pods.filter(
      (pod) =>
        pod.spec.nodeName === name &&
        !isDone(pod) &&
        !isTerminating(pod) &&
        controllerOf(pod)?.kind !== 'DaemonSet' &&
        pod.metadata.annotations?.[MIRROR] === undefined,
    );
    const rule = {
      text: 'A cordoned node keeps its pods and accepts no new ones. A drain evicts them, but needs extra flags for bare pods and emptyDir volumes.',
      source: 'Node spec.unschedulable',
    };
    const uncordon = fix('uncordon the node', kubectl(undefined, 'uncordon', name));
    if (remaining.length === 0) {
      const says = reason('NodeDrained', {}, () => 'the node is cordoned and has no pods left to evict');
      return { severity: 'note', says, rule, ways: [uncordon] };
    }
    const evictable = remaining.filter((pod) => evictionRefusal(pod, world) === null);
    // If PodDisruptionBudgets protect all remaining pods, leave the report to the `drain-blocked` cause.
    if (evictable.length === 0) return null;
    const bare = namesOf(evictable.filter((pod) => controllerOf(pod) === undefined));
    const withEmptyDir = namesOf(evictable.filter(hasEmptyDir));
    const flags = [
      ...(bare.length === 0 ? [] : ['--force']),
      ...(withEmptyDir.length === 0 ? [] : ['--delete-emptydir-data']),
    ];
    return {
      severity: 'note',
      says: reason('NodeNotDrained', { pods: namesOf(evictable), bare, withEmptyDir }, (p) =>
        [
          `the node is cordoned and still runs ${listed(p.pods)}`,
          ...(p.bare.length === 0
            ? []
            : [
                `${listed(p.bare)} ${plural(p.bare, 'has', 'have')} no controller and would not be recreated (--force)`,
              ]),
          ...(p.withEmptyDir.length === 0
            ? []
            : [`${listed(p.withEmptyDir)} would lose emptyDir data (--delete-emptydir-data)`]),
        ].join('; '),
      ),
      rule,
      ways: [
        fix(
          'drain the node',
          kubectl(undefined, 'drain', name, '--ignore-daemonsets', ...flags),
          flags.length === 0 ? keepsData : losesData('emptyDir volumes and bare pods only'),
        ),
        uncordon,
      ],
    };
  },
});
