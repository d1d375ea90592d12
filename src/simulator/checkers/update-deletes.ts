import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { CallEntry, Decision, Decisions } from './decisions.ts';
import { indexOf, isFinished, ordinalOf } from './facts.ts';

/** A delete by the StatefulSet controller that can only be part of a rolling update. */
export interface UpdateDelete {
  readonly decision: Decision;
  readonly entry: CallEntry;
  readonly name: string;
  /** The index of the deleted pod among the set's ordinals. */
  readonly index: number;
}

/**
 * Recognizes a pod deletion that is part of a rolling update. Returns null for any other journal entry. In particular,
 * these deletions are not part of an update:
 * - The pod is outside the set's ordinal range, so this is a scale-down.
 * - The controller may have seen the pod as Failed or Succeeded. Such a pod is replaced regardless of its revision.
 */
export function updateDelete(decisions: Decisions, entry: JournalEntry): UpdateDelete | null {
  if (entry.kind !== 'call' || entry.call.verb !== 'delete' || entry.call.target.resource !== 'pods') return null;
  const decision = decisions.ofPod(entry);
  if (decision === null) return null;
  const { name } = entry.call;
  const index = indexOf(decision.set, ordinalOf({ metadata: { name } } as KubeObject));
  if (index < 0) return null;
  const finished = decision.sometime((pods) => {
    const pod = pods.get(name);
    return pod !== undefined && isFinished(pod);
  });
  return finished ? null : { decision, entry, name, index };
}
