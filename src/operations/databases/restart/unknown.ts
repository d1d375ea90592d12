// Turns the "unknown" lines of the scripts into messages.

const CHECKS: Readonly<Record<string, string>> = {
  files: 'the data files and their paths',
  configuration: 'the paths and replicaof in the configuration',
  edits: 'edits to the configuration',
  datadir: 'the datadir of the next start',
  links: 'symbolic links in the data directory',
  deleted: 'deleted data files that are still open',
  corruption: 'the append-only file for corruption',
  length: 'the length of the append-only file',
  users: 'whether all users are saved',
  login: 'the replication login',
  globals: 'what SET GLOBAL has changed',
};

/** The text names no member, so that members with the same limit share one message. */
export const notChecked = (check: string, why: string): string =>
  `cannot check ${CHECKS[check] ?? check} before a restart: ${why}`;

export const unknownsIn = (printed: string): readonly string[] => [
  ...new Set([...printed.matchAll(/^unknown (\S+) (.+)$/gm)].map(([, check, why]) => notChecked(check!, why!))),
];
