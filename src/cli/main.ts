import { leave } from '../store/backends/leave.ts';
import { UserError } from './output.ts';
import { createProgram } from './program.ts';

const program = createProgram(PERDURE_VERSION);

// A closed pipe must not end a running cluster.
process.stdout.on('error', () => {});

// The components' timers are unreferenced, so this timer keeps the process alive until the command is done.
const alive = setInterval(() => {}, 2 ** 30);

program
  .parseAsync()
  .catch((error: unknown) => {
    const text =
      error instanceof UserError || process.env.PERDURE_DEBUG === undefined
        ? String((error as Error).message ?? error)
        : (error as Error).stack;
    process.stderr.write(`perdure: ${text}\n`);
    // In the background stderr goes to the log, so the parent command gets the error too.
    if (process.connected && process.send !== undefined) process.send({ failed: text }, () => leave(1));
    else leave(1);
  })
  .finally(() => clearInterval(alive));
