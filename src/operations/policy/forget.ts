import { ALL_THE_SAME, type Permit } from '../base/data-policy.ts';
import { type Decision, letGoCommand, type Under } from './decision.ts';
import { type Seen, saidBy } from './snapshot.ts';

/** Who stays, and how many voters it counts. Members without any (Redis without Sentinel) have nobody to forget. */
const countsOf = (seen: Seen) =>
  seen.facts.members.flatMap(({ name }) => {
    const said = saidBy(name, seen);
    return said?.role != null && said.voters === null ? [] : [{ name, voters: said?.voters ?? null }];
  });

/** Voters outside of the set count too, so fewer than before is enough. */
function remembering(before: number, seen: Seen) {
  const pods = seen.facts.members.length + seen.facts.condemned.length;
  return countsOf(seen).filter(({ voters }) => voters !== null && voters >= before && voters > pods);
}

/** Who was told to forget begins anew, and has to find the others first. */
const searching = (seen: Seen) => countsOf(seen).find(({ voters }) => (voters ?? 0) < seen.facts.members.length);

/** The permit of a member that is gone, for as long as those that stay would count it for a majority; else undefined. */
export function untilForgotten(permit: Permit, seen: Seen): Permit | undefined {
  const { profile, spec, facts } = seen;
  if (profile?.forget === undefined || spec.paused || facts.onDelete) return undefined;
  const voters = Math.max(permit.voters ?? 0, ...countsOf(seen).map((each) => each.voters ?? 0));
  const isDone = voters === 0 || (remembering(voters, seen).length === 0 && searching(seen) === undefined);
  return isDone ? undefined : { ...permit, voters };
}

/** Has those that stay forget the member that left, one after the other; null where the permit is not for such a one. */
export function forget(seen: Seen, under: Under): Decision | null {
  const { facts, letGo } = seen;
  const { permit, tells } = under;
  const names = [...facts.members.map(({ name }) => name), ...facts.condemned.map(({ metadata }) => metadata.name)];
  if (permit === undefined || names.includes(permit.member)) return null;
  const { member, voters = 0 } = permit;
  if (letGo === member) {
    const message = `${member} left and may still be counted, as its user insists`;
    return { ...under, phase: 'Updating', message, permit: undefined, letGone: true, tells: [...tells, message] };
  }
  const waitsFor = searching(seen)?.name;
  const by = waitsFor ?? remembering(voters, seen)[0]?.name ?? '';
  const what = waitsFor === undefined ? 'is asked to forget it' : 'does not know all that stay yet';
  const message = `${member} is gone, and ${by} ${what}.${ALL_THE_SAME}${letGoCommand(facts, member)}`;
  return { ...under, phase: 'Updating', message, ...(waitsFor === undefined ? { forget: { member, by } } : {}) };
}
