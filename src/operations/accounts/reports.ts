// Parses the output of the `inspect` script. During the rotation of an account's password, the script tries the old and
// the new password on one member.

export interface Report {
  /**
   * Which passwords the server accepts. Connection methods that need no password are ignored. `mixed` means that the
   * result depends on the connection method.
   */
  readonly accepts: 'old' | 'new' | 'both' | 'neither' | 'mixed' | 'unknown';
  /** True if password changes are made directly on this member. Other members receive them by replication. */
  readonly isWritable: boolean;
  /** True if the member's replication settings contain the password, and so must be updated too. */
  readonly follows: boolean;
  /** True if the account is past its expiry date, so that the server rejects even the right password. */
  readonly isExpired: boolean;
  /** How many replicas are logged in as the account. */
  readonly replicas: number;
  /** The ID of the server's process, if its monitors know it by that. */
  readonly id: string | undefined;
  /** For each failover manager that is logged in, the start of its ID. */
  readonly monitors: readonly string[];
  /** Why a rotation must not begin. */
  readonly obstacles: readonly string[];
}

const OUTCOMES: Readonly<Record<string, Report['accepts']>> = {
  'accepted rejected': 'old',
  'rejected accepted': 'new',
  'accepted accepted': 'both',
  'rejected rejected': 'neither',
};

export const ACCEPTS: Readonly<Record<Report['accepts'], string>> = {
  old: 'accepts only the old password',
  new: 'accepts only the new password',
  both: 'accepts both passwords',
  neither: 'rejects the password in the Secret',
  mixed: 'accepts different passwords locally and over the network',
  unknown:
    "does not check this account's password on any connection from its own pod, or the login failed for another reason",
};

/** Parses one member's output. Returns null for an arbiter, which stores no accounts. */
export function parseReport(text: string): Report | null {
  const lines = text.split('\n');
  if (lines.includes('arbiter')) return null;
  const after = (word: string) => lines.flatMap((line) => (line.startsWith(word) ? line.slice(word.length) : []));
  // Ignore inconclusive logins, because a connection method may be closed to everybody or to this account.
  const open = after('login ').filter((outcome) => outcome !== 'unknown unknown');
  const outcomes = new Set(open.map((outcome) => OUTCOMES[outcome] ?? 'unknown'));
  if (outcomes.size > 1) outcomes.delete('neither');
  const [only = 'unknown'] = outcomes;
  return {
    accepts: outcomes.has('unknown') ? 'unknown' : outcomes.size > 1 ? 'mixed' : only,
    isWritable: lines.includes('writable'),
    follows: lines.includes('follows'),
    isExpired: lines.includes('expired'),
    replicas: lines.filter((line) => line === 'replica').length,
    id: after('id ')[0],
    monitors: after('monitor '),
    obstacles: after('obstacle '),
  };
}

export const acceptsNew = ({ accepts }: Report): boolean => accepts === 'new' || accepts === 'both';
