import { type Command, Option } from 'commander';
import type { KubeObject } from '../schema/object.ts';
import { withCommon } from './common.ts';
import { operate, printResult } from './operation.ts';
import { UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';

interface TryOptions extends ReachOptions {
  readonly namespace?: string;
  readonly profile?: string;
  readonly filename?: string;
}

export function registerProfile(program: Command): void {
  const profile = program.command('profile').description('work with the profiles that describe databases');
  withCommon(
    profile
      .command('try')
      .description("send a profile's queries to a StatefulSet, and show each response and the extracted facts")
      .argument('<statefulset>', 'sts/NAME, or NAME'),
  )
    .option('-f, --filename <file>', 'a DataProfile to try without installing it; - reads standard input')
    .addOption(
      new Option('--profile <name>', 'a built-in or installed profile; default: the one that matches').conflicts(
        'filename',
      ),
    )
    .option('-n, --namespace <namespace>', "namespace; default: the context's")
    .option('--context <context>', 'kubeconfig context to use')
    .option(
      '--kubeconfig <file>',
      'kubeconfig to use; default: $KUBECONFIG, then the local cluster, then ~/.kube/config',
    )
    .action(run);
}

async function profileIn(path: string): Promise<KubeObject> {
  const { readManifests } = await import('./manifests.ts');
  const profiles = (await readManifests([path])).filter(({ object }) => object.kind === 'DataProfile');
  if (profiles.length !== 1) throw new UserError(`-f ${path}: expected one DataProfile, but found ${profiles.length}.`);
  return profiles[0]!.object;
}

async function run(target: string, options: TryOptions, command: Command): Promise<void> {
  const name = target.replace(/^(sts|statefulsets?(\.apps)?)\//, '');
  if (name.includes('/')) throw new UserError(`${target} is not a StatefulSet. Use sts/NAME.`);
  const profile = options.filename === undefined ? options.profile : await profileIn(options.filename);
  const [{ tryProfile }, { trialLines }] = await Promise.all([
    import('../operations/try-profile.ts'),
    import('./profile-text.ts'),
  ]);
  const trial = await operate(options, command, (context, namespace) =>
    tryProfile({ namespace: options.namespace ?? namespace, name, profile }, context),
  );
  printResult(options, trial, trialLines(trial));
  if (trial.facts.members.some(({ silent }) => silent !== undefined)) process.exitCode = 1;
}
