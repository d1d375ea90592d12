// Arguments and flags shared by the commands that change a running StatefulSet.

import type { Command } from 'commander';
import { BUCKET_FORMS } from '../operations/backup/stores/clouds.ts';
import { durationOf, withMoverOptions } from './backup-options.ts';
import { withAccept, withCommon } from './common.ts';
import { UserError } from './output.ts';

export const BACKUP_TO = `a directory, ${BUCKET_FORMS}, restic:REPOSITORY or pvc:CLAIM; default: the BackupSchedule's store, or a new claim`;
export const BACKUP_KEY = "encrypt the backup with this private age key; default: the BackupSchedule's key";
export const SET = 'sts/NAME';

export const withShared = (command: Command): Command =>
  withAccept(withCommon(command))
    .option('--dry-run', 'print the steps, the downtime and the risks, and change nothing')
    .option('-y, --yes', 'do not ask for confirmation on a terminal')
    .option(
      '--timeout <duration>',
      'how long to wait for each gate, volume or member; default: 15m',
      durationOf('--timeout'),
    )
    .option('-n, --namespace <namespace>', "namespace; default: the context's")
    .option('--context <context>', 'the kubeconfig context to use')
    .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster');

export const copying = (command: Command): Command =>
  withShared(
    withMoverOptions(command).option(
      '--checksums',
      'compare the contents of all copied files while the member is down',
    ),
  );

export function setName(argument: string): string {
  const name = /^(?:(?:sts|statefulsets?)(?:\.apps)?\/)?([a-z\d][a-z\d.-]*)$/i.exec(argument)?.[1];
  if (name === undefined) throw new UserError(`name a StatefulSet, such as sts/db, not "${argument}".`);
  return name;
}
