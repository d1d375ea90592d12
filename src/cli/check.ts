import { readFileSync, writeFileSync } from 'node:fs';
import { type Command, Option } from 'commander';
import type { Manifest } from '../client/manifests/index.ts';
import type { CheckResult, CheckSeverity, Place, Report } from '../operations/check/index.ts';
import { isDataDirNamed, withCommon } from './common.ts';
import { readManifests } from './manifests.ts';
import { screenOf, UserError } from './output.ts';
import { type ReachOptions, reach } from './reach.ts';

const FORMATS = ['text', 'json', 'sarif', 'junit'] as const;

interface CheckOptions extends Omit<ReachOptions, 'output'> {
  readonly output: (typeof FORMATS)[number];
  readonly filename?: readonly string[];
  readonly namespace?: string;
  readonly failOn: CheckSeverity | 'none';
  readonly queryMembers?: boolean;
  readonly baseline?: string;
  readonly writeBaseline?: string;
}

/** Findings of the severity asked for. */
const FOUND = 2;

const several = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];

export function registerCheck(program: Command): void {
  const command = withCommon(
    program
      .command('check')
      .description('ask the questions of production about the StatefulSets in manifests or in a cluster')
      .argument('[sts/name...]', 'only these; default: all'),
  );
  command.options.find(({ long }) => long === '--output')?.choices(FORMATS);
  command
    .option(
      '-f, --filename <path>',
      'manifests: a file, a directory, or - for standard input; may be repeated',
      several,
    )
    .option('-n, --namespace <namespace>', 'only this one; for manifests: where objects go that name none')
    .addOption(new Option('-A, --all-namespaces', 'all namespaces, which is the default').conflicts('namespace'))
    .option('--context <context>', 'check the cluster of this context of your kubeconfig')
    .option(
      '--kubeconfig <file>',
      'take the cluster from this kubeconfig; default: KUBECONFIG, else the Perdure on --data-dir',
    )
    .option(
      '--ask-members',
      'in a cluster, also ask the databases who leads and who lags (over pods/proxy and pods/exec)',
    )
    .addOption(
      new Option('--fail-on <severity>', 'end with status 2 when there is a finding of this severity, or a worse one')
        .choices(['warning', 'risk', 'note', 'none'])
        .default('warning'),
    )
    .option('--baseline <file>', 'leave out the findings that stand in this file')
    .option('--write-baseline <file>', 'write the findings there are into this file, and end with status 0')
    .action(check);
}

interface Checked extends CheckResult {
  readonly placeOf: Report['placeOf'];
  readonly kubectl?: string;
}

async function check(names: readonly string[], options: CheckOptions, command: Command): Promise<void> {
  const operations = await import('../operations/check/index.ts');
  const accepted = options.baseline === undefined ? new Set<string>() : await baseline(options.baseline);
  if (options.filename !== undefined && (options.context ?? options.kubeconfig) !== undefined)
    throw new UserError('-f checks manifests, --context and --kubeconfig a cluster: name one of them.');
  if (options.filename !== undefined && options.queryMembers)
    throw new UserError('--ask-members needs a cluster: manifests have no members to ask.');
  const { sets, findings, ignored, unseen, placeOf, kubectl } =
    options.filename === undefined
      ? await inCluster(names, options, isDataDirNamed(command))
      : await inFiles(options.filename, names, options.namespace);
  if (options.writeBaseline !== undefined) {
    writeFileSync(options.writeBaseline, operations.baselineText(findings));
    process.stdout.write(`${findings.length} findings written to ${options.writeBaseline}.\n`);
    return;
  }
  const fresh = findings.filter((finding) => !accepted.has(operations.keyOf(finding)));
  const report = { sets, findings: fresh, ignored, accepted: findings.length - fresh.length, unseen, placeOf };
  const worst = operations.CHECK_SEVERITIES.indexOf(options.failOn as CheckSeverity);
  const fails = operations.CHECK_SEVERITIES.slice(0, worst + 1);
  const print = {
    text: () => operations.textReport(report, { ...screenOf(), ...(kubectl === undefined ? {} : { kubectl }) }),
    json: () => operations.jsonReport(report),
    sarif: () => operations.sarifReport(report, program(command).version() ?? ''),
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
  const { client, kubectl } = await reach({ ...options, output: 'text', dataDirNamed }, { reads: true });
  try {
    return { ...(await operations.check({ ...options, names }, { client })), placeOf: () => undefined, kubectl };
  } finally {
    client.close();
  }
}
