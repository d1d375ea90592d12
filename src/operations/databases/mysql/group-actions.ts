// The actions of MySQL Group Replication. Each is a pure function from the members' state to the next SQL statement.
import type { Reason } from '../../base/reason.ts';
import type { Peer, Step, Task } from '../driver.ts';
import type { Sample } from './client.ts';
import { entryOf, type Group, groupOf, whyNeeded, whyStaying } from './group.ts';
import { mysql } from './reasons.ts';

export interface Plan extends Step {
  readonly run?: { readonly on: Peer; readonly statement: string };
}

const DONE: Plan = { done: true };
/**
 * The task state that tells `cancelDrain` to add the member back to the group. `drain` saves it just before it removes
 * the member. It is not saved for a member that had already left.
 */
const WAS_MEMBER = 'member';

const waiting = (why: Reason): Plan => ({ done: false, why });
const blocked = (why: Reason): Plan => ({ done: false, blocked: true, why });
const sampleOf = (samples: readonly Sample[], { member }: Task): Sample | undefined =>
  samples.find(({ peer }) => peer.name === member);
const byNumbers = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

/**
 * Plans a switchover away from a member. Returns null if none is needed.
 *
 * Group Replication requires the new primary to run the lowest version in the group. If no candidate does, the result
 * is also null. The group then elects a primary by itself once this member leaves.
 */
function switchOver(from: Sample, { view, online, singlePrimary }: Group): Plan | null {
  if (!singlePrimary || entryOf(from, view)?.role !== 'PRIMARY' || view.length === 1) return null;
  const [lowest] = view.map(({ version }) => version).toSorted(byNumbers);
  const staying = online.filter((each) => each !== from && !each.peer.leaving);
  if (staying.length === 0) return blocked(mysql.MysqlNoSuccessor({}));
  const [successor] = staying
    .filter((each) => entryOf(each, view)?.version === lowest && /^[\da-f-]{36}$/.test(each.now.id))
    .toSorted((a, b) => Number(a.peer.outdated) - Number(b.peer.outdated));
  if (successor === undefined) return null;
  return {
    ...waiting(mysql.MysqlSwitchingPrimary({ successor: successor.peer.name })),
    run: { on: successor.peer, statement: `SELECT group_replication_set_as_primary('${successor.now.id}')` },
  };
}

export function beforeStop(samples: readonly Sample[], task: Task): Plan {
  const group = groupOf(samples);
  if ('reason' in group) return waiting(group);
  const sample = sampleOf(samples, task);
  return (sample && switchOver(sample, group)) ?? DONE;
}

/**
 * Plans the next step of removing a member from the group. An unresponsive member cannot be told to leave, so its drain
 * is blocked while the group still lists it. If the member is down, the group expels it by itself.
 */
export function drain(samples: readonly Sample[], task: Task): Plan {
  const group = groupOf(samples);
  if ('reason' in group) return waiting(group);
  const sample = sampleOf(samples, task);
  const staying = whyStaying(task.member, sample, group, samples);
  if (staying === null) return DONE;
  if (sample === undefined || staying.reason !== 'MysqlStillInGroup') return blocked(staying);
  const needed = whyNeeded(sample, group, true);
  if (needed !== null) return blocked(needed);
  if (task.state === undefined) return { ...waiting(staying), state: WAS_MEMBER };
  return (
    switchOver(sample, group) ?? {
      ...waiting(mysql.MysqlLeavingGroup({})),
      run: { on: sample.peer, statement: 'STOP GROUP_REPLICATION' },
    }
  );
}

/** Makes the member join the existing group. This action never bootstraps a new group. */
export function cancelDrain(samples: readonly Sample[], task: Task): Plan {
  if (task.state !== WAS_MEMBER) return DONE;
  const sample = sampleOf(samples, task);
  if (sample === undefined) return waiting(mysql.MysqlMemberState({ state: 'UNKNOWN' }));
  const state = entryOf(sample)?.state ?? 'OFFLINE';
  if (state === 'ONLINE') return DONE;
  const why = mysql.MysqlMemberState({ state });
  if (state !== 'OFFLINE') return state === 'RECOVERING' ? waiting(why) : blocked(why);
  const statement = 'SET GLOBAL group_replication_bootstrap_group = OFF; START GROUP_REPLICATION';
  return { ...waiting(why), run: { on: sample.peer, statement } };
}
