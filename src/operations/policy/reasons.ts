// Everything a DataPolicy reports. The codes are part of the API: docs/reference/policy-reasons.md lists them.

import type { ActionName } from '../base/data-policy.ts';
import { TO_SERVE } from '../base/facts/operator.ts';
import { type Reason, reason, reasons } from '../base/reason.ts';
import type { ScaleUpActionName } from '../base/scale-up.ts';
import { counted, listed } from '../base/text.ts';
import { HOW_TO_QUERY } from '../members/reasons.ts';

/** A `Reason` with its subject, as recorded in a DataPolicy's status or timeline. */
export interface Statement extends Reason {
  /** The name of the pod or StatefulSet that the statement is about. */
  readonly subject: string;
  /** The command that overrides the hold once. */
  readonly override?: string;
}

export const about = (subject: string, why: Reason, override?: string): Statement => ({
  ...why,
  subject,
  ...(override === undefined ? {} : { override }),
});

export type AnyActionName = ActionName | ScaleUpActionName;

type None = Record<string, never>;
type Member = { member: string };
type Revision = { revision: string };
type Switchover = { from: string; to: string };
type Formats = { members: readonly string[]; format: string; image: string };
type Restart = { hasFollowers: boolean };
type LeaderChange = Switchover & { term?: number; shard?: string };
type OfAction = { operation: AnyActionName; member?: string };
type Advance = OfAction & { remaining?: number; cause?: { message: string }; error?: string };

const ACTIVITIES: Readonly<Record<AnyActionName, (member: string) => string>> = {
  beforeStop: (member) => `preparing ${member} for a restart`,
  afterStart: (member) => `returning ${member} to service`,
  drain: (member) => `moving data off ${member}`,
  cancelDrain: (member) => `undoing the removal of ${member}`,
  afterLeave: (member) => `cleaning up after ${member}`,
  afterRollout: () => 'running the steps that follow a rollout',
  setAside: (member) => `setting aside the claims that ${member} left`,
  join: (member) => `adding ${member} to the database`,
  cancelJoin: (member) => `undoing the addition of ${member}`,
  rebalance: () => 'rebalancing the data',
  cancelRebalance: () => 'stopping the rebalancing',
};
const activity = ({ operation, member = '' }: OfAction): string => ACTIVITIES[operation](member);
const inShard = ({ shard }: LeaderChange): string => (shard === undefined ? '' : ` of shard ${shard}`);

const detail = (error: string | undefined): string => (error === undefined ? '' : `: ${error}`);
const hasFormat = ({ members, format }: Formats): string =>
  `${listed(members)} ${members.length === 1 ? 'has' : 'have'} data in format ${format}`;
const KEEPS_ROLES = 'pass --accept role-reset to a change, or set rollout.allowUnchecked in its DataPolicy';
const FORMAT_FIX = 'Use an image that can read it, or restore an earlier backup';
const restartsEmpty = (why: string, { hasFollowers }: Restart): string =>
  `it is the leader and ${why}, so it may restart empty${hasFollowers ? ' and its followers would replicate that' : ''}. Make it persist its data on a volume, in a way that its next start reads, or set rollout.allowDataLoss`;

/** Why a member does not count as healthy. */
export const health = reasons({
  PodMissing: (p: Member) => `${p.member} has no pod`,
  MemberTerminating: (p: Member) => `${p.member} is terminating`,
  MemberNotReady: (p: Member) => `${p.member} is not Ready`,
  ScaledToZero: (_: None) => 'the database is scaled to 0',
  MemberNotQueried: (p: Member) => `${p.member} has not been queried yet`,
});

/** Why a member must not be updated, removed or stopped now. In the messages, "it" refers to that member. */
export const gate = reasons({
  NoProfile: (_: None) =>
    'no DataProfile matches the StatefulSet. Annotate it with perdure.dev/data-profile=PROFILE; "perdure why" names the profile if it recognizes the server',
  ProfileNotFound: (p: { profile: string }) =>
    `the annotation perdure.dev/data-profile names the profile ${p.profile}, which does not exist. Correct the name, or create the DataProfile`,
  BackupRequired: (p: { seconds: number }) =>
    `rollout.requireBackupSeconds is set, and no backup from the last ${p.seconds} s has passed a restore test`,
  PausedBeforeLeader: (_: None) => 'it is the leader, and rollout.pauseBeforeLeader is set',
  PausedBeforePossibleLeader: (_: None) =>
    'it does not report its state and may be the leader, and rollout.pauseBeforeLeader is set',
  PossibleLeaderMayRestartEmpty: (_: None) =>
    'it does not report its state and may be the leader; whether it persists its data is unknown',
  LeaderNotPersistent: (p: Restart & { failsIn?: string }) =>
    !p.failsIn
      ? restartsEmpty('persistence is turned off or failing, or its files are incomplete', p)
      : `it is the leader and cannot write to ${p.failsIn}, so its latest writes are only in its memory. If that volume is full, enlarge it with perdure resize, and add --move if it cannot be expanded`,
  LeaderPersistenceUnknown: (p: Restart) => restartsEmpty('whether it persists its data is unknown', p),
  LeaderDataNotOnVolume: (p: Restart & { directory: string }) =>
    restartsEmpty(`its data directory ${p.directory} is not on a persistent volume`, p),
  SwitchoverUnsupported: (p: { outdated: readonly string[]; profile: string }) =>
    `it is the leader and would be updated before ${listed(p.outdated)}, and profile ${p.profile} cannot request a switchover here. Make ${p.outdated[0]} the leader, or set rollout.allowDowntime`,
  SwitchoverLimitReached: (p: { attempts: number; candidate: string }) =>
    `it is still the leader after ${counted(p.attempts, 'switchover request')}. Make ${p.candidate} the leader`,
  NoSwitchoverCandidate: (p: { candidates: readonly string[] }) =>
    `it is the leader, and no follower is ready to take over: ${listed(p.candidates)} must first apply the received log`,
  NextStartDiffers: (p: { error: string }) => `it may not come back with its data: ${p.error}`,
  SettingsUntried: (p: { error: string; name: string }) =>
    `${p.error}. Undo that edit, or apply it on purpose with "kubectl rollout restart sts/${p.name}"`,
  RestartUnchecked: (p: { error: string }) =>
    `${p.error}. Let that check run, or set rollout.allowUnchecked to restart without it`,
  RestartIrreversible: (p: { error: string }) =>
    `it is the leader, and its data cannot be kept safe from its next start: ${p.error}. Fix that, or set rollout.allowUnchecked`,
  BudgetExhausted: (p: { name: string }) => `PodDisruptionBudget ${p.name} allows no disruption now`,
  MemberUnsteady: (p: Member) => `${p.member} has crashed repeatedly, and has not stayed up for a minute since`,
  RolesManagedElsewhere: (p: { leader: string; manager: string }) =>
    `${p.leader} leads, and it is not known whether ${p.manager} makes a restarted member follow the leader. If it does, ${KEEPS_ROLES}`,
  RolesChangedByHand: (p: { leader: string; first: string }) =>
    `${p.leader} leads instead of ${p.first}, and this set holds no elections, so a restart may bring the former roles back and leave two leaders. If the members keep their roles across a restart, ${KEEPS_ROLES}`,
  FollowerOnCordonedNode: (p: { member: string }) =>
    `it is the leader, and a switchover could go to ${p.member}, whose node is being drained too. It waits briefly for that member to move`,
  SwitchoverPending: (p: Switchover & { isFollower?: boolean }) =>
    p.isFollower
      ? `a switchover from ${p.from} is in progress, and may promote it. Try again in a few seconds`
      : `it is the leader; a switchover to ${p.to} has been requested. Try again in a few seconds`,
  SwitchingVolumes: (p: { loss?: string | undefined }) =>
    p.loss ??
    "it is the leader, and its volume cannot leave the node. The operator is restarting it on a standby's volume. Try again in a few seconds",
  NotReplicated: (_: None) => 'the members do not replicate each other, so no other has its data',
  LeaderCannotLeave: (p: { candidate: string }) => `it is the leader. Make ${p.candidate} the leader first`,
  ImageOlderThanData: (p: Formats) =>
    `${hasFormat(p)}, and ${p.image} is older than every image observed with that format. ${FORMAT_FIX}`,
  ImageFormatMismatch: (p: Formats & { imageFormats: readonly string[] }) =>
    `${hasFormat(p)}, and ${p.image} was only observed with format ${listed(p.imageFormats)}. ${FORMAT_FIX}`,
  ImageNeedsConversion: (p: { member: string; format: string; image: string }) =>
    `${p.member} has data in format ${p.format}, on which ${p.image} cannot start. Keep the major version, or convert the data with "perdure upgrade"`,
  NoUpgradePath: (p: { image: string; error: string }) => `${p.image} is not a supported upgrade: ${p.error}`,
  ImageCannotTakeOver: (p: { error: string }) => `the new image cannot start on this data: ${p.error}`,
  ReplacesDatabase: (p: { name: string; claim: string; directory: string; error: string }) =>
    `it would take the place of sts/${p.name} without its data, which is in ${p.directory} on claim ${p.claim}: ${p.error}. If this is a Helm upgrade, roll it back, because it may already have changed Services and Secrets. To move the data, render the new manifests, and run: perdure migrate sts/${p.name} -f new.yaml`,
  StartsWithoutData: (p: { claim: string; directory: string; error: string }) =>
    `with this template it would not start with its data, which is in ${p.directory} on claim ${p.claim}: ${p.error}. Start it with the template that it last ran, and make the change while it runs. Override this only if you have moved or converted the data`,
  AddsEmptyServer: (p: Member & { name: string }) =>
    `${p.member} would start as an empty database behind Service ${p.name}, because nothing in its manifests makes it a replica. Set up replication first. If the members are meant to be separate databases, annotate the StatefulSet with perdure.dev/independent-members=true`,
  SharesDataDirectory: (p: { name: string; claim: string }) =>
    `it would start a second server on the files that sts/${p.name} is using on claim ${p.claim}, which can corrupt them. Scale that StatefulSet to 0 first, and make sure that its pods are gone`,
  BeingHeld: (_: None) => 'the database is being stopped, because another cluster takes over',
  VotersUnknown: (_: None) => 'none of the remaining members reports the number of voters',
  MemberIdUnknown: (_: None) => 'it does not report its member ID',
  QuorumLostByRemoval: (p: { responding: number; voters: number; quorum: number }) =>
    `without it only ${p.responding} of ${p.voters} voters respond, and the quorum is ${p.quorum}`,
  StillVoter: (p: { automatic: boolean }) =>
    `it is still a voter and would count towards the quorum permanently. ${p.automatic ? 'The policy removes it from the membership in its turn' : 'Remove it from the membership first'}`,
  VoterRejoined: (_: None) => 'it has rejoined the membership as a voter',
  AwaitingTurn: (p: { policyStatus?: string }) =>
    `its DataPolicy has not approved this yet${p.policyStatus === undefined ? '' : ` (${p.policyStatus})`}`,
  ActionInProgress: (p: OfAction) => `only one member may be disrupted at a time, and the policy is ${activity(p)}`,
  PreparingToStop: (p: { cause?: { message: string }; error?: string }) =>
    `it is being prepared for a restart${detail(p.error ?? p.cause?.message)}. Try again in a few seconds`,
  NotDrained: (_: None) => 'the policy has not finished moving its data to the other members',
  GoneBeforeDrained: (p: Member) =>
    `${p.member} is gone, but its data was not moved to the other members. Scale up again to bring it back`,
  PermitInUse: (p: Member) => `only one member may be disrupted at a time, and ${p.member} holds the permit`,
  StillResponding: (_: None) =>
    'it still responds, and could keep writing alongside its replacement. Delete it without --force',
  ReadyButStateUnknown: (p: { error?: string }) =>
    `it is Ready but does not report its state${detail(p.error)}. ${HOW_TO_QUERY}`,
  RunningButStateUnknown: (p: { error?: string }) =>
    `it is not Ready, but it is running and does not report its state${detail(p.error)}. It may be recovering, acknowledge commits, or have writes that no other member has`,
  FeedsReplicas: (p: { members: readonly string[] }) =>
    `it is the upstream of ${listed(p.members)}. Point that replication at a member that remains`,
  LastPersistentCopy: (_: None) =>
    'none of the remaining members is known to persist its data (for a cache, set rollout.allowDataLoss)',
  MayHoldLostData: (_: None) => 'it may still have the data that the leader lost, unless you have rebuilt it since',
  TemplateMovesData: (p: { directory: string }) =>
    `the new template changes its data directory or volume mount, so it would start without the data that is now in ${p.directory}. Undo that change, or move the data first`,
  ClaimTerminating: (p: { claim: string }) =>
    `its claim ${p.claim} is being deleted, and would go with the pod. Back up its data, then delete the pod yourself`,
  ClaimUnknown: (p: { claim: string; error: string }) =>
    `whether its claim ${p.claim} is being deleted is unknown: ${p.error}. The operator needs permission to get claims`,
  ChangingTooFast: (_: None) =>
    'the pod, its StatefulSet or its policy kept changing while the members were queried. Try again',
  ScaleToZeroDeletesVolumes: (_: None) =>
    'scaling to 0 would delete the volumes of all members (persistentVolumeClaimRetentionPolicy.whenScaled is Delete)',
  ScaleToZeroLosesData: (p: { cause: { reason?: string; message: string } }) =>
    `scaling to 0 stops every member, and the database may not come back with its data: ${p.cause.message}`,
  NoPersistentVolume: (_: None) =>
    'its pods have no persistent volume. Move the data to one, or set rollout.allowDataLoss',
  DeletionDeletesVolumes: (_: None) =>
    'deleting it would delete the volumes of its members (persistentVolumeClaimRetentionPolicy.whenDeleted is Delete). To keep them, set that to Retain first',
  ClaimOfFormerMember: (p: Member & { claim: string }) =>
    `${p.member} has left the database, and cannot rejoin with the data on claim ${p.claim}. Delete that claim first`,
  ClaimsNotKept: (p: { error: string }) =>
    `it may have rows that no log records, and its volumes cannot be kept: ${p.error}. Or set persistentVolumeClaimRetentionPolicy.whenScaled to Retain`,
  PolicyDeleted: (_: None) =>
    'the DataPolicy was deleted during a rollout or scale-down, which stays held. Create the policy again, or undo that change',
});

/** What the policy is doing or waiting for. */
export const progress = reasons({
  StatefulSetNotFound: (p: { name: string; namespace: string }) =>
    `StatefulSet ${p.name} not found in namespace ${p.namespace}. A DataPolicy must have the name of its StatefulSet, or list it in spec.sets`,
  ReplacementAllowed: (p: { name: string; claim: string; user: string }) =>
    `${p.user} has used an override to create ${p.name} without the data on claim ${p.claim}`,
  StatefulSetHasPolicy: (p: { name: string; policy: string }) =>
    `StatefulSet ${p.name} already has DataPolicy ${p.policy}. Delete one of the two policies, or change spec.sets`,
  ProfilesDiffer: (p: { profiles: readonly string[] }) =>
    `the StatefulSets have different profiles (${listed(p.profiles)}). Give each database its own DataPolicy`,
  NamespaceNotServed: (p: { namespace: string }) =>
    `the operator does not serve namespace ${p.namespace}, so this policy is not enforced. ${TO_SERVE}`,
  WebhookMissing: (p: { configurations: readonly string[] }) =>
    `${listed(p.configurations)} not found. Run "perdure operator status"`,
  WebhookPending: (_: None) =>
    "drains, deletes and scale-downs are not gated until the operator has updated its webhook. If this lasts, read the operator's log",
  NextStatefulSet: (p: { name: string }) => `continuing with StatefulSet ${p.name}`,
  StatefulSetNotObserved: (_: None) => 'waiting for the StatefulSet controller',
  OnDeleteStrategy: (_: None) => 'the update strategy is OnDelete, so the policy cannot order updates',
  RecreateUnfinished: (_: None) => '"perdure recreate" is updating the members. If it was interrupted, run it again',
  UpgradeUnfinished: (p: { image: string }) =>
    `"perdure upgrade" is updating the members to ${p.image}. If it was interrupted, run it again`,
  Paused: (_: None) => 'paused; no member is updated, and the StatefulSet is not modified',
  QueryingMembers: (_: None) => 'querying the members',
  UpToDate: (p: Revision & { replicas: number }) => `${counted(p.replicas, 'member')} at revision ${p.revision}`,
  RolloutStarted: (p: Revision) => `started the rollout to ${p.revision}`,
  RolloutResumed: (_: None) => 'resuming the rollout',
  RolloutUndone: (_: None) => 'the rollout was undone',
  RolloutFinishing: (_: None) => 'waiting for the StatefulSet controller to finish the rollout',
  RolloutComplete: (p: Revision) => `completed the rollout to ${p.revision}`,
  UpdatingMember: (p: Member) => `updating ${p.member}`,
  UpdateOverridden: (p: Member) => `updating ${p.member} by override`,
  RemovingMember: (p: Member) => `scaling down: removing ${p.member}`,
  RemovalOverridden: (p: Member) => `scaling down: removing ${p.member} by override`,
  MemberRemoved: (p: Member) => `removed ${p.member}`,
  RemovingVoter: (p: Member) => `removing ${p.member} from the membership; its volume cannot be reused afterwards`,
  VoterRemovalFailed: (p: Member & { by: string; error: string }) =>
    `${p.by} could not remove ${p.member} from the membership: ${p.error}`,
  MemberStillCounted: (p: Member) => `${p.member} is gone, but the other members still count it`,
  ForgettingMember: (p: Member & { by: string }) => `${p.member} is gone; waiting for ${p.by} to forget it`,
  RediscoveringPeers: (p: Member & { by: string }) =>
    `${p.member} is gone; waiting for ${p.by} to rediscover the remaining members`,
  ForgetFailed: (p: Member & { by: string; error: string }) => `${p.by} could not forget ${p.member}: ${p.error}`,
  ForgetOverridden: (p: Member) => `removed ${p.member} by override; the other members may still count it`,
  JoinAbandoned: (p: { member: string }) =>
    `the join of ${p.member} was abandoned, and it is not healthy. Add it with the database's own tools, or scale back`,
  AwaitingSelfJoin: (p: Member & { selfJoinMs: number }) =>
    `${p.member} gets ${p.selfJoinMs / 1000} s to join by itself`,
  MembershipUnknown: (p: Member & { error?: string }) =>
    `${p.member} may have stale claims, but whether the database still relies on them is unknown${detail(p.error)}`,
  ClaimNotCreatedForPod: (p: Member) =>
    `a claim of ${p.member} is older than its pod, and the StatefulSet did not create it. Joining may erase its data. Override only if it is empty, or was seeded for this member`,
  ClaimsNotSetAside: (p: Member & { error: string }) =>
    `${p.error}. Or delete the claims of ${p.member} yourself, once you no longer need their data`,
  JoinSettingsDenied: (p: { name: string }) =>
    `the operator may not write ConfigMap ${p.name}. Install it with the value scaleUp.settings`,
  SwitchoverRequested: (p: Switchover) => `requested a switchover from ${p.from} to ${p.to}`,
  SwitchoverFailed: (p: Switchover & { error?: string }) =>
    `the switchover from ${p.from} to ${p.to} failed${detail(p.error)}`,
  SwitchoverComplete: (p: LeaderChange) => `${p.to} took over from ${p.from} as the leader${inShard(p)}`,
  Failover: (p: LeaderChange & { afterStop?: boolean; trouble?: string }) =>
    p.trouble !== undefined
      ? `failover: ${p.from} ${p.trouble}, so it was restarted on the volume of ${p.to}`
      : `failover: ${p.to} replaced ${p.from} as the leader${inShard(p)}${p.afterStop ? `, after ${p.from} was stopped` : '; the policy did not request it'}`,
  RestartUnprotected: (p: Member & { error: string }) =>
    `if ${p.member} starts with other data, its restart may not be reversible: ${p.error}`,
  RestartCopyKept: (p: Member & { path: string; source: string }) =>
    `the data that ${p.member} had before its restart is kept in its directory ${p.path}${appendedHint(p.source)}. It may be the only copy, so delete it only once you have checked the member's data`,
  PersistenceEnded: (p: Member) =>
    `${p.member} no longer persists its data, so its next restart loses the writes from now on`,
  DataPutBack: (p: Member & { path: string }) =>
    `${p.member} started with other data, and has its former data again. Any writes that it took in between are only in its directory ${p.path}/replaced`,
  DataNotPutBack: (p: Member & { path: string }) =>
    `${p.member} started with other data, and its former data was not put back from its directory ${p.path}. Its followers keep that data until they restart or you accept the loss. To go back, save that directory, undo the rollout, and override the hold for each member by name`,
  ActionStarted: (p: OfAction) => `started ${activity(p)}`,
  ActionRunning: (p: Advance) =>
    `${activity(p)}${detail(p.cause?.message ?? (p.remaining === undefined ? undefined : `${p.remaining} left`))}${p.error === undefined ? '' : `; the last attempt failed: ${p.error}`}`,
  ActionBlocked: (p: Advance) => `cannot continue ${activity(p)}${detail(p.cause?.message)}`,
  ActionComplete: (p: OfAction) => `finished ${activity(p)}`,
  ActionOverridden: (p: OfAction) => `stopped ${activity(p)} by override`,
  DisruptionAllowed: (p: Member & { action: 'Evict' | 'Delete'; user: string; overridden: boolean }) =>
    `${p.user} was allowed to ${p.action === 'Evict' ? 'evict' : 'delete'} ${p.member}${p.overridden ? ' by override' : ''}`,
  PermitEnded: (p: Member) => `stopped waiting for ${p.member} by override`,
  DataAccepted: (_: None) => "accepted the leader's present data by override",
  AwaitingDisruption: (p: Member) => `waiting for ${p.member} to stop`,
  Soaking: (p: Member & { soakMs: number }) => `${p.member} is back and must stay healthy for ${p.soakMs / 1000} s`,
  MemberRecovered: (p: Member) => `${p.member} is healthy again`,
});

type Measured = { name: string; value: number; limit: number };
const beyond = ({ name, value, limit }: Measured): string =>
  `${name} is ${Number(Number(value).toPrecision(4))}, ${value > limit ? 'above' : 'below'} its limit of ${limit}`;

/** The analysis of a rollout. `name` is that of a metric. */
export const metrics = reasons({
  AnalysisDelayed: (p: Member & { initialDelayMs: number }) =>
    `the metrics are judged once ${p.member} has been healthy for ${p.initialDelayMs / 1000} s`,
  AwaitingSample: (p: Member & { name: string }) => `${p.name} has no sample since ${p.member} became healthy`,
  WatchingMetrics: (p: Member & { soakMs: number }) =>
    `${p.member} is updated, and the metrics must stay within their limits for ${p.soakMs / 1000} s`,
  MetricsPassed: (p: Member) => `the metrics stayed within their limits after the update of ${p.member}`,
  MetricOutOfLimit: (p: Measured) => `${beyond(p)}, which failureLimit still tolerates`,
  MetricBreached: (p: Member & Measured) =>
    `after the update of ${p.member}, ${beyond(p)}. Undo the rollout, or roll out a fix`,
  MetricMissing: (p: { name: string; member?: string }) =>
    p.member === undefined
      ? `${p.name} has no value. Check its query, and that there is traffic`
      : `${p.name} has series for the other members, but none for ${p.member}. Check that Prometheus scrapes it`,
  MetricStale: (p: { name: string; ageMs: number }) =>
    `the newest sample of ${p.name} is ${Math.round(p.ageMs / 1000)} s old. Check that Prometheus still scrapes it`,
  MetricQueryFailed: (p: { name: string; error: string }) => `${p.name} cannot be queried: ${p.error}`,
  AnalysisOverridden: (p: Member) => `stopped judging the metrics of ${p.member} by override`,
});

/** The renewal of certificates. */
export const certificates = reasons({
  ReloadingCertificate: (p: Member) => `waiting for ${p.member} to present its renewed certificate`,
  CertificateReloadFailed: (p: Member & { error: string }) =>
    `${p.member} could not reload its certificate: ${p.error}`,
  RestartingForCertificate: (p: Member) => `restarting ${p.member} for its renewed certificate`,
  CertificateRestartHeld: (p: Member & { cause: { message: string } }) =>
    `cannot restart ${p.member} for its renewed certificate: ${p.cause.message}`,
  CertificateServed: (p: Member & { serial: string }) => `${p.member} presents the certificate ${p.serial}`,
  CertificateUnread: (p: Member) => `the certificate that ${p.member} presents could not be read`,
  RenewedCertificateNotValid: (p: Member) =>
    `the certificate in the Secret of ${p.member} has expired or is not valid yet, so it is not loaded`,
  RenewedKeyMismatch: (p: Member) =>
    `the certificate in the Secret of ${p.member} does not match its private key, so it is not loaded`,
  RenewedKeyUnchecked: (p: Member) =>
    `${p.member} is the only member, and needs a restart for a certificate whose private key could not be checked. Override to restart it`,
  CertificateNeedsRestart: (p: Member) =>
    `${p.member} needs a restart for its renewed certificate, and certificates.restart is false`,
  RestartKeptCertificate: (p: Member) =>
    `${p.member} presents its old certificate even after a restart. Check which files its server reads`,
});

/** Keeps the code of a reason, and adds context to its text. */
const inContext = (why: Reason, params: Reason['params'], text: string): Reason =>
  reason(why.reason, { ...why.params, ...params }, () => text);

export type Action = 'Update' | 'Remove';
const VERBS: Readonly<Record<Action, string>> = { Update: 'update', Remove: 'remove' };

/** Builds the reason for a member whose update or removal is held back by a failed safety check (`why`). */
export const holding = (member: string, action: Action, why: Reason): Reason =>
  inContext(why, { action }, `cannot ${VERBS[action]} ${member}: ${why.message}`);

/** Builds the reason for a member that must wait its turn, because another member is being disrupted. */
export const queued = (member: string, action: Action, why: Reason): Reason =>
  inContext(why, { action }, `waiting to ${VERBS[action]} ${member}: ${why.message}`);

/** Extends a reason to explain that the member is held back only because its removal would delete its data. */
export const beforeDeletingData = (why: Reason): Reason =>
  inContext(
    why,
    { deletesData: true },
    `its data would be deleted, and ${why.message}. To remove it without that proof, keep its data on a claim with persistentVolumeClaimRetentionPolicy.whenScaled: Retain`,
  );

export const overrideDeletesData = (member: string, why: Reason): Reason =>
  inContext(
    why,
    { overrideDeletesData: true },
    `${why.message}. An override permanently deletes the data of ${member}`,
  );

export const scalingUp = (why: Reason): Reason => inContext(why, {}, `waiting to scale up: ${why.message}`);

export const oneAtATime = (why: Reason): Reason =>
  inContext(why, {}, `only one member may be disrupted at a time, and ${why.message}`);

export const unlessDowntimeAllowed = (why: Reason): Reason =>
  inContext(
    why,
    {},
    `${why.message}. Set rollout.allowDowntime to continue anyway; without a DataPolicy, pass --accept downtime`,
  );

/** A server that loads the same append-only file writes to its hard-linked copy too. */
export function appendedHint(source: string): string {
  return source.endsWith('.aof')
    ? ' (later writes are appended to it; its file "sizes" says where to truncate a duplicate)'
    : '';
}
