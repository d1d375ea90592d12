import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isPending } from '../../base/facts/claim-gates.ts';
import { claimNames, conditionOf, isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { fix } from '../../base/finding.ts';
import type { PersistentVolumeClaim, Pod } from '../../base/observed.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText, listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

/** A scheduler that runs has looked at a pod long before that. */
const PATIENCE_MS = 15_000;
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

/** Nobody has tried to find a node: gates, a scheduler that does not exist, or one that does not run. */
export const unscheduledSilent = cause({
  id: 'unscheduled-silent',
  kind: 'Pod',
  applies(pod, world) {
    if (pod.spec.nodeName !== undefined || isTerminating(pod) || isDone(pod)) return null;
    const condition = conditionOf(pod, 'PodScheduled');
    const { namespace = '', name = '' } = pod.metadata;
    const gates = (pod.spec.schedulingGates ?? []).map((gate) => gate.name);
    if (gates.length > 0) {
      return {
        severity: 'blocks',
        says: `it is held back by scheduling ${gates.length === 1 ? 'gate' : 'gates'} ${gates.join(', ')}`,
        rule: {
          text: 'A pod with scheduling gates is not scheduled until whoever set them takes them off.',
          source: 'spec.schedulingGates, KEP-3521',
        },
        ways: [
          fix(
            'take the gates off, if their owner has gone',
            kubectl(
              namespace,
              'patch',
              'pod',
              name,
              '--type=json',
              '-p',
              '[{"op":"remove","path":"/spec/schedulingGates"}]',
            ),
          ),
        ],
      };
    }
    if (condition !== undefined) return null;
    const bound = claimsBeingMade(pod, world);
    if (bound.length > 0)
      return {
        severity: 'follows',
        says: `a node is chosen for it, and it waits there for the volume of ${listed(bound.map(({ metadata }) => metadata.name ?? ''))}`,
        rule: {
          text: 'A pod gets its node when the volumes that are made for it there exist.',
          source: 'StorageClass volumeBindingMode: WaitForFirstConsumer',
        },
        next: bound.map((claim) => subjectOf('PersistentVolumeClaim', claim)),
      };
    const age = world.age(pod);
    if (age < PATIENCE_MS) return { severity: 'waits', says: 'it is about to be scheduled' };
    const scheduler = pod.spec.schedulerName ?? 'default-scheduler';
    return {
      severity: 'blocks',
      says: `scheduler ${scheduler} has not looked at it in ${ageText(age)}`,
      rule: { text: 'Only the scheduler a pod names gives it a node.', source: 'spec.schedulerName' },
      ways: [fix(`see whether ${scheduler} runs`, kubectl('kube-system', 'get', 'leases,pods'))],
    };
  },
});

/** Claims whose node the scheduler has chosen, and which have no volume yet. */
function claimsBeingMade(pod: Pod, world: World): readonly PersistentVolumeClaim[] {
  return claimNames(pod)
    .flatMap((name) => world.claim(pod.metadata.namespace ?? '', name) ?? [])
    .filter((claim) => isPending(claim) && claim.metadata.annotations?.[SELECTED_NODE] !== undefined);
}
