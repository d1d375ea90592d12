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
      .description('explain why a resource is stuck or at risk, quote the evidence, and suggest fixes')
      .argument(
        '[kind/name]',
        'sts, deploy, rs, ds, job, cronjob, pod, pvc, node, pdb, svc or ns, such as sts/web; default: everything unhealthy in the namespace',
      )
      .argument('[name]', 'the name, if the first argument is only a kind: sts web'),
  )
    .option('-n, --namespace <namespace>', "namespace; default: the context's")
    .option('--context <context>', 'kubeconfig context to use')
    .option(
      '--kubeconfig <file>',
      'kubeconfig to use; default: $KUBECONFIG, then the local cluster, then ~/.kube/config',
    )
    .action(why);
}

async function why(
  first: string | undefined,
  name: string | undefined,
  options: WhyOptions,
  command: Command,
): Promise<void> {
  const subject = name === undefined ? first : `${first}/${name}`;
  const [{ explain }, { printChain }] = await Promise.all([
    import('../operations/explain.ts'),
    import('../operations/why/index.ts'),
  ]);
  const { client, connection, kubectl, dataDir } = await reach(
    { ...options, dataDirNamed: isDataDirNamed(command) },
    { reads: true },
  );
  try {
    const chain = await explain({ subject, namespace: options.namespace ?? connection.namespace }, { client });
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

/** The options that point another perdure command at the same cluster. */
function reachText({ context, kubeconfig, dataDir }: WhyOptions, dataDirNamed: boolean): string {
  const isLocal = dataDirNamed && context === undefined && kubeconfig === undefined;
  const named = { context, kubeconfig, 'data-dir': isLocal ? dataDir : undefined };
  return Object.entries(named)
    .map(([option, value]) => (value === undefined ? '' : ` --${option} ${shellQuote(value)}`))
    .join('');
}
