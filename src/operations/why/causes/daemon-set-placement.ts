import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { replicaCounts } from '../../base/facts/workloads.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { counted } from '../../base/text.ts';

/** A DaemonSet matches no node, or does not update its pods by itself. */
export const daemonSetPlacement = cause({
  id: 'daemon-set-placement',
  kind: 'DaemonSet',
  applies(daemonSet) {
    const subject = subjectOf('DaemonSet', daemonSet);
    const { desired, current, updated } = replicaCounts(subject, daemonSet);
    if (daemonSet.status.observedGeneration !== daemonSet.metadata.generation) return null;
    if (desired === 0)
      return {
        severity: 'warning',
        says: reason(
          'NoEligibleNodes',
          {},
          () => 'the DaemonSet has no pods: no node matches its node selector, affinity and tolerations',
        ),
        rule: {
          text: 'A DaemonSet runs one pod on each node that its template can be scheduled to.',
          source: 'status.desiredNumberScheduled',
        },
        ways: [fix('compare with the node labels', kubectl(undefined, 'get', 'nodes', '--show-labels'))],
      };
    if (daemonSet.spec.updateStrategy.type !== 'OnDelete' || updated >= current) return null;
    return {
      severity: 'note',
      says: reason(
        'DaemonSetOutdatedWithOnDelete',
        { outdated: current - updated },
        (p) => `${counted(p.outdated, 'outdated pod')} will not be updated automatically`,
      ),
      rule: {
        text: 'With OnDelete, a pod gets the new template only when you delete it.',
        source: 'spec.updateStrategy.type',
      },
    };
  },
});
