import type { Command } from 'commander';
import type { Backup } from '../operations/backup/index.ts';
import { shellQuote } from '../operations/why/words.ts';
import type { Pruned } from './backups/in-store.ts';
import { Report } from './backups/report.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { UserError } from './output.ts';
import { type ReachOptions, reach } from './reach.ts';

interface BackupOptions extends ReachOptions {
  readonly namespace?: string;
  readonly withSecrets?: boolean;
  readonly keyFile?: string;
  readonly log?: boolean;
  readonly keep?: number;
}

export function registerBackup(program: Command): void {
  withCommon(
    program
      .command('backup')
      .description('copy the data of a StatefulSet and what it needs to run elsewhere into a store')
      .argument('<sts/name>', 'for example sts/db')
      .argument('<store>', 'where backups are kept: a directory, or s3://BUCKET/PREFIX'),
  )
    .option('-n, --namespace <namespace>', 'its namespace; default: that of the context')
    .option('--log', 'copy only what it has logged since the last time, for a restore to any moment')
    .option('--with-secrets', 'also copy the Secrets it needs; whoever reads the backup reads them')
    .option('--key-file <file>', 'encrypt it for the keys in this file, which "age-keygen" makes')
    .option(
      '--keep <count>',
      'then delete older backups of this set: all but so many, and the last one that was proved by a restore',
      countOf,
    )
    .option('--context <context>', 'the cluster of this context of your kubeconfig')
    .option('--kubeconfig <file>', 'take the cluster from this kubeconfig; default: as for why')
    .action(async (subject: string, address: string, options: BackupOptions, command: Command) => {
      const name = /^(?:sts|statefulsets?)\/([a-z0-9.-]+)$/.exec(subject)?.[1];
      if (name === undefined) throw new UserError(`${subject} is no StatefulSet: say sts/NAME.`);
      if (options.log && (options.keep !== undefined || options.withSecrets))
        throw new UserError('--keep and --with-secrets are for whole backups: leave them out, or --log.');
      const [{ prune }, { openStore }, { backUp, backUpLog }, { readKeys }, { Records }] = await Promise.all([
        import('./backups/in-store.ts'),
        import('../operations/backup/stores/index.ts'),
        import('./save-set.ts'),
        import('../operations/backup/age/keys.ts'),
        import('./backups/records.ts'),
      ]);
      const { withSecrets = false, keyFile, keep } = options;
      const recipients = keyFile === undefined ? null : readKeys(keyFile).recipients;
      const store = await openStore(address);
      const reached = await reach({ ...options, dataDirNamed: isDataDirNamed(command) });
      try {
        const place = { namespace: options.namespace ?? reached.connection.namespace, name };
        const report = new Report(options.output);
        const records = new Records(reached.client, report.warn);
        const order = { ...reached, place, store, recipients, records, warn: report.warn };
        const backup = await (options.log ? backUpLog(order) : backUp(order, withSecrets));
        const path = store.address(backup.metadata.name);
        const pruned = keep === undefined ? null : await prune(store, backup, keep);
        await records.deleted(place.namespace, pruned?.deleted ?? []);
        report.end({ path, ...backup, ...pruned }, [
          summary(path, backup),
          ...(options.log ? [] : [`It is proved by a restore: perdure restore ${shellQuote(path)} --test`]),
          ...(pruned === null ? [] : fates(pruned)),
        ]);
      } finally {
        reached.client.close();
      }
    });
}

function countOf(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new UserError(`--keep takes a whole number from 1, not "${text}".`);
}

const fates = ({ deleted, left, deletedLogPieces }: Pruned): readonly string[] => [
  ...deleted.map((path) => `deleted ${path}`),
  ...(deletedLogPieces > 0 ? [`deleted the log before the backups that stay (pieces: ${deletedLogPieces})`] : []),
  ...left.map((path) => `left ${path}: it has files that perdure did not put there`),
];

const summary = (path: string, { spec, status }: Backup): string =>
  `${path}: ${status.bytes} bytes from ${spec.member}, all data until ${status.holdsUntil}`;
