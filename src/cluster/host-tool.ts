import { execFile } from 'node:child_process';

const ENVIRONMENT = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' };
const LONGEST_MS = 120_000;

/** Runs a host binary with exactly these arguments, and resolves with its stdout. */
export type HostTool = (program: string, args: readonly string[]) => Promise<string>;

/** A host binary failed. The message contains its name and its stderr. */
export class ToolFailed extends Error {
  /** The exit status, or null if the process did not start or was killed. */
  readonly status: number | null;

  constructor(message: string, status: number | null) {
    super(message);
    this.name = 'ToolFailed';
    this.status = status;
  }
}

/** Runs a host binary with a fixed PATH and the C locale. Rejects with ToolFailed if the binary fails or times out. */
export const hostTool: HostTool = (program, args) =>
  new Promise((resolve, reject) => {
    execFile(program, args, { env: ENVIRONMENT, timeout: LONGEST_MS }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else
        reject(
          new ToolFailed(
            `${program}: ${stderr.trim() || error.message}`,
            typeof error.code === 'number' ? error.code : null,
          ),
        );
    });
  });
