import { type Command, Option } from 'commander';
import { systemClock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { applyManifests, type Manifest, ManifestError, writtenManifests } from '../client/manifests/index.ts';
import type { DataDirectory } from '../cluster/data-directory.ts';
import { shellQuote } from '../operations/base/text.ts';
import type { KubeObject } from '../schema/object.ts';
import { leave } from '../store/backends/leave.ts';
import { dataDirectory, selfName, withCommon, withOldSpelling } from './common.ts';
import { startDetached } from './detach.ts';
import { readManifests } from './manifests.ts';
import { type Output, outputFor, UserError } from './output.ts';
import { type Wait, waitUntilReady } from './progress.ts';
import { clusterOptions, DEFAULT_TIMEOUT, startOptionsGiven, type UpOptions, waitLimit } from './up-options.ts';

const collect = (value: string, previous: readonly string[]): string[] => [...previous, value];
/** So many objects are applied without a word in between. */
const SILENT = 200;

async function applyAll(
  client: Client,
  manifests: readonly Manifest[],
  output: Output,
): Promise<readonly KubeObject[]> {
  const started = performance.now();
  const written = writtenManifests(manifests);
  if (written.leftOut.length > 0)
    output.warn(
      `left out, because their owners make them: ${written.leftOut.slice(0, 5).join(', ')}${written.leftOut.length > 5 ? ' …' : ''}`,
    );
  const all = written.manifests.length;
  const applied = await applyManifests(written.manifests, {
    client,
    clock: systemClock,
    fieldManager: 'perdure-up',
    onApplied: (count) => {
      if (count % SILENT === 0 && count < all) output.line(`${count} of ${all} objects applied`);
    },
  }).catch((error: unknown) => {
    throw error instanceof ManifestError ? new UserError(error.message) : error;
  });
  const names = applied.slice(0, SILENT).map(({ object }) => `${object.kind}/${object.metadata.name}`);
  const rest = applied.length > names.length ? ` and ${applied.length - names.length} more` : '';
  output.step(`Applied ${names.join(', ')}${rest}`, performance.now() - started);
  return applied.map(({ object }) => object);
}

/** Applies what was given and, if asked, waits for it; without manifests for all workloads that are there. */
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
    throw new UserError(await explainUnready(client, unready, options, reach));
  }
  output.step('Everything is Ready', elapsedMs());
}

function tellWhereToGo(directory: DataDirectory, server: string, output: Output, front: boolean): void {
  output.fact('API', server);
  output.fact('context', 'perdure');
  output.fact('data', directory.path);
  output.fact('next', `export KUBECONFIG=${shellQuote(directory.kubeconfig)}; kubectl get pods -o wide`);
  output.fact('stop', front ? 'Ctrl-C' : `${selfName()} down --data-dir ${shellQuote(directory.path)}`);
}

/** Something already runs there: apply to it and, if asked, wait. */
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
  output.line(`Perdure already runs here (pid ${state.pid}).`);
  if (ignored.length > 0)
    output.warn(
      `${ignored.join(', ')}: only taken at a start, and without effect now. To have ${ignored.length === 1 ? 'it' : 'them'}: ${selfName()} down --data-dir ${shellQuote(directory.path)}, then this command again.`,
    );
  try {
    if (options.mergeKubeconfig === true) await mergeIntoKubeconfig(directory, output);
    await applyAndWait(client, directory, manifests, options, output);
  } finally {
    client.close();
  }
  tellWhereToGo(directory, state.server, output, false);
  output.result({ pid: state.pid, server: state.server, dataDir: directory.path });
}

async function mergeIntoKubeconfig(directory: DataDirectory, output: Output): Promise<void> {
  const started = performance.now();
  const { mergeKubeconfig } = await import('../cluster/merge-kubeconfig.ts');
  const { path, before } = await mergeKubeconfig(directory);
  output.step(`Context perdure merged into ${path}, and made the current one`, performance.now() - started);
  if (before !== null) output.line(`It was ${before}; back: kubectl config use-context ${shellQuote(before)}`);
}

async function runInFront(directory: DataDirectory, options: UpOptions, output: Output): Promise<void> {
  const manifests = await readManifests(options.filename, (text) => output.warn(text));
  const { startCluster } = await import('../cluster/cluster.ts');
  const { shrinkHeapInOnePass } = await import('../cluster/heap.ts');
  const cluster = await startCluster(clusterOptions(options), {
    onStep: (text, tookMs) => output.step(text, tookMs),
    onWarning: (text) => output.warn(text),
    onProgress: (text) => output.line(text),
    onTakenOver: () => leave(1),
  });
  shrinkHeapInOnePass();
  let stopping: Promise<void> | null = null;
  const stop = (): void => {
    // Asked a second time: as if killed; the pods run on, and the next start finds them.
    if (stopping !== null) {
      leave(130);
      return;
    }
    const started = performance.now();
    output.line('Stopping: pods end within their grace, 30 s at most. Once more leaves them running.');
    stopping = cluster.stop();
    stopping.then(
      () => {
        output.step('Stopped', performance.now() - started);
        leave(0);
      },
      (error: Error) => {
        process.stderr.write(`perdure: stopping failed: ${error.message}\n`);
        leave(1);
      },
    );
  };
  process.on('SIGINT', stop);
  process.on('SIGTERM', stop);
  if (options.mergeKubeconfig === true) await mergeIntoKubeconfig(directory, output);
  try {
    await applyAndWait(cluster.client, directory, manifests, options, output, cluster.runs);
  } catch (error) {
    // In the background it runs on, so that what is stuck can be looked at.
    if (process.send !== undefined && error instanceof UserError) {
      process.send({
        failed: `${error.message}\nPerdure runs on: ${selfName()} status --data-dir ${shellQuote(directory.path)}`,
      });
      return;
    }
    await (stopping ?? cluster.stop());
    if (error instanceof UserError && options.wait === true)
      throw new UserError(
        `${error.message}\nPerdure was stopped. With --detach it runs on, so that this can be looked at.`,
      );
    throw error;
  }
  tellWhereToGo(directory, cluster.server, output, process.send === undefined);
  output.result({ pid: process.pid, server: cluster.server, dataDir: directory.path });
  process.send?.({ ready: true });
}

export function registerUp(program: Command): void {
  const up = withCommon(
    program.command('up').description('start the control plane, apply manifests, stay until Ctrl-C'),
  );
  withOldSpelling(up, '--file <path>', 'filename')
    .option('-f, --filename <path>', 'manifest: a file, a directory, or - for standard input (repeatable)', collect, [])
    .option('--nodes <n>', 'how many virtual nodes', '1')
    .option('--zones <a,b,c>', 'zones given to the nodes in turn')
    .addOption(
      new Option('--runtime <name>', 'what runs the pods').choices(['process', 'simulated']).default('process'),
    )
    .addOption(
      new Option('--network <mode>', 'pod network of the process runtime')
        .choices(['auto', 'namespace', 'loopback'])
        .default('auto'),
    )
    .option('--host <address>', 'address to listen on', '127.0.0.1')
    .option('--port <n>', 'port of the API; 0: the last one, 6443, or a free one', '0')
    .option('--ephemeral', 'keep API objects in memory only')
    .option('--wait', 'wait until what was applied is Ready; without -f, all that is there')
    .option(
      '--timeout <duration>',
      'how long --wait waits before it says what is in the way and fails; 0: for ever',
      DEFAULT_TIMEOUT,
    )
    .option('--detach', 'go to the background once started (and Ready, with --wait)')
    .option('--simulate-nodes <selector>', 'play Node objects of clients with these labels')
    .option('--feature-gates <list>', 'NAME=true|false, joined by commas')
    .option('--images <file>', 'further images of the catalog (images.yaml)')
    .option('--pull', 'let Perdure download images from registries, now and at later starts')
    .option('--no-pull', 'ask no registry any more, but those that images.yaml lists')
    .option('--allow-host-path', 'let pods mount hostPath volumes')
    .option(
      '--alias-provisioner <name>',
      'serve classes of this provisioner too; "clouds" for all well-known ones (repeatable)',
      collect,
      [],
    )
    .option('--load-balancers', 'give Services of type LoadBalancer an address, which this machine reaches')
    .option('--volume-snapshots', 'install the kinds of snapshot.storage.k8s.io')
    .option('--self-fencing', 'nodes end their members when they cannot renew their lease')
    .option('--eviction-hard <list>', 'give pods up when a node has less left, e.g. nodefs.available<5%; "" for never')
    .option('--node-monitor-grace-period <duration>', 'how long a node may be silent before it is unhealthy', '50s')
    .option('--node-lease-duration <duration>', 'how long the lease of a node lasts; renewed four times within', '40s')
    .option('--merge-kubeconfig', 'add the context to your own kubeconfig')
    .action(async (options: UpOptions, command: Command) => {
      const directory = dataDirectory(options);
      const output = outputFor(options.output);
      clusterOptions(options);
      waitLimit(options);
      if (directory.running() !== null) return useRunning(directory, options, output, startOptionsGiven(command));
      if (options.detach === true) return startDetached(directory);
      return runInFront(directory, options, output);
    });
}
