import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { unscheduled } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { detail } from '../../base/text.ts';
import { describePod } from '../fixes.ts';

/** The scheduler found no node, for a reason that no other cause covers. */
export const unschedulable = cause({
  id: 'unschedulable',
  kind: 'Pod',
  fallback: true,
  applies(pod, world) {
    const refused = unscheduled(pod);
    if (refused === null) return null;
    const noNodes = refused.parsed?.nodes === 0 && refused.parsed.refusal === null;
    return {
      severity: 'blocks',
      says: noNodes
        ? reason('NoNodes', {}, () => 'cannot be scheduled: the cluster has no nodes')
        : reason(
            'Unschedulable',
            { message: world.quoteInline(reasonsOf(refused)) },
            (p) => `cannot be scheduled${detail(p.message)}`,
          ),
      rule: {
        text: 'The scheduler retries whenever the cluster changes in a way that could help.',
        source: 'status.conditions (PodScheduled)',
      },
      ways: [noNodes ? fix('list the nodes', kubectl(undefined, 'get', 'nodes')) : describePod(pod)],
    };
  },
});

/** The scheduler's message without its report on preemption. */
function reasonsOf({ message, parsed }: NonNullable<ReturnType<typeof unscheduled>>): string {
  if (parsed === null) return message;
  return parsed.refusal ?? parsed.reasons.map((each) => `${each.count} ${each.reason}`).join(', ');
}
