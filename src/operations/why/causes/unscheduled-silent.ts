import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isPending } from '../../base/facts/claim-gates.ts';
import { claimsOf, isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { unscheduled } from '../../base/facts/pod-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText, listed, namesOf, plural } from '../../base/text.ts';

/** A running scheduler handles a pod in much less than this time. */
const STUCK_AFTER_MS = 15_000;
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

/** No scheduler has reported on the pod: it has scheduling gates, waits for a volume, or its scheduler is not running. */
export const unscheduledSilent = cause({
  id: 'unscheduled-silent',
  kind: 'Pod',
  applies(pod, world) {
    if (pod.spec.nodeName !== undefined || isTerminating(pod) || isDone(pod)) return null;
    const { namespace = '', name = '' } = pod.metadata;
    const gates = (pod.spec.schedulingGates ?? []).map((gate) => gate.name);
    if (gates.length > 0) {
      const patch = '[{"op":"remove","path":"/spec/schedulingGates"}]';
      return {
        severity: 'blocks',
        says: reason(
          'SchedulingGated',
          { gates },
          (p) => `the pod is held by scheduling ${plural(p.gates, 'gate')} ${listed(p.gates)}`,
        ),
        rule: {
          text: 'A pod is not scheduled until the controllers that added its scheduling gates have removed them.',
          source: 'spec.schedulingGates, KEP-3521',
        },
        ways: [
          fix(
            'remove the gates, if their controller is gone',
            kubectl(namespace, 'patch', 'pod', name, '--type=json', '-p', patch),
          ),
        ],
      };
    }
    if (unscheduled(pod) !== null) return null;
    const claims = claimsOf(pod, world).filter(
      (claim) => isPending(claim) && claim.metadata.annotations?.[SELECTED_NODE] !== undefined,
    );
    if (claims.length > 0)
      return {
        severity: 'follows',
        says: reason(
          'WaitingForVolumeBinding',
          { claims: namesOf(claims) },
          (p) => `the scheduler has selected a node and is waiting for ${listed(p.claims)} to be provisioned there`,
        ),
        rule: {
          text: 'A pod is bound to its node once its volumes have been provisioned there.',
          source: 'StorageClass volumeBindingMode: WaitForFirstConsumer',
        },
        next: claims.map(claimSubject),
      };
    const ageMs = world.age(pod);
    if (ageMs < STUCK_AFTER_MS)
      return { severity: 'waits', says: reason('AwaitingScheduling', {}, () => 'the pod is waiting to be scheduled') };
    const scheduler = pod.spec.schedulerName ?? 'default-scheduler';
    return {
      severity: 'blocks',
      says: reason(
        'SchedulerSilent',
        { scheduler, ageMs },
        (p) => `scheduler ${p.scheduler} has not processed the pod in ${ageText(p.ageMs)}`,
      ),
      rule: { text: 'Only the scheduler that a pod names can schedule it.', source: 'spec.schedulerName' },
      ways: [fix(`check that ${scheduler} is running`, kubectl('kube-system', 'get', 'leases,pods'))],
    };
  },
});
