import type { Command } from 'commander';
import { parseTime, rfc3339 } from '../base/time.ts';
import { Report } from './backups/report.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { UserError } from './output.ts';
import type { RestoreOptions } from './restore-set.ts';

export function registerRestore(program: Command): void {
  withCommon(
    program
      .command('restore')
      .description('make a StatefulSet anew from a backup, where there is none of its name')
      .argument(
        '<backup>',
        'what "perdure backup" made: its directory, or s3://BUCKET/PREFIX/NAME; without the time: the newest, with the log after it',
      ),
  )
    .option('-n, --namespace <namespace>', 'where to; default: where it came from')
    .option(
      '--at <time>',
      'the data as of this moment, such as 2026-01-15T12:30:00Z; where no log is kept, the last backup before it',
      momentOf,
    )
    .option('--test', 'restore one member into a namespace of its own, read all data, measure, and take it away again')
    .option('--test-in <namespace>', 'the same in a namespace that is set aside for it')
    .option('--storage-class <name>', 'for its volumes; default: the class they had')
    .option('--source-is-gone', 'restore it although it shares something with its source, such as a lock in etcd')
    .option('--key-file <file>', 'the secret key of a backup that is encrypted')
    .option('--context <context>', 'the cluster of this context of your kubeconfig')
    .option('--kubeconfig <file>', 'take the cluster from this kubeconfig; default: as for why')
    .action(async (path: string, options: RestoreOptions, command: Command) => {
      const { restoreFrom } = await import('./restore-set.ts');
      const report = new Report(options.output);
      const restored = await restoreFrom(path, { ...options, dataDirNamed: isDataDirNamed(command) }, report.warn);
      report.end(restored, [restored.text]);
    });
}

/** A moment as RFC 3339 in UTC, to the microsecond at most. */
function momentOf(text: string): string {
  const moment = parseTime(text);
  const fraction = /[.,](\d{1,6})/.exec(text)?.[1];
  if (!Number.isNaN(moment)) return rfc3339(moment).replace('Z', fraction === undefined ? 'Z' : `.${fraction}Z`);
  throw new UserError(`--at takes a time with its zone, such as 2026-01-15T12:30:00Z, not "${text}".`);
}
