// An action changes a cluster setting in two steps: it first records the change in the task state, and then applies it.
// That record lets Perdure undo its own changes later, and leave the user's settings alone.
import type { ActionName } from '../../base/data-policy.ts';
import type { Session, Step, Task } from '../driver.ts';
import type { Send } from './client.ts';
import { why } from './reasons.ts';
import { type ClusterState, type Level, settingIn } from './state.ts';
import { identify, idOf, readState } from './survey.ts';
import { quorumWithout, shardsOn, votesOf, whyNotLeave, whyStuck } from './verdicts.ts';

const ENABLE = 'cluster.routing.allocation.enable';
/** Nodes are excluded by ID, so that a later node with the same name still receives shards. */
const EXCLUDE = 'cluster.routing.allocation.exclude._id';
const VOTING = '_cluster/voting_config_exclusions';

/** The task's state. */
interface Changes {
  /** The value that the allocation setting `ENABLE` had before the action changed it. */
  readonly enable?: { readonly level: Level; readonly value: string | null };
  /** The node IDs that the action added to the setting `EXCLUDE`. */
  readonly excluded?: readonly string[];
  /** The node IDs that the action excluded from voting. */
  readonly votes?: readonly string[];
  /**
   * The node IDs that the user excluded from voting. The API can only clear all exclusions at once, so `restoreVotes`
   * saves these IDs here and adds them back afterwards.
   */
  readonly userVotes?: readonly string[];
}

interface Context {
  readonly session: Session;
  readonly task: Task;
  readonly state: ClusterState;
  readonly changes: Changes;
  /** Sends a request to the member that supplied the state. */
  request(method: string, path: string, body?: object): Promise<unknown>;
  /** The node IDs of the members that match. */
  ids(matches: (member: Session['members'][number]) => boolean): Promise<readonly string[]>;
}

const DONE: Step = { done: true };
const changing = (setting: string): Step => ({ done: false, why: why.ChangingSetting({ setting }) });
const storing = (changes: Changes, setting: string): Step => ({ ...changing(setting), state: JSON.stringify(changes) });
const without = (all: readonly string[], some: readonly string[] = []) => all.filter((each) => !some.includes(each));
const excludedIn = (state: ClusterState): readonly string[] =>
  (settingIn(state, EXCLUDE).value ?? '').split(',').flatMap((id) => id.trim() || []);

async function set({ request }: Context, level: Level, name: string, value: string | null): Promise<Step> {
  await request('PUT', '_cluster/settings', { [level]: { [name]: value } });
  return changing(name);
}

const setExcluded = (context: Context, ids: readonly string[]): Promise<Step> =>
  set(context, settingIn(context.state, EXCLUDE).level, EXCLUDE, ids.join() || null);

const excludeVotes = ({ request }: Context, ids: readonly string[]): Promise<unknown> =>
  request('POST', `${VOTING}?timeout=20s&node_ids=${ids.map(encodeURIComponent)}`);

async function takeVotes(context: Context, ids: readonly string[]): Promise<Step> {
  const { changes, state } = context;
  const unrecorded = without(without(ids, state.exclusions), changes.votes);
  if (unrecorded.length > 0) return storing({ ...changes, votes: [...(changes.votes ?? []), ...unrecorded] }, VOTING);
  await excludeVotes(context, ids);
  return { done: false, why: why.InVotingConfiguration({}) };
}

/**
 * Removes the action's voting exclusions. The API cannot remove a single exclusion, so this takes three steps: record the
 * user's exclusions, clear all exclusions, and add the user's again.
 */
async function restoreVotes(context: Context): Promise<Step> {
  const { state, changes, request } = context;
  const { votes = [], userVotes = [] } = changes;
  if (state.exclusions.some((id) => votes.includes(id))) {
    // If the user excluded a node by name while it was not in the cluster, the exclusion has the placeholder ID
    // `_absent_`. Such an exclusion has no effect, so it is not added again.
    const kept = without(state.exclusions, [...votes, '_absent_']);
    if (without(kept, userVotes).length > 0) return storing({ ...changes, userVotes: kept }, VOTING);
    await request('DELETE', `${VOTING}?wait_for_removal=false`);
    return changing(VOTING);
  }
  const cleared = without(userVotes, state.exclusions);
  if (cleared.length === 0) return DONE;
  await excludeVotes(context, cleared);
  return changing(VOTING);
}

/** Undoes the recorded changes, one per step. */
async function undo(context: Context): Promise<Step> {
  const { state, changes, request } = context;
  const { enable, excluded } = changes;
  if (enable !== undefined && state.settings[enable.level][ENABLE] === 'primaries') {
    await set(context, enable.level, ENABLE, enable.value);
    // Trigger shard allocation now, so that the replicas are initializing before the cluster's health is checked again.
    await request('POST', '_cluster/reroute?filter_path=acknowledged');
    return changing(ENABLE);
  }
  const others = without(excludedIn(state), excluded);
  if (others.length < excludedIn(state).length) return setExcluded(context, others);
  return restoreVotes(context);
}

/** Keeps the cluster from rebuilding the node's replicas elsewhere while it restarts. */
async function beforeStop(context: Context): Promise<Step> {
  const { state, changes, task, request } = context;
  const [id = task.id] = await context.ids(({ name }) => name === task.member);
  if (id === undefined) return DONE;
  const hasSubstitute = state.nodes.some((node) => node.canLead && node.id !== id);
  if (state.voters.includes(id) && quorumWithout(id, state) !== undefined && hasSubstitute)
    return takeVotes(context, [id]);
  if (shardsOn(id, state).length === 0) return DONE;
  const enable = settingIn(state, ENABLE);
  if ((enable.value ?? 'all').toLowerCase() === 'all')
    return changes.enable === undefined
      ? storing({ ...changes, enable }, ENABLE)
      : set(context, enable.level, ENABLE, 'primaries');
  // Ignore a failed flush. Flushing only shortens the recovery: acknowledged writes are in the translog.
  await request('POST', '_flush?filter_path=_shards.failed').catch(() => undefined);
  return DONE;
}

async function afterStart(context: Context): Promise<Step> {
  const { session, task, state } = context;
  const member = session.members.find(({ name }) => name === task.member);
  const [id] = await context.ids((each) => each === member);
  // Normally, wait for the node to rejoin before `undo` turns replica allocation back on. But a node that has crashed
  // may never rejoin, so in that case undo at once, and let the cluster rebuild the replicas elsewhere.
  const hasCrashed = member?.pod.status?.containerStatuses?.some(
    ({ name, restartCount = 0 }) => name === member.container.name && restartCount > 0,
  );
  const isWaiting = member !== undefined && !hasCrashed && !state.nodes.some((node) => node.id === id);
  return isWaiting ? { done: false, why: why.NodeNotJoined({}) } : undo(context);
}

async function moveShards({ state, request }: Context, id: string): Promise<Step> {
  const shards = shardsOn(id, state);
  const progress = { done: false, remaining: shards.length, why: why.HoldsShards({ shards: shards.length }) };
  const isMoving = shards.some(({ copies }) =>
    copies.some((copy) => copy.state === 'RELOCATING' || copy.state === 'INITIALIZING'),
  );
  if (isMoving) return progress;
  const { index, shard, copies } = shards[0]!;
  const about = { index, shard, primary: copies.some(({ node, primary }) => node === id && primary), current_node: id };
  const stuck = whyStuck(shards[0]!, await request('POST', '_cluster/allocation/explain', about));
  return stuck === undefined ? progress : { ...progress, blocked: true, why: stuck };
}

async function drain(context: Context): Promise<Step> {
  const { state, changes, task } = context;
  const [id = task.id] = await context.ids(({ name }) => name === task.member);
  // Exclude all members that the scale-down removes, not only this member, so that no shard moves to a member that
  // leaves next.
  const leaving = await context.ids((member) => member.leaving);
  const wanted = state.nodes.filter((node) => node.holdsData && leaving.includes(node.id)).map((node) => node.id);
  const current = excludedIn(state);
  const unrecorded = without(without(wanted, current), changes.excluded);
  if (unrecorded.length > 0)
    return storing({ ...changes, excluded: [...(changes.excluded ?? []), ...unrecorded] }, EXCLUDE);
  const list = [...new Set([...without(current, changes.excluded), ...wanted])];
  if (list.toSorted().join() !== current.toSorted().join()) return setExcluded(context, list);
  if (id !== undefined && shardsOn(id, state).length > 0) return moveShards(context, id);
  const objection = whyNotLeave(id, state);
  if (
    objection === undefined &&
    !state.nodes.some((node) => node.id === id && node.canVote && !state.exclusions.includes(id))
  )
    return DONE;
  if (objection !== undefined && objection.reason !== 'InVotingConfiguration')
    return { done: false, why: objection, blocked: objection.reason === 'PrimaryUnassigned' };
  if (!state.nodes.some((node) => node.canLead && !leaving.includes(node.id)))
    return { done: false, blocked: true, why: why.LastMasterEligible({}) };
  // Exclude a master-eligible node from voting even if it has no vote now, because it could get a vote at any time.
  return takeVotes(context, objection === undefined ? [id!] : votesOf(id, state));
}

const afterLeave = async (context: Context): Promise<Step> =>
  context.state.nodes.some(({ id }) => id === context.task.id)
    ? { done: false, why: why.NodeStillListed({}) }
    : undo(context);

const STEPS = { beforeStop, afterStart, drain, cancelDrain: undo, afterLeave } satisfies Partial<
  Record<ActionName, unknown>
>;

async function contextOf(session: Session, task: Task, send: Send): Promise<Context> {
  const { state, via } = await readState(session.members, send);
  return {
    ...{ session, task, state },
    changes: JSON.parse(task.state ?? '{}') as Changes,
    request: async (method, path, body) => (await send(via, method, [path], body))[0],
    async ids(matches) {
      const members = session.members.filter(matches);
      const reports = await identify({ ...session, members }, send);
      return members.flatMap((member) => idOf(member, reports[member.name], state) ?? []);
    },
  };
}

export const actionsWith = (senderFor: (session: Session) => Send) =>
  Object.fromEntries(
    Object.entries(STEPS).map(([name, step]) => [
      name,
      async (session: Session, task: Task) => step(await contextOf(session, task, senderFor(session))),
    ]),
  );
