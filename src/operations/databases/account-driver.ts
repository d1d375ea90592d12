// How a database changes a password, and which environment variables pass the password to its official and Bitnami
// images.
import type { Container } from '../base/observed.ts';
import type { DataProfile } from './profile.ts';

/**
 * The environment variables that may hold one account's password and user name. For each variable NAME, a container may
 * instead set NAME_FILE to the path of a file with the value.
 */
interface Convention {
  readonly passwords: readonly string[];
  readonly users?: readonly string[];
  readonly defaultUser?: string;
  /** If true, and no earlier convention matches the container, this is the admin account that Perdure logs in as. */
  readonly mayAdminister?: boolean;
}

/** For failover managers that keep the password in their own configuration, as Sentinels do. */
export interface MonitorDriver {
  /** The profile of those that have their own StatefulSet. */
  readonly profile: DataProfile;
  /** Whether a container of a member's pod runs one. */
  runsIn(container: Container): boolean;
  /** Like those of the `AccountDriver`, which then also need the operations `persist` and `revoke`. */
  readonly scripts: readonly string[];
  whyBadPassword(password: string): string | undefined;
}

export interface AccountDriver {
  readonly conventions: readonly Convention[];
  /** Shell scripts that are appended to accounts/request.sh. They run the operation named in `$verb`, such as `add`. */
  readonly scripts: readonly string[];
  /** Shell scripts that print `absent` if the account `$1` does not exist. Only if every convention may administer. */
  readonly lookUp?: readonly string[];
  /** How long the old password stays valid beside the new one. */
  readonly overlap: 'none' | 'until-restart' | 'until-revoked';
  readonly maxBytes?: number;
  /** The maximum password length for an account that replicas log in with. */
  readonly maxReplicationBytes?: number;
  /** True if a replica keeps the password for its source in its own files. */
  readonly storesReplicationLogin?: boolean;
  readonly hash?: (password: string) => string;
  readonly monitors?: MonitorDriver;
  /** What else may log in with the password. Without an overlap, it fails as soon as the password changes. */
  readonly logins?: {
    /** Matches the variables from which replication takes its password. */
    readonly replication: RegExp;
    /** Matches a call of the database's client in a probe. */
    readonly client: RegExp;
    /** A variable from which that client takes the password without being told to. */
    readonly clientVariable?: string;
  };
  /** Explains how to revive an account that the scripts report as expired. */
  readonly explainExpiry?: (user: string) => string;
}

export const scriptsOf = (login: readonly string[], ...verbs: readonly string[]): readonly string[] => [
  'sign_in() {',
  ...login,
  '}',
  ...verbs,
  '"$verb"',
];

export const prefixed =
  (...prefixes: readonly string[]) =>
  (...names: readonly string[]) =>
    names.flatMap((name) => prefixes.map((prefix) => `${prefix}_${name}`));

/** Stands for the role that replicas log in as, if only a script names it. */
export const REPLICATION_ROLE = '(replication)';

/** Whether the user of a convention may be the account with this name. */
export const standsFor = (user: string, name: string): boolean =>
  user === name || (user === REPLICATION_ROLE && /repl|standby/i.test(name));
