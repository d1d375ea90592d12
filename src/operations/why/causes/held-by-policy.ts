import { cause } from '../../base/cause.ts';
import { ALL_THE_SAME } from '../../base/data-policy.ts';
import { stoppedOperator } from '../../base/facts/operator.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { fix, risk } from '../../base/finding.ts';

const RULE = {
  text: 'A DataPolicy lets the next member be updated or removed when all others are well and have what their leader has, one member at a time.',
  source: 'docs/data-policies.md',
};

/** A rollout or scale-down whose next step a DataPolicy holds back, or has under way. */
export const heldByPolicy = cause({
  id: 'held-by-policy',
  kind: 'StatefulSet',
  applies(set, world) {
    const { phase, message = '' } = policyOf(set, world)?.status ?? {};
    if (phase === undefined || phase === 'Settled') return null;
    // The status of a stopped operator is stale: `no-operator` reports that instead.
    if (phase !== 'Paused' && stoppedOperator(world) !== undefined) return null;
    const [says = '', command] = message.split(ALL_THE_SAME);
    const text = says.replace(/\.$/, '');
    if (phase !== 'Held') return { severity: phase === 'Paused' ? 'note' : 'waits', says: text, rule: RULE };
    const ways =
      command === undefined
        ? []
        : [fix('let it go once all the same', command, risk('what the reason says may come true'))];
    return { severity: 'blocks', says: `its DataPolicy holds it: ${text}`, rule: RULE, ways };
  },
});
