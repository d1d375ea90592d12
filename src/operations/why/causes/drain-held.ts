import { cause, type Found } from '../../base/cause.ts';
import { stoppedOperator } from '../../base/facts/operator.ts';
import { isOwnedBy } from '../../base/facts/owner.ts';
import { policyOf } from '../../base/facts/policy.ts';
import type { Node } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText, listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { currentHolds, HOLD_RENEWAL_MS } from '../../policy/held-evictions.ts';

/** A client that is still trying has renewed its hold by then. */
const ABANDONED_AFTER_MS = HOLD_RENEWAL_MS + 30_000;

function withoutOperator({ metadata }: Node, world: World): Found | null {
  if (stoppedOperator(world) === undefined) return null;
  const { pods, statefulSets } = world.observed;
  const gated = statefulSets.filter((set) => policyOf(set, world) !== undefined);
  const members = pods
    .filter((pod) => pod.spec.nodeName === metadata.name && gated.some((set) => isOwnedBy(pod, set)))
    .map((pod) => pod.metadata.name ?? '');
  if (members.length === 0) return null;
  return {
    severity: 'warning',
    says: reason(
      'DrainNeedsOperator',
      { members },
      (p) =>
        `the operator is down, so it cannot approve the eviction of ${listed(p.members)}. Run perdure operator status`,
    ),
    rule: {
      text: 'By default, the members of a DataPolicy cannot be evicted while no operator answers.',
      source: 'docs/operator.md',
    },
  };
}

/** A DataPolicy has been refusing to let a pod on this node be evicted. */
export const drainHeld = cause({
  id: 'drain-held',
  kind: 'Node',
  applies(node, world) {
    const { pods, policies = [] } = world.observed;
    const holds = policies.flatMap(({ metadata: { namespace, name }, status = {} }) =>
      currentHolds(status, pods, world.now)
        .filter((hold) => hold.node === node.metadata.name)
        .map(({ member, user, reason: code, message, since, lastRefusedAt }) => ({
          policy: `${namespace}/${name}`,
          member,
          user,
          code,
          text: world.quoteInline(message),
          ageMs: world.since(since),
          quietMs: world.since(lastRefusedAt),
        })),
    );
    const unanswered = withoutOperator(node, world);
    if (unanswered !== null || holds.length === 0) return unanswered;
    const active = holds.filter(({ quietMs }) => quietMs < ABANDONED_AFTER_MS);
    if (active.length === 0)
      return {
        severity: 'note',
        says: reason('DrainAbandoned', { holds }, (p) =>
          listed(
            p.holds.map(
              ({ policy, member, user, quietMs }) =>
                `DataPolicy ${policy} kept ${user} from evicting ${member} ${ageText(quietMs)} ago, and has recorded no attempt since`,
            ),
          ),
        ),
      };
    return {
      severity: 'blocks',
      says: reason('DrainHeldByPolicy', { holds: active }, (p) =>
        listed(
          p.holds.map(
            ({ policy, member, user, text, ageMs }) =>
              `DataPolicy ${policy} has kept ${user} from evicting ${member} for ${ageText(ageMs)} (when last refused: ${text})`,
          ),
        ),
      ),
      rule: {
        text: 'A DataPolicy refuses an eviction until the member can stop safely.',
        source: 'docs/data-policies.md',
      },
    };
  },
});
