import type { Readable, Writable } from 'node:stream';

export interface ExecRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
}

export interface ExecStreams {
  /** Sent to stdin. The stream need not end. Only Kubernetes 1.30 and later can forward EOF to the command. */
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
   * Resolves when the command exits with 0. All streams apply backpressure, so memory use is constant.
   * @throws Error with the tail of stderr, or the server's message if stderr is empty
   */
  exec(request: ExecRequest, streams?: ExecStreams): Promise<void>;
}

/** Reads container logs (`pods/log`). */
export interface PodLogs {
  /**
   * Returns the last log lines of a container's current run, or of its last run while it waits to restart. With `previous`, reads the run
   * before the last restart.
   */
  logs(
    request: Omit<ExecRequest, 'command'> & {
      readonly tailLines: number;
      readonly previous?: boolean;
      /** Prefix each line with its timestamp. */
      readonly timestamps?: boolean;
    },
  ): Promise<string>;
}
