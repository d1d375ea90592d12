import type { Params } from '../../../operations/base/reason.ts';

/** An action of a DataPolicy or a database. Times are virtual milliseconds since the start. */
export interface DataEvent {
  readonly atMs: number;
  /** `namespace/name`. */
  readonly set: string;
  readonly kind: 'policy' | 'held' | 'refused' | 'database' | 'stopped' | 'lost' | 'at-risk';
  /** CamelCase, and stable across releases. */
  readonly reason: string;
  /** Name of the affected pod or StatefulSet. */
  readonly subject: string;
  readonly params: Params;
  /** The command with which a user overrides the DataPolicy once, if the policy is blocking a change. */
  readonly override?: string;
  readonly says: string;
}

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The write availability and data loss of one StatefulSet. */
export interface DataReport {
  readonly set: string;
  /** Whether a DataPolicy managed the StatefulSet. */
  readonly policy: boolean;
  /** A description of how the simulation assumed the database to behave. */
  readonly assumed: string;
  /** The periods in which each member accepted writes. */
  readonly leaders: readonly (Span & { readonly member: string })[];
  /**
   * The periods in which no member accepted writes. If the reason changed during an outage, the last reason is given.
   * The first start of a new StatefulSet is not an outage.
   */
  readonly outages: readonly (Span & { readonly why: string; readonly reason: string; readonly params: Params })[];
  readonly stoppedMs: number;
  /** Acknowledged writes that were permanently lost. */
  readonly lostWrites: number;
  /**
   * True if a leader was replaced while it was partitioned. Any writes that it acknowledged during the partition are
   * not counted in `lostWrites`.
   */
  readonly lossUnknown: boolean;
  /** Acknowledged writes that, at the end, exist only on members that are not running. */
  readonly strandedWrites: number;
}
