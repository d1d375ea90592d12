import { leave } from '../store/backends/leave.ts';
import { UserError } from './output.ts';
import { createProgram } from './program.ts';

const program = createProgram(PERDURE_VERSION);

// Ignore write errors on stdout. Otherwise a closed pipe, as in `perdure up | head`, would crash the running cluster.
process.stdout.on('error', () => {});

// The cluster's components `unref()` their timers, so Node.js could exit while the command is still waiting. This
// interval keeps the process alive until the command is done.
const alive = setInterval(() => {}, 2 ** 30);

program
  .parseAsync()
  .catch((error: unknown) => {
    const text =
      error instanceof UserError || process.env.PERDURE_DEBUG === undefined
        ? String((error as Error).message ?? error)
        : (error as Error).stack;
    process.stderr.write(`perdure: ${text}\n`);
    // The background process of `up --detach` writes its stderr to a log file, where the user would not see the error.
    // That process therefore sends the error to the parent command as well.
    if (process.connected && process.send !== undefined) process.send({ failed: text }, () => leave(1));
    else leave(1);
  })
  .finally(() => clearInterval(alive));
