// Both ends of `--in-cluster`: the terminal, and the Job's pod.
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { packageDirectory } from '../cluster/package-directory.ts';
import { packageArchive } from '../node/images/assemble/index.ts';
import { isClaimAddress } from '../operations/backup/stores/index.ts';
import { expire, storeVariables } from '../operations/backup/stores/job-variables.ts';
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
  'context',
  'kubeconfig',
  'dataDir',
  'reportFile',
  'inCluster',
  'confirm',
  'filename',
  'passwordFile',
];

async function variablesFor(request: JobRequest, { onProgress }: OperationContext) {
  const store = storeOf(request);
  if (store === undefined || isClaimAddress(store)) return {};
  if (!/^(s3:\/\/|restic:)/.test(store))
    throw new UserError(
      `a Job cannot reach the directory ${store}. With --in-cluster, use an s3://, pvc: or restic: store.`,
    );
  if (store.startsWith('restic:') && request.options.moverImage === undefined)
    throw new UserError(
      'with a restic store, --in-cluster needs --mover-image: an image with both Node.js and restic.',
    );
  const variables = await storeVariables(store);
  if (expire(variables))
    onProgress?.({
      kind: 'warning',
      message: "the Job gets this command's temporary credentials for the store, and fails if they expire",
    });
  return variables;
}

async function inputsFor(request: JobRequest, context: OperationContext): ReturnType<Terminal['inputs']> {
  const variables = await variablesFor(request, context);
  const { keyFile } = request.options;
  const bundle = 'AWS_REGION' in variables && process.env.AWS_CA_BUNDLE;
  return {
    archive: packageArchive(packageDirectory()),
    variables: { ...variables, ...(bundle && { AWS_CA_BUNDLE: `${JOB_FILES}/ca` }) },
    files: {
      ...(keyFile && { key: readFileSync(keyFile, 'utf8') }),
      ...(bundle && { ca: readFileSync(bundle, 'utf8') }),
    },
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
