import { compareText, isRecord } from '../../base/json.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { type AnalysisSpec, type AnalysisStatus, analysisSpec } from './analysis.ts';
import type { FailoverStatus } from './failover.ts';
import type { KnownData, MemberFacts } from './member-facts.ts';
import { type Params, type Reason, reason } from './reason.ts';
import { type ScaleUpSpec, type ScaleUpStatus, scaleUpSpec } from './scale-up.ts';

export const DATA_POLICIES: ResourceId = { group: 'perdure.dev', version: 'v1alpha1', resource: 'datapolicies' };

/**
 * A DataPolicy annotation that overrides the policy's safety checks (its gates) once. Its value names one of these:
 * - a pod, which may then bypass the gates
 * - a StatefulSet, whose next change may then bypass the gates
 * - a workload that does not exist yet, which may then be created without the policy's data
 * - an action, which is then abandoned
 */
export const OVERRIDE_ANNOTATION = 'perdure.dev/let-go';

/** The controller records here which unused override it has seen, and when that expires: `db-2 2026-06-01T12:15:00Z`. */
export const OVERRIDE_EXPIRY_ANNOTATION = 'perdure.dev/let-go-expires';

/**
 * A value of `OVERRIDE_ANNOTATION`. It makes the policy accept the leader's current data, even if that data does not
 * match what the policy recorded earlier (`status.history`). The value is not a valid object name, so it cannot be
 * confused with a pod or StatefulSet.
 */
export const ACCEPT_DATA = 'acceptData';

/** A value of `OVERRIDE_ANNOTATION`. It makes the policy stop waiting for a disrupted member to come back. */
export const END_PERMIT = 'endPermit';

/** A StatefulSet annotation that records the partition that its DataPolicy last wrote. */
export const PARTITION_ANNOTATION = 'perdure.dev/partition';

/** A StatefulSet annotation that names the set's DataPolicy, if their names differ. Used only in messages. */
export const POLICY_ANNOTATION = 'perdure.dev/data-policy';

/** The value of `POLICY_ANNOTATION` while a rollout or scale-down stays held after its policy was deleted. */
export const DELETED_POLICY = '(deleted)';

/**
 * The value of `rollingUpdate.partition` between rollouts. It exceeds any replica count, so no pod gets a new template
 * before the gates allow that. A partition equal to the replica count would not be enough: a pod added by a scale-up
 * would get the new revision at once.
 */
export const IDLE_PARTITION = 1_000_000;

/** How to reach the database. Whatever is omitted is discovered from the pod. Paths are in the database's container. */
export interface Connection {
  readonly container?: string;
  readonly port?: number;
  readonly timeoutSeconds?: number;
  readonly username?: string;
  readonly passwordFile?: string;
  /** The name of an environment variable of the container. */
  readonly passwordVariable?: string;
  /** A Secret in the policy's namespace. */
  readonly secret?: { readonly name: string; readonly passwordKey?: string; readonly usernameKey?: string };
  readonly tls?: {
    readonly enabled?: boolean;
    readonly caFile?: string;
    readonly certFile?: string;
    readonly keyFile?: string;
    readonly insecureSkipVerify?: boolean;
  };
}

/**
 * The actions that a database profile can define:
 * - `beforeStop` prepares a running member for a restart, for example by moving its leadership.
 * - `afterStart` undoes `beforeStop`, once the member runs again or the restart was cancelled.
 * - `drain` moves the data off a member that is being scaled away, and takes the member out of the membership.
 * - `afterLeave` cleans up once the pod of the drained member is gone.
 * - `cancelDrain` restores the member's full membership, if the scale-down is reverted before `afterLeave` is done.
 * - `afterRollout` runs once all members are updated and healthy.
 */
export const ACTION_NAMES = ['beforeStop', 'afterStart', 'drain', 'cancelDrain', 'afterLeave', 'afterRollout'] as const;
export type ActionName = (typeof ACTION_NAMES)[number];

export interface PolicySpec {
  readonly connection: Connection;
  /**
   * How often members are queried while the policy is idle. 0 means never. If undefined, the profile's interval
   * applies.
   */
  readonly idleMs: number | undefined;
  readonly paused: boolean;
  /** Label pods with their role, for Services. */
  readonly labelRoles: boolean;
  /** Names of the Services to manage, by role. */
  readonly services: Readonly<Partial<Record<'leader' | 'follower', string>>>;
  readonly observeMs: number;
  /** How far a member may be behind the leader, in the profile's unit. */
  readonly maxLag: number;
  readonly soakMs: number;
  /** How old the newest verified backup may be when a rollout starts. */
  readonly requireBackupMs?: number;
  readonly pauseBeforeLeader: boolean;
  readonly allowDowntime: boolean;
  /** If true, a leader may be restarted even if it would come back without its data. This suits a cache. */
  readonly allowDataLoss: boolean;
  /** If true, a member may be restarted although a check of its next start cannot run, or no copy can be kept. */
  readonly allowUnchecked: boolean;
  readonly analysis?: AnalysisSpec | undefined;
  readonly scaleUp?: ScaleUpSpec | undefined;
  /** Commits wait for a standby, and the operator replaces a leader that is lost. */
  readonly failsOver: boolean;
  /** How many standbys the operator runs for that. */
  readonly standbys: number;
  /** Present if renewed certificates are to be reloaded. */
  readonly certificates?: { readonly restart: boolean } | undefined;
}

/** Permission to disrupt one member. A StatefulSet has one permit, and it is stored before the disruption starts. */
export interface Permit {
  readonly member: string;
  /** The UID of the pod to be deleted, which distinguishes it from its replacement. */
  readonly uid: string;
  /**
   * The cause of the disruption: a rollout (`Update`), a scale-down (`Leave`), an eviction or deletion (`Stop`), or the
   * user's override (`LetGo`).
   */
  readonly reason: 'Update' | 'Leave' | 'Stop' | 'LetGo';
  readonly since: string;
  /** Members that were already down when the user overrode the gates. The permit lasts until they are back too. */
  readonly beside?: readonly string[];
  /** The number of voters before this member's removal from the membership. */
  readonly voters?: number;
  /** When the member became healthy again. */
  readonly wellSince?: string;
  /** The profile's `afterStart` has been started for the new pod. */
  readonly followedUp?: boolean;
}

/**
 * A long-running action. The action is stored before its first step, and no other member is disrupted while it exists.
 */
export interface ActionStatus<Name extends string = ActionName> {
  readonly name: Name;
  /** The profile that runs the action. */
  readonly profile: string;
  /** Absent for `afterRollout`. */
  readonly member?: string;
  /** For `beforeStop` and `setAside`: the UID of the pod that is to stop. */
  readonly uid?: string;
  /** The member's ID in the database. */
  readonly id?: string;
  readonly since: string;
  /**
   * For `beforeStop`: when a rollout or client last asked to restart the member. Only requests that pass the safety
   * checks count. After a minute without such a request, the action is undone (see policy/action-state.ts).
   */
  readonly wantedAt?: string;
  /** This field and those below hold the result of the last step. */
  readonly done?: boolean;
  readonly blocked?: boolean;
  readonly remaining?: number;
  readonly progress?: { readonly reason: string; readonly params: Params; readonly message: string };
  readonly error?: string;
  /** What the profile needs for its next step, or for the undo. */
  readonly state?: string;
  /** The PersistentVolumes that `drain` has retained. */
  readonly volumes?: readonly string[];
}

/** A copy of a leader's data on its own volume, for the time of its restart (policy/restart-copy.ts). */
export interface DataCopy {
  readonly path: string;
  /** The files that it was made from. */
  readonly source: string;
  readonly items: number;
}

export interface RestartStatus extends DataCopy {
  readonly member: string;
  /** The pod that had the data. */
  readonly uid: string;
  readonly phase: 'Kept' | 'PuttingBack' | 'Failed';
}

/** A member that does not present the certificate that its Secret has. */
export interface Renewal {
  readonly member: string;
  /** Of the certificate in the Secret. */
  readonly serial: string;
  /** When the policy began to reload it. */
  readonly since?: string;
  /** The UID of the pod that was restarted for it. */
  readonly restartedPod?: string;
}

/** A member that a scale-down has taken out of the database's membership. */
export interface FormerMember {
  readonly name: string;
  readonly leftAt: string;
}

/**
 * The parts of a database that are stored apart from its data directory. A key is a container path, which may be relative
 * to that directory. Its value is a persistent volume with a path in it, or empty if the part ends with the pod.
 */
export type DataParts = Readonly<Record<string, string>>;

/** Where a StatefulSet's data was last seen. The record outlives the StatefulSet, and applies while the claim exists. */
export interface DataLocation {
  readonly statefulSet: string;
  readonly setUid: string;
  /** The pod that had the data. */
  readonly podUid: string;
  readonly claim: string;
  readonly claimUid: string;
  /** The data directory in the container, and its path within the claim. */
  readonly directory: string;
  readonly path: string;
  /** The data directories that the pod's settings named, and the options that chose among their files. */
  readonly configured: readonly string[];
  readonly fileOptions: readonly string[];
  readonly image: string;
  readonly version: string;
  /** The pod's revision, the parts of its data, and what it reported. A record of an earlier release has none of these. */
  readonly revision?: string;
  readonly parts?: DataParts;
  readonly reported?: Partial<Pick<MemberFacts, 'format' | 'appends' | 'memory'>>;
  /** The kind of server, as its clients see it. */
  readonly protocol: string;
  /** Each of these is empty if the StatefulSet has none. */
  readonly release: string;
  readonly component: string;
  readonly serviceName: string;
  readonly database: string;
  /** The token of the restore that created the StatefulSet. */
  readonly restoredBy: string;
  /** The workloads that have run beside this one, or that an override has allowed. */
  readonly beside: readonly string[];
}

/** The data formats that an image was observed to work with. */
export interface ObservedFormat {
  readonly image: string;
  readonly formats: readonly string[];
}

/** What a member last reported. Unknown values are omitted. */
export interface MemberStatus {
  readonly name: string;
  readonly role?: 'leader' | 'follower';
  readonly term?: number;
  readonly lagReceived?: number;
  readonly lagApplied?: number;
  readonly version?: string;
  readonly format?: string;
  readonly voters?: number;
  readonly shard?: string;
  readonly healthy?: boolean;
  readonly recovering?: boolean;
  readonly mayStop?: boolean;
  readonly silent?: string;
  readonly observedAt: string;
}

/** The last known leader. It is replaced only by a leader of the same or a later term. */
export interface KnownLeader {
  readonly member: string;
  readonly term?: number;
  readonly shard?: string;
}

/**
 * The structured form of a status message. All fields are absent if Perdure 0.1 wrote the status, or if the cluster
 * still has the CRD of 0.1.
 */
export interface StoredReason {
  readonly reason?: string;
  /** The name of the pod or StatefulSet that the message is about. */
  readonly subject?: string;
  readonly params?: Params;
  /** The command that overrides the hold once. */
  readonly override?: string;
}

export interface TimelineEntry extends StoredReason {
  readonly time: string;
  readonly says: string;
}

export const HEALTH_STATES = ['healthy', 'degraded', 'failing', 'unknown'] as const;
export type DataHealth = (typeof HEALTH_STATES)[number];

/** The assessment of the database's health. It is not rewritten while further queries give the same result. */
export interface HealthStatus {
  readonly state: DataHealth;
  readonly problems: readonly (Reason & {
    readonly severity: 'blocking' | 'warning' | 'risk';
    readonly member?: string;
  })[];
  readonly notChecked?: readonly string[];
  readonly observedAt: string;
}

/** The facts on which the latest permit was granted. */
export interface Approval {
  readonly member: string;
  readonly reason: Permit['reason'];
  readonly time: string;
  readonly evidence: readonly { readonly member: string; readonly observedAt: string; readonly facts: Params }[];
  readonly notChecked?: readonly string[];
}

/** The phase of a DataPolicy. `Waiting` means that every pod is up to date, but a disrupted member is not back yet. */
export type Phase = 'Settled' | 'Updating' | 'Waiting' | 'Held' | 'Paused';

export interface StatusCondition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly lastTransitionTime: string;
}

/** A member that a client keeps trying to evict. */
export interface HeldEviction {
  readonly member: string;
  readonly uid: string;
  readonly node: string;
  readonly user: string;
  readonly reason: string;
  readonly message: string;
  readonly since: string;
  readonly lastRefusedAt: string;
}

export interface PolicyStatus extends StoredReason {
  /**
   * The generation that the controller last saw, or -1 if it has not seen the policy yet. The admission webhook also
   * writes this status, but never advances this field.
   */
  readonly observedGeneration?: number;
  readonly phase?: Phase;
  readonly message?: string;
  /** The revision that the members run, or are being updated to. */
  readonly revision?: string;
  readonly permit?: Permit;
  readonly approval?: Approval;
  readonly restart?: RestartStatus;
  readonly heldEvictions?: readonly HeldEviction[];
  readonly health?: HealthStatus;
  readonly history?: readonly KnownData[];
  readonly locations?: readonly DataLocation[];
  readonly action?: ActionStatus;
  readonly scaleUp?: ScaleUpStatus;
  readonly analysis?: AnalysisStatus;
  readonly failover?: FailoverStatus;
  readonly formerMembers?: readonly FormerMember[];
  readonly renewals?: readonly Renewal[];
  /** The profile's `afterRollout` is still to run. */
  readonly afterRolloutDue?: boolean;
  /** The profile in use, and the unit of its lags. */
  readonly profile?: string;
  readonly unit?: string;
  /** The last known leader of each shard, to detect failovers. */
  readonly leaders?: readonly KnownLeader[];
  /** The number of switchovers that have been requested since a member was last disrupted. */
  readonly handOvers?: number;
  readonly members?: readonly MemberStatus[];
  readonly formats?: readonly ObservedFormat[];
  /** The last known leader. Present only while the policy labels pods with their role (`labelRoles`). */
  readonly leader?: KnownLeader;
  readonly timeline?: readonly TimelineEntry[];
  readonly conditions?: readonly StatusCondition[];
}

export interface DataPolicy extends KubeObject {
  readonly status?: PolicyStatus;
}

/** Appends the override command for readers who see only the message, as kubectl's users do. */
export const withOverrideHint = (message: string, override: string | undefined): string =>
  override === undefined
    ? message
    : `${message}. ${reason('OverrideHint', { override }, (p) => `To override once: ${p.override}`).message}`;

/**
 * Returns the override command of a status. Perdure 0.1 wrote no `override` field, so the fallback is the command at
 * the end of the message.
 */
export const overrideOf = ({ override, message = '' }: PolicyStatus): string | undefined =>
  override ?? /kubectl -n \S+ annotate --overwrite datapolicy \S+ perdure\.dev\/let-go=\S+$/.exec(message)?.[0];

/** Returns a status's message without the appended override command, for callers that show the command separately. */
export function withoutOverrideHint({ message = '', override }: PolicyStatus): string {
  const hint = withOverrideHint('', override);
  return message.endsWith(hint) ? message.slice(0, message.length - hint.length) : message;
}

/** The names of a policy's StatefulSets, in the order of their updates. */
export function setsOf({ metadata, spec }: KubeObject): readonly string[] {
  return Array.isArray(spec?.sets) && spec.sets.length > 0 ? spec.sets : [metadata.name ?? ''];
}

/**
 * Finds the DataPolicy that manages a StatefulSet. If several policies list the StatefulSet, the policy with the same
 * name as the StatefulSet wins, and otherwise the oldest policy.
 */
export function policyFor<T extends KubeObject>(namespace: string, set: string, policies: readonly T[]): T | undefined {
  const rank = ({ metadata }: T): string =>
    metadata.name === set ? '' : `${metadata.creationTimestamp} ${metadata.name}`;
  return policies
    .filter((policy) => policy.metadata.namespace === namespace && setsOf(policy).includes(set))
    .sort((a, b) => compareText(rank(a), rank(b)))[0];
}

const numberOr = (value: unknown, other: number): number => (typeof value === 'number' && value >= 0 ? value : other);

/** The spec with its defaults. The CRD validates its structure. */
export function policySpec(policy: KubeObject | undefined): PolicySpec {
  const spec: unknown = policy?.spec;
  const given = isRecord(spec) ? spec : {};
  const rollout = isRecord(given.rollout) ? given.rollout : {};
  const failover = isRecord(given.failover) ? given.failover : {};
  const standbys = failover.enabled === true ? numberOr(failover.standbys, 0) : 0;
  const services: PolicySpec['services'] = {
    ...(standbys > 0 && { follower: `${policy?.metadata.name}-follower` }),
    ...(isRecord(given.services) && given.services),
  };
  const certificates = isRecord(given.certificates) ? given.certificates : {};
  return {
    connection: isRecord(given.connection) ? given.connection : {},
    idleMs: typeof given.idleSeconds === 'number' ? given.idleSeconds * 1000 : undefined,
    paused: given.paused === true,
    labelRoles: given.labelRoles === true || Object.keys(services).length > 0,
    services,
    observeMs: Math.max(1, numberOr(given.observeSeconds, 5)) * 1000,
    maxLag: numberOr(rollout.maxLag, 0),
    soakMs: numberOr(rollout.soakSeconds, 10) * 1000,
    ...(typeof rollout.requireBackupSeconds === 'number' && { requireBackupMs: rollout.requireBackupSeconds * 1000 }),
    pauseBeforeLeader: rollout.pauseBeforeLeader === true,
    allowDowntime: rollout.allowDowntime === true,
    allowDataLoss: rollout.allowDataLoss === true,
    allowUnchecked: rollout.allowUnchecked === true,
    analysis: analysisSpec(rollout.analysis),
    scaleUp: scaleUpSpec(given.scaleUp),
    failsOver: failover.enabled === true,
    standbys,
    certificates: certificates.reload === true ? { restart: certificates.restart !== false } : undefined,
  };
}

/** Where the data that a policy protects was last seen. */
export const protectedLocations = (policy: DataPolicy): readonly DataLocation[] =>
  policySpec(policy).allowDataLoss
    ? []
    : (policy.status?.locations ?? []).filter(({ statefulSet }) => setsOf(policy).includes(statefulSet));

/** A policy's spec without its defaults. */
export const writtenSpecOf = (
  policy: DataPolicy,
): { readonly sets?: readonly string[]; readonly connection?: Connection } => policy.spec ?? {};
