// The commands `resize`, `move`, `recreate`, `rebuild` and `switchover`.

import { type Command, Option } from 'commander';
import type { ChangeResult, Manifest } from '../operations/index.ts';
import { withInCluster } from './backup-options.ts';
import type { Options } from './change.ts';
import { copying, SET, setName, withShared } from './change-options.ts';
import { withCommon } from './common.ts';
import type { CutOverFlags } from './cut-over.ts';
import { registerMigrate } from './migrate.ts';
import { UserError } from './output.ts';
import { servingOption } from './serving-hook.ts';
import { registerUpgrade } from './upgrade.ts';

function podName(argument: string): { readonly name: string; readonly member: string } {
  const [, member, name] = /^(?:(?:po|pods?)\/)?(([a-z\d][a-z\d.-]*)-\d+)$/.exec(argument) ?? [];
  if (!member || !name) throw new UserError(`name a pod of a StatefulSet, such as pod/db-2, not "${argument}".`);
  return { name, member };
}

const modules = () => Promise.all([import('./change.ts'), import('./operation.ts')]);

/**
 * Builds the Commander action that runs `operation`. The parsed flags are passed on without renaming, because their
 * names match the operation's options.
 */
const action =
  (operation: 'resize' | 'move' | 'rebuild' | 'switchover') =>
  async (
    argument: string,
    options: Options & { readonly to: string; readonly member: string; readonly claim?: string },
    command: Command,
  ): Promise<void> => {
    const subject =
      operation === 'rebuild'
        ? { ...podName(argument), claims: options.claim?.split(',') }
        : { name: setName(argument) };
    const [{ withChange, resultLines }, { printResult }] = await modules();
    const result = await withChange(options, command, (operations, shared, context) =>
      operations[operation]({ ...shared, ...subject }, context),
    );
    printResult(options, result, resultLines(result));
  };

function setsAmong(manifests: readonly Manifest[], only: string | undefined, namespace: string | undefined) {
  const sets = manifests
    .map(({ object }) => object)
    .filter(
      ({ apiVersion, kind, metadata }) =>
        apiVersion === 'apps/v1' && kind === 'StatefulSet' && (only ?? metadata.name) === metadata.name,
    );
  if (sets.length === 0)
    throw new UserError(`the manifests have no StatefulSet${only === undefined ? '' : ` ${only}`}.`);
  const foreign = sets.find(
    ({ metadata }) => namespace !== undefined && (metadata.namespace || namespace) !== namespace,
  );
  if (foreign !== undefined)
    throw new UserError(
      `the manifest of sts/${foreign.metadata.name} is for namespace ${foreign.metadata.namespace}, not ${namespace}.`,
    );
  return sets;
}

async function recreate(
  only: string | undefined,
  options: Options & { readonly filename: readonly string[] },
  command: Command,
): Promise<void> {
  const [{ withChange, resultLines }, { printResult }] = await modules();
  const { readManifests } = await import('./manifests.ts');
  const sets = setsAmong(await readManifests(options.filename), only && setName(only), options.namespace);
  const changes = await withChange(options, command, async (operations, shared, context) => {
    const results: ChangeResult[] = [];
    for (const manifest of sets) {
      const { name = '', namespace } = manifest.metadata;
      results.push(
        await operations.recreate({ ...shared, name, namespace: namespace || shared.namespace, manifest }, context),
      );
    }
    return results;
  });
  printResult(options, { changes }, changes.flatMap(resultLines));
}

export function registerChanges(program: Command): void {
  copying(
    withInCluster(program.command('resize'))
      .description("grow or shrink a StatefulSet's claims and their template")
      .argument('<set>', SET)
      .requiredOption('--to <size>', 'the new size, such as 50Gi')
      .option('--claim <template>', 'the volumeClaimTemplate or named claim, if there are several')
      .option('--keep-template', 'resize only the claims, so that helm rollback works on any cluster')
      .option('--move', 'grow by copying to new volumes, for a class that cannot expand them'),
  ).action(action('resize'));
  copying(
    withInCluster(program.command('move'))
      .description("move members' data to another StorageClass, zone or node, one member at a time")
      .argument('<set>', SET)
      .option('--storage-class <name>', 'the class of the new volumes')
      .option('--zone <zone>', 'the zone of the new volumes')
      .option('--node <node>', 'the node of the new volumes')
      .option('--member <member>', 'only this ordinal or pod')
      .option('--claim <template>', 'only this volumeClaimTemplate or named claim'),
  ).action(action('move'));
  withShared(
    withInCluster(program.command('recreate'))
      .description("apply changes to a StatefulSet's immutable fields, and keep its pods and claims")
      .argument('[set]', `${SET}; default: each StatefulSet in the manifests`)
      .requiredOption(
        '-f, --filename <path>',
        'a file, a directory, or - for standard input; other kinds are ignored; may be repeated',
        (path: string, before: readonly string[] = []) => [...before, path],
      ),
  ).action(recreate);
  withShared(
    withInCluster(program.command('rebuild'))
      .description('give a replica a new volume, and copy the data from the leader')
      .argument('<pod>', 'pod/NAME')
      .option(
        '--claim <templates>',
        "the volumeClaimTemplates with the database's files, separated by commas, if there are several",
      ),
  ).action(action('rebuild'));
  withShared(
    withInCluster(program.command('switchover'))
      .description('change the leader of a healthy database, or cut it over to its standby in another cluster')
      .argument('<set>', SET)
      .option('--to <member>', 'the new leader; default: a follower that has caught up')
      .addOption(
        new Option('--to-context <context>', 'the kubeconfig context of the cluster that has the standby').conflicts([
          'to',
          'inCluster',
        ]),
      )
      .option('--to-kubeconfig <file>', 'the kubeconfig of that cluster, if it is another file')
      .addOption(servingOption('with --to-context: ')),
  ).action(
    async (argument: string, options: CutOverFlags & Parameters<ReturnType<typeof action>>[1], command: Command) => {
      if ((options.toContext ?? options.toKubeconfig) !== undefined)
        return (await import('./cut-over.ts')).runCutOver(setName(argument), options, command);
      if (options.onServing !== undefined) throw new UserError('--on-serving needs --to-context.');
      await action('switchover')(argument, options, command);
    },
  );
  registerUpgrade(program);
  registerMigrate(program);
  withCommon(program.command('run-job <namespace> <name>', { hidden: true }))
    .description('what the Job of --in-cluster runs')
    .action(async (namespace: string, name: string, _options: object, command: Command) =>
      (await import('./in-cluster.ts')).runJobPod(namespace, name, command),
    );
}
