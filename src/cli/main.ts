import { leave } from '../store/backends/leave.ts';
import { UserError } from './output.ts';
import { createProgram } from './program.ts';

const program = createProgram(PERDURE_VERSION);

// Ignore write errors on stdout. Otherwise a closed pipe, as in `perdure up | head`, would crash the running cluster.
process.stdout.on('error', () => {});

// This timer keeps the process alive until the command is done. The timers of the cluster's components are
// unreferenced, so they do not keep Node.js from exiting.
const alive = setInterval(() => {}, 2 ** 30);

program
  .parseAsync()
  .catch((error: unknown) => {
    const text =
      error instanceof UserError || process.env.PERDURE_DEBUG === undefined
        ? String((error as Error).message ?? error)
        : (error as Error).stack;
    process.stderr.write(`perdure: ${text}\n`);
    // A background process writes its stderr to the log. Also send the error to the parent command, so that the user
    // sees it.
    if (process.connected && process.send !== undefined) process.send({ failed: text }, () => leave(1));
    else leave(1);
  })
  .finally(() => clearInterval(alive));
