import type { Service } from '../service.ts';

/** An entry of the replica set configuration. Fields that are not listed here are passed on unchanged. */
export interface MemberConfig {
  readonly _id: number;
  readonly host: string;
  readonly arbiterOnly: boolean;
  readonly priority: number;
  readonly votes: number;
  readonly hidden?: boolean;
  readonly secondaryDelaySecs?: number;
  readonly horizons?: object;
}

export interface Config {
  readonly version: number;
  readonly members: readonly MemberConfig[];
  readonly settings?: { readonly replicaSetId?: { readonly $oid: string } };
}

/** A member as the primary sees it. */
export interface Progress {
  readonly host: string;
  readonly state: string;
  readonly reachable: boolean;
  /**
   * The member's lag in seconds. The lag is 0 only if the member has every write that the primary had when the query
   * began.
   */
  readonly behind: number;
}

/** What observe.js prints about one server. */
export interface Answer {
  /** The server's pod name. Absent if the server is a primary that runs outside the queried StatefulSets. */
  readonly pod?: string;
  readonly error?: string;
  readonly unauthorized?: boolean;
  /** True if the server is a shard member that was queried with the cluster's key file instead of a user. */
  readonly usesKey?: boolean;
  /** A replica set state, `STANDALONE` or `MONGOS`. `REMOVED` includes a server that was never added. */
  readonly state?: string;
  /** The server's name in the replica set configuration. */
  readonly host?: string;
  readonly setName?: string;
  readonly version?: string;
  readonly compatibility?: {
    readonly version: string;
    readonly targetVersion?: string;
    readonly previousVersion?: string;
  };
  readonly directory?: string;
  /** The command that has stopped the writes of a primary or standalone server; null if writes are not locked. */
  readonly lock?: string | null;
  readonly lockError?: string;
  readonly service?: Service;
  readonly term?: number;
  readonly config?: Config;
  /**
   * Whether a majority of the members has this replica set configuration. Only a primary reports this field and the
   * fields below it.
   */
  readonly committed?: boolean;
  readonly defaultW?: string | number;
  /** True if no default write concern is set, so that the configuration decides it. */
  readonly isDefaultImplicit?: boolean;
  readonly members?: readonly Progress[];
}
