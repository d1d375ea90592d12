import { cause } from '../../base/cause.ts';
import { classOf, isPending, usersOf } from '../../base/facts/claim-gates.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed, listedAre, namesOf } from '../../base/text.ts';
import { editCommand, templateFix } from '../fixes.ts';

/** With WaitForFirstConsumer, no volume is provisioned until a pod that uses the claim is scheduled. */
export const claimWaitsForConsumer = cause({
  id: 'claim-waits-for-consumer',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const storageClass = classOf(claim, world);
    if (!isPending(claim) || claim.spec.volumeName !== undefined) return null;
    if (storageClass?.volumeBindingMode !== 'WaitForFirstConsumer') return null;
    if (claim.metadata.annotations?.['volume.kubernetes.io/selected-node'] !== undefined) return null;
    const users = usersOf(claim, world);
    const waiting = users.filter(({ spec }) => spec.nodeName === undefined);
    const rule = {
      text: `StorageClass ${storageClass.metadata.name} provisions a volume only when the scheduler picks a node for a pod that uses the claim.`,
      source: 'StorageClass volumeBindingMode (WaitForFirstConsumer)',
    };
    if (users.length === 0) {
      const says = reason(
        'NoConsumer',
        {},
        () => 'no pod uses the claim yet; its volume is provisioned for the first one',
      );
      return { severity: 'note', says, rule };
    }
    if (waiting.length === 0)
      return {
        severity: 'blocks',
        says: reason(
          'ConsumerBypassedScheduler',
          { pods: namesOf(users) },
          (p) =>
            `no node was selected for the volume, because ${listed(p.pods)} bypassed the scheduler with spec.nodeName`,
        ),
        rule,
        ways: templateFix(users[0]!, world, 'replace nodeName with a nodeSelector', editCommand),
      };
    return {
      severity: 'follows',
      says: reason(
        'WaitingForConsumer',
        { pods: namesOf(waiting) },
        (p) => `the volume is provisioned once ${listedAre(p.pods)} scheduled`,
      ),
      rule,
      next: waiting.slice(0, 1).map((pod) => subjectOf('Pod', pod)),
    };
  },
});
