import type { DataPolicy, MemberStatus, PolicyStatus } from '../../../operations/base/data-policy.ts';
import { policyFor, setsOf } from '../../../operations/base/data-policy.ts';
import type { Pod, StatefulSet } from '../../../operations/base/observed.ts';
import { listed } from '../../../operations/base/text.ts';
import type { DataProfile } from '../../../operations/databases/profile.ts';
import { profileOf } from '../../../operations/databases/profile.ts';
import {
  type MemberTransport,
  PROFILES,
  profileFor,
  queryMembers,
  runningOf,
} from '../../../operations/members/index.ts';
import { lagsOf } from '../../../operations/members/may-stop.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { speaksOfData } from '../data/steps.ts';
import type { Scenario } from '../scenario.ts';
import { setKey } from '../sets.ts';
import type { Snapshot } from './snapshot.ts';

const profileOfSet = (set: KubeObject, { profiles }: Snapshot): DataProfile | undefined =>
  profileFor(set as unknown as StatefulSet, [...profiles.flatMap((each) => profileOf(each) ?? []), ...PROFILES]);

/**
 * Whether the database has a single leader and consists of a single StatefulSet. No other database can be simulated.
 */
const hasOneLeader = (set: KubeObject, policy: DataPolicy | undefined, snapshot: Snapshot): boolean =>
  profileOfSet(set, snapshot)?.verdicts !== true && (policy === undefined || setsOf(policy).length === 1);

async function answersOf(
  object: KubeObject,
  snapshot: Snapshot,
  transport: MemberTransport,
): Promise<readonly MemberStatus[]> {
  const set = object as unknown as StatefulSet;
  const { pods, takenMs } = snapshot;
  const profile = profileOfSet(object, snapshot);
  if (profile === undefined) return [];
  const data = await queryMembers(
    set,
    runningOf(set, pods as unknown as readonly Pod[]),
    profile,
    transport,
    () => takenMs,
  );
  return data.members.map((member) => {
    const { name, role, term, format, voters } = member;
    const facts = Object.entries({ role, term, format, voters, lagReceived: lagsOf(member, data).received });
    return { name, observedAt: '', ...Object.fromEntries(facts.filter(([, value]) => value !== null)) };
  });
}

function leaderAmong(members: readonly MemberStatus[]): PolicyStatus['leader'] {
  const [newest] = members.filter(({ role }) => role === 'leader').sort((a, b) => (b.term ?? 0) - (a.term ?? 0));
  return newest && { member: newest.name, ...(newest.term !== undefined && { term: newest.term }) };
}

/**
 * Adds the current leader and replication lag to the snapshot, only for the sets whose database will be simulated. The
 * values come from querying the members or, if no member reports being the leader, from the DataPolicy's status.
 */
export async function withMembers(
  snapshot: Snapshot,
  scenario: Scenario,
  transport: MemberTransport,
): Promise<Snapshot> {
  const found = new Map<string, PolicyStatus>();
  const notes = [...snapshot.notes];
  for (const set of snapshot.sets) {
    const key = setKey(set);
    const policy: DataPolicy | undefined = policyFor(
      set.metadata.namespace ?? '',
      set.metadata.name ?? '',
      snapshot.policies,
    );
    if (policy === undefined && !speaksOfData(scenario, set)) continue;
    if (!hasOneLeader(set, policy, snapshot)) continue;
    const status = policy?.status ?? {};
    const answers = await answersOf(set, snapshot, transport);
    const isFresh = leaderAmong(answers) !== undefined;
    const members = isFresh ? answers : (status.members ?? []);
    const leader = leaderAmong(members) ?? status.leader;
    found.set(key, { ...status, members, ...(leader && { leader }) });
    const source = isFresh ? 'as its members report' : 'as its DataPolicy last recorded';
    notes.push(
      leader === undefined
        ? `${key}: the leader is unknown; assuming the first member`
        : `${key}: ${leader.member} leads, ${source}`,
    );
    const behind = members.filter(({ lagReceived = 0 }) => lagReceived > 0).map(({ name }) => name);
    if (behind.length > 0) notes.push(`${key}: currently behind, and lagging until a catch-up step: ${listed(behind)}`);
  }
  return { ...snapshot, found, notes };
}
