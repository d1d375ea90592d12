// Options and helpers that `backup` and `restore` share.

import { writeFileSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { durationMs } from '../base/duration.ts';
import type { RunReport } from '../operations/base/backup-schedule.ts';
import { foundHarms } from './harms.ts';
import { UserError } from './output.ts';

/**
 * Messages are truncated to this length, so that the command's result fits in a container's termination message (4,096
 * bytes).
 */
export const MAX_MESSAGE_LENGTH = 1000;

export interface SharedOptions {
  readonly moverImage?: string;
  readonly pendingTimeout?: number;
  readonly inCluster?: boolean;
  readonly reportFile?: string;
}

export const durationOf =
  (flag: string) =>
  (text: string): number => {
    const ms = durationMs(text);
    if (!Number.isNaN(ms)) return ms;
    throw new UserError(`${flag} must be a duration such as 90s or 5m, not "${text}".`);
  };

export const withMoverOptions = (command: Command, image = 'node:22-slim or debian:12-slim'): Command =>
  command
    .addOption(
      new Option('--mover-image <image>', `the image of the pods that copy data; default: ${image}`).env(
        'PERDURE_MOVER_IMAGE',
      ),
    )
    .addOption(
      new Option('--transfer <path>', 'how data travels; default: auto, which bypasses the API server from 64 MiB')
        .choices(['auto', 'direct', 'api-server'])
        .env('PERDURE_TRANSFER'),
    )
    .option(
      '--pending-timeout <duration>',
      'how long a pod may lack a node, volume or image; default: 40s',
      durationOf('--pending-timeout'),
    );

export const withInCluster = (command: Command): Command =>
  command.addOption(
    new Option(
      '--in-cluster',
      'run as a Job, which continues if this command is closed; run it again to attach',
    ).conflicts(['protect', 'path', 'reportFile']),
  );

/** `--in-cluster` for a command that uses a store. */
export const withStoreInCluster = (command: Command): Command =>
  withInCluster(command)
    .option(
      '--credentials-from <schedule>',
      "with --in-cluster: reach the store with this BackupSchedule's identity, Secret and CA",
    )
    .hook('preAction', () => {
      const { credentialsFrom, inCluster } = command.opts();
      if (credentialsFrom !== undefined && !inCluster) throw new UserError('--credentials-from needs --in-cluster.');
    });

export const withSharedOptions = (command: Command): Command =>
  withStoreInCluster(withMoverOptions(command, 'node:22-slim, debian:12-slim or restic/restic'))
    .option('-y, --yes', 'with --in-cluster, do not ask for confirmation on a terminal')
    .option(
      '--report-file <file>',
      'also write a short result or the error to this file as JSON, such as /dev/termination-log',
    )
    .option('--context <context>', 'the kubeconfig context to use')
    .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster');

/** A termination message holds 4096 bytes, and a report's windows and retention warning take most of them. */
const MAX_HARM_LENGTH = 600;

export async function reporting({ reportFile }: SharedOptions, work: () => Promise<RunReport>): Promise<void> {
  const write = (report: RunReport): void => {
    const harm = report.error === undefined && foundHarms().join('; ').slice(0, MAX_HARM_LENGTH);
    if (reportFile !== undefined) writeFileSync(reportFile, JSON.stringify({ ...report, ...(harm && { harm }) }));
  };
  write(
    await work().catch((error: Error) => {
      const { needsBackup, replaced } = (error.cause ?? {}) as RunReport;
      write({ error: error.message.slice(0, MAX_MESSAGE_LENGTH), ...(needsBackup && { needsBackup }), replaced });
      throw error;
    }),
  );
}
