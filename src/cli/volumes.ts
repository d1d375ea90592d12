import type { Command } from 'commander';
import type { RiskId } from '../operations/index.ts';
import { withAccept, withCommon } from './common.ts';
import { operate, printResult } from './operation.ts';
import type { ReachOptions } from './reach.ts';

interface Options extends ReachOptions {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly store?: string;
  readonly dryRun?: boolean;
  readonly accept?: readonly RiskId[];
}

const NAME = 'as "perdure volumes kept" lists it';

export function registerVolumes(program: Command): void {
  const volumes = program
    .command('volumes')
    .description('list claims with their usage, and manage the volumes that operations have kept');
  const subcommand = (name: string, description: string): Command =>
    withCommon(volumes.command(name, { isDefault: name === 'list' }).description(description))
      .option('-n, --namespace <namespace>', "namespace; default: the context's")
      .option('--context <context>', 'the kubeconfig context to use')
      .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster');
  subcommand('list', 'list every claim and released volume (the default)')
    .option('-A, --all-namespaces', 'in all namespaces')
    .action(listAll);
  subcommand('kept', 'list the volumes that are kept').option('-A, --all-namespaces', 'in all namespaces').action(list);
  withAccept(
    subcommand('use', 'stop a workload or member, and start it on kept volumes; its present ones are kept in turn'),
  )
    .argument('<name>', NAME)
    .option('--dry-run', 'make the checks, print the steps and the downtime, and change nothing')
    .action(use);
  withAccept(subcommand('release', 'delete kept volumes'))
    .argument('<name>', NAME)
    .option('--store <store>', 'where the safety copy of a restore is; default: where it was written')
    .option('--dry-run', 'check the proof, print the claims, and delete nothing')
    .action(release);
}

const modules = () => Promise.all([import('../operations/index.ts'), import('./backup-text.ts')]);

const percent = (free: number | undefined, all: number | undefined): string =>
  all && free !== undefined ? `${Math.ceil(100 - (100 * free) / all)}%` : '?';

async function listAll(options: Options, command: Command): Promise<void> {
  const [{ listVolumes }, { table }] = await modules();
  const result = await operate(options, command, (context, own) =>
    listVolumes({ namespace: options.allNamespaces ? undefined : (options.namespace ?? own) }, context),
  );
  const rows = result.volumes.map(({ usage, daysUntilFull, ...each }) => [
    ...[each.namespace, each.state === 'Released' ? `pv/${each.volume}` : each.claim, each.state, each.owner ?? '-'],
    ...[
      each.storageClass ?? '-',
      each.size,
      percent(usage?.availableBytes, usage?.capacityBytes) + (usage?.shared ? ' (shared)' : ''),
    ],
    ...[percent(usage?.inodesFree, usage?.inodes), daysUntilFull === null ? '?' : `${daysUntilFull}d`],
  ]);
  const heading = ['NAMESPACE', 'CLAIM', 'STATE', 'OWNER', 'CLASS', 'SIZE', 'USED', 'INODES', 'FULL IN'];
  printResult(options, result, rows.length === 0 ? ['No claims found.'] : table([heading, ...rows]));
}

async function list(options: Options, command: Command): Promise<void> {
  const [{ listKeptVolumes }, { table }] = await modules();
  await operate(options, command, async (context, own) => {
    const namespace = options.allNamespaces ? undefined : (options.namespace ?? own);
    const kept = await listKeptVolumes({ namespace }, context);
    const rows = kept.map((each) => [
      ...[each.namespace, each.name, each.workload, each.state, each.claims.map(({ size }) => size).join('+')],
      ...[each.keptAt.replace(/\.\d+/, ''), each.reason],
    ]);
    const heading = ['NAMESPACE', 'NAME', 'WORKLOAD', 'STATE', 'SIZE', 'SINCE', 'REASON'];
    const none = `No volumes are kept in ${namespace === undefined ? 'any namespace' : `namespace ${namespace}`}.`;
    printResult(options, { kept }, rows.length === 0 ? [none] : table([heading, ...rows]));
  });
}

async function use(name: string, options: Options, command: Command): Promise<void> {
  const [{ useVolumes }, { keptLines }] = await modules();
  const result = await operate(options, command, async (context, own) => {
    const { namespace = own } = options;
    return {
      namespace,
      ...(await useVolumes({ namespace, name, accept: options.accept, dryRun: options.dryRun }, context)),
    };
  });
  const { namespace, workload, kept, plan } = result;
  if (plan !== undefined) {
    const { stepLines } = await import('./change.ts');
    return printResult(options, result, [`Would give ${workload} the volumes ${name} again:`, ...stepLines(plan)]);
  }
  printResult(options, result, [`${workload} has the volumes ${name} again`, ...keptLines(kept, namespace)]);
}

async function release(name: string, options: Options, command: Command): Promise<void> {
  const [{ releaseVolumes }] = await modules();
  const result = await operate(options, command, (context, own) =>
    releaseVolumes(
      {
        namespace: options.namespace ?? own,
        name,
        store: options.store,
        accept: options.accept,
        dryRun: options.dryRun,
      },
      context,
    ),
  );
  const deleted = options.dryRun ? 'would delete' : 'deleted';
  const released = options.dryRun ? 'would release' : 'released';
  printResult(options, result, [...result.deleted.map((claim) => `${deleted} claim ${claim}`), `${released} ${name}`]);
}
