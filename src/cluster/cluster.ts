import type { ListenOptions } from '../apiserver/http/listener.ts';
import { type ApiServer, firstAddress } from '../apiserver/server.ts';
import { type Clock, isBehind, systemClock } from '../base/clock.ts';
import { type Random, systemRandom } from '../base/random.ts';
import { rfc3339 } from '../base/time.ts';
import type { Client } from '../client/client.ts';
import { LocalClient } from '../client/local.ts';
import { NODES } from '../client/resources.ts';
import { requireLinux } from '../host/platform.ts';
import { currentBoot, processNamespace } from '../host/proc.ts';
import { ownStartTicks } from '../host/processes.ts';
import type { AgentManager } from '../node/agent-manager.ts';
import type { KubeObject } from '../schema/object.ts';
import { MemoryBackend } from '../store/backends/memory.ts';
import { MemoryStore } from '../store/memory-store.ts';
import { TakenOver } from '../store/store.ts';
import { addressesOf, outerAddresses } from './addresses.ts';
import { MASTERS, makeServer, type Parts, rangesOf, signingKeys } from './api-server.ts';
import { publishApi } from './api-service.ts';
import { ensureStorageClasses } from './bootstrap-classes.ts';
import { commitPace } from './commit-pace.ts';
import { credentials, kubeconfig } from './credentials.ts';
import { DataDirectory, explained } from './data-directory.ts';
import { ensurePolicyViewRole } from './data-policy-role.ts';
import { checkObjects } from './directory-mark.ts';
import { placeOf } from './directory-place.ts';
import type { Faults } from './faults/fault.ts';
import { choosePort } from './free-port.ts';
import { type Log, openLog } from './log.ts';
import type { ClusterOptions } from './options.ts';
import { leftoverNodesWarning } from './own-nodes.ts';
import type { Planes } from './planes.ts';
import type { ClusterNetwork } from './pod-network.ts';

interface ClusterEvents {
  onStep(text: string, tookMs: number): void;
  onWarning(text: string): void;
  /** Reports the progress of a slow operation, such as an image pull. */
  onProgress?(text: string): void;
  /**
   * Called after another process has taken over the data directory and all pods have been stopped. The handler must
   * exit the current process.
   */
  onTakenOver?(): void;
}

/** A cluster running in this process. */
export interface Cluster {
  readonly server: string;
  /** An in-process client with administrator permissions. */
  readonly client: Client;
  /** Whether a pod is really running and ready, regardless of any status that an earlier start left in the API. */
  runs(pod: KubeObject): boolean;
  readonly faults: Faults;
  /** Stops the pods and the control plane. Objects and volumes are kept. */
  stop(): Promise<void>;
}

const DEFAULT_PORT = 6443;
const CONTEXT = 'perdure';

/** Sets up the pod network. If the cluster runs no real pods, returns null without loading the network code. */
async function openNetwork(directory: DataDirectory, options: ClusterOptions): Promise<ClusterNetwork | null> {
  if (options.runtime !== 'process' || options.nodes === 0) return null;
  const { openClusterNetwork } = await import('./pod-network.ts');
  return openClusterNetwork(directory, options.network);
}

/**
 * Returns the API ports to try first: the last used port, then the default. A cluster whose data directory is a copy
 * skips the last used port. Otherwise clients with the original cluster's kubeconfig would connect to the copy.
 */
function usualPorts(directory: DataDirectory): number[] {
  const last = directory.last();
  if (last === null) return [DEFAULT_PORT];
  const original = placeOf(last.dataDir);
  const copied = original !== null && original !== placeOf(directory.path);
  return [last.port, DEFAULT_PORT].filter((port) => !copied || port !== last.port);
}

/**
 * Returns the requested port, and throws if it is taken. If no port was requested, tries `usualPorts` and then any free
 * port. A throwaway cluster skips `usualPorts`.
 */
async function apiPort(
  { host, port: requested, throwaway }: ClusterOptions,
  directory: DataDirectory,
): Promise<number> {
  const port = await choosePort(host, requested > 0 ? [requested] : throwaway ? [] : usualPorts(directory));
  if (requested > 0 && port !== requested)
    throw new Error(`port ${requested} on ${host} is already in use. Choose another --port, or omit it.`);
  return port;
}

/**
 * Starts listening, and returns the port. Another process may have taken `at.port` since it was chosen. In that case,
 * picks a different port if `any` is true, and throws otherwise.
 */
async function listen(api: ApiServer, any: boolean, at: ListenOptions): Promise<number> {
  try {
    return await api.listen(at);
  } catch (error) {
    if (!any || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    return api.listen({ ...at, port: await choosePort(at.host, []) });
  }
}

/** Reports each startup step and its duration to the caller, and logs it. */
function reporter(
  report: ClusterEvents,
  log: Log,
  clock: Clock,
): { step(text: string): void; warn(text: string): void } {
  let mark = clock.monotonic();
  return {
    step(text) {
      const now = clock.monotonic();
      report.onStep(text, now - mark);
      log.write('info', text);
      mark = now;
    },
    warn(text) {
      report.onWarning(text);
      log.write('warn', text);
    },
  };
}

function writeState(
  directory: DataDirectory,
  options: ClusterOptions,
  server: string,
  port: number,
  clock: Clock,
): void {
  const state = {
    pid: process.pid,
    startTicks: ownStartTicks(),
    boot: currentBoot(),
    server,
    port,
    dataDir: directory.path,
    place: placeOf(directory.path),
    container: processNamespace(),
    runtime: options.runtime,
    startedAt: rfc3339(clock.now()),
    ready: true,
  };
  directory.write('state.json', JSON.stringify(state, null, 2));
}

/**
 * Starts a whole cluster in this process. Resolves once the API is serving and the nodes are registered. Throws an
 * error with advice if the data directory is in use or the runtime cannot work on this host.
 */
export async function startCluster(
  options: ClusterOptions,
  report: ClusterEvents,
  clock: Clock = systemClock,
  random: Random = systemRandom,
): Promise<Cluster> {
  if (options.runtime === 'process' && options.nodes > 0)
    requireLinux('real pods', 'For pods that run no program, use --runtime simulated.');
  const directory = new DataDirectory(options.dataDir);
  const stored = await directory.lock();
  const log = openLog(directory.log, clock);
  const { step, warn } = reporter(report, log, clock);
  let opening: Promise<ClusterNetwork | null> | null = null;
  let planes: Planes | null = null;
  try {
    // Setting up the host network is slow, so do it while the store opens.
    opening = openNetwork(directory, options);
    opening.catch(() => undefined);
    const store = await MemoryStore.open({
      backend: options.ephemeral ? new MemoryBackend() : stored,
      schedule: commitPace({
        monotonic: () => clock.monotonic(),
        afterTurn: setImmediate,
        mayLinger: () => planes !== null && isBehind() && !api.isWriteAwaited,
      }),
      onWriteError: (error) =>
        warn(error === null ? 'the store accepts writes again' : `the store is read-only for now: ${error.message}`),
      onFailure: (error) => {
        warn(`the store failed and accepts no more writes: ${error.message}`);
        api.reportStoreFailure();
        // If another process has taken over the data directory, stop the pods at once. That process will start the same
        // pods on the same volumes.
        if (error.cause instanceof TakenOver) void planes?.stop(0).finally(() => report.onTakenOver?.());
      },
    });
    const fresh = store.revision === 0;
    if (!options.ephemeral) checkObjects(directory.path, fresh);
    const network = await opening;
    if (options.runtime === 'process' && !fresh) {
      const { relocate } = await import('./relocate.ts');
      await relocate(store, directory.ensure('volumes'), network?.serviceRange ?? null);
    }
    const address = firstAddress(rangesOf(network).serviceCidr);
    const gateway = network?.pods.mode === 'namespaces' ? network.pods.gateway : null;
    const addresses = addressesOf(options.host, gateway, outerAddresses());
    const made = credentials(directory, random, clock.now(), [...addresses.names, address]);
    const free = await apiPort(options, directory);
    let manager: AgentManager | null = null;
    const onError: NonNullable<Parts['onError']> = (controller, key, error) => {
      log.write('error', `${controller} ${key}: ${error instanceof Error ? error.message : String(error)}`);
    };
    const tell = (text: string): void => {
      report.onProgress?.(text);
      log.write('info', text);
    };
    const parts: Parts = { options, directory, clock, random, made, network, addresses, onError, tell };
    const api = makeServer(parts, store, free, (name, user) => manager?.directory(name, user) ?? null);
    await api.start();
    const port = await listen(api, options.port === 0, {
      host: options.host,
      port: free,
      certificate: made.serving.certificate,
      key: made.serving.key,
      clientAuthorities: [made.authority.certificate],
      ...(addresses.inner === null
        ? {}
        : { inner: { host: addresses.inner, admits: (client) => network === null || network.pods.isInside(client) } }),
    });
    const server = `https://${addresses.local}:${port}`;
    directory.write('kubeconfig', kubeconfig(server, CONTEXT, made));
    step(`API server on ${server}`);
    const client = new LocalClient(api.resources, { name: 'kubernetes-admin', groups: MASTERS }, 'perdure');
    const place = { address: addresses.node, port, clusterIP: address, serviceRange: rangesOf(network).serviceCidr };
    await Promise.all([
      fresh ? ensureStorageClasses(client) : null,
      publishApi(client, place, clock),
      ensurePolicyViewRole(client),
    ]);
    if (options.volumeSnapshots) {
      const { ensureSnapshotKinds } = await import('./snapshot-kinds.ts');
      await ensureSnapshotKinds(client, clock);
    }
    const { administratorToken } = made;
    const access = { ...signingKeys(made, random, () => api), administratorToken };
    const { startPlanes } = await import('./planes.ts');
    planes = await startPlanes(parts, api, port, access, (created) => {
      manager = created;
    });
    step(
      `Controllers, scheduler and ${options.nodes === 1 ? '1 node' : `${options.nodes} nodes`} (${options.runtime})`,
    );
    if (options.egress && network?.pods.mode === 'loopback')
      warn(
        "--egress changes nothing here: pods share the host's network, so they already reach all that it does, including loopback and link-local addresses, and NetworkPolicies are not enforced",
      );
    const left = fresh ? null : leftoverNodesWarning((await client.list(NODES)).items, options.nodes);
    if (left !== null) warn(left);
    writeState(directory, options, server, port, clock);
    return {
      server,
      client,
      faults: planes.faults,
      runs: (pod) => manager!.runs(pod),
      async stop() {
        await planes?.stop();
        // Close the pod network when the cluster stops, not when its last node stops. The network must still exist
        // while all nodes are powered off.
        await network?.pods.close();
        await api.close();
        await store.close();
        if (options.ephemeral) await stored.close();
        log.write('info', 'stopped');
        log.close();
        directory.unlock();
      },
    };
  } catch (error) {
    await opening?.then((network) => network?.pods.close()).catch(() => undefined);
    log.write('error', `start failed: ${(error as Error).message}`);
    log.close();
    await stored.close();
    directory.unlock();
    throw explained(error as Error, directory.path);
  }
}
