/** Something that a policy, its guard or a database did. Times are virtual milliseconds since the beginning. */
export interface DataEvent {
  readonly atMs: number;
  /** `namespace/name`. */
  readonly set: string;
  readonly kind: 'policy' | 'held' | 'refused' | 'database' | 'stopped' | 'lost';
  readonly says: string;
}

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** What came of the writes to one set. */
export interface DataReport {
  readonly set: string;
  /** Whether a DataPolicy operated it. */
  readonly policy: boolean;
  /** How its database was taken to behave. */
  readonly assumed: string;
  /** Who took writes when. */
  readonly leaders: readonly (Span & { readonly member: string })[];
  /** When nobody did, with the last reason. The first start of a new set is none. */
  readonly outages: readonly (Span & { readonly why: string })[];
  readonly stoppedMs: number;
  /** Acknowledged writes that are gone for good. */
  readonly lostWrites: number;
  /** Acknowledged writes that, at the end, only members have that do not run. */
  readonly strandedWrites: number;
}
