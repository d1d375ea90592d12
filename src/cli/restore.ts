import { basename } from 'node:path/posix';
import { type Command, Option } from 'commander';
import type { RunReport } from '../operations/base/backup-schedule.ts';
import type { OperationContext, RecoverOptions, RestoreResult } from '../operations/index.ts';
import { exitStatusOf } from '../operations/protect/verdict.ts';
import { reporting, type SharedOptions, withSharedOptions } from './backup-options.ts';
import { volumeLayoutOption, withAccept, withCommon } from './common.ts';
import { UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';
import { isVerbose, minorStepsOf } from './restore-detail.ts';
import { servingHookOf, servingOption } from './serving-hook.ts';

interface Options extends ReachOptions, SharedOptions, Omit<RecoverOptions, 'backup' | 'moverImage' | 'onServing'> {
  readonly standby?: boolean;
  readonly follow?: boolean;
  readonly printManifests?: boolean;
  readonly onServing?: string;
  readonly protect?: boolean;
  readonly dryRun?: boolean;
  readonly verbose?: boolean;
  readonly query?: readonly string[];
  readonly database?: string;
  readonly size?: Readonly<Record<string, string>>;
  readonly path?: string;
  readonly to?: string;
}

/** A standby is the latest data, under the namespace and name of its source. */
const NOT_FOR_STANDBY = [
  'protect',
  'protectStore',
  'namespace',
  'name',
  'member',
  'history',
  'at',
  'asOf',
  'size',
  'overwrite',
  'oldSecrets',
  'inCluster',
  'path',
];

export function registerRestore(program: Command): void {
  const command = withCommon(
    program
      .command('restore')
      .description(
        'restore a workload or application from a backup and check its data (replaces data only with --in-place)',
      )
      .argument('<backup>', 'STORE/NAME-TIME; or STORE/NAME for the newest backup and the log after it'),
  )
    .option('-n, --namespace <namespace>', 'the target namespace; default: the source namespace')
    .addOption(
      new Option(
        '--source-namespace <namespace>',
        'whose backup, if several namespaces have this name in the store; default: that of -n',
      ).env('PERDURE_SOURCE_NAMESPACE'),
    )
    .addOption(
      new Option('--source-kind <kind>', 'whose backup, if a workload and an application have this name')
        .choices(['workload', 'application'])
        .env('PERDURE_SOURCE_KIND'),
    )
    .option('--history <id>', 'whose backup, if several clusters have this name in the store; see "backup list"')
    .option('--name <name>', 'restore under another name; its Services, claims and labels change with it')
    .option('--member <pod>', 'restore only this member, such as db-1')
    .option('--path <path>', 'restore only this file or directory of a saved claim, into --to; needs no cluster')
    .option('--to <directory>', 'the empty local directory for --path')
    .option('--in-place', "fill new volumes, then swap them for the existing workload's, which are kept")
    .option(
      '--overwrite',
      'with --in-place: save the existing volumes to the store and overwrite them, if there is no room for new ones',
    )
    .option(
      '--old-secrets',
      "go back to the backup's Secrets, which makes the passwords and tokens of its time valid again",
    )
    .option('--no-safety-copy', 'with --in-place: do not also save the kept volumes to the store')
    .option('--at <time>', 'recover to this point in time, such as 2026-01-15T12:30:00Z; refused if no log reaches it')
    .option('--as-of <time>', 'read a versioned bucket as it was at this time, such as before its objects were deleted')
    .option(
      '--protect',
      "also bring back the schedule of a lost workload, with this command's key and store credentials, and take and test a backup; promotes its standby if there is one",
    )
    .addOption(
      new Option(
        '--standby',
        'keep a copy here that follows the log, and that --protect or switchover puts into service',
      ).conflicts(NOT_FOR_STANDBY),
    )
    .option('--print-manifests', 'with --standby: print its objects for Git, and change nothing')
    .addOption(new Option('--follow', 'what the Job of a Standby runs').hideHelp())
    .addOption(servingOption('with --protect: '))
    .option('--protect-store <store>', 'with --protect: back up to this store instead, as in a rehearsal')
    .option(
      '--credentials-secret <name>',
      "with --protect or --standby: an existing Secret with the Jobs' variables for the store",
    )
    .option('--identity <identity>', "with --protect or --standby: the Jobs' cloud identity, as for protect")
    .option(
      '--store-ca <object>',
      "with --protect or --standby: the store's CA, as for protect; default: the one that this command trusts",
    )
    .option('--test', 'restore into a temporary namespace, check it, and delete it')
    .option('--test-in <namespace>', 'like --test, in an existing namespace reserved for tests')
    .addOption(
      new Option('--measure', 'first ship the rest of the log and measure the source, to verify the replay').env(
        'PERDURE_MEASURE',
      ),
    )
    .option('--no-log-manifests', 'use the manifests of the backup, not the later ones in its log')
    .option('--no-start', 'in a test of volumes, compare the files and start nothing')
    .option('--dry-run', 'print the steps, and change nothing')
    .option('-v, --verbose', 'print every step and every check')
    .option(
      '--query <query>',
      'also run this query on the restored database; it fails on an error, false, 0 or no result; may be repeated',
      (query: string, before: readonly string[] = []) => [...before, query],
    )
    .option('--database <name>', 'the database for --query; default: postgres, or 0 for Redis')
    .option('--no-verify', "skip the comparison with the source and the database's verifiers")
    .option('--storage-class <name>', 'the StorageClass of its volumes; default: the original class')
    .addOption(volumeLayoutOption('new volumes on a Perdure cluster (disk by default in a test)'))
    .option(
      '--size <size>',
      'the size of its claims, such as 20Gi, or data=20Gi for one volume; may be repeated',
      withSize,
    )
    .option(
      '--source-is-gone',
      'restore although the copy shares something with its source, such as a lock in etcd or, with --protect, the store',
    )
    .option('--key-file <file>', 'the secret age key of an encrypted backup');
  withSharedOptions(withAccept(command)).action((backup: string, options: Options) =>
    (options.path ?? options.to) === undefined ? run(backup, options, command) : extractPath(backup, options, command),
  );
}

function requestOf(options: Options) {
  const queries = options.query?.map((query) => ({ query, database: options.database }));
  const onServing = servingHookOf(options.onServing, options);
  return { ...options, onServing, queries, sizes: options.size, pendingTimeoutMs: options.pendingTimeout };
}

/** Connects to the cluster, and opens the backup's store if that is a claim. */
async function withRequest<T>(
  address: string,
  options: Options,
  command: Command,
  work: (request: RecoverOptions, context: OperationContext, kubectl: string) => Promise<T>,
): Promise<T> {
  const [{ CheckFailed, withBackup }, { operate, printResult }, { checkLines }] = await modules();
  const request = requestOf(options);
  return operate({ ...options, minorSteps: minorStepsOf(options) }, command, (context, own, _, kubectl) => {
    const namespace = options.sourceNamespace ?? options.namespace ?? own;
    return withBackup(address, { ...request, namespace }, context, (backup) =>
      work({ ...request, backup }, context, kubectl),
    );
  }).catch((error: unknown) => {
    if (error instanceof CheckFailed)
      printResult(options, { verified: false, checks: error.checks }, checkLines(error.checks));
    throw error;
  });
}

const reportOf = ({ path, holdsUntil, verified, onlyBaseVerified, rtoSeconds }: RestoreResult): RunReport => ({
  path,
  holdsUntil,
  verified,
  rtoSeconds,
  ...(onlyBaseVerified && { onlyBaseVerified }),
});

const modules = () =>
  Promise.all([import('../operations/index.ts'), import('./operation.ts'), import('./backup-text.ts')]);

async function restoreProtected(backup: string, options: Options, command: Command): Promise<RunReport> {
  const [{ recover }, { printResult }, { restoreLines }] = await modules();
  const { resultLines } = await import('./protect-text.ts');
  const { restored, protection, warnings } = await withRequest(backup, options, command, recover);
  printResult(options, { ...restored, protection, warnings }, [
    ...(restored ? restoreLines(restored, isVerbose(options)) : []),
    ...resultLines(protection),
  ]);
  const status = exitStatusOf(protection);
  if (status === 2) process.exitCode = status;
  if (status === 1)
    throw new UserError(
      'the data is restored, but not known to be protected. Fix the cause, then run "perdure protect" on it.',
    );
  return restored === null ? {} : reportOf(restored);
}

async function setUpStandby(backup: string, options: Options, command: Command): Promise<void> {
  const [{ createStandby }, { printResult }] = await modules();
  const { formatDocuments } = await import('../operations/backup/documents.ts');
  const dryRun = options.dryRun || options.printManifests;
  const result = await withRequest(backup, options, command, (request, context) =>
    createStandby({ ...request, dryRun }, context),
  );
  const { namespace, name, holdsUntil, steps, manifests } = result;
  if (options.printManifests) return void process.stdout.write(formatDocuments(manifests));
  printResult(
    options,
    result,
    dryRun
      ? steps.map(({ description }, index) => `${index + 1}. ${description}`)
      : [
          `${namespace}/${name} has a standby here, with the writes until ${holdsUntil}. The operator keeps it current`,
          `To see its state: kubectl get standby ${name} -n ${namespace}`,
        ],
  );
}

async function follow(backup: string, options: Options, command: Command): Promise<void> {
  const [{ followStandby }, { operate, printResult }] = await Promise.all([
    import('../operations/backup/standby/follow.ts'),
    import('./operation.ts'),
  ]);
  const { keyFile, moverImage } = options;
  await reporting(options, async () => {
    const { text, leads } = await operate(options, command, (context, own) =>
      followStandby({ namespace: options.namespace ?? own, name: basename(backup), keyFile, moverImage }, context),
    );
    printResult(options, { text }, [text]);
    return leads ? { leads } : {};
  });
}

async function restoreInCluster(backup: string, options: Options, command: Command): Promise<void> {
  const [, { operate, printResult }, { restoreLines }] = await modules();
  const { runInCluster } = await import('./in-cluster.ts');
  await operate({ ...options, minorSteps: minorStepsOf(options) }, command, async (context, own, end, kubectl) => {
    const namespace = options.sourceNamespace ?? options.namespace ?? own;
    const result = await runInCluster<RestoreResult>(
      'restore',
      namespace,
      { ...requestOf(options), backup },
      context,
      end,
    );
    end();
    printResult(options, result, restoreLines(result, isVerbose(options), kubectl));
  });
}

async function run(backup: string, options: Options, command: Command): Promise<void> {
  if (options.follow) return follow(backup, options, command);
  const [{ planRecover, planRestore, restore, rehearsePromotion }, { printResult }, text] = await modules();
  const { protect, standby, protectStore, credentialsSecret, identity, storeCa } = options;
  if (!protect && !standby && (protectStore ?? credentialsSecret ?? identity ?? storeCa) !== undefined)
    throw new UserError('--protect-store, --credentials-secret, --identity and --store-ca need --protect.');
  if (!protect && options.onServing !== undefined) throw new UserError('--on-serving needs --protect.');
  if (!standby && options.printManifests) throw new UserError('--print-manifests needs --standby.');
  const rehearses = (protect || standby) && (options.test || options.testIn !== undefined);
  if (rehearses && options.dryRun) throw new UserError('the rehearsal of a promotion has no dry run.');
  if (standby && !rehearses) return setUpStandby(backup, options, command);
  if (options.dryRun) {
    const plan = await withRequest(backup, options, command, options.protect ? planRecover : planRestore);
    return printResult(options, plan, text.planLines(plan));
  }
  if (options.inCluster) return restoreInCluster(backup, options, command);
  await reporting(options, async () => {
    if (protect && !rehearses) return restoreProtected(backup, options, command);
    const { result, kubectl } = await withRequest(backup, options, command, async (request, context, kubectl) => ({
      result: await (rehearses ? rehearsePromotion : restore)(request, context),
      kubectl,
    }));
    printResult(options, result, text.restoreLines(result, isVerbose(options), kubectl));
    return reportOf(result);
  });
}

async function extractPath(backup: string, options: Options, command: Command): Promise<void> {
  const { path, to, test, testIn, inPlace, dryRun } = options;
  if (path === undefined || to === undefined) throw new UserError('--path and --to need each other.');
  if (test || testIn !== undefined || inPlace || dryRun || options.protect)
    throw new UserError(
      '--path restores to a local directory, and cannot be combined with a test, --in-place, --protect or --dry-run.',
    );
  const [{ extract }, { printResult, withProgress }] = await modules();
  const { isClaimAddress } = await import('../operations/backup/stores/index.ts');
  const result = await (isClaimAddress(backup)
    ? withRequest(backup, options, command, (request, context) => extract({ ...request, path, to }, context))
    : withProgress((context) => extract({ ...options, backup, path, to }, context)));
  printResult(options, result, [`${result.restored}: restored from claim ${result.claim} of ${result.path}`]);
}

function withSize(text: string, before: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  const [, volume = '*', size = ''] = /^(?:([^=]+)=)?(.*)$/s.exec(text) ?? [];
  return { ...before, [volume]: size };
}
