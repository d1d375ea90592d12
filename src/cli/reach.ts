import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { Client } from '../client/client.ts';
import type { PodExec } from '../client/exec.ts';
import type { Connection } from '../client/kubeconfig.ts';
import { MARK } from '../cluster/directory-shape.ts';
import type { ClusterFlags } from '../operations/base/commands.ts';
import { shellQuote } from '../operations/base/text.ts';
import { type CommonOptions, dataDirectory, requireRunning } from './common.ts';
import { UserError } from './output.ts';

/** Selects a cluster. */
export interface ReachOptions extends CommonOptions {
  readonly context?: string;
  readonly kubeconfig?: string;
  /** The data directory was set explicitly. */
  readonly dataDirNamed?: boolean;
}

export interface Reached {
  readonly connection: Connection;
  readonly client: Client & PodExec & { close(): void };
  /** The kubectl command line for the same cluster. */
  readonly kubectl: string;
  /** The cluster's data directory. Set only for a local Perdure cluster that does not use the default directory. */
  readonly dataDir?: string;
  /** The kubeconfig files that were loaded. Absent if the in-cluster configuration of a pod is used. */
  readonly kubeconfigs?: readonly string[];
}

/** The in-cluster connection; null outside a pod. */
export async function reachFromPod(): Promise<Reached | null> {
  const { inClusterConnection } = await import('../client/kubeconfig-in-cluster.ts');
  const connection = inClusterConnection();
  if (connection === null) return null;
  const { HttpClient } = await import('../client/http.ts');
  return { connection, client: new HttpClient(connection), kubectl: 'kubectl' };
}

/**
 * Connects to a cluster, using the first of these that applies:
 * - The cluster selected by `options` or by `$KUBECONFIG`.
 * - The local cluster, if it is running.
 * - The in-cluster configuration, if the command runs in a pod.
 * - kubectl's current context, if the command is read-only (`reads`) and no local cluster exists, not even a stopped
 *   one. A notice is printed in this case.
 * @throws UserError that explains how to select a cluster
 */
export async function reach(options: ReachOptions, { reads = false } = {}): Promise<Reached> {
  const isUndecided = !isNamed(options) && dataDirectory(options).running() === null;
  const inPod = isUndecided ? await reachFromPod() : null;
  if (inPod !== null) return inPod;
  const [{ HttpClient }, { kubeconfigPaths, loadKubeconfig }] = await Promise.all([
    import('../client/http.ts'),
    import('../client/kubeconfig-files.ts'),
  ]);
  const usual = kubeconfigPaths();
  const hasOnlyKubectls =
    isUndecided && !existsSync(dataDirectory(options).kubeconfig) && usual.some((path) => existsSync(path));
  if (hasOnlyKubectls && !reads)
    throw new UserError(
      'no local cluster exists, and this command makes changes, so it does not fall back to kubectl\'s current context. Select a cluster with --context ("kubectl config get-contexts" lists them), or start one with "perdure up".',
    );
  const { paths, kubectl } = hasOnlyKubectls ? { paths: usual, kubectl: 'kubectl' } : kubeconfigsOf(options, usual);
  if (!paths.some((path) => existsSync(path))) throw new UserError(`no kubeconfig found at ${paths.join(' or ')}.`);
  try {
    const connection = await loadKubeconfig({
      paths,
      ...(options.context === undefined ? {} : { context: options.context }),
    });
    if (hasOnlyKubectls) process.stderr.write(`Using kubectl's current context: ${connection.server}\n`);
    const own = dataDirOf(paths);
    const isUsual = own === dataDirectory(options).path && options.dataDirNamed !== true;
    return {
      connection,
      client: new HttpClient(connection),
      kubectl,
      kubeconfigs: paths,
      ...(own === undefined || isUsual ? {} : { dataDir: own }),
    };
  } catch (error) {
    throw new UserError(
      `${paths.join(', ')}: ${(error as Error).message}\nSelect another one with --kubeconfig or --context ("kubectl config get-contexts" lists them).`,
    );
  }
}

/** Returns the flags that a suggested command needs in order to reach the same cluster. */
export function flagsOf(options: ReachOptions, reached: Reached): Required<ClusterFlags> {
  const { context, kubeconfig, dataDir, dataDirNamed } = options;
  const isLocal = dataDirNamed && context === undefined && kubeconfig === undefined;
  const textOf = (named: Readonly<Record<string, string | undefined>>): string =>
    Object.entries(named)
      .map(([option, value]) => (value === undefined ? '' : ` --${option} ${shellQuote(value)}`))
      .join('');
  return {
    kubectl: reached.kubectl,
    reach: textOf({ context, kubeconfig, 'data-dir': isLocal ? dataDir : undefined }),
    dataDir: textOf({ 'data-dir': reached.dataDir }),
  };
}

/** If one of `kubeconfigs` is the kubeconfig in a Perdure data directory, returns that directory. */
function dataDirOf(kubeconfigs: readonly string[]): string | undefined {
  const own = kubeconfigs.find((path) => basename(path) === 'kubeconfig' && existsSync(join(dirname(path), MARK)));
  return own && resolve(dirname(own));
}

/**
 * Whether to connect to the cluster that kubectl would use, instead of the local cluster. This is the case if
 * `$KUBECONFIG` is set or the command runs as `kubectl perdure`, unless the user has named a data directory.
 */
const isAsKubectl = ({ dataDirNamed }: ReachOptions): boolean =>
  !dataDirNamed && (Boolean(process.env.KUBECONFIG) || basename(process.argv[1] ?? '') === 'kubectl-perdure');

const isNamed = (options: ReachOptions): boolean =>
  options.context !== undefined ||
  options.kubeconfig !== undefined ||
  options.dataDirNamed === true ||
  isAsKubectl(options);

/**
 * Returns the kubeconfigs to load. `--kubeconfig` takes precedence. Next come kubectl's files, if `--context` is given
 * or `isAsKubectl` is true. The default is the data directory's kubeconfig.
 */
function kubeconfigsOf(
  options: ReachOptions,
  usual: readonly string[],
): { readonly paths: readonly string[]; readonly kubectl: string } {
  const context = options.context === undefined ? '' : ` --context ${shellQuote(options.context)}`;
  if (options.kubeconfig !== undefined) {
    const named = shellQuote(options.kubeconfig);
    return { paths: [options.kubeconfig], kubectl: `kubectl --kubeconfig ${named}${context}` };
  }
  if (options.context !== undefined || isAsKubectl(options)) return { paths: usual, kubectl: `kubectl${context}` };
  const directory = dataDirectory(options);
  requireRunning(directory);
  const { KUBECONFIG, PERDURE_DATA_DIR } = process.env;
  if (
    KUBECONFIG &&
    PERDURE_DATA_DIR === options.dataDir &&
    !usual.some((path) => resolve(path) === directory.kubeconfig)
  )
    process.stderr.write(
      `Using the local cluster in ${directory.path}, because PERDURE_DATA_DIR overrides KUBECONFIG.\n`,
    );
  return { paths: [directory.kubeconfig], kubectl: `kubectl --kubeconfig ${shellQuote(directory.kubeconfig)}` };
}
