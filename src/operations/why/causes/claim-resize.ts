import { compareQuantity } from '../../../base/quantity.ts';
import { cause } from '../../base/cause.ts';
import { deletePod } from '../../base/commands.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { detail, namesOf } from '../../base/text.ts';
import { describeFix, expandClaim } from '../fixes.ts';

const RULE = {
  text: 'A claim is expanded in two steps: first the volume, then the file system, on the node where its pod runs. A claim cannot shrink below its current capacity.',
  source: 'spec.resources.requests.storage, KEP-1790',
};

/** A bound claim requests more than its capacity. */
export const claimResize = cause({
  id: 'claim-resize',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const { namespace = '', name = '', uid, deletionTimestamp } = claim.metadata;
    const { allocatedResourceStatuses, conditions = [], phase } = claim.status;
    if (phase !== 'Bound' || deletionTimestamp !== undefined) return null;
    const sizes = { capacity: claim.status.capacity?.storage, requested: claim.spec.resources.requests?.storage };
    const state = allocatedResourceStatuses?.storage;
    const condition = conditions.find(({ type, status }) => status === 'True' && type.includes('Resiz'));
    if (state?.endsWith('Infeasible') || condition?.type.endsWith('Error'))
      return {
        severity: 'blocks',
        says: reason(
          'ExpansionFailed',
          { ...sizes, state, message: world.quoteInline(condition?.message ?? '') },
          (p) =>
            `the claim cannot be expanded from ${p.capacity} to ${p.requested}${p.state === undefined ? '' : ` (${p.state})`}${detail(p.message)}`,
        ),
        rule: RULE,
        ways: [fix('request a smaller size that is still above the current capacity', expandClaim(claim, 'SIZE'))],
      };
    if (condition?.type === 'FileSystemResizePending')
      return {
        severity: 'waits',
        says: reason(
          'FileSystemResizePending',
          sizes,
          (p) =>
            `the volume was expanded to ${p.requested}; its file system (${p.capacity}) is resized when a node mounts it`,
        ),
        rule: RULE,
        ways: namesOf(usersOf(claim, world).slice(0, 1)).map((pod) =>
          fix(
            'restart the pod if the resize has not finished within a minute',
            deletePod(namespace, pod),
            risk('the member restarts; its volumes are kept'),
          ),
        ),
      };
    if (state !== undefined || condition !== undefined)
      return {
        severity: 'waits',
        says: reason('Expanding', sizes, (p) => `the claim is being expanded from ${p.capacity} to ${p.requested}`),
        rule: RULE,
      };
    const { capacity, requested } = sizes;
    if (capacity === undefined || requested === undefined || compareQuantity(requested, capacity) <= 0) return null;
    const event = world
      .events('PersistentVolumeClaim', namespace, name, uid)
      .find((each) => /Expand|Resize/.test(each.reason));
    return {
      severity: 'waits',
      says: reason(
        'ExpansionNotStarted',
        { ...sizes, message: world.quoteInline(event?.message ?? '') },
        (p) =>
          `the claim requests ${p.requested} and has ${p.capacity}, but no resizer has started to expand it${detail(p.message)}`,
      ),
      rule: RULE,
      ways: [describeFix(claimSubject(claim), 'describe the claim')],
    };
  },
});
