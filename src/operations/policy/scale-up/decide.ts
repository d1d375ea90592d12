// Decides the next step of a scale-up. It yields to every disruption, because those have a client waiting for them.
//   setAside → join → rebalance        join → cancelJoin        rebalance → cancelRebalance
import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { ScaleUpAction, ScaleUpActionName, Standing } from '../../base/scale-up.ts';
import { containerFor } from '../../members/select.ts';
import { actionEvent } from '../action-state.ts';
import { describeAction } from '../actions.ts';
import { databaseGate } from '../data-gates.ts';
import { type Decision, holdingWith, overrideCommand } from '../decision.ts';
import { about, health, progress, type Statement, scalingUp } from '../reasons.ts';
import { focusOn, governedMembers, governedSets, isStopped } from '../sets.ts';
import { isObserved, type PolicySnapshot, whyUnhealthy } from '../snapshot.ts';
import {
  isBeginning,
  isCondemned,
  memberNamed,
  namesWith,
  newcomersIn,
  type Roster,
  rosterAfter,
  scaleUpDriverOf,
} from './roster.ts';

interface State {
  readonly roster: Roster;
  readonly action?: ScaleUpAction | undefined;
  readonly events: readonly Statement[];
  readonly overrideUsed?: boolean;
  /** Why the next action cannot start or continue. With an override, it needs a person. */
  readonly waiting?: Statement;
}

function withStanding(roster: Roster, names: readonly string[], standing: Standing | undefined): Roster {
  const next = new Map(roster);
  for (const name of names)
    if (standing === undefined) next.delete(name);
    else next.set(name, standing);
  return next;
}

const isShrinking = (snapshot: PolicySnapshot): boolean =>
  governedSets(snapshot).some(({ condemned }) => condemned.length > 0);

/** The undo that an action needs now, if any. */
function undoOf({ name, member }: ScaleUpAction, snapshot: PolicySnapshot): ScaleUpActionName | undefined {
  const { spec, override } = snapshot;
  if (name === 'join') return memberNamed(member, snapshot) === undefined ? 'cancelJoin' : undefined;
  if (name !== 'rebalance') return undefined;
  const isWanted = spec.scaleUp?.rebalance === true && !spec.paused && !isShrinking(snapshot) && override !== name;
  return isWanted ? undefined : 'cancelRebalance';
}

/** Whether a scale-down must wait, because a change that it would collide with is not undone yet. */
export function isUndoingScaleUp(snapshot: PolicySnapshot): boolean {
  const action = snapshot.status.scaleUp?.action;
  return action !== undefined && (action.name.startsWith('cancel') || undoOf(action, snapshot) !== undefined);
}

/** The roster once an action has finished, or the user has abandoned it. */
function afterAction({ name, member = '', done }: ScaleUpAction, roster: Roster, snapshot: PolicySnapshot): Roster {
  const stays = memberNamed(member, snapshot) !== undefined;
  if (name === 'setAside') return withStanding(roster, [member], stays ? 'Joining' : undefined);
  if (name === 'rebalance') return withStanding(roster, namesWith(roster, 'Balancing'), 'Joined');
  if (name !== 'join' || !stays) return roster;
  if (!done) return withStanding(roster, [member], 'Abandoned');
  const getsData = snapshot.spec.scaleUp?.rebalance && scaleUpDriverOf(snapshot)?.rebalance !== undefined;
  return withStanding(roster, [member], getsData ? 'Balancing' : 'Joined');
}

function started(name: ScaleUpActionName, member: string | undefined, state: State, snapshot: PolicySnapshot): State {
  const action = {
    name,
    profile: snapshot.profile?.name ?? '',
    ...(member !== undefined && { member }),
    since: rfc3339(snapshot.now),
  };
  return { ...state, action, events: [...state.events, actionEvent(progress.ActionStarted, action, snapshot)] };
}

/** Ends the stored action, or replaces it with its undo. */
function advanced(roster: Roster, snapshot: PolicySnapshot): State {
  const { status, override, spec } = snapshot;
  const action = status.scaleUp?.action;
  if (action === undefined) return { roster, events: [] };
  const overrideUsed = override === action.name;
  const undo = action.done === true ? undefined : undoOf(action, snapshot);
  const isDropped =
    spec.scaleUp === undefined && (action.name === 'join' || (action.name === 'setAside' && action.blocked));
  if (undo === undefined && action.done !== true && !overrideUsed && !isDropped) return { roster, action, events: [] };
  const outcome = action.done === true ? progress.ActionComplete : overrideUsed ? progress.ActionOverridden : undefined;
  const ended: State = {
    roster: outcome === undefined ? roster : afterAction(action, roster, snapshot),
    events: outcome === undefined ? [] : [actionEvent(outcome, action, snapshot)],
    overrideUsed,
  };
  if (undo === undefined || scaleUpDriverOf(snapshot)?.[undo as 'cancelJoin'] === undefined) return ended;
  const next = started(undo, action.member, ended, snapshot);
  return { ...next, action: { ...next.action!, ...(action.state !== undefined && { state: action.state }) } };
}

/** Why the membership must not change, and no data may move. */
function whyUnfit(roster: Roster, snapshot: PolicySnapshot): Reason | null {
  const established = new Set(namesWith(roster, 'Joined', 'Balancing', 'Abandoned'));
  const members = governedMembers(snapshot).filter(({ name }) => established.has(name) || isBeginning(roster));
  const [unhealthy = null] = members.flatMap((member) => whyUnhealthy(member, snapshot) ?? []);
  return databaseGate(snapshot) ?? unhealthy;
}

/** Whether an empty member of this one's StatefulSet would wait for the policy, or look after itself. */
function takesSettings(member: string, given: PolicySnapshot): boolean {
  const { facts, profile } = focusOn(member, given);
  const { settings } = scaleUpDriverOf(given) ?? {};
  // Until a rollout has finished, a new pod may get the template of the present members.
  const specs = [facts.set.spec.template.spec, ...facts.members.flatMap(({ pod }) => pod?.spec ?? [])];
  const containers = specs.flatMap((spec) => containerFor(facts.set, profile, spec?.containers) ?? []);
  return containers.every((container) => settings?.whyIgnored(container, facts.name) == null);
}

/** Starts to set a member's claims aside, once the database is known not to rely on them. */
function setAside(member: string, state: State, snapshot: PolicySnapshot): State {
  const stays = memberNamed(member, snapshot) !== undefined;
  const asItIs = { ...state, roster: withStanding(state.roster, [member], stays ? 'Joining' : undefined) };
  if (!takesSettings(member, snapshot)) return asItIs;
  if (snapshot.override === 'setAside') return { ...asItIs, overrideUsed: true };
  const { claims, counted } = snapshot.scaleUp ?? {};
  const answer = counted?.[member];
  if (answer !== false) {
    const error = typeof answer === 'object' ? { error: answer.error } : {};
    return { ...state, waiting: about(member, progress.MembershipUnknown({ member, ...error })) };
  }
  if (claims?.[member] !== 'foreign') return started('setAside', member, state, snapshot);
  const why = about(member, progress.ClaimNotCreatedForPod({ member }), overrideCommand(snapshot, 'setAside'));
  return { ...state, waiting: why };
}

/** Why it is too early to add a member, which its chart may be about to do. */
function whyTooEarly(member: Member, snapshot: PolicySnapshot): Reason | null {
  const { name, pod } = member;
  if (pod === null) return health.PodMissing({ member: name });
  if (whyUnhealthy(member, snapshot) === null) return null;
  const firstStarts = (pod.status.containerStatuses ?? []).flatMap(({ restartCount, state }) =>
    restartCount === 0 ? (state?.running?.startedAt ?? []) : [],
  );
  const since = Math.max(...[pod.metadata.creationTimestamp, ...firstStarts].map(parseTime));
  const selfJoinMs = snapshot.spec.scaleUp?.selfJoinMs ?? 0;
  return snapshot.now - since < selfJoinMs ? progress.AwaitingSelfJoin({ member: name, selfJoinMs }) : null;
}

/** Starts the next action, if one is due. */
function withNextAction(state: State, snapshot: PolicySnapshot): State {
  const { roster } = state;
  const [next] = newcomersIn(roster, snapshot);
  const away = namesWith(roster, 'Away').find((name) => !isCondemned(name, snapshot));
  const isBalanced = namesWith(roster, 'Balancing').length === 0;
  const subject = away ?? next?.name ?? (isBalanced ? undefined : snapshot.facts.name);
  const [abandoned] = namesWith(roster, 'Abandoned');
  if (subject === undefined && abandoned !== undefined)
    return { ...state, waiting: about(abandoned, progress.JoinAbandoned({ member: abandoned })) };
  if (subject === undefined) return state;
  const unfit = whyUnfit(roster, snapshot);
  if (unfit !== null) return { ...state, waiting: about(subject, scalingUp(unfit)) };
  if (away !== undefined) return setAside(away, state, snapshot);
  if (next === undefined) return isShrinking(snapshot) ? state : started('rebalance', undefined, state, snapshot);
  const early = roster.has(next.name) ? whyTooEarly(next, snapshot) : health.PodMissing({ member: next.name });
  return early === null
    ? started('join', next.name, state, snapshot)
    : { ...state, waiting: about(next.name, scalingUp(early)) };
}

/** Whether an established member is being disrupted. */
function isBusy({ permit, action, step, switchover }: Decision, roster: Roster, snapshot: PolicySnapshot): boolean {
  const newcomer = (name: string | undefined) => newcomersIn(roster, snapshot).find((each) => each.name === name);
  // A permit for a new member's former pod, and the undo of a removal that cannot be undone, both wait for the join.
  const holder = newcomer(permit?.member);
  const holdsPermit = permit !== undefined && (holder === undefined || holder.pod?.metadata.uid === permit.uid);
  const awaitsJoin = action?.name === 'cancelDrain' && action.blocked === true && newcomer(action.member) !== undefined;
  const runsAction = !awaitsJoin && (action?.member !== undefined || step === true);
  return holdsPermit || runsAction || switchover !== undefined;
}

/** Whether a rebalancing has left a move half done. The database may stay unhealthy until the next step repairs it. */
const mustRepair = ({ action }: State, { data }: PolicySnapshot): boolean =>
  action?.name === 'rebalance' && data?.members.some(({ interrupted }) => interrupted) === true;

/** Starts or continues an action as far as the state of the database allows. */
function proceed(state: State, snapshot: PolicySnapshot): State {
  const { action, roster } = state;
  if (action === undefined) return withNextAction(state, snapshot);
  if (mustRepair(state, snapshot)) return state;
  const unfit = action.name === 'join' || action.name === 'rebalance' ? whyUnfit(roster, snapshot) : null;
  return unfit === null ? state : { ...state, waiting: about(action.member ?? snapshot.facts.name, scalingUp(unfit)) };
}

function describe({ action, waiting }: State, snapshot: PolicySnapshot): Statement | undefined {
  if (waiting !== undefined || action === undefined) return waiting;
  const isStuck = action.blocked === true || action.error !== undefined;
  const override = isStuck ? overrideCommand(snapshot, action.name) : undefined;
  return about(action.member ?? snapshot.facts.name, describeAction(action), override);
}

/** Shows the scale-up in the status, unless that would hide a rollout or scale-down that does not wait for it. */
function shown(decision: Decision, state: State, snapshot: PolicySnapshot): Decision {
  const { phase, why: hidden } = decision;
  const why = describe(state, snapshot) ?? about(snapshot.facts.name, progress.QueryingMembers({}));
  const isAwaited = newcomersIn(state.roster, snapshot).length > 0 || isUndoingScaleUp(snapshot);
  const isRunning = state.action !== undefined && state.waiting === undefined;
  const hasOwnReason = state.waiting?.override !== undefined || state.waiting?.reason === 'AwaitingSelfJoin';
  if (phase !== 'Settled' && !(isAwaited && (isRunning || hasOwnReason))) return decision;
  const base = { ...decision, events: decision.events.filter((each) => phase !== 'Held' || each !== hidden) };
  const isHeld = state.waiting === undefined ? state.action?.blocked === true : state.waiting.override !== undefined;
  return isHeld ? holdingWith(why, snapshot, base) : { ...base, phase: 'Updating', why };
}

/** Names the pod that `setAside` may stop. A scale-up can create it at any time during that action. */
function withPod(action: ScaleUpAction, snapshot: PolicySnapshot): ScaleUpAction {
  const uid = action.name === 'setAside' ? memberNamed(action.member, snapshot)?.pod?.metadata.uid : undefined;
  return uid === undefined ? action : { ...action, uid };
}

/** Adds the next step of a scale-up to the decision about rollouts and scale-downs. */
export function withScaleUp(decision: Decision, snapshot: PolicySnapshot): Decision {
  const { spec, status } = snapshot;
  const isEnabled = spec.scaleUp !== undefined && scaleUpDriverOf(snapshot) !== undefined;
  if (!isEnabled && status.scaleUp?.action === undefined)
    return spec.scaleUp === undefined && status.scaleUp !== undefined ? { ...decision, scaleUp: null } : decision;
  if (isStopped(snapshot) || !governedSets(snapshot).every(isObserved)) return decision;
  const current = advanced(rosterAfter(snapshot), snapshot);
  // Claims that are half renamed keep a pod from starting, so that action never waits.
  const isUrgent = current.action?.name === 'setAside' && current.action.blocked !== true;
  const isUndo = current.action?.name.startsWith('cancel') === true;
  const isWanted = isUndo || (isEnabled && !spec.paused);
  // A permit lasts until its member is healthy, which may need the repair.
  const others = mustRepair(current, snapshot) ? { ...decision, permit: undefined } : decision;
  const mayAct = isUrgent || (isWanted && !isBusy(others, current.roster, snapshot));
  const state = mayAct ? proceed(current, snapshot) : current;
  const { roster } = state;
  const action = state.action && withPod(state.action, snapshot);
  const recorded: Decision = {
    ...decision,
    scaleUp: { members: [...roster].map(([name, standing]) => ({ name, state: standing })), ...(action && { action }) },
    scaleUpStep: mayAct && action !== undefined && state.waiting === undefined,
    events: [...decision.events, ...state.events],
    ...(state.overrideUsed && { overrideUsed: true }),
  };
  const isDone = newcomersIn(roster, snapshot).length === 0 && namesWith(roster, 'Joined').length === roster.size;
  if (action === undefined && (isDone || !isWanted)) return recorded;
  const requeueMs = Math.min(decision.requeueMs ?? spec.observeMs, spec.observeMs);
  return mayAct || decision.phase === 'Settled'
    ? { ...recorded, ...shown(recorded, state, snapshot), requeueMs }
    : { ...recorded, requeueMs };
}
