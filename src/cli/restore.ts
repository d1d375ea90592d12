import type { Command } from 'commander';
import { parseGoDuration } from '../base/time.ts';
import type { RestoreOptions } from '../operations/index.ts';
import { withCommon } from './common.ts';
import { UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';

interface Options extends ReachOptions, Omit<RestoreOptions, 'backup'> {
  readonly dryRun?: boolean;
  readonly query?: readonly string[];
  readonly database?: string;
  readonly pendingTimeout?: number;
}

export function registerRestore(program: Command): void {
  withCommon(
    program
      .command('restore')
      .description('restore a StatefulSet from a backup and check its data (never overwrites)')
      .argument('<backup>', 'STORE/NAME-TIME; or STORE/NAME for the newest backup and the log after it'),
  )
    .option('-n, --namespace <namespace>', 'the target namespace; default: the source namespace')
    .option(
      '--at <time>',
      'recover to this point in time, such as 2026-01-15T12:30:00Z; without a log, to the last backup before it',
    )
    .option('--test', 'restore one member into a temporary namespace, check it, and delete it')
    .option('--test-in <namespace>', 'like --test, in an existing namespace reserved for tests')
    .option('--dry-run', 'print the steps, and change nothing')
    .option(
      '--query <query>',
      'also run this query on the restored database; it fails on an error, false, 0 or no result; may be repeated',
      (query: string, before: readonly string[] = []) => [...before, query],
    )
    .option('--database <name>', 'the database for --query; default: postgres, or 0 for Redis')
    .option('--no-verify', "skip the comparison with the source and the database's verifiers")
    .option('--storage-class <name>', 'the StorageClass of its volumes; default: the original class')
    .option('--pending-timeout <duration>', 'how long a pod may lack a node, volume or image; default: 40s', durationOf)
    .option('--source-is-gone', 'restore although the copy shares something with its source, such as a lock in etcd')
    .option('--key-file <file>', 'the secret age key of an encrypted backup')
    .option('--context <context>', 'the kubeconfig context to use')
    .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster')
    .action(run);
}

async function run(backup: string, options: Options, command: Command): Promise<void> {
  const [{ CheckFailed, planRestore, restore }, { operate, printResult }, text] = await Promise.all([
    import('../operations/index.ts'),
    import('./operation.ts'),
    import('./backup-text.ts'),
  ]);
  const queries = options.query?.map((query) => ({ query, database: options.database }));
  const request = { ...options, backup, queries, pendingTimeoutMs: options.pendingTimeout };
  if (options.dryRun) {
    const plan = await operate(options, command, (context) => planRestore(request, context));
    return printResult(options, plan, text.planLines(plan));
  }
  const result = await operate(options, command, (context) => restore(request, context)).catch((error: unknown) => {
    if (error instanceof CheckFailed)
      printResult(options, { verified: false, checks: error.checks }, text.checkLines(error.checks));
    throw error;
  });
  printResult(options, result, text.restoreLines(result));
}

function durationOf(text: string): number {
  if (/^(\d+(\.\d+)?[hms])+$/.test(text)) return parseGoDuration(text);
  throw new UserError(`--pending-timeout must be a duration such as 90s or 5m, not "${text}".`);
}
