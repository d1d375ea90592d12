import { unless } from '../../base/member-facts.ts';
import { askAny, askEach, outside, type Peer, type Report, type Session } from '../driver.ts';
import type { Send } from './client.ts';
import { why } from './reasons.ts';
import { type ClusterState, LOCAL_PATH, localOf, STATE_PATHS, stateOf } from './state.ts';
import { hasJoined, mayStop, soleCopiesOn, whyNotLeave, whyRecovering, whyUnhealthy, writesOf } from './verdicts.ts';

/** Asks each member which node it is. */
export const identify = ({ members }: Session, send: Send): Promise<Record<string, Report>> =>
  askEach(members, async (member) => localOf((await send(member, 'GET', [LOCAL_PATH]))[0]));

/** The cluster state, and the member that supplied it. */
export const readState = (members: readonly Peer[], send: Send): Promise<{ state: ClusterState; via: Peer }> =>
  askAny(members, async (via) => ({ state: stateOf(await send(via, 'GET', STATE_PATHS)), via }));

/**
 * Returns a member's node ID. A member that did not respond may still be in the cluster, so it is then looked up in the
 * cluster state by name or IP address.
 */
export const idOf = ({ name, pod }: Peer, report: Report | undefined, { nodes }: ClusterState): string | undefined =>
  report?.id ?? nodes.find((node) => node.name === name || node.address === pod.status?.podIP)?.id;

/** Builds one node's report. `speaks` is true for the one member whose report also includes the cluster-wide facts. */
function reportOf(id: string, state: ClusterState, speaks: boolean): Report {
  const recovering = whyRecovering(id, state);
  const canVote = state.nodes.some((node) => node.id === id && node.canVote);
  return {
    ...(canVote && {
      role: id === state.master ? 'leader' : 'follower',
      term: state.term,
      voters: state.voters.length,
    }),
    healthy: unless(whyUnhealthy(id, state)),
    recovering: recovering === undefined ? { value: false } : { value: true, why: recovering },
    mayStop: mayStop(id, state),
    ...(state.uuid !== undefined && { identity: { id: state.uuid } }),
    writes: speaks ? writesOf(state) : null,
    soleCopies: soleCopiesOn(id, state),
    ...(!hasJoined(id, state) && outside('it has not joined the cluster')),
  };
}

export async function observe(session: Session, send: Send): Promise<Record<string, Report>> {
  const locals = await identify(session, send);
  const responding = session.members.filter(({ name }) => locals[name]?.id != null);
  // Try at most two members. Without an elected master, each attempt takes seconds to fail, and an eviction request
  // cannot wait until every member has been tried.
  const asked = responding.toSorted(
    (a, b) => Number(b.ready) - Number(a.ready) || Number(a.leaving) - Number(b.leaving),
  );
  const found = await readState(asked.slice(0, 2), send).catch((error: Error) => error);
  const report = (member: Peer): Report => {
    const local = locals[member.name] ?? {};
    // Report the server version as the on-disk format version. A node cannot start on data written by a newer version.
    const own = local.id == null ? local : { ...local, format: local.version ?? null };
    if (found instanceof Error)
      return local.id == null
        ? own
        : { ...own, healthy: unless(why.ClusterStateUnavailable({ error: found.message })) };
    const { state } = found;
    return {
      ...own,
      ...(local.id != null && reportOf(local.id, state, member === found.via)),
      ...(member.leaving && { mayLeave: unless(whyNotLeave(idOf(member, local, state), state)) }),
    };
  };
  return Object.fromEntries(session.members.map((member) => [member.name, report(member)]));
}
