import { stepsOf } from '../view.ts';
import type { Invariant } from './invariant.ts';

/**
 * S2: one reconcile creates each pod at most once, and only at a free ordinal in the set's range. A terminating pod
 * still occupies its ordinal.
 */
export const onePodPerName: Invariant = {
  id: 'S2',
  name: 'one-pod-per-name',
  check(view) {
    const creates = stepsOf(view, 'create');
    if (creates.length === 0) return null;
    const seen = new Set<number>();
    for (const { ordinal } of creates) {
      const member = view.members.find((candidate) => candidate.ordinal === ordinal);
      if (member === undefined) return `creates pod ${ordinal} out of range`;
      if (member.pod !== null) return `creates pod ${ordinal} while the old one exists`;
      if (seen.has(ordinal)) return `creates pod ${ordinal} twice`;
      seen.add(ordinal);
    }
    return true;
  },
};
