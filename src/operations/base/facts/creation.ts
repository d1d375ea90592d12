import type { World } from '../world.ts';
import type { Member, SetFacts } from './set-facts.ts';

/** The pod that the controller must create next; null if there is none, or if pods could not be listed. */
export function missingMember(facts: SetFacts, world: World): Member | null {
  if (facts.set.metadata.deletionTimestamp !== undefined || !world.sees('pods')) return null;
  const missing = facts.ordered ? facts.blocker : facts.members.find(({ pod }) => pod === null);
  return missing?.pod === null ? missing : null;
}

const FAILED = /failed error: (.*)$/s;

interface CreateFailure {
  readonly member: Member;
  /** The API server's response. */
  readonly error: string;
  readonly at: number;
  readonly count: number;
}

/** Why the API server last rejected the missing pod, according to the StatefulSet's events (stateful_pod_control.go). */
export function createFailure(facts: SetFacts, world: World): CreateFailure | null {
  const member = missingMember(facts, world);
  if (member === null) return null;
  const about = new RegExp(`\\bPod ${member.name}\\b(?!-)`);
  for (const { reason, message, at, count } of world.events(
    'StatefulSet',
    facts.namespace,
    facts.name,
    facts.set.metadata.uid,
  )) {
    if (!about.test(message)) continue;
    // If a pod was created successfully after the failures, those failures no longer matter.
    if (reason === 'SuccessfulCreate') return null;
    const error = FAILED.exec(message)?.[1];
    if (reason === 'FailedCreate' && error !== undefined) return { member, error, at, count };
  }
  return null;
}
