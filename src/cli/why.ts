import type { Command } from 'commander';
import { shellQuote } from '../operations/why/words.ts';
import { askSet } from './ask-members.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { screenOf, UserError } from './output.ts';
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
  const { explain, observe, parseSubject, printChain } = await import('../operations/why/index.ts');
  const { client, connection, kubectl, dataDir } = await reach({ ...options, dataDirNamed: isDataDirNamed(command) });
  try {
    const subject = userError(() => parseSubject(text, options.namespace ?? connection.namespace));
    const objects = await observe(client, subject).catch((error: Error) => {
      throw new UserError(`cannot ask ${connection.server}: ${error.message}`);
    });
    const data = await askSet(subject, objects, client);
    const observed = data === undefined ? objects : { ...objects, data };
    const chain = userError(
      () => explain(subject, observed, Date.now()),
      () => hint(subject, observed),
    );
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

/** Runs what throws RangeErrors that are for the user. */
function userError<T>(run: () => T, more: () => string = () => ''): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof RangeError) throw new UserError(`${error.message}${more()}`);
    throw error;
  }
}

type Subject = Parameters<typeof import('../operations/why/index.ts')['explain']>[0];
type Observed = Parameters<typeof import('../operations/why/index.ts')['explain']>[1];

/** What there is instead, or why that cannot be said. */
function hint(subject: Subject, observed: Observed): string {
  const lists = {
    StatefulSet: 'statefulSets',
    Pod: 'pods',
    PersistentVolumeClaim: 'claims',
    Node: 'nodes',
    PodDisruptionBudget: 'budgets',
    Service: 'services',
  } as const;
  const list = lists[subject.kind];
  const unseen = observed.unseen[list];
  if (unseen !== undefined) return `, as far as can be seen: ${unseen}. Ask with a user who may list them.`;
  const names = observed[list].map(({ metadata }) => metadata.name ?? '');
  if (names.length === 0)
    return subject.namespace === ''
      ? '. There is none at all.'
      : '. There is none at all there; name another namespace with -n.';
  const shown = names.slice(0, 8).join(', ');
  return `. There ${names.length === 1 ? 'is' : 'are'} ${shown}${names.length > 8 ? ', …' : ''}${subject.namespace === '' ? '.' : '; another namespace is named with -n.'}`;
}
