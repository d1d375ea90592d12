// Decides whether a member of a MySQL replication group is healthy, may be stopped, and may be removed.

import { unless, YES } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import type { Sample } from './client.ts';
import { sizeOf, subtract, union } from './gtid-set.ts';
import { mysql } from './reasons.ts';
import { errantIn } from './replication.ts';
import { identityOf, writesOf } from './safety.ts';
import type { GroupMember } from './server.ts';

export interface Group {
  /** The membership as seen by a member of the majority, preferably the primary. */
  readonly view: readonly GroupMember[];
  /** The members that report themselves as ONLINE, and that `view` also lists as ONLINE. */
  readonly online: readonly Sample[];
  readonly singlePrimary: boolean;
}

const viewOf = ({ now }: Sample): readonly GroupMember[] => now.group?.view ?? [];
export const entryOf = (sample: Sample, view = viewOf(sample)): GroupMember | undefined =>
  view.find(({ id }) => id === sample.now.id);
const majorityOf = (members: number): number => Math.floor(members / 2) + 1;

/**
 * Returns the replication group's state, or the reason why that state cannot be determined. Only members that can reach
 * a majority are trusted, because a partitioned member still reports itself as ONLINE.
 */
export function groupOf(samples: readonly Sample[]): Group | Reason {
  const quorate = samples.filter((each) => {
    const reachable = viewOf(each).filter(({ state }) => state !== 'UNREACHABLE');
    return entryOf(each)?.state === 'ONLINE' && reachable.length >= majorityOf(viewOf(each).length);
  });
  const witness = quorate.find((each) => entryOf(each)?.role === 'PRIMARY') ?? quorate[0];
  if (witness === undefined) return mysql.MysqlNoQuorum({});
  const view = viewOf(witness);
  if (quorate.some((each) => !entryOf(each, view) && !entryOf(witness, viewOf(each))))
    return mysql.MysqlSeparateGroups({});
  const online = quorate.filter((each) => entryOf(each, view)?.state === 'ONLINE');
  return { view, online, singlePrimary: witness.now.group?.singlePrimary === true };
}

export const lagOf = ({ now }: Sample, { online }: Group): number =>
  sizeOf(subtract(union(...online.map(({ before }) => before.applied)), now.applied));

/**
 * Returns a reason if the other members would not form a majority without this member. By default, the check assumes
 * that the member is down but still counts towards the group's size. If `left` is true, the check assumes that the
 * member has left, so the group is one smaller.
 */
export function whyNeeded(sample: Sample, { view }: Group, left = false): Reason | null {
  if (entryOf(sample, view) === undefined) return null;
  const remaining = view.filter(({ id, state }) => state === 'ONLINE' && id !== sample.now.id).length;
  const members = view.length - (left ? 1 : 0);
  const majority = majorityOf(members);
  return remaining >= majority ? null : mysql.MysqlGroupMajority({ remaining, members, majority });
}

/** Returns a reason if a pod must not be removed permanently. `sample` is absent if the pod does not respond. */
export function whyStaying(
  pod: string,
  sample: Sample | undefined,
  group: Group,
  samples: readonly Sample[],
): Reason | null {
  const { view, online } = group;
  if (sample === undefined) {
    const unclaimed = view.filter(({ id }) => !samples.some(({ now }) => now.id === id));
    const label = ({ host }: GroupMember): string => host.replace(/\..*/, '');
    if (unclaimed.some((each) => label(each) === pod)) return mysql.MysqlStillInGroup({});
    const usesPodNames = online.every((each) => label(entryOf(each)!) === each.peer.name);
    return usesPodNames || unclaimed.length === 0 ? null : mysql.MysqlMemberUnidentified({});
  }
  if (entryOf(sample, view) !== undefined) return mysql.MysqlStillInGroup({});
  return errantIn(sample.before.applied, union(...online.map(({ now }) => now.applied)), 'the group');
}

function stateOf(sample: Sample, group: Group): string {
  const states = [entryOf(sample)?.state ?? 'OFFLINE', entryOf(sample, group.view)?.state ?? 'OFFLINE'];
  return states.find((each) => each !== 'ONLINE') ?? (group.online.includes(sample) ? 'ONLINE' : 'UNREACHABLE');
}

/** Builds a report for each of `pods`, which lists all pods that should exist, whether or not they answered. */
export function groupReports(
  samples: readonly Sample[],
  pods: readonly string[],
  maxLag: number,
): Record<string, Report> {
  const group = groupOf(samples);
  const reportOf = (pod: string): Report => {
    const sample = samples.find(({ peer }) => peer.name === pod);
    const mayLeave = unless('reason' in group ? group : whyStaying(pod, sample, group, samples));
    if (sample === undefined) return { mayLeave };
    const { id, version, format } = sample.now;
    const isRecovering = entryOf(sample)?.state === 'RECOVERING';
    const recovering = isRecovering
      ? { value: true, why: mysql.MysqlMemberState({ state: 'RECOVERING' }) }
      : { value: false };
    const own = { id, version, format, recovering, mayLeave, identity: identityOf(sample.now) };
    if ('reason' in group) return { ...own, writes: null, healthy: unless(group), mayStop: unless(group) };
    const [state, lag] = [stateOf(sample, group), lagOf(sample, group)];
    const lagging = lag > maxLag ? mysql.MysqlLagging({ lag, maxLag }) : null;
    const role = entryOf(sample, group.view)?.role === 'PRIMARY' ? 'leader' : 'follower';
    const isAlone = pods.length === 1 && group.view.length === 1;
    const needed = isAlone ? null : whyNeeded(sample, group);
    return {
      ...own,
      ...{ lag, voters: group.view.length, role: state === 'ONLINE' && group.singlePrimary ? role : null },
      writes: state === 'ONLINE' && role === 'leader' ? writesOf(sample.now) : null,
      healthy: unless(state === 'ONLINE' ? lagging : mysql.MysqlMemberState({ state })),
      mayStop: needed === null ? YES : { ...unless(needed), downtimeOnly: group.view.length <= 2 },
    };
  };
  return Object.fromEntries(pods.map((pod) => [pod, reportOf(pod)]));
}
