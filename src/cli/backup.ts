import { type Command, Option } from 'commander';
import { durationMs } from '../base/duration.ts';
import { parsedObject } from '../base/json.ts';
import { retentionWarnings } from '../operations/backup/retention/messages.ts';
import { BUCKET_FORMS } from '../operations/backup/stores/clouds.ts';
import type { RunReport } from '../operations/base/backup-schedule.ts';
import type { BackupOptions, BackupResult, BackupStore, OperationContext } from '../operations/index.ts';
import { MAX_MESSAGE_LENGTH, reporting, type SharedOptions, withSharedOptions } from './backup-options.ts';
import { withAccept, withCommon } from './common.ts';
import { UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';

interface Options
  extends ReachOptions,
    SharedOptions,
    Omit<BackupOptions, 'name' | 'namespace' | 'store' | 'moverImage'> {
  readonly namespace?: string;
  readonly selector?: string;
  readonly log?: boolean;
  readonly measure?: boolean;
  readonly keepFor?: number;
  readonly acceptChange?: readonly string[];
  readonly asOf?: string;
  readonly dryRun?: boolean;
}

/** That many fit in a termination message. */
const MAX_WINDOWS = 20;
const SUBJECT = /^(?:(sts|statefulsets?)|(deploy|deployments?)|(release|app))\/([a-z0-9.-]+)$/;
const choice = (flags: string, description: string, choices: readonly string[]): Option =>
  new Option(flags, description).choices(choices);

export function registerBackup(program: Command): void {
  const command = withCommon(
    program
      .command('backup')
      .description(
        'back up the data and manifests of a StatefulSet, Deployment or application, or list the backups in a store',
      )
      .argument('<sts/name>', 'sts/NAME, deploy/NAME, release/NAME for a Helm release, or app/NAME; or "list"')
      .argument('<store>', `a directory, ${BUCKET_FORMS}, restic:REPOSITORY or pvc:CLAIM[@NAMESPACE]`),
  )
    .option('-n, --namespace <namespace>', "the workload's namespace; default: that of the context")
    .option('-l, --selector <selector>', 'the labels of app/NAME; default: app.kubernetes.io/instance=NAME')
    .option('--as-of <time>', 'with "list": read a versioned bucket as it was at this time, such as before a deletion')
    .option('--log', 'copy only the WAL, binary log or oplog written since the last run, for point-in-time recovery')
    .option(
      '--measure',
      'with --log, also measure the source, so that a test can verify the replay; default: if it is small',
    )
    .option('--no-measure', 'with --log, read no table')
    .option('--physical', 'copy the files of MySQL or MariaDB instead of taking a dump')
    .option('--with-secrets', 'also save the Secrets that its pods use; anyone who can read the backup can read them')
    .option('--key-file <file>', 'encrypt for the age keys in this file (see age-keygen)')
    .addOption(choice('--compress <method>', 'default: zstd where available, else gzip', ['zstd', 'gzip', 'none']))
    .option(
      '--keep <count>',
      'then delete older backups, except this many good ones and the last verified one',
      countOf,
    )
    .option(
      '--keep-for <duration>',
      'the same, except those needed to restore to any time in this period, such as 30d',
      periodOf,
    )
    .option('--keep-since <time>', 'with --keep or --keep-for, also keep those needed to restore to this time or later')
    .option(
      '--accept-change <backup>',
      'accept that the data shrank or was replaced after this backup, so that it ages out; repeatable',
      (name: string, earlier: readonly string[] = []) => [...earlier, name],
    )
    .addOption(
      new Option('--owner <name>', "retention deletes only this owner's backups; default: command-line").env(
        'PERDURE_BACKUP_OWNER',
      ),
    )
    .addOption(
      new Option('--keep-unowned', 'keep the backups of earlier releases, which record no owner').env(
        'PERDURE_KEEP_UNOWNED',
      ),
    )
    .addOption(
      new Option('--prune-only', 'take no backup; apply --keep and --keep-for to those in the store').conflicts('log'),
    )
    .addOption(
      new Option(
        '--take-over',
        'after a restore in another cluster, make this database the one that backs up to the store',
      ).conflicts(['log', 'pruneOnly', 'dryRun']),
    )
    .option('--dry-run', 'take no backup; show what --keep and --keep-for would delete after one, and why')
    .option('--unless-since <time>', 'take no backup if the store has a good one from this time or later')
    .option('--no-counts', 'do not count rows or keys; a restore then has nothing to compare with')
    .option('--value-checksums', 'also checksum every value of PostgreSQL, Redis or etcd while counting')
    .addOption(
      choice('--volumes <which>', "the claims to copy; auto: those that the database's own backup does not cover", [
        'auto',
        'none',
        'only',
      ]),
    )
    .addOption(
      choice('--snapshots <when>', 'copy claims from CSI snapshots; auto: where their class has them', [
        'auto',
        'require',
        'never',
      ]),
    )
    .option(
      '--pre-hook <command>',
      'run in each member before its claims are copied: a shell command, or a JSON array',
      hookOf,
    )
    .option('--post-hook <command>', 'the same afterwards, also after a failure', hookOf);
  withAccept(withSharedOptions(command)).action(run);
}

async function run(subject: string, store: string, options: Options, command: Command): Promise<void> {
  const [operations, { operate, printResult }, { backupLines, historyLines, listLines, retentionLines }] =
    await Promise.all([import('../operations/index.ts'), import('./operation.ts'), import('./backup-text.ts')]);
  const inStore = <T>(
    writes: boolean,
    work: (opened: string | BackupStore, context: OperationContext, namespace: string) => Promise<T>,
  ): Promise<T> =>
    operate(options, command, (context, own) => {
      const { namespace = own, moverImage, pendingTimeout: pendingTimeoutMs } = options;
      const access = { namespace, moverImage, pendingTimeoutMs, writes };
      return operations.withStore(store, access, context, (opened) => work(opened, context, namespace));
    });
  if (subject === 'list') {
    const isShown = ({ namespace }: { namespace: string }): boolean => namespace === (options.namespace ?? namespace);
    const { isClaimAddress } = await import('../operations/backup/stores/index.ts');
    const list = (opened: string | BackupStore) => listWithAdvice(opened, options.asOf);
    const { advice, ...all } = await (isClaimAddress(store) ? inStore(false, list) : list(store));
    const backups = all.backups.filter(({ metadata }) => isShown(metadata));
    const histories = all.histories.filter(({ source }) => isShown(source));
    return printResult(options, { backups, histories, unreadable: all.unreadable, ...(advice && { advice }) }, [
      ...listLines(store, backups),
      ...(all.unreadable ?? []).map((each) => `Warning: ${each}.`),
      ...historyLines(histories),
      ...(advice ? [advice] : []),
    ]);
  }
  const [, , deployment, application, name] = SUBJECT.exec(subject) ?? [];
  if (name === undefined)
    throw new UserError(
      `${subject} is not a StatefulSet or Deployment. Use sts/NAME, deploy/NAME, release/NAME, app/NAME or "list".`,
    );
  checkCombination(options, application);
  const kind = deployment ? 'Deployment' : 'StatefulSet';
  const selector = application === 'app' ? (options.selector ?? `app.kubernetes.io/instance=${name}`) : undefined;
  const requestIn = (namespace: string, opened: string | BackupStore) => {
    const { keepFor: keepForMs, pendingTimeout: pendingTimeoutMs } = options;
    return {
      ...options,
      namespace,
      name,
      store: opened,
      selector,
      keepForMs,
      pendingTimeoutMs,
      acceptChanges: options.acceptChange,
    };
  };
  if (options.dryRun) {
    const plan = await inStore(false, (opened, context, namespace) =>
      operations.planRetention({ ...requestIn(namespace, opened), kind: application ? 'Application' : kind }, context),
    );
    return printResult(options, plan, retentionLines(plan));
  }
  const save = (opened: string | BackupStore, context: OperationContext, namespace: string): Promise<BackupResult> =>
    application === undefined
      ? operations[options.log ? 'backupLog' : 'backup']({ ...requestIn(namespace, opened), kind }, context)
      : operations.backupApplication(requestIn(namespace, opened), context);
  if (options.inCluster) {
    const { runInCluster } = await import('./in-cluster.ts');
    const operation = application ? 'backupApplication' : options.log ? 'backupLog' : 'backup';
    const result = await operate(options, command, (context, own, end) => {
      const request = { ...requestIn(options.namespace ?? own, store), ...(!application && { kind }) };
      return runInCluster<BackupResult>(operation, request.namespace, request, context, end);
    });
    return printResult(options, result, backupLines(result));
  }
  await reporting(options, async (): Promise<RunReport> => {
    const { result, ofLog } = await inStore(true, async (opened, context, namespace) => {
      const saved = await save(opened, context, namespace);
      const isReported = options.reportFile && saved.status.log;
      return {
        result: saved,
        ofLog: isReported && { ...(await windowsIn(opened, saved)), ...(await standbysIn(opened, saved)) },
      };
    });
    const { holdsUntil, consistency, format } = result.status;
    printResult(options, result, backupLines(result));
    const [warning] = result.retention === undefined ? [] : retentionWarnings(result.retention);
    return {
      path: result.path,
      holdsUntil,
      ...ofLog,
      ...(consistency && { consistency }),
      ...(format && { format }),
      ...(warning && { retentionWarning: warning.slice(0, MAX_MESSAGE_LENGTH) }),
    };
  });
}

/** The windows for a report. Write-only credentials cannot read them, which must not fail the run. */
async function windowsIn(
  store: string | BackupStore,
  { spec, windows }: BackupResult,
): Promise<Pick<RunReport, 'windows'>> {
  if (windows !== undefined) return { windows: windows.slice(-MAX_WINDOWS) };
  const { historyOf } = await import('../operations/backup/list.ts');
  const history = await historyOf(store, spec).catch(() => undefined);
  return history === undefined ? {} : { windows: history.windows.slice(-MAX_WINDOWS) };
}

/** A failure only leaves the log at its usual times. */
async function standbysIn(given: string | BackupStore, saved: BackupResult): Promise<Pick<RunReport, 'standbyUntil'>> {
  const [{ followedUntil, sourceOf }, { openStore }] = await Promise.all([
    import('../operations/backup/retention/standby-markers.ts'),
    import('../operations/backup/stores/index.ts'),
  ]);
  const store = typeof given === 'string' ? await openStore(given) : given;
  const until = store.createOnce === undefined ? 0 : await followedUntil(store, sourceOf(saved)).catch(() => 0);
  return until === 0 ? {} : { standbyUntil: new Date(until).toISOString() };
}

async function listWithAdvice(given: string | BackupStore, asOf: string | undefined) {
  const [{ adviceAfterLoss, storeAsOf }, { listStore }, { openStore }] = await Promise.all([
    import('../operations/backup/as-of.ts'),
    import('../operations/backup/list.ts'),
    import('../operations/backup/stores/index.ts'),
  ]);
  const store = storeAsOf(typeof given === 'string' ? await openStore(given) : given, asOf);
  const all = await listStore(store);
  const isLost = all.backups.every(({ state }) => state === 'Damaged');
  return { ...all, advice: isLost ? await adviceAfterLoss(store) : undefined };
}

function checkCombination(options: Options, application: string | undefined): void {
  const { log, keep, keepFor, withSecrets, selector, preHook, postHook } = options;
  if (log && ((keep ?? keepFor) !== undefined || withSecrets))
    throw new UserError('--keep and --with-secrets apply only to full backups and cannot be combined with --log.');
  if (options.asOf !== undefined) throw new UserError('--as-of applies only to "backup list" and "restore".');
  if (!log && options.measure !== undefined) throw new UserError('--measure and --no-measure need --log.');
  if (log && options.acceptChange !== undefined) throw new UserError('--accept-change cannot be combined with --log.');
  if (selector !== undefined && application !== 'app') throw new UserError('--selector applies only to app/NAME.');
  if (application !== undefined && options.takeOver)
    throw new UserError('--take-over applies to one workload. Name it as sts/NAME.');
  if (application !== undefined && log) throw new UserError('--log applies to one database. Name it as sts/NAME.');
  if (application !== undefined && (preHook ?? postHook) !== undefined)
    throw new UserError("The workloads of an application need different hooks. Put them in their pods' annotations.");
}

function countOf(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new UserError(`--keep must be a positive integer, not "${text}".`);
}

function periodOf(text: string): number {
  if (durationMs(text) > 0) return durationMs(text);
  throw new UserError(`--keep-for must be a duration such as 36h or 30d, not "${text}".`);
}

function hookOf(text: string): readonly string[] {
  const { words } = parsedObject<{ words: unknown }>(`{"words": ${text}}`) ?? {};
  return Array.isArray(words) && words.length > 0 ? words.map(String) : ['sh', '-c', text];
}
