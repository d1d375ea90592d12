import type { Command } from 'commander';
import { withCommon } from './common.ts';
import { UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';

interface Options extends ReachOptions {
  readonly namespace?: string;
  readonly withSecrets?: boolean;
  readonly keyFile?: string;
  readonly log?: boolean;
  readonly keep?: number;
  readonly counts: boolean;
}

export function registerBackup(program: Command): void {
  withCommon(
    program
      .command('backup')
      .description(
        'back up the data and manifests of a StatefulSet or single-replica Deployment, or list the backups in a store',
      )
      .argument('<sts/name>', 'sts/NAME or deploy/NAME; or "list"')
      .argument('<store>', 'a directory, or s3://BUCKET/PREFIX'),
  )
    .option('-n, --namespace <namespace>', "the workload's namespace; default: that of the context")
    .option('--log', 'copy only the log (WAL) written since the last run, for point-in-time recovery')
    .option('--with-secrets', 'also save the Secrets that its pods use; anyone who can read the backup can read them')
    .option('--key-file <file>', 'encrypt for the age keys in this file (see age-keygen)')
    .option(
      '--keep <count>',
      'then delete older backups, except this many good ones and the last verified one',
      countOf,
    )
    .option('--no-counts', 'do not count rows or keys; a restore then has nothing to compare with')
    .option('--context <context>', 'the kubeconfig context to use')
    .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster')
    .action(run);
}

async function run(subject: string, store: string, options: Options, command: Command): Promise<void> {
  const [{ backup, backupLog, listBackups }, { operate, printResult }, { backupLines, listLines }] = await Promise.all([
    import('../operations/index.ts'),
    import('./operation.ts'),
    import('./backup-text.ts'),
  ]);
  if (subject === 'list') {
    const { namespace } = options;
    const backups = (await listBackups(store)).filter(
      ({ metadata }) => metadata.namespace === (namespace ?? metadata.namespace),
    );
    return printResult(options, { backups }, listLines(store, backups));
  }
  const [, deployment, name] = /^(?:sts|statefulsets?|(deploy|deployments?))\/([a-z0-9.-]+)$/.exec(subject) ?? [];
  const kind = deployment === undefined ? 'StatefulSet' : 'Deployment';
  if (name === undefined)
    throw new UserError(`${subject} is not a StatefulSet or Deployment. Use sts/NAME, deploy/NAME or "list".`);
  if (options.log && (options.keep !== undefined || options.withSecrets))
    throw new UserError('--keep and --with-secrets apply only to full backups and cannot be combined with --log.');
  const result = await operate(options, command, (context, namespace) =>
    (options.log ? backupLog : backup)(
      { ...options, namespace: options.namespace ?? namespace, kind, name, store },
      context,
    ),
  );
  printResult(options, result, backupLines(result));
}

function countOf(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new UserError(`--keep must be a positive integer, not "${text}".`);
}
