import type { Readable, Writable } from 'node:stream';

export interface ExecRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
}

export interface ExecStreams {
  /** Sent to stdin. It may stay open; only servers of Kubernetes 1.30 and later can pass on its end. */
  readonly input?: Readable;
  /** Receives stdout, and is never ended. */
  readonly output?: Writable;
  /** Receives stderr, and is never ended. */
  readonly errors?: Writable;
  /** Closes the connection; the call rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** Runs commands in containers (`pods/exec`). */
export interface PodExec {
  /**
   * Resolves when the command exits with 0. Each stream moves at the pace of its slower side, in constant memory.
   * @throws Error with the end of stderr, or else the server's message
   */
  exec(request: ExecRequest, streams?: ExecStreams): Promise<void>;
}

/** Reads container logs (`pods/log`). */
export interface PodLogs {
  /** The last lines of a container's current run, or of its last one while it waits to restart. `previous`: of the run before the last restart. */
  logs(
    request: Omit<ExecRequest, 'command'> & {
      readonly tailLines: number;
      readonly previous?: boolean;
      /** Begin each line with its time. */
      readonly timestamps?: boolean;
    },
  ): Promise<string>;
}
