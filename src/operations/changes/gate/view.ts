// Reads a database as its DataPolicy would, even if the database has no policy.

import { OperationError } from '../../base/context.ts';
import { type DataPolicy, policySpec } from '../../base/data-policy.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { carriedOver, merged } from '../../custody/losses.ts';
import { type DatabaseState, withRecovered } from '../../custody/outcome.ts';
import { accepts } from '../../custody/risks.ts';
import { memberTransport } from '../../members/index.ts';
import { DatabaseClient } from '../../policy/database-client.ts';
import type { Observation } from '../../policy/executor.ts';
import { PolicyReader, readPolicyOf } from '../../policy/reader.ts';
import { allMembers } from '../../policy/sets.ts';
import { dataImage, imageOf, isObserved, type PolicySnapshot } from '../../policy/snapshot.ts';
import { withAnswers } from '../../policy/status.ts';
import type { Run } from '../change.ts';
import type { CheckLogin } from '../change-record.ts';
import { detailsOf } from '../change-record.ts';

/**
 * The state of a database at one moment. If the StatefulSet has no DataPolicy, the `policy` field holds a placeholder
 * without a UID.
 */
export type View = Observation;

export const hasPolicy = ({ policy }: View): boolean => policy.metadata.uid !== undefined;

export function databaseOf({ context }: Run): DatabaseClient {
  const { client, clock } = context;
  return new DatabaseClient({ client, clock, transport: memberTransport(client, clock, undefined, context) });
}

export const membersIn = ({ snapshot }: Pick<View, 'snapshot'>): Pick<DatabaseState, 'members' | 'data'> => ({
  members: allMembers(snapshot),
  data: snapshot.profile && snapshot.data,
});

/** Finds a member by its pod name. @throws OperationError if the member has been scaled away */
export function memberIn({ snapshot }: View, name: string): Member {
  const member = snapshot.facts.members.find((each) => each.name === name);
  if (member === undefined) throw new OperationError(`${name} has been scaled away`);
  return member;
}

function withLogin(policy: DataPolicy, login: CheckLogin | undefined): DataPolicy {
  if (login === undefined) return policy;
  const { passwordFile: _file, passwordVariable: _variable, ...rest } = policySpec(policy).connection;
  return { ...policy, spec: { ...policy.spec, connection: { ...rest, ...login } } };
}

/**
 * Reads the database's current state. If `member` is given, also checks whether that pod's claims are being deleted. If
 * `query` is false, the members are not queried.
 */
export async function look(run: Run, { member = '', query = true } = {}): Promise<View> {
  const { context, options, journal } = run;
  const { client, clock } = context;
  const { namespace } = options;
  const { focus: name = options.name, login } = detailsOf(journal.state, 'rotate') ?? {};
  const reader = new PolicyReader({ client, clock, asUser: true });
  const stored = await readPolicyOf(client, namespace, name).catch((error: unknown) => {
    unlessForbidden(error);
    context.warn(
      'fallback',
      'you may not read DataPolicies, so their settings and history are not checked; a running policy still judges evictions',
    );
    return null;
  });
  const declared = (stored ?? { metadata: { namespace, name } }) as DataPolicy;
  const sets = await reader.sets(declared);
  if (!sets.some(({ metadata }) => metadata.name === name))
    throw new OperationError(`namespace ${namespace} has no StatefulSet ${name}`);
  const { memory: saved, disruption } = journal.state;
  const memory = saved?.history ? { ...saved, history: carriedOver(saved.history, sets) } : saved;
  // A DataPolicy's history is the newer one, but a policy that was created after a loss has not seen that loss.
  const ofPolicy = stored?.status?.history;
  const lost =
    memory?.history?.filter(
      (each) => each.lost && run.recalled.some(({ shard, lost }) => lost && shard === each.shard),
    ) ?? [];
  const isAccepting = options.dryRun && accepts(options, 'data-loss');
  const status = {
    ...memory,
    ...stored?.status,
    ...(ofPolicy && { history: isAccepting ? [] : merged(ofPolicy, lost) }),
    ...(disruption?.action && { action: disruption.action }),
  };
  const policy = { ...declared, status } as DataPolicy;
  const found = await reader.at(withLogin(policy, login), sets, name);
  const data = query ? await databaseOf(run).query(found) : null;
  const target = await reader.withClaimsOf(
    found.pods.find(({ metadata }) => metadata.name === member),
    found,
  );
  const allowDataLoss = target.snapshot.spec.allowDataLoss || accepts(options, 'volatile-data');
  const answered = withAnswers(
    { ...target.snapshot, spec: { ...target.snapshot.spec, allowDataLoss } },
    data,
    clock.now(),
  );
  const {
    spec,
    status: { history, formats, members },
  } = answered;
  const { standing } = journal.state;
  // Update the journal's state in memory only. The next write of the journal persists it.
  journal.state = {
    ...journal.state,
    ...(standing && { standing: withRecovered(standing, membersIn({ snapshot: answered })) }),
    memory: { ...(history && { history }), ...(formats && { formats }), ...(members && { members }) },
  };
  // If all members are followers, the leader may be in another StatefulSet. Unless labels identify that set,
  // `PolicyReader` searches for it only when `status.members` has no leader. This call began without recorded roles.
  // They are now in `memory`, so a second call can find the set.
  const isLeaderless =
    members?.some(({ role }) => role === 'follower') && !members.some(({ role }) => role === 'leader');
  if (isLeaderless && status.members === undefined) return look(run, { member, query });
  const allowDowntime = spec.allowDowntime || accepts(options, 'downtime') || allMembers(answered).length === 1;
  return { ...target, snapshot: { ...answered, spec: { ...spec, allowDowntime } } };
}

/**
 * Returns the database image that the StatefulSet gave a member. If the pod is up to date, the image is read from the
 * template and not from the pod, because a webhook may have redirected the pod's image to a mirror.
 */
export const givenImage = (member: Member, snapshot: PolicySnapshot): string | undefined =>
  member.pod !== null && isObserved(snapshot.facts) && revisionLabel(member.pod) === snapshot.facts.updateRevision
    ? dataImage(snapshot.facts.set, snapshot)
    : imageOf(member, snapshot);
