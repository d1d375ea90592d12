import type { Command } from 'commander';
import { BUCKET_FORMS } from '../operations/backup/stores/clouds.ts';
import type { ProtectOptions } from '../operations/protect/options.ts';
import { exitStatusOf } from '../operations/protect/verdict.ts';
import { durationOf } from './backup-options.ts';
import { SET, setName } from './change-options.ts';
import { withAccept, withCommon } from './common.ts';
import { confirmPlan } from './confirm.ts';
import { operate, printResult } from './operation.ts';
import { printable, UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';

interface Options extends ReachOptions, Omit<ProtectOptions, 'namespace' | 'name'> {
  readonly namespace?: string;
  readonly yes?: boolean;
  readonly verbose?: boolean;
  readonly timeout?: number;
}

const NEED_STORE = [
  'storeSize',
  'credentialsSecret',
  'identity',
  'storeCa',
  'resticImage',
  'encryptionSecret',
  'keyFile',
  'allowMovers',
  'schedule',
  'testSchedule',
  'logSchedule',
];

export function registerProtect(program: Command): void {
  const command = withCommon(
    program
      .command('protect')
      .description(
        'give a StatefulSet a DataPolicy, a disruption budget and tested backups with point-in-time recovery',
      )
      .argument(`<${SET}>`, 'the StatefulSet; or deploy/NAME, which gets only backups'),
  )
    .option('--store <store>', `${BUCKET_FORMS}, restic:REPOSITORY or pvc:NAME; default: no backups`)
    .option('--store-size <size>', "the size of a new claim for pvc:NAME; default: twice a member's claims")
    .option('--credentials-secret <name>', 'a Secret with variables for the store, such as AWS_ACCESS_KEY_ID')
    .option(
      '--identity <identity>',
      'use no keys, but an IAM role ARN, an Azure client ID, a Google service account, or "pod"; the plan says what to grant',
    )
    .option('--store-ca <object>', "the store's CA: secret/NAME[/KEY] or configmap/NAME[/KEY]; default key: ca.crt")
    .option(
      '--restic-image <image>',
      "the image from which Jobs and movers get restic; default: the operator's, or restic's own",
    )
    .option(
      '--key-file <file>',
      'encrypt the backups with the age key in this file; a missing file is created with a new key',
    )
    .option('--encryption-secret <name>', 'a Secret whose entry "key" is the age key for the backups')
    .option('--schedule <cron>', 'when to back up, in UTC; default: "0 2 * * *"')
    .option('--test-schedule <cron>', 'when to test a restore; default: "0 4 * * 0"')
    .option('--log-schedule <cron>', 'when to ship the log; default: "*/3 * * * *"')
    .option('--no-log', 'do not ship the log; there is then no point-in-time recovery')
    .option(
      '--allow-movers',
      'let the Jobs create pods even if no backup needs one, so that large backups bypass the API server',
    )
    .option(
      '--failover',
      'make commits wait for a standby, and let the operator replace a lost leader; PostgreSQL only',
    )
    .option('--standbys <count>', 'how many standbys the operator runs for a single server; default: 2', Number)
    .option('--no-failover', 'turn failover off again')
    .option('--gate-owned', 'also gate a StatefulSet that another operator controls')
    .option('--dry-run', 'print the plan, and change nothing; -o yaml prints only the objects, for Git')
    .option('-v, --verbose', 'include the YAML of the objects in the plan')
    .option('-y, --yes', 'do not ask for confirmation')
    .option(
      '--timeout <duration>',
      'how long to wait for the backup and its test; default: 1h',
      durationOf('--timeout'),
    )
    .option('-n, --namespace <namespace>', "namespace; default: the context's")
    .option('--context <context>', 'the kubeconfig context to use')
    .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster')
    .action(run);
  withAccept(command);
  command.options.find(({ long }) => long === '--output')?.choices(['text', 'json', 'yaml']);
}

async function run(argument: string, options: Options, command: Command): Promise<void> {
  const [, deployment] = /^(?:deploy|deployments?)\/([a-z0-9.-]+)$/.exec(argument) ?? [];
  const name = deployment ?? setName(argument);
  const kind = deployment === undefined ? 'StatefulSet' : 'Deployment';
  const isYaml = command.getOptionValue('output') === 'yaml';
  const { yes = false, verbose = false, dryRun = isYaml, timeout: timeoutMs } = options;
  if (isYaml && yes) throw new UserError('-o yaml only prints the objects. Omit it or --yes.');
  const stray = command.options.find(
    (each) => NEED_STORE.includes(each.attributeName()) && each.attributeName() in options,
  );
  if (stray !== undefined && options.store === undefined) throw new UserError(`${stray.long} needs --store.`);
  if (options.accept !== undefined && options.store === undefined && options.failover === undefined)
    throw new UserError('--accept needs --store, --failover or --no-failover.');
  const [{ protect }, { LogRefused }, text] = await Promise.all([
    import('../operations/protect/protect.ts'),
    import('../operations/protect/log.ts'),
    import('./protect-text.ts'),
  ]);
  const result = await operate(options, command, (context, own) =>
    protect(
      {
        ...options,
        kind,
        name,
        namespace: options.namespace ?? own,
        dryRun,
        annotate: !isYaml,
        timeoutMs,
        confirm: (plan) => confirmPlan(text.planLines(plan, verbose), yes, context.signal),
      },
      context,
    ),
  ).catch((error: Error) => {
    if (error.cause instanceof LogRefused && options.output === 'json')
      printResult(options, { done: false, unprotected: [error.cause.gap] }, []);
    throw error;
  });
  if (isYaml) {
    process.stderr.write(`${text.summaryLines(result).map(printable).join('\n')}\n`);
    process.stdout.write(text.manifestText(result));
  } else printResult(options, result, result.done ? text.resultLines(result) : text.planLines(result, verbose));
  if (result.done) process.exitCode = exitStatusOf(result) || process.exitCode;
}
