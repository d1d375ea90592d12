import { cause } from '../../base/cause.ts';
import { isDone, isReady, isTerminating, unreadyFor } from '../../base/facts/pod-facts.ts';
import { heldBack, heldBackText, memberSubject, setFacts } from '../../base/facts/set-facts.ts';
import { isBrokenUpdate, isTrapped } from '../../base/facts/stuck.ts';
import type { Pod } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

/** With OrderedReady, one member is not available and everything after it waits. */
export const blockedAtOrdinal = cause({
  id: 'blocked-at-ordinal',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const { blocker } = facts;
    if (blocker?.pod == null || set.metadata.deletionTimestamp !== undefined) return null;
    if (isTrapped(facts) || isBrokenUpdate(facts, world)) return null;
    return {
      severity: 'follows',
      says: waitingReason(blocker.pod, { pod: blocker.name, ordinal: blocker.ordinal, held: heldBack(facts) }, world),
      rule: {
        text: 'With OrderedReady, a StatefulSet creates, deletes and updates one pod at a time, and only while every lower ordinal is Running, Ready and available.',
        source: 'spec.podManagementPolicy',
      },
      next: [memberSubject(facts, blocker.name)],
    };
  },
});

type Wait = { readonly pod: string; readonly ordinal: number; readonly held: ReturnType<typeof heldBack> };

function waitingReason(pod: Pod, wait: Wait, world: World): Reason {
  const text = (p: Wait, state: string): string => `${p.pod} ${state}${heldBackText(p.held)}`;
  if (isTerminating(pod)) return reason('MemberTerminating', wait, (p) => text(p, 'is still terminating'));
  if (isDone(pod))
    return reason('MemberFinished', { ...wait, phase: pod.status.phase }, (p) => text(p, `is in phase ${p.phase}`));
  if (isReady(pod)) return reason('MemberNotAvailable', wait, (p) => text(p, 'is Ready but not yet available'));
  return reason('MemberNotReady', { ...wait, unreadyMs: unreadyFor(pod, world) }, (p) =>
    text(p, `has not been Ready for ${ageText(p.unreadyMs)}`),
  );
}
