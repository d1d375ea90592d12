// What `why` finds out at first hand about a database: probes, logs and recent changes.

/**
 * One step of a probe. A client's attempt has the steps `resolve`, `connect` and `login`. A member tries `volume`,
 * `dns` and `peer`.
 */
export interface ProbeStep {
  readonly step: 'volume' | 'dns' | 'resolve' | 'connect' | 'login' | 'peer';
  readonly outcome: 'passed' | 'failed' | 'not-tried';
  /** The pod in which the step ran. */
  readonly pod: string;
  /** What was tried, such as `Service db port 5432`. */
  readonly target: string;
  /** The error, or why the step was not tried. */
  readonly message?: string;
  /** Why a client's session, whose login succeeded, cannot write. */
  readonly readOnly?: string;
  /** The Secret that holds a password which was rejected. */
  readonly secret?: string;
  /**
   * Whom a failure affects:
   * - `all`: clients cannot work.
   * - `some`: other clients can, or it is not known that any client takes this path.
   * - `unknown`: it may be intended, so it counts only if something else is wrong.
   */
  readonly affects?: 'all' | 'some' | 'unknown';
}

/** The log of one run of a container, with the kubelet's timestamp before each line. */
export interface TimedLog {
  readonly pod: string;
  readonly container: string;
  /** The run has ended. */
  readonly hasEnded: boolean;
  readonly text: string;
}

/** Errors whose text differs only in numbers and addresses. */
export interface ErrorGroup {
  readonly pods: readonly string[];
  /** As the database labels it, such as `FATAL`. Empty for a line without a label. */
  readonly level: string;
  /** The latest of them. */
  readonly message: string;
  readonly count: number;
  readonly first: string;
  readonly last: string;
}

/** A write to an object that the database depends on. */
export interface RecentChange {
  readonly kind: string;
  readonly name: string;
  /** Names fields, never their values, unless they are images or resources. */
  readonly what: string;
  /** Absent for a deletion, which leaves no record. */
  readonly time?: string;
  /** The field manager, such as `helm`. */
  readonly by?: string;
}

/** The text in it is not yet masked. */
export interface Triage {
  readonly namespace: string;
  readonly set: string;
  readonly profile: string;
  readonly steps: readonly ProbeStep[];
  readonly logs: readonly TimedLog[];
  /** The errors that a database counts instead of logging them, if their count rose while it was watched. */
  readonly counted: readonly ErrorGroup[];
  /** All known changes, whatever their age. */
  readonly changes: readonly RecentChange[];
  /** What could not be read. */
  readonly unread: readonly string[];
}
