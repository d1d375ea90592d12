/** Run in the container of the database. An argument that is a name in braces stands for its value, or for nothing. */
type Command = readonly string[];

/** How a database is copied, made anew, and kept apart from the one it was copied from. See docs/backups.md. */
export interface BackupProfile {
  /** Prints all data as files. */
  readonly save: Command;
  /** Takes that where no data are yet. */
  readonly load: Command;
  /** Replays what was loaded, along `{term}` and until `{at}`, before any member runs. Prints what it found as JSON. */
  readonly recover?: Command;
  /** Prints all a running database can read, to prove that it can. */
  readonly read: Command;
  readonly log?: {
    /** Writes the time into the log, and prints where that stands as JSON. */
    readonly mark: Command;
    /** Prints the log from `{from}` of `{fromTerm}` to `{to}` of `{term}`. */
    readonly save: Command;
    /** Takes what `save` printed, one piece after the other; they may overlap. */
    readonly load: Command;
    /** The setting that says how much log a member keeps. */
    readonly keptBy?: string;
  };
  /** Replaced in the commands, variables and configuration of a restored set. */
  readonly rewrite?: readonly { readonly match: string; readonly to: string }[];
  /** Signs in those that a restored set would meet its source. */
  readonly shares?: readonly { readonly match: string; readonly says: string }[];
  /** Tells a member in which namespace it finds the others. */
  readonly namespaceVariable?: string;
  /** ConfigMaps and Endpoints with the labels of the members and one of these say who leads. */
  readonly stateAnnotations?: readonly string[];
}
