// What can be wrong with a database. The codes are part of the API: docs/reference/policy-reasons.md lists them.
import { ACCEPT_DATA, OVERRIDE_ANNOTATION } from '../base/data-policy.ts';
import type { SafetyFact } from '../base/member-facts.ts';
import { reasons } from '../base/reason.ts';
import { counted, detail, listed } from '../base/text.ts';
import { isNoFailover } from '../databases/failover-reasons.ts';

type Member = { member: string };
type Shortage = Member & { needed: number; connected: number; setting: string };

const QUESTIONS: Readonly<Record<SafetyFact, (member: string) => string>> = {
  identity: (member) => `which data set ${member} holds`,
  link: (member) => `whether ${member} replicates`,
  writes: (member) => `whether ${member} accepts writes`,
  commit: (member) => `how many replicas a commit on ${member} needs`,
  soleCopies: (member) => `whether ${member} holds data that no other member has`,
};

export const HOW_TO_QUERY =
  'To see the query, run perdure profile try; to change the login, set spec.connection in the DataPolicy';
export const RESTORE_OR_ACCEPT = `Restore the data, or accept its loss with --accept data-loss, or by annotating a DataPolicy with ${OVERRIDE_ANNOTATION}=${ACCEPT_DATA}`;

export const trouble = reasons({
  MemberStateUnknown: (p: Member & { error?: string }) =>
    `${p.member} does not report its state${p.error === undefined ? '' : ` (${p.error})`}`,
  MemberPositionUnknown: (p: Member) =>
    `${p.member} reports no replication position, so whether it has caught up is unknown. Its profile needs the fact received, lag or healthy`,
  FactUnknown: (p: Member & { fact: SafetyFact; error: string }) =>
    `${QUESTIONS[p.fact](p.member)} is unknown: ${p.error}`,
  MemberTermOutdated: (p: Member & { term: number; latestTerm: number }) =>
    `${p.member} is in term ${p.term}, but the latest term is ${p.latestTerm}`,
  MemberLagging: (p: Member & { lag: number; unit: string }) => `${p.member} is ${p.lag} ${p.unit} behind the leader`,
  ApplyLagging: (p: Member & { lag: number; unit: string }) =>
    `${p.member} has received the leader's log, but has not applied the last ${p.lag} ${p.unit}`,
  ReplicationDown: (p: Member & { error?: string }) => `${p.member} is not replicating${detail(p.error)}`,
  ReplicationPaused: (p: Member & { error?: string }) =>
    `${p.member} is not applying what it receives${detail(p.error)}`,
  WrongUpstream: (p: Member & { source: string; leader: string }) =>
    `${p.member} replicates from ${p.source}, and is not connected to the leader ${p.leader}`,
  IdentityDiffers: (p: Member & { identity: string; leader: string; leaderIdentity: string; unsynced?: boolean }) =>
    `${p.member} holds different data than ${p.leader} (identity ${p.identity}, not ${p.leaderIdentity}), perhaps the only copy. Find out which has your data before you rebuild either${p.unsynced ? `. If only ${p.member} has restarted, this clears once it has synced` : ''}`,
  AheadOfLeader: (p: Member & { amount: number; unit: string; leader: string }) =>
    `${p.member} is ${p.amount} ${p.unit} ahead of the leader ${p.leader}, which has lost writes. Save the data of ${p.member} before you rebuild either`,
  LeaderIdentityChanged: (p: Member & { identity: string; expected: string }) =>
    `${p.member} came back empty or with other data: its identity is ${p.identity}, and was ${p.expected}. ${RESTORE_OR_ACCEPT}`,
  LeaderSuperseded: (p: Member & { successor: string }) =>
    `${p.member} acts as the leader, but ${p.successor} replaced it in a later term, and may have writes that it lacks. ${RESTORE_OR_ACCEPT}`,
  LeaderRewound: (p: Member & { position: number; highest: number }) =>
    `the leader ${p.member} has lost writes: it came back at position ${p.position}, after the database had reached ${p.highest}. ${RESTORE_OR_ACCEPT}`,
  LeaderLostData: (p: Member & { items: number; highest: number }) =>
    `the leader ${p.member} came back with ${counted(p.items, 'key')}, after the database had ${p.highest}. ${RESTORE_OR_ACCEPT}`,
  LeaderUnreachable: (p: { members: readonly string[] }) =>
    `there is no known leader: no follower is connected to one, and there is no answer from ${p.members.join(', ')}`,
  NoLeader: (_: Record<string, never>) =>
    'there is no leader. If it runs in another StatefulSet, list both in spec.sets',
  ExternalLeader: (p: { source: string }) => `the members replicate from ${p.source}, which was not queried`,
  MultipleLeaders: (p: { leaders: readonly string[] }) => `${listed(p.leaders)} each report being the leader`,
  SeparateDatabases: (p: { members: readonly string[]; name: string }) =>
    `${listed(p.members)} do not replicate each other, so clients find different data on each. If that is intended, annotate sts/${p.name} with perdure.dev/independent-members=true`,
  ServiceReachesOtherData: (p: { name: string; member: string }) =>
    `Service ${p.name} also leads to pod ${p.member}, which is a leader with other data. Remove that pod, or change its labels or the selector`,
  ServiceReachesUnknownData: (p: { name: string; member: string }) =>
    `Service ${p.name} also leads to pod ${p.member}, which is no member, and does not report its role. If it is a replica, add its StatefulSet to spec.sets`,
  WritesRefused: (p: Member & { cause?: { reason: string; message: string } }) =>
    // A full disk is read from df. A server that writes to memory first may still acknowledge writes.
    `${p.member} ${p.cause?.reason === 'DiskFull' ? 'cannot store' : 'refuses'} writes${detail(p.cause?.message)}`,
  CommitsBlocked: (p: Shortage & { stalled?: readonly string[] }) =>
    `${p.member} cannot commit: ${p.setting} requires ${counted(p.needed, 'replica')}, and it has ${p.connected}${p.stalled ? `; replay is paused or delayed on ${p.stalled.join(', ')}` : ''}`,
  CommitsUnreplicated: (p: Shortage) =>
    `${p.member} commits asynchronously: ${p.setting} asks for ${counted(p.needed, 'replica')}, and it has ${p.connected}`,
  DataOutsideVolume: (p: Member & { directory: string }) =>
    `${p.member} has data in ${p.directory}, which is not on a persistent volume and would be lost with the pod. Move it to a claim`,
  StorageUnknown: (p: Member & { error: string }) =>
    `the data directory of ${p.member} could not be examined, which needs df and readlink in its image: ${p.error}`,
  SoleCopies: (p: Member & { count: number; examples: readonly string[] }) =>
    `${p.member} holds the only copy of ${p.examples.length === 0 ? counted(p.count, 'item') : `${p.examples.join(', ')}${p.count > p.examples.length ? ` and ${p.count - p.examples.length} more` : ''}`}`,
});

type Limit = Member & { limit: number; setting: string };
type Dated = Member & { time: string };

/** What clients meet, although the data may be safe and replicated. */
export const clients = reasons({
  ConnectionsExhausted: (p: Member & { limit?: number; setting: string }) =>
    `${p.member} rejects new clients: all ${p.limit === undefined ? '' : `${p.limit} `}connections that ${p.setting} leaves them are in use`,
  ConnectionsLow: (p: Limit & { used: number }) =>
    `clients of ${p.member} use ${p.used} of the ${p.limit} connections that ${p.setting} leaves them`,
  ConnectionLimitReached: (p: Limit & { scope: string }) =>
    `${p.member} rejects new clients of ${p.scope}, which has reached its ${p.setting} of ${p.limit}`,
  ConnectionsRejected: (p: Dated) => `${p.member} rejected a client at ${p.time}, because it had no free connection`,
  LockWaits: (
    p: Member & { sessions: number; seconds: number; blocker?: string | undefined; release?: string | undefined },
  ) =>
    `${p.member} has ${counted(p.sessions, 'session')} waiting for a lock, for up to ${p.seconds} s${p.blocker === undefined ? '' : `; the blocker is ${p.blocker}`}`,
  ScriptBlocksClients: (p: Member) => `${p.member} rejects commands, because a script is still running`,
  CertificateExpired: (p: Member & { time?: string }) =>
    `the certificate of ${p.member} ${p.time === undefined ? 'has expired' : `expired at ${p.time}`}, so clients that verify it cannot connect`,
  CertificateExpiring: (p: Dated) => `the certificate of ${p.member} expires at ${p.time}`,
  CertificateNotReloaded: (p: Member & { served: string; renewed: string }) =>
    `${p.member} still presents the certificate ${p.served}, although its Secret has ${p.renewed}. Reload or restart the server, or set certificates.reload in its DataPolicy`,
  CertificateRejected: (p: Dated) => `a client rejected the certificate of ${p.member} as expired at ${p.time}`,
  TransactionIdsLow: (p: Member & { database: string }) =>
    `database ${p.database} on ${p.member} is running out of transaction IDs, and will then refuse writes`,
  CollationMismatch: (p: Member & { database: string }) =>
    `database ${p.database} on ${p.member} has a collation version mismatch, so its indexes on text may miss rows and accept duplicates`,
  CollationMismatchLogged: (p: Dated) =>
    `${p.member} logged a collation version mismatch at ${p.time}, so indexes with that collation may miss rows and accept duplicates`,
  ProcessKilled: (p: Dated) => `a server process of ${p.member} was killed by a signal at ${p.time}`,
  SharedMemoryFull: (p: Dated) => `a query on ${p.member} failed at ${p.time}, because /dev/shm is too small`,
  LockTableFull: (p: Dated) =>
    `a query on ${p.member} failed at ${p.time}, because the shared memory for locks was full`,
  CorruptionLogged: (p: Dated) => `${p.member} found corrupt data at ${p.time}`,
  OpenFilesExhausted: (p: Dated) => `${p.member} reached its limit of open files at ${p.time}`,
  SequenceExhausted: (p: Dated) => `a write on ${p.member} failed at ${p.time}, because a sequence has no values left`,
});

/** Whether a problem is only reported. Nothing waits for it to clear, or fails because of it. */
export const onlyInforms = ({ reason }: { readonly reason: string }): boolean =>
  Object.hasOwn(clients, reason) || isNoFailover({ reason });
