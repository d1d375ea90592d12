// The settings that a log needs before it can be shipped.
import type { Command } from '../backup-profile.ts';

/** Runs commands in the container of a running member. */
interface LogMember {
  readonly name: string;
  text(command: Command): Promise<string>;
  json(command: Command): Promise<Record<string, unknown>>;
}

export interface LogMembers {
  /** All running members, because any of them may become the leader. */
  readonly all: readonly LogMember[];
  /** The size of a member's largest claim. Its file system may be a larger one that others share. */
  readonly claimBytes: number | undefined;
}

/** A setting to make on one member, without a restart. */
export interface LogSetting {
  readonly member: string;
  readonly name: string;
  readonly value: string;
  /** The statement with which a user takes it back. */
  readonly undoWith: string;
  /** Both commands succeed only once the server is seen to use the value. */
  readonly make: Command;
  readonly undo: Command;
}

/** The settings after which the log can be shipped, or what the user must change first. */
export type LogNeeds = { readonly settings: readonly LogSetting[] } | { readonly obstacle: string };
