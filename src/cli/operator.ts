import { type Command, InvalidArgumentError, Option } from 'commander';
import { isDataDirNamed, withCommon } from './common.ts';
import { type ReachOptions, reach, reachFromPod } from './reach.ts';

export function registerOperator(program: Command): void {
  withCommon(
    program
      .command('operator')
      .description('carry out the DataPolicies of any Kubernetes cluster; a Perdure carries out its own by itself'),
  )
    .option('--context <context>', 'the cluster of this context of your kubeconfig')
    .option(
      '--kubeconfig <file>',
      'take the cluster from this kubeconfig; default: in a pod its own cluster, else KUBECONFIG',
    )
    .option(
      '--webhook <port>',
      'also refuse, as the webhook of examples/operator/operator.yaml, what would take members away while their data say no',
      portOf,
    )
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
  try {
    const tell = (text: string): boolean => process.stdout.write(`${new Date().toISOString()} ${text}\n`);
    if (options.release) await (await import('./operator-release.ts')).releaseSets(client, tell);
    else await (await import('./operator-run.ts')).runOperator(client, connection, tell, options, signalled());
  } finally {
    client.close();
  }
}

const signalled = (): Promise<unknown> =>
  new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, resolve);
  });
