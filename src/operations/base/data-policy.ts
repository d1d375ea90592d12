import { isRecord } from '../../base/json.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';

export const DATA_POLICIES: ResourceId = { group: 'perdure.dev', version: 'v1alpha1', resource: 'datapolicies' };

/** On a DataPolicy: the member (or, for its scale and its template, the set) that may go once, whatever the gates say. */
export const OVERRIDE_ANNOTATION = 'perdure.dev/let-go';

/** On a StatefulSet: the partition that its DataPolicy last wrote. */
export const PARTITION_ANNOTATION = 'perdure.dev/partition';

/** What follows in a message is the override; before it stand the reason and the way out. */
export const ALL_THE_SAME = ' To let it go once all the same: ';

/**
 * The partition of a set at rest: above any number of members, so that a new template reaches nobody before its gates. Not the
 * number of replicas: a member that is added meanwhile would be of the new revision at once.
 */
export const IDLE_PARTITION = 1_000_000;

/** What a DataPolicy asks for. It has the name of its set, so no set has two. */
export interface PolicySpec {
  readonly paused: boolean;
  /** Label the members by their role, for Services. */
  readonly labelRoles: boolean;
  /** Names of the Services to keep, by role. */
  readonly services: Readonly<Partial<Record<'leader' | 'follower', string>>>;
  readonly observeMs: number;
  /** How much a member may lack of what its leader has, in the unit of the profile. */
  readonly maxLag: number;
  readonly soakMs: number;
  readonly pauseBeforeLeader: boolean;
  readonly allowDowntime: boolean;
  /** Restart a leader that would come back without its data, as suits a cache. */
  readonly allowDataLoss: boolean;
}

/** The right of one member to be away. There is one for a set, stored before the act it is for. */
export interface Permit {
  readonly member: string;
  /** The pod that goes; the one that comes after it is another. */
  readonly uid: string;
  /** Updated; removed for good; stopped by somebody who was let (an eviction, a delete); or let go by its user, whatever the gates say. */
  readonly reason: 'Update' | 'Leave' | 'Stop' | 'LetGo';
  readonly since: string;
  /** Who was away already when a user let this one go all the same: it ends when they are back too. */
  readonly beside?: readonly string[];
  /** How many had a vote when its own was to be struck off, or forgotten. */
  readonly voters?: number;
  /** Since when it is back and well. */
  readonly wellSince?: string;
}

/** A data format that an image was seen to work with. */
export interface ObservedFormat {
  readonly image: string;
  readonly formats: readonly string[];
}

/** What a member said, and when; what is unknown is left out. */
export interface MemberStatus {
  readonly name: string;
  readonly role?: 'leader' | 'follower';
  readonly term?: number;
  readonly lagReceived?: number;
  readonly lagApplied?: number;
  readonly version?: string;
  readonly format?: string;
  readonly voters?: number;
  readonly mayStop?: boolean;
  readonly silent?: string;
  readonly observedAt: string;
}

/** The member that leads, as last heard of. A later word counts only when its term is no older. */
export interface KnownLeader {
  readonly member: string;
  readonly term?: number;
}

export interface TimelineEntry {
  readonly time: string;
  readonly says: string;
}

/** Waiting: all are up to date, and a member that was let go is not back yet. */
export type Phase = 'Settled' | 'Updating' | 'Waiting' | 'Held' | 'Paused';

export interface PolicyStatus {
  readonly phase?: Phase;
  readonly message?: string;
  /** The revision that the members have, or are on their way to. */
  readonly revision?: string;
  readonly permit?: Permit;
  /** How often the leader was asked to hand over since a member last went. */
  readonly handOvers?: number;
  readonly members?: readonly MemberStatus[];
  readonly formats?: readonly ObservedFormat[];
  /** Where roles are labelled. */
  readonly leader?: KnownLeader;
  readonly timeline?: readonly TimelineEntry[];
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason: string;
    readonly message: string;
    readonly lastTransitionTime: string;
  }[];
}

export interface DataPolicy extends KubeObject {
  readonly status?: PolicyStatus;
}

const numberOr = (value: unknown, other: number): number => (typeof value === 'number' && value >= 0 ? value : other);

/** The spec with its defaults; its structure is checked by the definition (examples/data-policy). */
export function policySpec({ spec }: KubeObject): PolicySpec {
  const given = isRecord(spec) ? spec : {};
  const rollout = isRecord(given.rollout) ? given.rollout : {};
  const services = (isRecord(given.services) ? given.services : {}) as PolicySpec['services'];
  return {
    paused: given.paused === true,
    labelRoles: given.labelRoles === true || Object.keys(services).length > 0,
    services,
    observeMs: Math.max(1, numberOr(given.observeSeconds, 5)) * 1000,
    maxLag: numberOr(rollout.maxLag, 0),
    soakMs: numberOr(rollout.soakSeconds, 10) * 1000,
    pauseBeforeLeader: rollout.pauseBeforeLeader === true,
    allowDowntime: rollout.allowDowntime === true,
    allowDataLoss: rollout.allowDataLoss === true,
  };
}
