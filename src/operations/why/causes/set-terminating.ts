import { cause, causeForKinds, type Found } from '../../base/cause.ts';
import { isTerminating } from '../../base/facts/pod-facts.ts';
import { OTHER_WORKLOAD_KINDS, podsOfWorkload } from '../../base/facts/workloads.ts';
import { reason } from '../../base/reason.ts';
import { type Subject, subjectOf } from '../../base/subject.ts';
import { ageText, counted } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { findFinalizerOwner, removeFinalizers } from '../fixes.ts';
import { FINALIZER_RULE, heldByFinalizers } from '../messages.ts';

/** The StatefulSet was deleted and is held by finalizers. */
export const setTerminating = cause({
  id: 'set-terminating',
  kind: 'StatefulSet',
  applies: (set, world) => explainDeletion(subjectOf('StatefulSet', set), world),
});

export const workloadTerminating = causeForKinds(OTHER_WORKLOAD_KINDS, {
  id: 'workload-terminating',
  applies: (_, world, subject) => explainDeletion(subject, world),
});

function explainDeletion(subject: Subject, world: World): Found | null {
  const { deletionTimestamp, finalizers = [] } = world.find(subject)!.metadata;
  if (deletionTimestamp === undefined) return null;
  const pods = podsOfWorkload(subject, world);
  const ageMs = world.since(deletionTimestamp);
  if (pods.length === 0 || finalizers.some((name) => name !== 'foregroundDeletion' && name !== 'orphan'))
    return {
      severity: 'blocks',
      says: heldByFinalizers(subject, finalizers, ageMs),
      rule: FINALIZER_RULE,
      ways: [findFinalizerOwner(subject), removeFinalizers(subject)],
    };
  return {
    severity: 'follows',
    says: reason(
      'WaitingForDependents',
      { kind: subject.kind, ageMs, pods: pods.length },
      (p) =>
        `the ${p.kind} was deleted ${ageText(p.ageMs)} ago and is waiting for ${counted(p.pods, 'pod')} to terminate`,
    ),
    rule: {
      text: 'With foreground deletion, an object is removed after everything it owns. Until then its controller neither creates nor updates pods.',
      source: 'metadata.finalizers (foregroundDeletion)',
    },
    next: pods
      .filter(isTerminating)
      .slice(0, 2)
      .map((pod) => subjectOf('Pod', pod)),
  };
}
