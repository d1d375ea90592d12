// The part of a DataPolicy that makes new members join (docs/scale-up.md).
import { isRecord } from '../../base/json.ts';
import type { ActionStatus } from './data-policy.ts';

/**
 * - `setAside` keeps the claims of a former member under other names, so that its ordinal starts empty.
 * - `join` adds a member to the membership, and gives it a vote once it has caught up.
 * - `rebalance` gives the new members their share of the data.
 * - `cancelJoin` and `cancelRebalance` leave no half-made change behind when one of those is no longer wanted.
 */
export type ScaleUpActionName = 'setAside' | 'join' | 'cancelJoin' | 'rebalance' | 'cancelRebalance';
export type ScaleUpAction = ActionStatus<ScaleUpActionName>;

export interface ScaleUpSpec {
  readonly rebalance: boolean;
  readonly bytesPerSecond: number;
  /** How long a new pod may take to join by itself. */
  readonly selfJoinMs: number;
}

/**
 * - `Joining`: the member has new claims, and is not in the membership yet.
 * - `Balancing`: it has joined, and is still to get its share of the data.
 * - `Joined`: nothing is left to do.
 * - `Abandoned`: the user has overridden its join, and it has not been seen healthy since.
 * - `Away`: a scale-down has reached it, or its claims are older than its pod. They may hold stale data.
 */
export type Standing = 'Joining' | 'Balancing' | 'Joined' | 'Abandoned' | 'Away';

export interface ScaleUpStatus {
  readonly members: readonly { readonly name: string; readonly state: Standing }[];
  /** Unlike `status.action`, this one holds no eviction or rollout. It waits for them. */
  readonly action?: ScaleUpAction | undefined;
}

const DEFAULT_MIB_PER_SECOND = 50;
const DEFAULT_SELF_JOIN_SECONDS = 20;

/** Undefined unless the policy has opted in. */
export function scaleUpSpec(given: unknown): ScaleUpSpec | undefined {
  if (!isRecord(given) || given.join !== true) return undefined;
  const { rebalance, maxMiBPerSecond = DEFAULT_MIB_PER_SECOND, selfJoinSeconds = DEFAULT_SELF_JOIN_SECONDS } = given;
  return {
    rebalance: rebalance === true,
    bytesPerSecond: Number(maxMiBPerSecond) * 2 ** 20,
    selfJoinMs: Number(selfJoinSeconds) * 1000,
  };
}

/** The ConfigMap through which a policy passes start settings to a joining member. */
export const joinSettingsName = (set: string): string => `${set}-join`;
