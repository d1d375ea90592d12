// The operations that can run as a Job. A request is plain JSON, so the terminal and the Job call the same code.

import { backupApplication } from '../backup/application/backup.ts';
import { backup } from '../backup/backup.ts';
import { backupLog } from '../backup/backup-log.ts';
import { type StoreOptions, withBackup, withStore } from '../backup/claim-store/with-store.ts';
import { planRestore, restore } from '../backup/restore/restore.ts';
import type { OperationContext } from '../base/context.ts';
import { migrate } from '../changes/migrate.ts';
import { move } from '../changes/move.ts';
import { rebuild } from '../changes/rebuild.ts';
import { recreate } from '../changes/recreate.ts';
import { resize } from '../changes/resize.ts';
import { rotate } from '../changes/rotate.ts';
import { switchover } from '../changes/switchover.ts';
import { upgrade } from '../changes/upgrade.ts';

const OPERATIONS = {
  backup,
  backupApplication,
  backupLog,
  restore,
  resize,
  move,
  recreate,
  rebuild,
  switchover,
  upgrade,
  migrate,
  rotate,
};

export interface JobRequest {
  readonly operation: keyof typeof OPERATIONS;
  /** Where a `pvc:` store is by default. */
  readonly namespace: string;
  /** The operation's own options, of which these matter to a Job. */
  readonly options: Omit<StoreOptions, 'namespace'> & {
    readonly namespace?: string | undefined;
    readonly name?: string | undefined;
    readonly store?: string | false;
    readonly backup?: unknown;
    readonly keyFile?: string | undefined;
    /** The BackupSchedule whose access to the store the Job uses. */
    readonly credentialsFrom?: string | undefined;
    readonly dryRun?: boolean;
  };
}

export const isBackup = ({ operation }: JobRequest): boolean => operation.startsWith('backup');

/** Whether running a completed request again would change the database again. */
export const actsAgain = ({ operation }: JobRequest): boolean =>
  ['restore', 'rebuild', 'switchover', 'rotate'].includes(operation);

export const storeOf = ({ operation, options }: JobRequest): string | undefined =>
  operation === 'restore' ? String(options.backup) : options.store || undefined;

function perform(request: JobRequest, more: object, context: OperationContext): Promise<object> {
  const { operation, namespace } = request;
  const [options, address] = [{ ...request.options, ...more }, storeOf(request)];
  const run = operation === 'restore' && options.dryRun ? planRestore : OPERATIONS[operation];
  const runWith = (opened: object): Promise<object> => run({ ...options, ...opened } as never, context);
  if (address === undefined) return runWith({});
  return operation === 'restore'
    ? withBackup(address, { ...options, namespace }, context, (opened) => runWith({ backup: opened }))
    : withStore(address, { ...options, namespace, writes: !options.dryRun }, context, (store) => runWith({ store }));
}

/** Runs a request's operation, with further options. */
export type Work = (more: object, context: OperationContext) => Promise<object>;

export const workOf =
  (request: JobRequest): Work =>
  (more, context) =>
    perform(request, more, context);
