import { Command } from 'commander';
import { leave } from '../store/backends/leave.ts';
import { registerBackup } from './backup.ts';
import { registerCheck } from './check.ts';
import { registerCompletion } from './completion.ts';
import { registerDown } from './down.ts';
import { registerEnv } from './env.ts';
import { registerEnvtest } from './envtest.ts';
import { registerImage } from './image.ts';
import { registerLogs } from './logs.ts';
import { registerOperator } from './operator.ts';
import { UserError } from './output.ts';
import { registerReset } from './reset.ts';
import { registerRestore } from './restore.ts';
import { registerSimulate } from './simulate.ts';
import { registerStatus } from './status.ts';
import { registerUp } from './up.ts';
import { registerWhy } from './why.ts';

const program = new Command('perdure')
  .description('Run, test and operate stateful workloads: a Kubernetes-compatible control plane in one process')
  .version(PERDURE_VERSION)
  .showHelpAfterError('(run the command with --help to see what it takes)');
for (const register of [
  registerUp,
  registerDown,
  registerReset,
  registerStatus,
  registerEnv,
  registerEnvtest,
  registerLogs,
  registerImage,
  registerWhy,
  registerCheck,
  registerSimulate,
  registerOperator,
  registerBackup,
  registerRestore,
  registerCompletion,
])
  register(program);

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
