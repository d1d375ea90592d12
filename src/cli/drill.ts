import { accessSync, constants, statSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { DrillOptions, DrillReport } from '../drill/index.ts';
import { type CommonOptions, volumeLayoutOption, withCommon } from './common.ts';
import { readManifests } from './manifests.ts';
import { withProgress } from './operation.ts';
import { printable, screenOf, UserError } from './output.ts';
import { count, duration, option, readScenarioOption, readYamlFile } from './scenario-options.ts';

interface DrillFlags extends CommonOptions {
  readonly filename: readonly string[];
  readonly scenario?: readonly string[];
  readonly repeat: number;
  readonly set?: string;
  readonly service?: string;
  readonly workload?: string;
  readonly clientLabels?: Readonly<Record<string, string>>;
  readonly rate?: number;
  readonly warmUp: number;
  readonly startTimeout: number;
  readonly maxLost: number;
  readonly maxPause?: number;
  readonly maxTwoLeaders: number;
  readonly maxRecovery: number;
  readonly images?: string;
  readonly pull?: boolean;
  readonly selfFencing?: boolean;
  readonly volumeLayout: string;
  readonly nodeMonitorGracePeriod?: number;
  readonly junit?: string;
  readonly html?: string;
}

const EXIT_STATUS = { passed: 0, failed: 2, inconclusive: 3 } as const;

function labels(text: string): Readonly<Record<string, string>> {
  const pairs = text.split(',').map((pair) => pair.split('='));
  if (pairs.some((pair) => pair.length !== 2))
    throw new InvalidArgumentError('Expected KEY=VALUE pairs, separated by commas.');
  return Object.fromEntries(pairs);
}

function service(text: string): string {
  if (!/^[a-z0-9-]+(:\d{1,5})?$/.test(text)) throw new InvalidArgumentError('Expected NAME or NAME:PORT.');
  return text;
}

export function registerDrill(program: Command): void {
  withCommon(
    program
      .command('drill')
      .description('run a database in a throwaway cluster, inject real faults, and report lost writes and pauses')
      .requiredOption('-f, --filename <path...>', 'manifest files or directories; - is standard input')
      .option(
        '--scenario <words...>',
        'a scenario file, or steps such as "partition leader then power-cut"; default: see below',
      )
      .option('--repeat <n>', 'run the scenario this many times', count(1, 100), 1)
      .option('--set <name>', 'the StatefulSet to drill, if the manifests have several databases')
      .option(
        '--service <name[:port]>',
        'the Service that the clients write to; default: chosen by its endpoints',
        service,
      )
      .option('--workload <file>', 'your own commands to write and read')
      .option('--client-labels <list>', 'KEY=VALUE labels for the client pods, for NetworkPolicies', labels)
      .option('--rate <n>', 'writes per second, of all clients together; default: 6 to 60, by database', count(1, 2000))
      .addOption(option('--warm-up <duration>', 'how long the clients write before each fault', duration, 5_000, '5s'))
      .addOption(
        option('--start-timeout <duration>', 'how long the database may take to start', duration, 300_000, '5m'),
      )
      .option('--max-lost <n>', 'how many writes a fault may lose', count(0, 10 ** 9), 0)
      .addOption(
        new Option('--max-pause <duration>', 'how long writes may stop; default: no limit').argParser(duration),
      )
      .addOption(
        option('--max-two-leaders <duration>', 'how long two members may both acknowledge writes', duration, 0, '0s'),
      )
      .addOption(
        option(
          '--max-recovery <duration>',
          'how long the database may take to reach full strength after a fault',
          duration,
          120_000,
          '2m',
        ),
      )
      .option('--images <file>', 'an images.yaml with additional images and registries')
      .option('--pull', 'allow pulling images from registries; default: as the local cluster in --data-dir does')
      .addOption(volumeLayoutOption('volumes').default('disk'))
      .option('--self-fencing', 'make a node stop its StatefulSet pods when it cannot renew its Lease')
      .addOption(
        new Option(
          '--node-monitor-grace-period <duration>',
          "how long a node may be silent before it is NotReady; default: shorter than Kubernetes' 50s",
        ).argParser(duration),
      )
      .option('--junit <file>', 'also write the report as JUnit XML')
      .option('--html <file>', 'also write the report as one HTML file'),
  )
    .addHelpText(
      'after',
      `
Faults: kill POD, pause POD, lose-node NODE, lose-zone ZONE, power-cut, partition NODE [direction=inbound|outbound],
  lose-packets POD [percent=N], delay POD [by=T], fill-disk POD, slow-disk POD [iops=N], stall-disk POD; each takes for=T.
Other steps: drain NODE, delete-pod POD, roll IMAGE, restart, undo, scale N, annotate KEY=VALUE, wait T, restore-node NODE,
  restore-zone ZONE, uncordon NODE, heal; joined by "then". A target can also be leader, follower or all.
Default: kill, pause and partition the leader, lose its zone, cut all power, and fill the leader's disk.
--data-dir only supplies images. No existing cluster is changed.`,
    )
    .action(run);
}

async function optionsOf(flags: DrillFlags): Promise<DrillOptions> {
  const { DEFAULT_SCENARIO, DRILL_STEPS, readWorkloadFile, roundsOfDocument, roundsOfWords } = await import(
    '../drill/index.ts'
  );
  const readers = { ofDocument: roundsOfDocument, ofWords: roundsOfWords, names: DRILL_STEPS };
  const rounds = await readScenarioOption(flags.scenario ?? [DEFAULT_SCENARIO], readers);
  return {
    rounds: Array.from({ length: flags.repeat }, () => rounds).flat(),
    workload:
      flags.workload === undefined ? undefined : readWorkloadFile(await readYamlFile(flags.workload), flags.workload),
    manifests: await readManifests(flags.filename),
    thresholds: {
      maxLost: flags.maxLost,
      maxPauseMs: flags.maxPause ?? null,
      maxTwoLeadersMs: flags.maxTwoLeaders,
      maxRecoveryMs: flags.maxRecovery,
    },
    ...{ set: flags.set, service: flags.service, clientLabels: flags.clientLabels ?? {} },
    ...{ writesPerSecond: flags.rate, warmUpMs: flags.warmUp, startTimeoutMs: flags.startTimeout },
  };
}

/**
 * Returns the node lease duration: 80% of the node monitor grace period, which is the ratio of Kubernetes' defaults.
 * The result is rounded down to whole seconds, and is at least 4 s.
 */
const leaseFor = (graceMs: number): number => Math.max(4, Math.floor((graceMs * 0.8) / 1000)) * 1000;

/**
 * Throws if a report cannot be written to `path`. This is checked before the drill, so that the user does not wait
 * minutes for a report that cannot be saved.
 */
function checkWritable(flag: string, path: string | undefined): void {
  if (path === undefined) return;
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found?.isDirectory()) throw new Error('is a directory');
    accessSync(found === undefined ? dirname(resolve(path)) : path, constants.W_OK);
  } catch (error) {
    throw new UserError(`${flag} ${path}: ${(error as Error).message}`);
  }
}

async function run(flags: DrillFlags): Promise<void> {
  const { dataDir, images, pull, selfFencing, nodeMonitorGracePeriod: graceMs } = flags;
  checkWritable('--junit', flags.junit);
  checkWritable('--html', flags.html);
  const options = await optionsOf(flags);
  const [{ drill }, { startThrowaway }, { contextOf }] = await Promise.all([
    import('../drill/index.ts'),
    import('../cluster/throwaway/start.ts'),
    import('../operations/base/context.ts'),
  ]);
  const report = await withProgress(async (progress) => {
    progress.onProgress?.({ kind: 'step', step: 'cluster', description: 'Starting a throwaway cluster' });
    const cluster = await startThrowaway({
      imagesFrom: resolve(dataDir),
      ...(images !== undefined && { images: resolve(images) }),
      ...(pull !== undefined && { pull }),
      ...(graceMs !== undefined && {
        timings: { nodeMonitorGraceMs: graceMs, nodeLeaseMs: leaseFor(graceMs) },
      }),
      flags: ['--volume-layout', flags.volumeLayout, ...(selfFencing ? ['--self-fencing'] : [])],
    });
    const context = contextOf({ ...progress, client: cluster.client });
    // Keep the drill's result even if the cleanup fails. The next drill removes any leftovers.
    return drill(context, cluster, options).finally(() =>
      cluster
        .stop()
        .catch(({ message }: Error) => context.warn('left-behind', `cannot remove the throwaway cluster: ${message}`)),
    );
  });
  await print(report, flags);
  process.exitCode = EXIT_STATUS[report.result];
}

async function print(report: DrillReport, { output, junit, html }: DrillFlags): Promise<void> {
  const { printJunit, printText } = await import('../drill/index.ts');
  process.stdout.write(
    output === 'json' ? `${JSON.stringify(report)}\n` : `\n${printText(report, screenOf().paint, printable)}`,
  );
  if (junit !== undefined) writeFileSync(junit, printJunit(report));
  if (html !== undefined) writeFileSync(html, (await import('../drill/print/html.ts')).printHtml(report));
}
