import { type Command, Option } from 'commander';
import { systemClock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { applyManifests, type Manifest, ManifestError, writtenManifests } from '../client/manifests/index.ts';
import type { DataDirectory } from '../cluster/data-directory.ts';
import { notifyReady } from '../cluster/service/notify.ts';
import { shellQuote } from '../operations/base/text.ts';
import type { KubeObject } from '../schema/object.ts';
import { leave } from '../store/backends/leave.ts';
import { dataDirectory, selfName, volumeLayoutOption, withCommon } from './common.ts';
import { startDetached } from './detach.ts';
import { readManifests } from './manifests.ts';
import { type Output, outputFor, UserError } from './output.ts';
import { type Wait, waitUntilReady } from './progress.ts';
import { useKubeconfig } from './shell-syntax.ts';
import { clusterOptions, DEFAULT_TIMEOUT, startOptionsGiven, type UpOptions, waitLimit } from './up-options.ts';
import { stopOnSignals } from './up-signals.ts';

const collect = (value: string, previous: readonly string[]): string[] => [...previous, value];
/** Progress is printed after this many objects. */
const BATCH = 200;

async function applyAll(
  client: Client,
  manifests: readonly Manifest[],
  output: Output,
): Promise<readonly KubeObject[]> {
  const started = performance.now();
  const written = writtenManifests(manifests);
  if (written.leftOut.length > 0)
    output.warn(
      `skipped, because their controllers create them: ${written.leftOut.slice(0, 5).join(', ')}${written.leftOut.length > 5 ? ' …' : ''}`,
    );
  const { CRDS } = await import('../operations/crds/index.ts');
  const all = written.manifests.length;
  const applied = await applyManifests(written.manifests, {
    client,
    clock: systemClock,
    fieldManager: 'perdure-up',
    defaultCrds: CRDS,
    onApplied: (count) => {
      if (count % BATCH === 0 && count < all) output.line(`${count} of ${all} objects applied`);
    },
  }).catch((error: unknown) => {
    throw error instanceof ManifestError ? new UserError(error.message) : error;
  });
  const names = applied.slice(0, BATCH).map(({ object }) => `${object.kind}/${object.metadata.name}`);
  const rest = applied.length > names.length ? ` and ${applied.length - names.length} more` : '';
  output.step(`Applied ${names.join(', ')}${rest}`, performance.now() - started);
  return applied.map(({ object }) => object);
}

/**
 * Applies the manifests. `--wait` then waits for the applied objects. Without manifests, it waits for all existing
 * workloads.
 */
async function applyAndWait(
  client: Client,
  directory: DataDirectory,
  manifests: readonly Manifest[],
  options: UpOptions,
  output: Output,
  runs?: Wait['runs'],
): Promise<void> {
  const started = performance.now();
  const elapsedMs = (): number => performance.now() - started;
  const applied = manifests.length === 0 ? [] : await applyAll(client, manifests, output);
  if (options.wait !== true) return;
  const { explainUnready, workloads } = await import('./unready.ts');
  const objects = manifests.length === 0 ? await workloads(client) : applied;
  const timeoutMs = waitLimit(options);
  const unready = await waitUntilReady(objects, { client, output, elapsedMs, timeoutMs, ...(runs && { runs }) });
  if (unready.length > 0) {
    const dataDir = ` --data-dir ${shellQuote(directory.path)}`;
    const reach = { kubectl: `kubectl --kubeconfig ${shellQuote(directory.kubeconfig)}`, reach: dataDir, dataDir };
    // Connect over HTTP, because the explanation needs container logs and the in-process client cannot read them.
    const { connect } = await import('../cluster/connect.ts');
    const remote = await connect(directory);
    throw new UserError(await explainUnready(remote, unready, options, reach).finally(() => remote.close()));
  }
  output.step('Everything is Ready', elapsedMs());
}

function printNextSteps(directory: DataDirectory, server: string, output: Output, foreground: boolean): void {
  output.fact('API', server);
  output.fact('context', 'perdure');
  output.fact('data', directory.path);
  output.fact('next', `${useKubeconfig(directory.kubeconfig)}; kubectl get pods -o wide`);
  output.fact('web page', `${selfName()} ui --data-dir ${shellQuote(directory.path)}`);
  output.fact('stop', foreground ? 'Ctrl-C' : `${selfName()} down --data-dir ${shellQuote(directory.path)}`);
}

/** Handles `perdure up` when the cluster is already running. */
async function useRunning(
  directory: DataDirectory,
  options: UpOptions,
  output: Output,
  ignored: readonly string[],
): Promise<void> {
  const state = directory.running()!;
  const manifests = await readManifests(options.filename, (text) => output.warn(text));
  const { connect } = await import('../cluster/connect.ts');
  const client = await connect(directory);
  output.line(`Perdure is already running (pid ${state.pid}).`);
  if (ignored.length > 0)
    output.warn(
      `${ignored.join(', ')}: ignored, because the cluster is already running. To apply ${ignored.length === 1 ? 'it' : 'them'}, run "${selfName()} down --data-dir ${shellQuote(directory.path)}" and repeat this command.`,
    );
  try {
    if (options.mergeKubeconfig === true) await mergeIntoKubeconfig(directory, output);
    await applyAndWait(client, directory, manifests, options, output);
  } finally {
    client.close();
  }
  printNextSteps(directory, state.server, output, false);
  output.result({ pid: state.pid, server: state.server, dataDir: directory.path });
}

async function mergeIntoKubeconfig(directory: DataDirectory, output: Output): Promise<void> {
  const started = performance.now();
  const { mergeKubeconfig } = await import('../cluster/merge-kubeconfig.ts');
  const { path, before } = await mergeKubeconfig(directory);
  output.step(`Merged context perdure into ${path} and switched to it`, performance.now() - started);
  if (before !== null) output.line(`To switch back: kubectl config use-context ${shellQuote(before)}`);
}

async function runInForeground(directory: DataDirectory, options: UpOptions, output: Output): Promise<void> {
  const manifests = await readManifests(options.filename, (text) => output.warn(text));
  const { startCluster } = await import('../cluster/cluster.ts');
  const { shrinkHeapInOnePass } = await import('../cluster/heap.ts');
  const settings = clusterOptions(options);
  const starting = startCluster(settings, {
    onStep: (text, tookMs) => output.step(text, tookMs),
    onWarning: (text) => output.warn(text),
    onProgress: (text) => output.line(text),
    onTakenOver: () => leave(1),
  });
  const signals = stopOnSignals(starting, settings.shutdownGraceMs, output);
  const cluster = await starting;
  shrinkHeapInOnePass();
  (await import('../cluster/release-memory.ts')).releaseMemoryWhenIdle(systemClock);
  if (signals.isStopping()) return;
  await notifyReady((text) => output.warn(text));
  if (options.mergeKubeconfig === true) await mergeIntoKubeconfig(directory, output);
  try {
    await applyAndWait(cluster.client, directory, manifests, options, output, cluster.runs);
  } catch (error) {
    // Ignore an error caused by the shutdown. The signal handler exits the process once the pods are down.
    if (signals.isStopping()) return;
    // A detached cluster keeps running, so that the user can inspect it.
    if (process.send !== undefined && error instanceof UserError) {
      process.send({
        failed: `${error.message}\nPerdure is still running: ${selfName()} status --data-dir ${shellQuote(directory.path)}`,
      });
      return;
    }
    await signals.stop();
    if (error instanceof UserError && options.wait === true)
      throw new UserError(`${error.message}\nPerdure was stopped. Use --detach to keep it running for inspection.`);
    throw error;
  }
  printNextSteps(directory, cluster.server, output, process.send === undefined);
  output.result({ pid: process.pid, server: cluster.server, dataDir: directory.path });
  process.send?.({ ready: true });
}

export function registerUp(program: Command): void {
  const up = withCommon(
    program.command('up').description('start the local cluster and apply manifests; runs until Ctrl-C'),
  );
  up.option(
    '-f, --filename <path>',
    'a manifest file or directory to apply; - is standard input (repeatable)',
    collect,
    [],
  )
    .option('--nodes <n>', 'number of nodes', '1')
    .option('--zones <a,b,c>', 'zones, assigned to the nodes round-robin')
    .addOption(
      new Option('--runtime <name>', 'the container runtime: real processes, or simulated pods')
        .choices(['process', 'simulated'])
        .default('process'),
    )
    .addOption(
      new Option('--network <mode>', 'how pods are networked, with the process runtime')
        .choices(['auto', 'namespace', 'loopback'])
        .default('auto'),
    )
    .option('--egress', 'let pods reach outside networks over TCP and UDP, and resolve outside names')
    .option('--resolv-conf <file>', "the nodes' nameservers and search domains; default: /etc/resolv.conf")
    .option('--host <address>', 'address to listen on', '127.0.0.1')
    .option('--port <n>', "the API server's port; 0 picks the previous port, 6443, or a free one", '0')
    .option('--ephemeral', 'keep API objects in memory only')
    .option('--wait', 'wait until the applied workloads are Ready; without -f, all workloads')
    .option(
      '--timeout <duration>',
      'how long --wait waits before it fails with the cause; 0 means no limit',
      DEFAULT_TIMEOUT,
    )
    .option('--detach', 'run in the background once started (and Ready, with --wait)')
    .option('--simulate-nodes <selector>', 'run simulated kubelets for Node objects that match this label selector')
    .option('--feature-gates <list>', 'comma-separated NAME=true|false pairs')
    .option('--images <file>', 'an images.yaml with additional images and registries')
    .option('--pull', 'allow pulling images from registries; remembered for later starts')
    .option('--no-pull', 'pull only from the registries listed in images.yaml')
    .option('--allow-host-path', 'allow pods to mount hostPath volumes')
    .option(
      '--alias-provisioner <name>',
      'also provision volumes for StorageClasses with this provisioner; "clouds" means all well-known ones (repeatable)',
      collect,
      [],
    )
    .option('--load-balancers', 'give LoadBalancer Services an address that is reachable from this host')
    .option(
      '--prometheus <name=url>',
      'a Prometheus that DataPolicies may query during a rollout (repeatable)',
      collect,
      [],
    )
    .option('--volume-snapshots', 'install the VolumeSnapshot CRDs (snapshot.storage.k8s.io)')
    .option(
      '--loop-volumes',
      'give every new claim its own file system, as power cuts and disk faults need (root only)',
    )
    .addOption(volumeLayoutOption('new volumes').default('open'))
    .addOption(new Option('--throwaway').hideHelp())
    .option('--self-fencing', 'make a node stop its StatefulSet pods when it cannot renew its Lease')
    .option(
      '--eviction-hard <list>',
      'hard eviction thresholds, as for the kubelet, such as nodefs.available<5%; "" disables them',
    )
    .option(
      '--node-monitor-grace-period <duration>',
      'how long a node may be unresponsive before it is marked unhealthy',
      '50s',
    )
    .option(
      '--node-lease-duration <duration>',
      "the duration of a node's Lease; it is renewed four times per duration",
      '40s',
    )
    .option(
      '--shutdown-grace-period <duration>',
      'the longest grace period that a pod gets when the cluster stops, up to 90s',
      '30s',
    )
    .option('--merge-kubeconfig', 'add the context to your kubeconfig and switch to it')
    .action(async (options: UpOptions, command: Command) => {
      const directory = dataDirectory(options);
      const output = outputFor(options.output);
      clusterOptions(options);
      waitLimit(options);
      if (options.throwaway === true) (await import('../cluster/throwaway/orphan.ts')).endWithParent();
      if (directory.running() !== null) return useRunning(directory, options, output, startOptionsGiven(command));
      if (options.detach === true) return startDetached(directory);
      return runInForeground(directory, options, output);
    });
}
