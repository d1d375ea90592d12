import { writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { systemClock } from '../base/clock.ts';
import type { Report } from '../simulator/what-if/report.ts';
import type { Scenario } from '../simulator/what-if/scenario.ts';
import type { Stage } from '../simulator/what-if/stage.ts';
import { type CommonOptions, isDataDirNamed, withCommon } from './common.ts';
import { readManifests } from './manifests.ts';
import { screenOf, UserError } from './output.ts';
import { reach } from './reach.ts';
import { count, duration, option, readScenarioOption } from './scenario-options.ts';

interface SimulateOptions extends CommonOptions {
  readonly filename?: readonly string[];
  readonly context?: string;
  readonly fromKubeconfig?: string | true;
  readonly kubeconfig?: string;
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly scenario: readonly string[];
  readonly nodes: number;
  readonly zones: readonly string[];
  readonly seed: number;
  readonly startDelay: number;
  readonly readyAfter: number;
  readonly limit: number;
  readonly withoutPolicies?: boolean;
  readonly html?: string;
}

/** The exit status if the desired state is not reached. */
const STUCK = 2;
const MAX_NODES = 500;

const names = (text: string): readonly string[] =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

export function registerSimulate(program: Command): void {
  withCommon(
    program
      .command('simulate')
      .description('simulate a rollout, drain or failure in virtual time; no cluster is changed')
      .option('-f, --filename <path...>', 'start from these manifest files or directories; - is standard input')
      .option('--context <context>', 'start from the objects in this kubeconfig context (read-only)')
      .option(
        '--from-kubeconfig [context]',
        'like --context; without a name, use the current context of --kubeconfig, or the local cluster',
      )
      .option('--kubeconfig <file>', 'the kubeconfig to use; default: $KUBECONFIG, then the local cluster')
      .option('-n, --namespace <namespace>', 'the namespace to read; default: that of the context')
      .option('-A, --all-namespaces', 'read all namespaces'),
  )
    .requiredOption(
      '--scenario <words...>',
      'a scenario file, or steps such as "roll web:2 never-ready=2 then undo"; "start" only starts the pods',
    )
    .option('--nodes <n>', 'number of nodes, if the manifests define none', count(1, MAX_NODES), 3)
    .addOption(option('--zones <names>', 'zones, assigned to the nodes round-robin', names, ['a', 'b', 'c'], 'a,b,c'))
    .option('--seed <n>', 'random seed for ordering concurrent events', count(0, 2 ** 31 - 1), 1)
    .addOption(option('--start-delay <duration>', 'how long a container takes to start', duration, 2_000, '2s'))
    .addOption(
      option(
        '--ready-after <duration>',
        'how long a container without a readiness probe takes to become ready',
        duration,
        5_000,
        '5s',
      ),
    )
    .addOption(option('--limit <duration>', 'how long to wait for each step to settle', duration, 900_000, '15m'))
    .option('--without-policies', 'run the same scenario without the DataPolicies, for comparison')
    .option('--html <file>', 'also write the report as one HTML file')
    .addHelpText(
      'after',
      `
Steps: roll [set=S] IMAGE [never-ready=K|crash=K], undo, scale N, delete [cascade=orphan|foreground],
  delete-pod POD [force=true], drain NODE [timeout=T], uncordon NODE, lose-node NODE, restore-node NODE, lose-zone ZONE,
  restore-zone ZONE, partition NODE, annotate KEY=VALUE, followers-need-leader, wait T; joined by "then".
Database steps: leader POD, lag POD[,POD], catch-up POD[,POD], roll IMAGE format=NAME, let-go POD|SET,
  database [failover=T|never] [replication=sync|async].`,
    )
    .action(simulate);
}

async function simulate(options: SimulateOptions, command: Command): Promise<void> {
  const { whatIf, WhatIfError, readScenario, scenarioOfWords, STEP_NAMES } = await import(
    '../simulator/what-if/index.ts'
  );
  let report: Report;
  try {
    const scenario = await readScenarioOption(options.scenario, {
      ofDocument: readScenario,
      ofWords: scenarioOfWords,
      names: STEP_NAMES,
    });
    const stage = await stageOf(options, scenario, isDataDirNamed(command));
    const { seed, startDelay, readyAfter, limit, withoutPolicies = false } = options;
    if (withoutPolicies && stage.data.policies.length === 0)
      throw new UserError('--without-policies has no effect: the input has no DataPolicy.');
    report = await whatIf({
      stage,
      scenario,
      seed,
      startDelayMs: startDelay,
      readyAfterMs: readyAfter,
      limitMs: limit,
      withoutPolicies,
    });
  } catch (error) {
    if (error instanceof WhatIfError) throw new UserError(error.message);
    throw error;
  }
  await print(report, options);
  if (report.outcome !== 'as wanted') process.exitCode = STUCK;
}

async function print(report: Report, { output, html }: SimulateOptions): Promise<void> {
  const { printHtml, printReport } = await import('../simulator/what-if/print/index.ts');
  if (html !== undefined) {
    try {
      writeFileSync(html, printHtml(report));
    } catch (error) {
      throw new UserError(`--html ${html}: ${(error as Error).message}`);
    }
  }
  if (output === 'json') process.stdout.write(`${JSON.stringify(report, null, 2)}\n`);
  else {
    process.stdout.write(printReport(report, screenOf()));
    if (html !== undefined) process.stdout.write(`\nWrote the report to ${html}.\n`);
  }
}

async function stageOf(options: SimulateOptions, scenario: Scenario, dataDirNamed: boolean): Promise<Stage> {
  const { filename: file, context, fromKubeconfig = context, nodes, zones } = options;
  if ((file === undefined) === (fromKubeconfig === undefined))
    throw new UserError('specify exactly one of -f PATH (manifests) and --context CONTEXT (a live cluster).');
  const { readSnapshot, stageOfManifests, stageOfSnapshot, withMembers, withTroubles } = await import(
    '../simulator/what-if/index.ts'
  );
  if (file !== undefined) return stageOfManifests(await readManifests(file), { count: nodes, zones });
  const { kubeconfig, namespace, allNamespaces } = options;
  const { client, connection } = await reach(
    {
      dataDir: options.dataDir,
      dataDirNamed,
      output: options.output,
      ...(kubeconfig === undefined ? {} : { kubeconfig }),
      ...(typeof fromKubeconfig === 'string' ? { context: fromKubeconfig } : {}),
    },
    { reads: true },
  );
  try {
    const wanted = allNamespaces === true ? null : (namespace ?? connection.namespace);
    const { memberTransport } = await import('../operations/members/index.ts');
    const snapshot = await readSnapshot(client, wanted, Date.now());
    const transport = memberTransport(client, systemClock);
    const found = await withMembers(snapshot, scenario, transport);
    return stageOfSnapshot(await withTroubles(found, { client, clock: systemClock, transport }));
  } catch (error) {
    const { WhatIfError } = await import('../simulator/what-if/index.ts');
    if (error instanceof WhatIfError) throw error;
    throw new UserError(`cannot read ${connection.server}: ${(error as Error).message}`);
  } finally {
    client.close();
  }
}
