import { readFileSync, writeFileSync } from 'node:fs';
import { type Command, Option } from 'commander';
import type { Manifest } from '../client/manifests/index.ts';
import type { CheckSeverity, Place, Report } from '../operations/check/index.ts';
import type { DataOfSet } from '../operations/data/index.ts';
import type { Observed } from '../operations/why/index.ts';
import { askSet } from './ask-members.ts';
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
  readonly askMembers?: boolean;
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

interface Looked {
  readonly observed: Observed;
  readonly placeOf: Report['placeOf'];
  readonly kubectl?: string;
  readonly answers?: readonly DataOfSet[];
}

async function check(names: readonly string[], options: CheckOptions, command: Command): Promise<void> {
  const operations = await import('../operations/check/index.ts');
  const accepted = options.baseline === undefined ? new Set<string>() : await baseline(options.baseline);
  if (options.filename !== undefined && (options.context ?? options.kubeconfig) !== undefined)
    throw new UserError('-f checks manifests, --context and --kubeconfig a cluster: name one of them.');
  if (options.filename !== undefined && options.askMembers)
    throw new UserError('--ask-members needs a cluster: manifests have no members to ask.');
  const { observed, placeOf, kubectl, answers } =
    options.filename === undefined
      ? await inCluster(names, options, isDataDirNamed(command))
      : await inFiles(options.filename, options.namespace ?? 'default');
  const only = await subjectsOf(names, observed, options.namespace);
  const { sets, findings, ignored } = operations.survey(observed, Date.now(), only, answers);
  if (options.writeBaseline !== undefined) {
    writeFileSync(options.writeBaseline, operations.baselineText(findings));
    process.stdout.write(`${findings.length} findings written to ${options.writeBaseline}.\n`);
    return;
  }
  const fresh = findings.filter((finding) => !accepted.has(operations.keyOf(finding)));
  const unseen = observed.written ? [] : Object.entries(observed.unseen).map(([list, why]) => `${list}: ${why}`);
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

async function inFiles(paths: readonly string[], namespace: string): Promise<Looked> {
  const [{ observedInManifests }, { ManifestError }] = await Promise.all([
    import('../operations/check/index.ts'),
    import('../client/manifests/index.ts'),
  ]);
  const manifests = await readManifests(paths);
  const places = new Map(manifests.map((manifest) => [keyOf(manifest, namespace), placeOfManifest(manifest)]));
  try {
    return {
      observed: observedInManifests(manifests, namespace),
      placeOf: (subject) => places.get(placeKey(subject.kind, subject.namespace, subject.name)),
    };
  } catch (error) {
    throw error instanceof ManifestError ? new UserError(error.message) : error;
  }
}

const keyOf = ({ object }: Manifest, namespace: string): string =>
  placeKey(object.kind, object.metadata.namespace ?? namespace, object.metadata.name ?? '');

const placeOfManifest = ({ file, source, line = 1 }: Manifest): Place => ({ file: file ?? source, line });

async function inCluster(names: readonly string[], options: CheckOptions, dataDirNamed: boolean): Promise<Looked> {
  const { observeAll } = await import('../operations/why/index.ts');
  const { client, connection, kubectl } = await reach({ ...options, output: 'text', dataDirNamed });
  try {
    const observed = await observeAll(client, options.namespace ?? '').catch((error: Error) => {
      throw new UserError(`cannot ask ${connection.server}: ${error.message}`);
    });
    const blind = observed.unseen.statefulSets;
    if (blind !== undefined)
      throw new UserError(`cannot list the StatefulSets: ${blind}. Name a namespace you may read with -n.`);
    const answers: DataOfSet[] = [];
    const asked = names.length > 0 ? names : observed.statefulSets.map(({ metadata }) => metadata.name ?? '');
    for (const subject of options.askMembers
      ? await subjectsOf([...new Set(asked)], observed, options.namespace)
      : []) {
      const data = await askSet(subject, observed, client);
      if (data !== undefined) answers.push(data);
    }
    return { observed, placeOf: () => undefined, kubectl, answers };
  } finally {
    client.close();
  }
}

/** The sets that were named. */
async function subjectsOf(names: readonly string[], observed: Observed, namespace: string | undefined) {
  const { parseSubject } = await import('../operations/why/index.ts');
  return names.flatMap((text) => {
    const { kind, name } = parseSubject(text.includes('/') ? text : `sts/${text}`, namespace ?? '');
    const found = observed.statefulSets.filter(
      ({ metadata }) => metadata.name === name && (namespace === undefined || metadata.namespace === namespace),
    );
    if (kind !== 'StatefulSet' || found.length === 0)
      throw new UserError(
        `there is no ${text} here. There ${observed.statefulSets.length === 0 ? 'is no StatefulSet at all' : `are ${observed.statefulSets.map(({ metadata }) => `sts/${metadata.name}`).join(', ')}`}.`,
      );
    return found.map(({ metadata }) => ({ kind, name, namespace: metadata.namespace ?? '' }));
  });
}
