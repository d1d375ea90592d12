import type { claimSummary } from '../base/facts/claim-facts.ts';
import { nodesText } from '../base/facts/pod-gates.ts';
import type { Rule } from '../base/finding.ts';
import { type Reason, reason } from '../base/reason.ts';
import type { Subject } from '../base/subject.ts';
import { shortName } from '../base/subject.ts';
import { ageText, listed, plural } from '../base/text.ts';
import type { TimedEvent, World } from '../base/world.ts';

/** Reasons, rules and phrases that several causes share. */

export const FINALIZER_RULE: Rule = {
  text: 'A deleted object remains until every finalizer has been removed by the controller that added it. A forced delete does not skip finalizers.',
  source: 'metadata.finalizers',
};

export const heldByFinalizers = (subject: Subject, finalizers: readonly string[], ageMs: number) =>
  reason(
    'HeldByFinalizers',
    { kind: subject.kind, name: subject.name, finalizers, ageMs },
    (p) =>
      `${p.kind} ${p.name} was deleted ${ageText(p.ageMs)} ago and is held by ${plural(p.finalizers, 'finalizer')} ${listed(p.finalizers)}`,
  );

export const RETENTION_RULE: Rule = {
  text: 'Claims outlive their pods and their StatefulSet unless the retention policy is Delete. A member that comes back reuses its old claim, with the data that is on it.',
  source: 'spec.persistentVolumeClaimRetentionPolicy, KEP-1847',
};

export const VOLUME_TOPOLOGY_RULE: Rule = {
  text: 'A bound volume cannot move. Its pod can run only on nodes that match the node affinity of the volume.',
  source: 'PersistentVolume spec.nodeAffinity',
};

/** Formats a claim's size and age, for example `10Gi, 3d old`. */
export const sizeAndAge = ({ size, ageMs }: ReturnType<typeof claimSummary>): string =>
  `${size ?? 'unknown size'}, ${ageText(ageMs)} old`;

/**
 * Builds a phrase such as `cannot be scheduled: 2 of 3 nodes have`. The verb is singular or plural to match the number
 * of nodes.
 */
export const unschedulableText = (p: { readonly count: number; readonly nodes: number }, one: string, many: string) =>
  `cannot be scheduled: ${nodesText(p)} ${plural(p.count, one, many)}`;

/** Builds the reason for pods that a kubelet evicted or rejected. `last` is the newest of `count` such events. */
export function removalReason(last: TimedEvent, count: number, world: World, workload?: Subject): Reason {
  const params = {
    pod: last.event.involvedObject.name,
    workload: workload && shortName(workload),
    node: last.event.source?.host,
    count,
    ageMs: world.now - last.at,
    reason: last.reason,
    message: world.quoteInline(last.message),
  };
  const when = (p: typeof params): string =>
    `${p.count === 1 ? '' : `${p.count} times, most recently `}${ageText(p.ageMs)} ago: ${p.message}`;
  const who = (p: typeof params): string =>
    p.workload === undefined || p.count === 1 ? `${p.pod}` : `a pod of ${p.workload}`;
  return last.reason === 'Evicted'
    ? reason('PodEvicted', params, (p) => `${who(p)} was evicted by its kubelet ${when(p)}`)
    : reason('PodRejectedByNode', params, (p) => `${who(p)} was rejected by its kubelet (${p.reason}) ${when(p)}`);
}
