import { readFileSync, writeFileSync } from 'node:fs';
import { type Command, Option } from 'commander';
import type { Manifest } from '../client/manifests/index.ts';
import type { ClusterFlags } from '../operations/base/commands.ts';
import type { CheckResult, CheckSeverity, Place, Report } from '../operations/check/index.ts';
import { repositoryPlace } from './check-places.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { readManifests } from './manifests.ts';
import { screenOf, UserError } from './output.ts';
import { flagsOf, type ReachOptions, reach } from './reach.ts';

const FORMATS = ['text', 'json', 'sarif', 'junit'] as const;

interface CheckOptions extends Omit<ReachOptions, 'output'> {
  readonly output: (typeof FORMATS)[number];
  readonly filename?: readonly string[];
  readonly namespace?: string;
  readonly failOn: CheckSeverity | 'none';
  readonly askMembers?: boolean;
  readonly baseline?: string;
  readonly writeBaseline?: string;
  readonly sarifLocation?: string;
}

/** The exit status when a finding reaches the --fail-on severity. */
const FOUND = 2;

const repeated = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];

export function registerCheck(program: Command): void {
  const command = withCommon(
    program
      .command('check')
      .description('check StatefulSets in manifests or in a cluster for production readiness')
      .argument('[sts/name...]', 'StatefulSets to check; default: all'),
  );
  command.options.find(({ long }) => long === '--output')?.choices(FORMATS);
  command
    .option(
      '-f, --filename <path>',
      'check manifests in a file, a directory, or - for standard input; can be repeated',
      repeated,
    )
    .option(
      '-n, --namespace <namespace>',
      'check only this namespace; with -f, the namespace of objects that have none',
    )
    .addOption(new Option('-A, --all-namespaces', 'check all namespaces (the default)').conflicts('namespace'))
    .option('--context <context>', 'kubeconfig context to use')
    .option(
      '--kubeconfig <file>',
      "kubeconfig file to use; default: $KUBECONFIG, then the local cluster, then kubectl's current context",
    )
    .option(
      '--ask-members',
      'also query the databases, and read volume usage and Secrets; needs the same permissions as why',
    )
    .addOption(
      new Option('--fail-on <severity>', 'exit with status 2 if a finding has this severity or a higher one')
        .choices(['warning', 'risk', 'note', 'none'])
        .default('warning'),
    )
    .option('--baseline <file>', 'do not report the findings listed in this file')
    .option('--write-baseline <file>', 'write the current findings to this file and exit with status 0')
    .option(
      '--sarif-location <file>',
      'with -o sarif, the repository file to attach findings to when they come from standard input or a cluster',
    )
    .action(check);
}

interface Checked extends CheckResult {
  readonly placeOf: Report['placeOf'];
  readonly flags?: ClusterFlags;
}

async function check(names: readonly string[], options: CheckOptions, command: Command): Promise<void> {
  const operations = await import('../operations/check/index.ts');
  const accepted = options.baseline === undefined ? new Set<string>() : await baseline(options.baseline);
  if (options.filename !== undefined && (options.context ?? options.kubeconfig) !== undefined)
    throw new UserError('-f cannot be combined with --context or --kubeconfig. Check either manifests or a cluster.');
  if (options.filename !== undefined && options.askMembers)
    throw new UserError('--ask-members cannot be combined with -f. Remove -f to check a running cluster.');
  const { sets, findings, ignored, unseen, placeOf, flags } =
    options.filename === undefined
      ? await inCluster(names, options, isDataDirNamed(command))
      : await inFiles(options.filename, names, options.namespace);
  if (options.writeBaseline !== undefined) {
    writeFileSync(options.writeBaseline, operations.baselineText(findings));
    process.stdout.write(
      `Wrote ${findings.length} finding${findings.length === 1 ? '' : 's'} to ${options.writeBaseline}.\n`,
    );
    return;
  }
  const fresh = findings.filter((finding) => !accepted.has(operations.keyOf(finding)));
  const report = { sets, findings: fresh, ignored, accepted: findings.length - fresh.length, unseen, placeOf };
  const worst = operations.CHECK_SEVERITIES.indexOf(options.failOn as CheckSeverity);
  const fails = operations.CHECK_SEVERITIES.slice(0, worst + 1);
  const print = {
    text: () => operations.textReport(report, { ...screenOf(), ...flags }),
    json: () => operations.jsonReport(report),
    sarif: () =>
      operations.sarifReport(
        { ...report, placeOf: (subject) => repositoryPlace(placeOf(subject), options.sarifLocation) },
        program(command).version() ?? '',
      ),
    junit: () => operations.junitReport(report, fails),
  }[options.output];
  process.stdout.write(print());
  if (fresh.some(({ severity }) => fails.includes(severity))) process.exitCode = FOUND;
}

const program = (command: Command): Command => (command.parent === null ? command : program(command.parent));

async function baseline(file: string): Promise<ReadonlySet<string>> {
  const { readBaseline } = await import('../operations/check/index.ts');
  try {
    return readBaseline(readFileSync(file, 'utf8'));
  } catch (error) {
    throw new UserError(`--baseline ${file}: ${(error as Error).message}.`);
  }
}

const placeKey = (kind: string, namespace: string, name: string): string => `${kind}/${namespace}/${name}`;

async function inFiles(
  paths: readonly string[],
  names: readonly string[],
  namespace: string | undefined,
): Promise<Checked> {
  const { checkManifests } = await import('../operations/check/index.ts');
  const manifests = await readManifests(paths);
  const places = new Map(
    manifests.map((manifest) => [keyOf(manifest, namespace ?? 'default'), placeOfManifest(manifest)]),
  );
  return {
    ...checkManifests(manifests, { names, namespace }, Date.now()),
    placeOf: (subject) => places.get(placeKey(subject.kind, subject.namespace, subject.name)),
  };
}

const keyOf = ({ object }: Manifest, namespace: string): string =>
  placeKey(object.kind, object.metadata.namespace ?? namespace, object.metadata.name ?? '');

const placeOfManifest = ({ file, source, line = 1 }: Manifest): Place => ({ file: file ?? source, line });

async function inCluster(names: readonly string[], options: CheckOptions, dataDirNamed: boolean): Promise<Checked> {
  const operations = await import('../operations/check/index.ts');
  const where = { ...options, output: 'text', dataDirNamed } as const;
  const reached = await reach(where, { reads: true });
  const [{ client }, flags] = [reached, flagsOf(where, reached)];
  try {
    return { ...(await operations.check({ ...options, names }, { client })), placeOf: () => undefined, flags };
  } finally {
    client.close();
  }
}
