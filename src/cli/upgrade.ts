import type { Command } from 'commander';
import type { UpgradeResult } from '../operations/index.ts';
import { withStoreInCluster } from './backup-options.ts';
import type { Options } from './change.ts';
import { BACKUP_KEY, BACKUP_TO, copying, SET, setName } from './change-options.ts';

interface UpgradeFlags extends Options {
  readonly image: string;
  readonly backup: boolean;
  readonly backupTo?: string;
}

const wayBackLines = ({ backup, wayBack }: UpgradeResult): readonly string[] => [
  ...(backup === undefined ? [] : [`The backup from before the upgrade is ${backup}`]),
  ...(wayBack === undefined
    ? []
    : [`To go back${wayBack.losesWrites ? ', without the writes since then' : ''}:`, `  ${wayBack.command}`]),
];

async function upgrade(argument: string, options: UpgradeFlags, command: Command): Promise<void> {
  const name = setName(argument);
  const [{ withChange, resultLines }, { printResult }] = await Promise.all([
    import('./change.ts'),
    import('./operation.ts'),
  ]);
  const result = await withChange(options, command, (operations, shared, context) =>
    options.backup
      ? operations.withChangeStore({ ...shared, name }, context, (chosen) =>
          operations.upgrade({ ...shared, name, ...chosen }, context),
        )
      : operations.upgrade({ ...shared, name, store: false }, context),
  );
  printResult(options, result, [...resultLines(result), ...wayBackLines(result)]);
}

export function registerUpgrade(program: Command): void {
  copying(
    withStoreInCluster(program.command('upgrade'))
      .description('upgrade a database to a new image, after a backup and a rehearsal on a copy')
      .argument('<set>', SET)
      .requiredOption('--image <image>', 'the new image')
      .option('--to-version <version>', "the database's version in that image; default: what its tag says")
      .option('--backup-to <store>', BACKUP_TO)
      .option('--key-file <file>', BACKUP_KEY)
      .option('--no-backup', 'neither back up nor rehearse')
      .option('--no-rehearsal', 'do not try the upgrade on a restored copy first')
      .option('--no-finalize', "leave the last step, such as raising MongoDB's compatibility version, to a later run")
      .option('--pgdata <path>', 'where a new major version of PostgreSQL keeps its data'),
  ).action(upgrade);
}
