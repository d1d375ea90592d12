import type { Command } from 'commander';
import type { MigrateResult } from '../operations/index.ts';
import { withMoverOptions, withStoreInCluster } from './backup-options.ts';
import type { Options } from './change.ts';
import { BACKUP_KEY, BACKUP_TO, setName, withShared } from './change-options.ts';

interface MigrateFlags extends Options {
  readonly filename?: readonly string[];
  readonly backup: boolean;
  readonly backupTo?: string;
}

function doneLines({
  namespace,
  to = '',
  backup,
  pauseSeconds,
  keptVolumes: [kept],
}: MigrateResult): readonly string[] {
  return [
    `${to} has the database${pauseSeconds === undefined ? '' : `, after a pause of ${pauseSeconds} s`}`,
    ...(backup === undefined ? [] : [`The backup from before the migration is ${backup}`]),
    to.startsWith('svc/')
      ? 'Now remove the old database from your manifests.'
      : 'Now apply the new manifests as usual, for example with helm upgrade.',
    'To go back, without the writes since then:',
    `  perdure volumes use ${kept} -n ${namespace}`,
    'To delete the old volumes:',
    `  perdure volumes release ${kept} -n ${namespace}`,
  ];
}

async function migrate(argument: string, options: MigrateFlags, command: Command): Promise<void> {
  const deployment = /^deploy(?:ments?)?(?:\.apps)?\/(.+)$/i.exec(argument)?.[1];
  const [{ withChange, planLines }, { printResult }, { readManifests }] = await Promise.all([
    import('./change.ts'),
    import('./operation.ts'),
    import('./manifests.ts'),
  ]);
  const own = {
    name: setName(deployment ?? argument),
    ...(deployment !== undefined && { kind: 'Deployment' as const }),
    manifests: options.filename && (await readManifests(options.filename)).map(({ object }) => object),
  };
  const result = await withChange(options, command, (operations, shared, context) =>
    options.backup
      ? operations.withChangeStore({ ...shared, ...own }, context, (chosen) =>
          operations.migrate({ ...shared, ...own, ...chosen }, context),
        )
      : operations.migrate({ ...shared, ...own, store: false }, context),
  );
  printResult(options, result, result.done ? doneLines(result) : planLines(result));
}

export function registerMigrate(program: Command): void {
  withShared(
    withMoverOptions(withStoreInCluster(program.command('migrate')))
      .description('move a database to another chart or an operator, after a backup and a rehearsal on a copy')
      .argument('<workload>', 'sts/NAME or deploy/NAME')
      .option(
        '-f, --filename <path>',
        'the rendered new release: a file, a directory, or - for standard input; may be repeated',
        (path: string, before: readonly string[] = []) => [...before, path],
      )
      .option(
        '--to <target>',
        'svc/NAME of a running, empty PostgreSQL; with -f, the new workload if there are several',
      )
      .option('--backup-to <store>', BACKUP_TO)
      .option('--key-file <file>', BACKUP_KEY)
      .option('--no-backup', 'neither back up nor rehearse')
      .option('--no-rehearsal', 'do not try the migration on a restored copy first')
      .option('--rehearse-only', 'stop after the rehearsal, and print the expected pause and what will differ')
      .option('--new-backup', 'rehearse on a new backup, and not on that of an earlier rehearsal')
      .option('--checksums', 'compare the contents of all copied files while the database is down'),
  ).action(migrate);
}
