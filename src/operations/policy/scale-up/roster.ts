// Keeps `status.scaleUp.members`, which tells new members from established ones.
import { ordinalIn } from '../../base/facts/owner.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { ScaleUpStatus, Standing } from '../../base/scale-up.ts';
import type { ScaleUpDriver } from '../../databases/scale-up-driver.ts';
import { governedMembers, governedSets, isStopped } from '../sets.ts';
import { type ObjectSnapshot, type PolicySnapshot, whyUnhealthy } from '../snapshot.ts';

export type Roster = ReadonlyMap<string, Standing>;

/** What `withScaleUpFacts` has read. A member that is in neither record is unknown. */
export interface ScaleUpFacts {
  /**
   * By member:
   * - `new`: its claims were created for its present pod, or it has none.
   * - `used`: the StatefulSet created one of them earlier.
   * - `foreign`: something else created one of them earlier.
   */
  readonly claims: Readonly<Record<string, 'new' | 'used' | 'foreign'>>;
  /** By member: whether the database may rely on it, or why that is unknown. */
  readonly counted: Readonly<Record<string, boolean | { readonly error: string }>>;
}

export const rosterOf = (stored: ScaleUpStatus | undefined): Roster =>
  new Map(stored?.members.map(({ name, state }) => [name, state]));

export const namesWith = (roster: Roster, ...states: readonly Standing[]): readonly string[] =>
  [...roster].filter(([, state]) => states.includes(state)).map(([name]) => name);

/** A query may have found that another profile fits the database better than its image suggests. */
export function scaleUpDriverOf({ profile, profiles, status }: ObjectSnapshot): ScaleUpDriver | undefined {
  return profile && (profiles?.find(({ name }) => name === status.profile) ?? profile).scaleUp;
}

export const isCondemned = (member: string, snapshot: ObjectSnapshot): boolean =>
  governedSets(snapshot).some(({ condemned }) => condemned.some(({ metadata }) => metadata.name === member));

export const memberNamed = (member: string | undefined, snapshot: ObjectSnapshot): Member | undefined =>
  governedMembers(snapshot).find(({ name }) => name === member);

/** The members that have not joined yet, in the order of their turns. */
export function newcomersIn(roster: Roster, snapshot: ObjectSnapshot): readonly Member[] {
  const hadTurn = new Set(namesWith(roster, 'Joined', 'Balancing', 'Abandoned'));
  return governedMembers(snapshot).filter(({ name }) => !hadTurn.has(name));
}

/** Whether the scale-up has anything to do. It needs no query of the members. */
export function isScaleUpDue(snapshot: ObjectSnapshot): boolean {
  const { spec, status } = snapshot;
  if (isStopped(snapshot)) return false;
  const action = status.scaleUp?.action;
  if (action !== undefined && !(spec.paused && action.name === 'join')) return true;
  if (spec.scaleUp === undefined || spec.paused || scaleUpDriverOf(snapshot) === undefined) return false;
  const roster = rosterOf(status.scaleUp);
  const joined = namesWith(roster, 'Joined').filter((name) => memberNamed(name, snapshot) !== undefined);
  return joined.length !== roster.size || joined.length !== governedMembers(snapshot).length;
}

/** Whether no member is on record as established, as when a policy opts in or its database is being founded. */
export const isBeginning = (roster: Roster): boolean => namesWith(roster, 'Joined', 'Balancing').length === 0;

function standingOf(member: Member, before: Roster, snapshot: PolicySnapshot): Standing | undefined {
  const { name, pod } = member;
  if (isBeginning(before) && whyUnhealthy(member, snapshot) === null) return 'Joined';
  const known = before.get(name);
  if (known === 'Abandoned' && whyUnhealthy(member, snapshot) === null) return 'Joined';
  if (known === 'Balancing' && snapshot.spec.scaleUp?.rebalance !== true) return 'Joined';
  const claims = snapshot.scaleUp?.claims[name];
  if (known !== undefined || pod === null || claims === undefined) return known;
  return claims === 'new' ? 'Joining' : 'Away';
}

/** Brings the roster up to date with the StatefulSets, and with what the database says about members that were away. */
export function rosterAfter(snapshot: PolicySnapshot): Roster {
  const { status, scaleUp: { claims = {}, counted = {} } = {} } = snapshot;
  const before = rosterOf(status.scaleUp);
  const roster = new Map<string, Standing>();
  // While one of these runs, the claims or the membership are between two states.
  const isChanging = (name: string): boolean =>
    [status.action?.member, status.scaleUp?.action?.member].includes(name) || isCondemned(name, snapshot);
  for (const member of governedMembers(snapshot)) {
    const { name } = member;
    const standing = standingOf(member, before, snapshot);
    const hasReturned = standing === 'Away' && counted[name] === true && !isChanging(name);
    if (standing !== undefined) roster.set(name, hasReturned ? 'Joined' : standing);
  }
  const leftovers = Object.keys(claims).filter((name) => claims[name] === 'used');
  for (const name of new Set([...before.keys(), ...leftovers])) {
    const isGoverned = governedSets(snapshot).some(({ set }) => ordinalIn(set, name) >= 0);
    if (!isGoverned || memberNamed(name, snapshot) !== undefined) continue;
    const needsNothing = claims[name] === 'new' || claims[name] === 'foreign' || counted[name] === true;
    if (isChanging(name) || !needsNothing) roster.set(name, 'Away');
  }
  return roster;
}
