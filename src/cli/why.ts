import type { Command } from 'commander';
import { shellQuote } from '../operations/base/text.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { screenOf } from './output.ts';
import { type ReachOptions, reach } from './reach.ts';

interface WhyOptions extends ReachOptions {
  readonly namespace?: string;
}

export function registerWhy(program: Command): void {
  withCommon(
    program
      .command('why')
      .description(
        'say why something is stuck or at risk, by which rule, and what leads out (sts, pod, pvc, node, pdb, svc)',
      )
      .argument('<kind/name>', 'for example sts/web, pod/web-2, pvc/data-web-2, node/n1, pdb/web, svc/web'),
  )
    .option('-n, --namespace <namespace>', 'its namespace; default: that of the context')
    .option('--context <context>', 'ask the cluster of this context of your kubeconfig')
    .option(
      '--kubeconfig <file>',
      'take the cluster from this kubeconfig; default: KUBECONFIG, else the Perdure on --data-dir',
    )
    .action(why);
}

async function why(text: string, options: WhyOptions, command: Command): Promise<void> {
  const [{ explain }, { printChain }] = await Promise.all([
    import('../operations/explain.ts'),
    import('../operations/why/index.ts'),
  ]);
  const { client, connection, kubectl, dataDir } = await reach(
    { ...options, dataDirNamed: isDataDirNamed(command) },
    { reads: true },
  );
  try {
    const chain = await explain({ subject: text, namespace: options.namespace ?? connection.namespace }, { client });
    if (options.output === 'json') {
      process.stdout.write(`${JSON.stringify(chain, null, 2)}\n`);
      return;
    }
    process.stdout.write(
      printChain(chain, {
        ...screenOf(),
        kubectl,
        reach: reachText(options, isDataDirNamed(command)),
        ...(dataDir === undefined ? {} : { dataDir: ` --data-dir ${shellQuote(dataDir)}` }),
        now: Date.now(),
      }),
    );
  } finally {
    client.close();
  }
}

/** The options by which another command of ours gets to the same cluster. */
function reachText({ context, kubeconfig, dataDir }: WhyOptions, dataDirNamed: boolean): string {
  const own = dataDirNamed && context === undefined && kubeconfig === undefined;
  const named = { context, kubeconfig, 'data-dir': own ? dataDir : undefined };
  return Object.entries(named)
    .map(([option, value]) => (value === undefined ? '' : ` --${option} ${shellQuote(value)}`))
    .join('');
}
