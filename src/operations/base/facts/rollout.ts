import { kubectl } from '../commands.ts';
import type { ControllerRevision } from '../observed.ts';
import { namesOf } from '../text.ts';
import type { World } from '../world.ts';
import { isAvailable, revisionLabel } from './pod-facts.ts';
import type { Member, SetFacts } from './set-facts.ts';

export function revisionNamed(facts: SetFacts, name: string, world: World): ControllerRevision | undefined {
  return world.observed.revisions.find(
    ({ metadata }) => metadata.namespace === facts.namespace && metadata.name === name,
  );
}

/** A revision's name, which pods carry as a label, and the number that `kubectl rollout history` shows. */
type RevisionRef = { readonly name: string; readonly number: number | undefined };

export const revisionRef = (facts: SetFacts, name: string, world: World): RevisionRef => ({
  name,
  number: revisionNamed(facts, name, world)?.revision,
});

/** Formats a revision, as in `revision 3 (web-6d5f)`. */
export const revisionText = ({ name, number }: RevisionRef): string =>
  number === undefined ? `revision ${name}` : `revision ${number} (${name})`;

/** A rollout is in progress: the current and update revisions differ, or some pods are outdated. */
export const isRolling = (facts: SetFacts): boolean =>
  facts.currentRevision !== facts.updateRevision || facts.outdated.length > 0;

/**
 * Returns the member that a rollout waits for under `podManagementPolicy: Parallel`. That member has been updated but
 * is not available yet.
 */
export function rolloutWaitsAt(facts: SetFacts, world: World): Member | null {
  if (facts.ordered || facts.onDelete || facts.outdated.length === 0) return null;
  const at = [...facts.members]
    .reverse()
    .find(({ pod }) => pod !== null && !isAvailable(pod, facts.minReadySeconds, world.now));
  return at?.pod != null && revisionLabel(at.pod) === facts.updateRevision ? at : null;
}

/**
 * The names of the pods that the partition excludes from the rollout, grouped by whether they are at the update
 * revision.
 */
export function belowPartition({ members, boundary, updateRevision }: SetFacts) {
  const pods = members.flatMap(({ ordinal, pod }) => (ordinal < boundary && pod !== null ? [pod] : []));
  return {
    updated: namesOf(pods.filter((pod) => revisionLabel(pod) === updateRevision)),
    outdated: namesOf(pods.filter((pod) => revisionLabel(pod) !== updateRevision)),
  };
}

/** Rolls back to the revision that the members had. Without its number, `undo` takes the one before the newest. */
export function undoCommand(facts: SetFacts, world: World): string {
  const { number } = revisionRef(facts, facts.currentRevision, world);
  const target = number === undefined ? [] : [`--to-revision=${number}`];
  return kubectl(facts.namespace, 'rollout', 'undo', `sts/${facts.name}`, ...target);
}
