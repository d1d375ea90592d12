import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import type { Command } from 'commander';
import { withInCluster } from './backup-options.ts';
import type { Options } from './change.ts';
import { SET, setName, withShared } from './change-options.ts';
import { UserError } from './output.ts';

interface RotateFlags extends Options {
  readonly passwordFile?: string;
  readonly keepOld?: boolean;
}

async function readPassword(path: string): Promise<string> {
  if (path === '-' && process.stdin.isTTY)
    throw new UserError('a terminal would show the password. Pipe it in, or name a file.');
  // Keep `path` out of the error message. The user may have passed the password itself by mistake.
  const contents = await text(path === '-' ? process.stdin : createReadStream(path)).catch(
    ({ code }: NodeJS.ErrnoException) => Promise.reject(new UserError(`cannot read --password-file: ${code}.`)),
  );
  return contents.replace(/\r?\n$/, '');
}

async function action(argument: string, options: RotateFlags, command: Command): Promise<void> {
  const name = setName(argument);
  const password = options.passwordFile === undefined ? undefined : await readPassword(options.passwordFile);
  const [{ withChange, resultLines }, { printResult }] = await Promise.all([
    import('./change.ts'),
    import('./operation.ts'),
  ]);
  const result = await withChange(options, command, ({ rotate }, shared, context) =>
    rotate({ ...shared, name, password }, context),
  );
  const isPaused = options.keepOld && result.done && result.steps.length > 0;
  const paused = `sts/${name}: both passwords are valid. To finish, run the command again without --keep-old`;
  printResult(options, result, isPaused ? [paused] : resultLines(result));
}

export function registerRotate(program: Command): void {
  withShared(
    withInCluster(program.command('rotate'))
      .description('change a password in the database and in its Secret, and restart the members that need it')
      .argument('<set>', SET)
      .option('--user <name>', 'the database account; default: the administrator')
      .option('--password-file <path>', 'a file with the new password, or - for standard input; default: generate one')
      .option('--restart-clients', 'restart the workloads that read the password; the default')
      .option('--no-restart-clients', 'leave that to you; needs --keep-old, or --accept locked-accounts')
      .option('--keep-old', 'stop while both passwords are valid; a run without this flag finishes the rotation'),
  ).action(action);
}
