import type { Readable, Writable } from 'node:stream';

/** A running command and its streams, passed from a runtime to the API server for exec and attach. */
export interface ExecSession {
  readonly stdin: Writable | null;
  readonly stdout: Readable;
  /** Null if the command has a TTY, which merges stderr into stdout. */
  readonly stderr: Readable | null;
  resize(width: number, height: number): void;
  kill(): void;
  /** Resolves with the command's exit code. */
  readonly exit: Promise<number>;
}
