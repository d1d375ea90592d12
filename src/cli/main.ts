import { leave } from '../store/backends/leave.ts';
import { UserError } from './output.ts';
import { createProgram } from './program.ts';

const program = createProgram(PERDURE_VERSION);

// Whoever read our output may stop reading; that is no reason to end.
process.stdout.on('error', () => {});

// The timers of the parts keep no process alive; a command that waits for something does.
const alive = setInterval(() => {}, 2 ** 30);

program
  .parseAsync()
  .catch((error: unknown) => {
    const text =
      error instanceof UserError || process.env.PERDURE_DEBUG === undefined
        ? String((error as Error).message ?? error)
        : (error as Error).stack;
    process.stderr.write(`perdure: ${text}\n`);
    // In the background nobody sees that but the log: the command that started us is told.
    if (process.connected && process.send !== undefined) process.send({ failed: text }, () => leave(1));
    else leave(1);
  })
  .finally(() => clearInterval(alive));
