import { type Command, InvalidArgumentError, Option } from 'commander';
import { systemClock } from '../base/clock.ts';
import type { Progress } from '../operations/base/context.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { type ReachOptions, reach, reachFromPod } from './reach.ts';

export function registerOperator(program: Command): void {
  withCommon(
    program
      .command('operator')
      .description('run the DataPolicy controller on any Kubernetes cluster (built into perdure up)'),
  )
    .option('--context <context>', 'the cluster of this context of your kubeconfig')
    .option(
      '--kubeconfig <file>',
      'take the cluster from this kubeconfig; default: in a pod its own cluster, else KUBECONFIG',
    )
    .option('--webhook <port>', 'serve the admission webhooks that block unsafe evictions, deletes and updates', portOf)
    .addOption(
      new Option('--release', 'once the operator is removed: set the partitions that it left to 0, and end').conflicts(
        'webhook',
      ),
    )
    .action(operate);
}

function portOf(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port <= 65_535) return port;
  throw new InvalidArgumentError('It is no port.');
}

interface OperatorOptions {
  /** Port of the webhook; undefined: none. */
  readonly webhook?: number;
  readonly release?: boolean;
}

async function operate(options: ReachOptions & OperatorOptions, command: Command): Promise<void> {
  const named = options.context !== undefined || options.kubeconfig !== undefined || isDataDirNamed(command);
  const own = named ? null : await reachFromPod();
  const { client, connection } = own ?? (await reach({ ...options, dataDirNamed: isDataDirNamed(command) }));
  const stop = new AbortController();
  const onProgress = (progress: Progress): void => {
    const line = progress.kind === 'step' ? progress.description : progress.kind === 'warning' && progress.message;
    if (line) process.stdout.write(`${new Date().toISOString()} ${line}\n`);
  };
  try {
    const { releaseSets, runOperator } = await import('../operations/operator/index.ts');
    if (options.release) return await releaseSets({ client, onProgress });
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());
    await runOperator({
      ...{ client, clock: systemClock, signal: stop.signal, onProgress },
      namespace: connection.namespace,
      clusterName: connection.server,
      webhookPort: options.webhook,
      renewsCredentials: connection.currentToken !== undefined,
    });
  } finally {
    client.close();
  }
}
