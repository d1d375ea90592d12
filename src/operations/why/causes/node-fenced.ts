import { SELF_FENCED, SELF_FENCING } from '../../../api/shared/self-fencing.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';

/**
 * The node could not renew its Lease and fenced itself: it stopped its StatefulSet pods so that they can be
 * rescheduled.
 */
export const nodeFenced = cause({
  id: 'node-fenced',
  kind: 'Node',
  applies(node) {
    if (!(node.spec.taints ?? []).some(({ key }) => key === SELF_FENCED)) return null;
    return {
      severity: 'note',
      says: reason(
        'NodeSelfFenced',
        {},
        () =>
          'the node could not renew its Lease and fenced itself; its members are rescheduled wherever their volumes allow',
      ),
      rule: {
        text: 'A self-fencing node stops StatefulSet members and pods with claims when its Lease expires, by default 40 s after the last renewal. They are replaced only after a safety margin (75 s). When the node returns, it does not restart them and its taint is removed.',
        source: SELF_FENCING,
      },
      ways: [fix('watch for the node to return', kubectl(undefined, 'get', 'node', node.metadata.name ?? '', '-w'))],
    };
  },
});
