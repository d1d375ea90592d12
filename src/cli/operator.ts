import { type Command, Option } from 'commander';
import { systemClock } from '../base/clock.ts';
import type { Progress } from '../operations/base/context.ts';
import { prometheusServers } from '../operations/base/prometheus-servers.ts';
import { isDataDirNamed, portOf, withCommon } from './common.ts';
import { registerInstallation } from './operator-install.ts';
import { type ReachOptions, reach, reachFromPod } from './reach.ts';

export function registerOperator(program: Command): void {
  const operator = withCommon(
    program
      .command('operator')
      .description(
        'install or run the DataPolicy and BackupSchedule controllers on any Kubernetes cluster (built into perdure up)',
      ),
  )
    .option('--context <context>', 'the kubeconfig context to use')
    .option('--kubeconfig <file>', 'the kubeconfig to use; default: the in-cluster configuration, then $KUBECONFIG')
    .option('--webhook <port>', 'serve the admission webhooks that block unsafe evictions, deletes and updates', portOf)
    .option('--metrics <port>', 'serve Prometheus metrics over HTTP at /metrics', portOf)
    .option('--job-image <image>', "the image of the Jobs that BackupSchedules run: usually the operator's own")
    .option(
      '--job-package <reference>',
      'for a --job-image that has only Node.js: the package that "operator install" stored',
    )
    .option(
      '--prometheus <name=url>',
      'a Prometheus that DataPolicies may query during a rollout (repeatable)',
      (value: string, previous: readonly string[] = []) => [...previous, value],
    )
    .addOption(
      new Option(
        '--release',
        'after uninstalling the operator: reset the partitions that it set to 0, and exit',
      ).conflicts(['webhook', 'metrics']),
    )
    .action(operate);
  registerInstallation(operator);
}

interface OperatorOptions {
  /** The webhook's port, if it is served. */
  readonly webhook?: number;
  readonly metrics?: number;
  readonly jobImage?: string;
  readonly jobPackage?: string;
  readonly prometheus?: readonly string[];
  readonly release?: boolean;
}

async function operate(options: ReachOptions & OperatorOptions, command: Command): Promise<void> {
  const prometheus = prometheusServers(options.prometheus ?? []);
  const named = options.context !== undefined || options.kubeconfig !== undefined || isDataDirNamed(command);
  const own = named ? null : await reachFromPod();
  const { client, connection } = own ?? (await reach({ ...options, dataDirNamed: isDataDirNamed(command) }));
  const stop = new AbortController();
  const onProgress = (progress: Progress): void => {
    const line = progress.kind === 'step' ? progress.description : progress.kind === 'warning' && progress.message;
    if (line) process.stdout.write(`${new Date().toISOString()} ${line}\n`);
  };
  try {
    const { releaseAll, runOperator } = await import('../operations/operator/index.ts');
    if (options.release) return await releaseAll({ client, onProgress });
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());
    await runOperator({
      ...{ client, clock: systemClock, signal: stop.signal, onProgress },
      namespace: connection.namespace,
      clusterName: connection.server,
      webhookPort: options.webhook,
      metricsPort: options.metrics,
      jobImage: options.jobImage,
      jobPackage: options.jobPackage,
      prometheus,
      renewsCredentials: connection.currentToken !== undefined,
    });
  } finally {
    client.close();
  }
}
