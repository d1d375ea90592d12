import type { Command } from 'commander';
import { isDataDirNamed, withCommon } from './common.ts';
import { screenOf } from './output.ts';
import { flagsOf, type ReachOptions, reach } from './reach.ts';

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
  const selection = { ...options, dataDirNamed: isDataDirNamed(command) };
  const reached = await reach(selection, { reads: true });
  const { client, connection } = reached;
  try {
    const chain = await explain({ subject, namespace: options.namespace ?? connection.namespace }, { client });
    if (options.output === 'json') {
      process.stdout.write(`${JSON.stringify(chain, null, 2)}\n`);
      return;
    }
    process.stdout.write(printChain(chain, { ...screenOf(), ...flagsOf(selection, reached), now: Date.now() }));
  } finally {
    client.close();
  }
}
