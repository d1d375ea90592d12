// Both ends of `--in-cluster`: the terminal, and the Job's pod.
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { packageDirectory } from '../cluster/package-directory.ts';
import { packageArchive } from '../node/images/assemble/index.ts';
import { keyText } from '../operations/backup/age/keys.ts';
import { cloudOf } from '../operations/backup/stores/clouds.ts';
import { isClaimAddress } from '../operations/backup/stores/index.ts';
import { isRestic } from '../operations/backup/stores/job-settings.ts';
import { expires, type StoreAccess, storeAccess } from '../operations/backup/stores/job-variables.ts';
import type { OperationContext } from '../operations/index.ts';
import { inCluster, type Terminal } from '../operations/jobs/in-cluster.ts';
import { JOB_FILES } from '../operations/jobs/objects.ts';
import { type JobRequest, storeOf } from '../operations/jobs/request.ts';
import { runJob } from '../operations/jobs/run.ts';
import { planLines as restorePlanLines } from './backup-text.ts';
import { planLines } from './change.ts';
import { confirmIfInteractive } from './confirm.ts';
import { operate } from './operation.ts';
import { UserError } from './output.ts';

/** These say how the terminal behaves, so a command with other values still attaches. */
const LOCAL_OPTIONS = [
  'yes',
  'output',
  'verbose',
  'context',
  'kubeconfig',
  'dataDir',
  'reportFile',
  'inCluster',
  'confirm',
  'filename',
  'passwordFile',
];

const NO_ACCESS: StoreAccess = { variables: {}, files: {} };
const TO_BORROW = "To use a BackupSchedule's instead, pass --credentials-from";

async function accessFor(request: JobRequest, { onProgress }: OperationContext): Promise<StoreAccess> {
  const store = storeOf(request);
  if (store === undefined || isClaimAddress(store)) return NO_ACCESS;
  if (cloudOf(store) === undefined && !isRestic(store))
    throw new UserError(
      `a Job cannot reach the directory ${store}. With --in-cluster, use a bucket, or a pvc: or restic: store.`,
    );
  if (request.options.credentialsFrom !== undefined) return NO_ACCESS;
  const access = await storeAccess(store);
  if (access === null)
    throw new UserError(`this command has no credentials for the store that a Job can use. ${TO_BORROW}.`);
  if (expires(access))
    onProgress?.({
      kind: 'warning',
      category: 'next-step',
      message: `the Job gets this command's temporary credentials for the store, and fails if they expire. ${TO_BORROW}`,
    });
  return access;
}

async function inputsFor(request: JobRequest, context: OperationContext): ReturnType<Terminal['inputs']> {
  const { variables, files: storeFiles } = await accessFor(request, context);
  const { keyFile } = request.options;
  return {
    archive: packageArchive(packageDirectory()),
    variables,
    storeFiles,
    files: keyFile ? { key: keyText(keyFile) } : {},
    resticImage: process.env.PERDURE_RESTIC_IMAGE || undefined,
    options: { keyFile: keyFile && `${JOB_FILES}/key` },
  };
}

export function runInCluster<Result>(
  operation: JobRequest['operation'],
  namespace: string,
  given: object,
  context: OperationContext,
  endProgress: () => void,
): Promise<Result> {
  const options = Object.fromEntries(Object.entries(given).filter(([name]) => !LOCAL_OPTIONS.includes(name)));
  const request = { operation, namespace, options };
  const confirm: Terminal['confirm'] = (plan, permissions) => {
    endProgress();
    const steps = plan === undefined ? [] : 'path' in plan ? restorePlanLines(plan) : planLines(plan);
    return confirmIfInteractive([...steps, `Note: ${permissions}`], 'yes' in given, context.signal);
  };
  return inCluster(request, { confirm, inputs: () => inputsFor(request, context) }, context) as Promise<Result>;
}

export async function runJobPod(namespace: string, name: string, command: Command): Promise<void> {
  const request: JobRequest = JSON.parse(readFileSync(`${JOB_FILES}/request`, 'utf8'));
  await operate(command.opts(), command, async (context) => {
    const outcome = await runJob({ namespace, name, pod: process.env.POD_NAME }, request, context);
    process.exit(outcome === 'succeeded' ? 0 : 1);
  });
}
