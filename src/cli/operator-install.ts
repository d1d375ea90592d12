import { readFile } from 'node:fs/promises';
import type { Command } from 'commander';
import { isRecord, type JsonRecord } from '../base/json.ts';
import type { ImageSource } from '../operations/operator/install/index.ts';
import { durationOf } from './backup-options.ts';
import { withCommon } from './common.ts';
import { confirmPlan } from './confirm.ts';
import { operate, printResult } from './operation.ts';
import { statusLines, uninstalledLines, uninstallPlanLines } from './operator-text.ts';
import { UserError } from './output.ts';
import type { ReachOptions } from './reach.ts';

interface Options extends ReachOptions, ImageSource {
  readonly namespace?: string;
  readonly values?: string;
  readonly set?: readonly string[];
  readonly timeout?: number;
  readonly takeOver?: boolean;
  readonly allowDowngrade?: boolean;
  readonly dryRun?: boolean;
  readonly acceptRisks?: boolean;
  readonly yes?: boolean;
}

const CONTROLLER_FLAGS = ['--webhook', '--metrics', '--job-image', '--job-package', '--release'];

export function registerInstallation(operator: Command): void {
  const subcommand = (name: string, description: string, run: (options: Options) => Promise<void>): Command =>
    withCommon(operator.command(name).description(description))
      .option('--context <context>', 'the kubeconfig context to use')
      .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster')
      .action((own: Options) => {
        const stray = operator.options.find(
          (option) => CONTROLLER_FLAGS.includes(option.long ?? '') && option.attributeName() in operator.opts(),
        );
        if (stray) throw new UserError(`${stray.long} is an option of "perdure operator", not of its command ${name}.`);
        // `perdure operator` and its subcommands have some options with the same name. Commander stores such an option
        // on the parent command, even if the flag follows the subcommand. So merge the options of both commands.
        return run({ ...own, ...operator.opts() });
      });
  const converging = (verb: 'install' | 'upgrade', description: string): Command =>
    subcommand(verb, description, (options) => converge(verb, options, operator))
      .option(
        '--base-image <image>',
        'an image with Node.js; without --push, pods run it and load Perdure from ConfigMaps',
      )
      .option('--push <repository>', 'assemble an image from --base-image and this package, and push it here')
      .option(
        '--image <image>',
        'an image that has Perdure; with --push, the name by which nodes pull the pushed image',
      )
      .option('--restic-image <image>', 'with --push: copy restic from this image, such as restic/restic:0.18.1')
      .option('--plain-http', 'the registry of --push has no TLS')
      .option('-n, --namespace <namespace>', "the operator's namespace; default: the present one, else perdure")
      .option('-f, --values <file>', "a YAML file with the Helm chart's values, except image")
      .option(
        '--set <key=value>',
        'set one value, in YAML syntax; null removes it; repeatable',
        (one, all: string[] = []) => [...all, one],
      )
      .option('--timeout <duration>', 'how long to wait for the operator; default: 5m', durationOf('--timeout'));
  converging('install', 'install the CRDs and the operator, and wait until its webhook answers').option(
    '--take-over',
    'adopt an operator that was installed from manifests',
  );
  converging('upgrade', 'upgrade the operator to this version, or change its image or values').option(
    '--allow-downgrade',
    'replace a newer version',
  );
  subcommand('status', 'report whether the operator works', (options) => status(options, operator));
  subcommand('uninstall', 'remove the operator, and return rollouts to Kubernetes', (options) =>
    uninstall(options, operator),
  )
    .option('--dry-run', 'print the steps, the risks and what stays, and change nothing')
    .option('--accept-risks', 'also during a rollout or scale-down, which then continues without gates')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--timeout <duration>', 'how long to wait for its pods to stop; default: 15m', durationOf('--timeout'));
}

const installation = () => import('../operations/operator/install/index.ts');

async function valuesOf({ values: file, set = [] }: Options): Promise<JsonRecord> {
  const [{ parse }, { mergeValues }] = await Promise.all([
    import('yaml'),
    import('../operations/operator/install/values.ts'),
  ]);
  const inFile: unknown = (file === undefined ? null : parse(await readFile(file, 'utf8'))) ?? {};
  if (!isRecord(inFile)) throw new UserError(`${file} must hold a YAML map of values.`);
  const assigned = set.map((text): JsonRecord => {
    const [, path, value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (path === undefined) throw new UserError(`--set needs KEY=VALUE, such as metrics=true, not "${text}".`);
    return path.split('.').reduceRight((inner, key) => ({ [key]: inner }), value === '' ? '' : parse(value));
  });
  return assigned.reduce(mergeValues, inFile);
}

async function converge(verb: 'install' | 'upgrade', options: Options, command: Command): Promise<void> {
  const { namespace, takeOver, allowDowngrade, timeout, image, baseImage, push, resticImage, plainHttp } = options;
  const [{ installOperator, upgradeOperator }, { installedPackage }, values] = await Promise.all([
    installation(),
    import('./operator-package.ts'),
    valuesOf(options),
  ]);
  const request = {
    ...{ version: PERDURE_VERSION, namespace, values, takeOver, allowDowngrade, timeoutMs: timeout },
    source: { image, baseImage, push, resticImage, plainHttp },
  };
  const run = verb === 'install' ? installOperator : upgradeOperator;
  const result = await operate(options, command, (context) =>
    run({ ...request, supplier: installedPackage(PERDURE_VERSION, context) }, context),
  );
  printResult(options, result, statusLines(result));
}

async function status(options: Options, command: Command): Promise<void> {
  const result = await operate(options, command, (await installation()).operatorStatus);
  printResult(options, result, statusLines(result));
  if (!result.ready) process.exitCode = 2;
}

async function uninstall(options: Options, command: Command): Promise<void> {
  const { dryRun, acceptRisks, yes = false, timeout: timeoutMs } = options;
  const { uninstallOperator } = await installation();
  const result = await operate(options, command, (context) =>
    uninstallOperator(
      { dryRun, acceptRisks, timeoutMs, confirm: (plan) => confirmPlan(uninstallPlanLines(plan), yes, context.signal) },
      context,
    ),
  );
  if (result === null) printResult(options, { done: true, installedBy: 'none' }, ['The operator is not installed.']);
  else printResult(options, result, (result.done ? uninstalledLines : uninstallPlanLines)(result));
}
