import { cause } from '../../base/cause.ts';
import { classOf, isPending, usersOf } from '../../base/facts/claim-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { reason } from '../../base/reason.ts';
import { ageText, detail } from '../../base/text.ts';
import { describeFix } from '../fixes.ts';

/** The claim is Pending, and no other cause explains it. */
export const claimPending = cause({
  id: 'claim-pending',
  kind: 'PersistentVolumeClaim',
  fallback: true,
  applies(claim, world) {
    // A WaitForFirstConsumer claim that no pod uses is not stuck.
    const isIdle =
      classOf(claim, world)?.volumeBindingMode === 'WaitForFirstConsumer' && usersOf(claim, world).length === 0;
    if (!isPending(claim) || isIdle) return null;
    const { namespace = '', name = '', uid } = claim.metadata;
    const [event] = world.events('PersistentVolumeClaim', namespace, name, uid);
    return {
      severity: 'blocks',
      says: reason(
        'ClaimPending',
        { ageMs: world.age(claim), message: world.quoteInline(event?.message ?? '') },
        (p) => `the claim has been Pending for ${ageText(p.ageMs)}${detail(p.message)}`,
      ),
      rule: {
        text: 'A claim is Pending until a matching volume is bound to it.',
        source: 'PersistentVolumeClaim status.phase',
      },
      ways: [describeFix(claimSubject(claim), 'describe the claim')],
    };
  },
});
