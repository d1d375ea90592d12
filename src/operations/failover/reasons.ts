import { humanDuration } from '../../base/time.ts';
import { type Reason, reasons } from '../base/reason.ts';
import { listed } from '../base/text.ts';

type Cause = Pick<Reason, keyof Reason>;

/** Why a database can or cannot fail over. */
export const failover = reasons({
  Armed: (p: { standbys: readonly string[] }) =>
    `every acknowledged commit is on ${p.standbys.join(' or ')}, which can take over`,
  Arming: (p: { error?: string | undefined }) =>
    `commits do not wait for a standby yet${p.error === undefined ? '' : `: ${p.error}`}`,
  NotSupported: (p: { profile: string }) => `Perdure cannot fail over a database with the profile ${p.profile}`,
  ManagedElsewhere: (p: { manager: string }) => `${p.manager} manages this database, so Perdure leaves failover to it`,
  PolicyPaused: () => 'the DataPolicy is paused',
  DatabaseStopped: () => "the leader's StatefulSet is missing, is being deleted, or is scaled to 0",
  OtherPolicy: (p: { set: string }) => `the leader is in sts/${p.set}. Turn failover on for that StatefulSet instead`,
  NoSingleLeader: (p: { leaders: readonly string[]; error?: string | undefined }) =>
    p.leaders.length > 1
      ? `${listed(p.leaders)} all lead`
      : `no member is known to lead${p.error === undefined ? '' : `: ${p.error}`}`,
  LeaderNotFirst: (p: { member: string }) =>
    `${p.member} leads, but failover needs a workload that starts its first pod as the leader`,
  LeaderUnknown: (p: { member: string; error: string }) => `${p.member} cannot be queried: ${p.error}`,
  LeaderLost: (p: { member: string; trouble: string; cause: Cause }) =>
    `${p.member} ${p.trouble}, and the operator cannot replace it: ${p.cause.message}`,
  LeaderSilenced: (p: { member: string; trouble: string; cause: Cause }) =>
    `${p.member} ${p.trouble}, so its commits are held back. The operator cannot replace it: ${p.cause.message}`,
  MemberUnfit: (p: { member: string; cause: Cause }) => `${p.member}: ${p.cause.message}`,
  NoStandby: (p: { causes: readonly Cause[] }) =>
    p.causes.length === 0
      ? 'the database has no standby. Add replicas to it, or set failover.standbys in its DataPolicy'
      : `no standby can take over. ${p.causes.map(({ message }) => message).join('; ')}`,
  StandbyUnconfirmed: (p: { member: string; error: string }) =>
    `${p.member} may have commits that no other standby has, and ${p.error}`,
  NotArmed: () => 'commits may not have waited for a standby, so no standby is known to have them all',
  LeaderHasServed: (p: { member: string }) =>
    `${p.member} may have acknowledged commits that no standby has, because it restarted before the operator could check or silence it`,
  StandbysOverwritten: () =>
    'its standbys may have fetched its log over their own, so a promotion or a restart could destroy the earlier data. Dump that from a standby while it runs',
  EvidenceExpired: (p: { ageMs: number }) =>
    `no operator saw the leader for ${humanDuration(p.ageMs)}, so it is not known whether its commits still waited for a standby`,
  OperationInTheWay: (p: { command: string }) => `"${p.command}" has not finished`,
  FailoverWouldFail: (p: { error: string }) => `a failover could not finish: ${p.error}`,
  SettingsNotCopied: (p: { member: string }) => `${p.member} lacks a current copy of the leader's settings`,
  Promoting: () => 'a standby is taking over',
});

/** Why a leader cannot be armed, or a standby cannot take over. */
export const unfit = reasons({
  NotOneClaim: () => 'failover needs a pod with exactly one claim, which holds the data directory',
  UnloadedEdits: (p: { file: string }) =>
    `arming needs a reload, which would also apply the edits to ${p.file}. Check them, and reload the server yourself`,
  WaitsForOutsider: (p: { name: string }) =>
    `its own settings make commits wait for ${p.name}, which is no member, and failover would override them`,
  NotQueried: (p: { error: string }) => `it cannot be queried (${p.error})`,
  NotAStandby: () => 'it is not a standby',
  OtherDatabase: () =>
    'it has the data of another database, perhaps its only copy. If that data is not needed, delete its claim and its pod',
  LogOverwritten: () =>
    "it may have fetched the rolled-back leader's log over its own, so a promotion could destroy its data. Dump that while it runs",
  Leaving: () => 'its pod or its claim is being deleted',
  SameNode: (p: { node: string }) => `it shares node ${p.node} with the leader`,
  OtherLayout: () => "its data directory has another path on its volume than the leader's",
  NodeRefusesLeader: (p: { node: string }) =>
    `node ${p.node} would not accept the leader's pod, because of a cordon, a taint or the pod's affinity`,
  NodeLacksRoom: (p: { node: string; resource: string }) =>
    `node ${p.node} lacks the ${p.resource} that the leader's pod requests`,
  CannotBeReplaced: () =>
    'a failover leaves it an empty volume, and nothing in its StatefulSet or ConfigMaps shows that it then copies the leader',
  VolumeFull: () => 'its volume is almost full',
  NotFollowing: () => 'it does not follow the leader, or is behind',
});
