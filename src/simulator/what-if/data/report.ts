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
  /** The command that overrides a hold once. */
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
  /** How its database was assumed to behave. */
  readonly assumed: string;
  /** The periods in which each member accepted writes. */
  readonly leaders: readonly (Span & { readonly member: string })[];
  /** The periods without writes, each with its last reason. The first start of a new set is not an outage. */
  readonly outages: readonly (Span & { readonly why: string; readonly reason: string; readonly params: Params })[];
  readonly stoppedMs: number;
  /** Acknowledged writes that were permanently lost. */
  readonly lostWrites: number;
  /** A partitioned leader was replaced. The writes that it acknowledged meanwhile are not in `lostWrites`. */
  readonly lossUnknown: boolean;
  /** Acknowledged writes that, at the end, exist only on members that are not running. */
  readonly strandedWrites: number;
}
