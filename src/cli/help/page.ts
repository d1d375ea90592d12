/** What `--help` and the CLI reference show of a command, besides its description, arguments and flags. */
export interface Page {
  /** One line for the list of all commands. Subcommands are listed with their descriptions. */
  readonly summary?: string;
  /** Shell command lines, each under what it does. */
  readonly examples: Readonly<Record<string, string>>;
  readonly exits: Exits;
  /** Long flags under their headings. Flags that many commands share are grouped by `SHARED_FLAGS`. */
  readonly flags?: Groups;
}

/** The meaning of each exit status. */
export type Exits = Readonly<Record<number, string>>;

/** Names, separated by spaces, under each heading. */
export type Groups = Readonly<Record<string, string>>;

/** The commands for one kind of work. The keys are command names, such as `image load`, in the order of the help. */
export interface Task {
  readonly heading: string;
  readonly pages: Readonly<Record<string, Page>>;
}

export const SHARED_FLAGS: Groups = {
  'Data transfer': '--transfer --checksums --mover-image --pending-timeout',
  'Running as a Job': '--in-cluster --credentials-from',
  'Plan and confirmation': '--dry-run --yes --accept --timeout',
  Cluster: '--namespace --all-namespaces --context --kubeconfig --data-dir',
  Output: '--output --verbose --html --junit --report-file --help',
};

/** The exit statuses of a command that only holds subcommands. */
export const PARENT_EXITS: Exits = {
  0: 'the subcommand succeeded',
  1: 'an error, or no subcommand was given',
};
