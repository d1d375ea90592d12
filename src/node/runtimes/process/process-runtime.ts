import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Duplex } from 'node:stream';
import { type Clock, sleep } from '../../../base/clock.ts';
import type { ExecSession } from '../../../base/exec-session.ts';
import { requireBoot } from '../../../host/proc.ts';
import type { ImageCatalog } from '../../images/catalog.ts';
import { ImageSource, type PullPolicy, type Registries } from '../../images/image-source.ts';
import type { ImageStore } from '../../images/store/image-store.ts';
import type { MemoryVolumes } from '../../volumes/memory-volumes.ts';
import {
  type ContainerSpec,
  type ContainerState,
  type NodeImage,
  type PullRequest,
  type ResolvedImage,
  type Runtime,
  RuntimeError,
  type Sandbox,
  type SandboxSpec,
} from '../runtime.ts';
import { Watchdog } from '../watchdog.ts';
import { attachTo } from './attach.ts';
import { Cgroups, cgroupName } from './cgroups.ts';
import { conditionsOf } from './conditions.ts';
import { type ContainerFile, ProcessContainer } from './container.ts';
import { dial, InnerDialer } from './dial.ts';
import { execIn } from './exec.ts';
import { HostsFiles, type PodNames } from './hosts-files.ts';
import { MemoryGuard } from './memory-guard.ts';
import { memoryVolumes } from './memory-volumes.ts';
import { removeTreeSync } from './others-files.ts';
import { pauseProcesses, resumeProcesses } from './pause.ts';
import type { SharedProcesses } from './pid-namespaces.ts';
import { type ContainerHost, prepareContainer } from './prepare-container.ts';
import { ProcessTable } from './process-table.ts';
import { usageOf } from './processes.ts';
import { loadRecord, saveRecord } from './record-files.ts';
import { Sandboxes, type SandboxRecord } from './sandboxes.ts';
import { type NetworkChoice, SharedNetwork } from './shared-network.ts';
import { runnableShim } from './shim.ts';
import { detectSupport, type Support } from './support.ts';
import { WritableLayers } from './writable-layers.ts';

interface ProcessRuntimeOptions {
  readonly clock: Clock;
  readonly catalog: ImageCatalog;
  /** The store that holds pulled and loaded container images. */
  readonly store?: ImageStore;
  /** The registries to pull missing images from. */
  readonly registries?: Registries;
  /** The directory for all state of this runtime. */
  readonly directory: string;
  /** Data directory of Perdure, hidden from containers. Default: `directory`. */
  readonly dataDirectory?: string;
  /** The ID from which the runtime derives its cgroup names. Default: `directory`. */
  readonly instance?: string;
  /**
   * The pod network. Pass a `SharedNetwork` to share it with the other nodes of a data directory. Pass a mode to give
   * this runtime a network of its own.
   */
  readonly network?: SharedNetwork | NetworkChoice;
  /** Cluster names to write into pods' hosts files, when no DNS server serves them. */
  readonly names?: PodNames;
  /** The result of `detectSupport`, if the caller has already run that function. */
  readonly support?: Support;
  /** If false, limits are enforced without cgroups, as on hosts where cgroups are not writable. */
  readonly controlGroups?: boolean;
}

/** How long a scan of the host's processes is cached. */
const TABLE_MS = 200;
/** The prefix of container IDs in pod status. Files are named after the rest of the ID. */
const ID_SCHEME = 'perdure-process://';

const keyOf = (id: string): string => id.slice(ID_SCHEME.length);

/** Runs pods as host processes in their own Linux namespaces. */
export class ProcessRuntime implements Runtime {
  readonly name = 'process';
  readonly version = 'perdure-process://0.4.0';
  readonly #options: ProcessRuntimeOptions;
  readonly #support: Support;
  readonly #images: ImageSource;
  readonly #shim: string;
  readonly #network: SharedNetwork;
  readonly #cgroups: Cgroups;
  readonly #writable: WritableLayers;
  readonly #memory: MemoryGuard;
  readonly #inner: InnerDialer;
  readonly #watchdog: Watchdog;
  readonly #sandboxes: Sandboxes;
  readonly #host: ContainerHost;
  readonly #containers = new Map<string, ProcessContainer>();
  #onExit: (container: ContainerState) => void = () => undefined;
  #off = false;
  #table: { readonly at: number; readonly processes: ProcessTable } | null = null;

  /** Throws an error that names what is missing if the host cannot run containers. */
  constructor(options: ProcessRuntimeOptions) {
    this.#options = { ...options, directory: resolve(options.directory) };
    this.#support = options.support ?? detectSupport();
    if (this.#support.missing.length > 0) {
      throw new Error(
        `the process runtime is not available on this host. Missing: ${this.#support.missing.join(', ')}. Run "perdure doctor" to see how to fix that, or use --runtime simulated`,
      );
    }
    this.#images = new ImageSource(options.catalog, options.store ?? null, options.registries ?? null);
    const instance = options.instance ?? this.#options.directory;
    this.#shim = runnableShim(this.#options.directory);
    const network = options.network ?? 'auto';
    this.#network = typeof network === 'string' ? new SharedNetwork(instance, network) : network;
    this.#watchdog = new Watchdog(options.clock, () => {
      for (const container of this.#containers.values())
        if (this.#sandboxes.get(container.state.podUid)?.member === true) void container.stop('SIGKILL', 0);
    });
    this.#inner = new InnerDialer(options.clock);
    this.#sandboxes = new Sandboxes({
      directory: this.#path('sandboxes'),
      network: this.#network,
      hosts: options.names === undefined ? null : new HostsFiles(options.names, options.clock),
      inner: this.#inner,
      support: this.#support,
      shim: this.#shim,
    });
    this.#writable = new WritableLayers(this.#path('layers'), this.#support);
    this.#memory = new MemoryGuard(options.clock, () => this.#containers.values());
    this.#cgroups = new Cgroups(cgroupName(instance), options.controlGroups !== false);
    this.#host = {
      clock: options.clock,
      catalog: options.catalog,
      images: this.#images,
      support: this.#support,
      shim: this.#shim,
      network: this.#network,
      sandboxes: this.#sandboxes,
      cgroups: this.#cgroups,
      writable: this.#writable,
      dataDirectory: options.dataDirectory ?? this.#options.directory,
    };
  }

  get conditions(): Runtime['conditions'] {
    return conditionsOf(this.#support, this.#cgroups, this.#network);
  }

  async start(onExit: (container: ContainerState) => void): Promise<void> {
    this.#onExit = onExit;
    mkdirSync(this.#path('containers'), { recursive: true, mode: 0o700 });
    await this.#network.open();
    this.#sandboxes.load();
    for (const id of readdirSync(this.#path('containers'))) {
      const file = loadRecord<ContainerFile>(this.#path('containers', id, 'state.json'));
      if (file === null) {
        removeTreeSync(this.#path('containers', id));
        continue;
      }
      const container = this.#track(id, file);
      container.adopt();
      // Resume the container, in case the previous Perdure process paused it and then exited.
      if (container.identity !== null && container.state.phase === 'running') resumeProcesses(container.identity.pid);
    }
    const alive = [...this.#containers.values()].filter(({ state }) => state.phase !== 'exited');
    this.#writable.open(alive.map(({ state }) => keyOf(state.id)));
    for (const { state, identity } of this.#containers.values())
      if (identity !== null && state.phase === 'running')
        await this.#sandboxes.restoreNetwork(state.podUid, identity.pid);
    // After a host reboot the networks are gone, so those pods need new sandboxes.
    for (const record of this.#sandboxes.list())
      if (record.boot !== requireBoot()) await this.removeSandbox(record.uid);
  }

  /** Support for memory-backed volumes. Undefined without root. */
  get memoryVolumes(): MemoryVolumes | undefined {
    return this.#support.root ? memoryVolumes(this.#shim) : undefined;
  }

  list(): ReturnType<Runtime['list']> {
    return Promise.resolve({
      sandboxes: this.#sandboxes.list().map(sandboxOf),
      containers: [...this.#containers.values()].map((container) => container.state),
    });
  }

  pullImage(reference: string, policy: PullPolicy, request?: PullRequest): Promise<ResolvedImage> {
    return this.#images.resolve(reference, policy, request);
  }

  images(): readonly NodeImage[] {
    return this.#images.list();
  }

  reclaim(): Promise<number> {
    return this.#images.reclaim();
  }

  async createSandbox(spec: SandboxSpec): Promise<Sandbox> {
    this.#refuseWhenOff();
    return sandboxOf(await this.#sandboxes.create(spec, () => this.#refuseWhenOff()));
  }

  async removeSandbox(uid: string): Promise<void> {
    const containers = [...this.#containers.values()].filter((container) => container.state.podUid === uid);
    await Promise.all(containers.map((container) => container.stop('SIGKILL', 0)));
    for (const container of containers) await this.removeContainer(container.state.id);
    const directory = this.#sandboxes.get(uid)?.directory;
    await this.releaseSandbox(uid);
    if (directory !== undefined) this.memoryVolumes?.unmountBelow(directory);
  }

  releaseSandbox(uid: string): Promise<void> {
    return this.#sandboxes.release(uid);
  }

  async startContainer(spec: ContainerSpec): Promise<ContainerState> {
    this.#refuseWhenOff();
    const sandbox = this.#sandboxes.get(spec.podUid);
    if (sandbox === undefined)
      throw new RuntimeError('CreateContainerError', `sandbox of pod ${spec.podUid} not found`);
    const key = createHash('sha256').update(`${spec.podUid}/${spec.name}/${spec.attempt}`).digest('hex');
    const id = `${ID_SCHEME}${key}`;
    const present = this.#containers.get(id);
    if (present !== undefined) return present.state;
    this.#refuseUnleased(sandbox);
    const processes = await this.#processesFor(sandbox, spec);
    const { file, start } = await prepareContainer(this.#host, { id, key, spec, sandbox, processes });
    const directory = this.#path('containers', key);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    saveRecord(join(directory, 'state.json'), file);
    const container = this.#track(key, file);
    try {
      // Check again, because the node may have been powered off while the container's files were being prepared.
      this.#refuseWhenOff();
      container.follow();
      start(directory).onExit(() => container.shimExited());
    } catch (error) {
      container.release();
      this.#forget(id);
      throw error instanceof RuntimeError ? error : new RuntimeError('CreateContainerError', (error as Error).message);
    }
    await container.started();
    // Kill the container if its start raced with a power-off or with the fencing watchdog. The watchdog fires when the
    // node's Lease expires, and affects only pods that are subject to fencing (`sandbox.member`).
    if (this.#off || (this.#watchdog.expired && sandbox.member === true)) await container.stop('SIGKILL', 0);
    const { state } = container;
    if (state.reason === 'StartError') {
      this.#forget(id);
      throw new RuntimeError(
        'RunContainerError',
        `the container could not be set up: ${state.message ?? 'unknown reason'}`,
      );
    }
    return state;
  }

  /** The PID namespace that the container joins. */
  async #processesFor(sandbox: SandboxRecord, spec: ContainerSpec): Promise<SharedProcesses | 'none'> {
    const { pidNamespace = 'own' } = spec;
    if (pidNamespace === 'own') return 'none';
    if (pidNamespace === 'node') return null;
    return pidNamespace === 'pod' ? this.#sandboxes.processesOf(sandbox) : this.#find(pidNamespace.container).identity;
  }

  #refuseUnleased({ member }: SandboxRecord): void {
    if (this.#watchdog.expired && member === true)
      throw new RuntimeError('RunContainerError', 'the node does not hold its lease');
  }

  #refuseWhenOff(): void {
    if (this.#off) throw new RuntimeError('RunContainerError', 'the node is powered off');
  }

  async powerOff(): Promise<void> {
    this.#off = true;
    this.#onExit = () => undefined;
    await Promise.all([...this.#containers.values()].map((container) => container.stop('SIGKILL', 0)));
    await Promise.all(this.#sandboxes.list().map(({ uid }) => this.releaseSandbox(uid)));
  }

  /**
   * Arms the fencing watchdog, which kills the pods subject to fencing unless it is armed again within `afterMs`. The
   * watchdog is a timer in the Perdure process, so the pods keep running if Perdure dies. That is safe: the control
   * plane dies with the same process, and so cannot start replacement pods.
   */
  watchdog(afterMs: number | null): void {
    this.#watchdog.arm(afterMs);
  }

  async stopContainer(id: string, graceMs: number): Promise<ContainerState> {
    const container = this.#find(id);
    const { image, stored } = container.state.image;
    const ofEntry = stored === undefined ? this.#options.catalog.resolve(image).entry.stopSignal : undefined;
    return container.stop(container.file.stopSignal ?? ofEntry ?? 'SIGTERM', graceMs);
  }

  async updateContainer(id: string, limits: ContainerSpec['limits']): Promise<void> {
    const container = this.#find(id);
    const key = keyOf(id);
    this.#cgroups.update(key, limits);
    const { memoryBytes: _, ...file } = container.file;
    container.file = { ...file, ...(limits.memoryBytes === undefined ? {} : { memoryBytes: limits.memoryBytes }) };
    saveRecord(this.#path('containers', key, 'state.json'), container.file);
    if (!this.#cgroups.available && limits.memoryBytes !== undefined) this.#memory.begin();
  }

  removeContainer(id: string): Promise<void> {
    const container = this.#containers.get(id);
    if (container !== undefined && container.state.phase !== 'exited') {
      return Promise.reject(new Error(`container ${id} is still running; stop it first`));
    }
    this.#forget(id);
    return Promise.resolve();
  }

  async exec(
    id: string,
    command: readonly string[],
    options: { readonly tty: boolean; readonly stdin: boolean },
  ): Promise<ExecSession> {
    const cgroups = this.#cgroups.directories(keyOf(id));
    const container = this.#find(id);
    const ownNetwork = typeof this.#sandboxes.get(container.state.podUid)?.network.namespace === 'string';
    return execIn(container, { support: this.#support, shim: this.#shim, cgroups, ownNetwork }, command, options);
  }

  async attach(id: string, options: { readonly stdin: boolean; readonly tty: boolean }): Promise<ExecSession> {
    return attachTo(this.#find(id), options);
  }

  async connect(podUid: string, port: number, host?: string): Promise<Duplex> {
    const network = this.#sandboxes.get(podUid)?.network;
    if (network === undefined) throw new Error(`pod ${podUid} has no sandbox on this node`);
    const local = host === '127.0.0.1' || host === 'localhost';
    if (network.namespace === null || !local) return dial(local || host === undefined ? network.ip : host, port);
    // Fall back to the pod's IP, for servers that listen only there.
    return this.#inner.dial(network.namespace, port).catch(() => dial(network.ip, port));
  }

  stats(podUid: string): ReturnType<Runtime['stats']> {
    const running = [...this.#containers.values()].filter(
      (one) => one.state.podUid === podUid && one.state.phase === 'running',
    );
    if (running.length === 0) return Promise.resolve([]);
    const table = this.#processTable();
    return Promise.resolve(
      running.map((one) => ({ name: one.state.name, ...usageOf(table.containerOf(one.identity!.pid)) })),
    );
  }

  writableLayers(podUid: string): ReadonlyMap<string, string> {
    const running = [...this.#containers.values()].filter(
      ({ state }) => state.podUid === podUid && state.phase === 'running',
    );
    return new Map(running.map(({ state }) => [state.name, this.#writable.pathOf(keyOf(state.id))]));
  }

  /**
   * Returns a scan of the host's processes. The scan is cached briefly, because the stats of all pods are requested
   * together.
   */
  #processTable(): ProcessTable {
    const now = this.#options.clock.monotonic();
    if (this.#table === null || now - this.#table.at > TABLE_MS)
      this.#table = { at: now, processes: new ProcessTable() };
    return this.#table.processes;
  }

  pause(podUid: string): () => void {
    const running = [...this.#containers.values()].filter(
      ({ state, identity }) => state.podUid === podUid && state.phase === 'running' && identity !== null,
    );
    const resume = running.map(({ identity }) => pauseProcesses(identity!.pid));
    return () => {
      for (const each of resume) each();
    };
  }

  /** Releases unused resources. Containers keep running. */
  async close(): Promise<void> {
    this.#watchdog.arm(null);
    this.#memory.stop();
    this.#inner.close();
    for (const [id, container] of this.#containers) {
      container.release();
      // Keep the cgroup of an OOM-killed container, because Perdure reads the exit reason from the cgroup again after a
      // restart.
      if (container.state.phase === 'exited' && container.state.reason !== 'OOMKilled') this.#cgroups.remove(keyOf(id));
    }
    this.#sandboxes.close();
    await Promise.all([this.#network.close(), this.#writable.close()]);
    for (let tries = 0; tries < 20 && !this.#cgroups.sweep(); tries++) await sleep(this.#options.clock, 5);
    this.#cgroups.close();
  }

  #track(key: string, file: ContainerFile): ProcessContainer {
    const container = new ProcessContainer({
      directory: this.#path('containers', key),
      file,
      clock: this.#options.clock,
      oomKilled: () => this.#cgroups.oomKilled(key) || this.#memory.killed(file.state.id),
      onExit: (exited) => {
        this.#writable.discard(key);
        if (exited.state.reason !== 'StartError' || exited.state.message === undefined) this.#onExit(exited.state);
      },
    });
    this.#containers.set(file.state.id, container);
    if (!this.#cgroups.available && file.memoryBytes !== undefined) this.#memory.begin();
    return container;
  }

  #find(id: string): ProcessContainer {
    const container = this.#containers.get(id);
    if (container === undefined) throw new RuntimeError('ContainerNotFound', `container ${id} not found`);
    return container;
  }

  #forget(id: string): void {
    const key = keyOf(id);
    this.#containers.delete(id);
    this.#memory.forget(id);
    this.#cgroups.remove(key);
    this.#writable.discard(key);
    removeTreeSync(this.#path('containers', key));
  }

  #path(...parts: readonly string[]): string {
    return join(this.#options.directory, ...parts);
  }
}

const sandboxOf = ({ uid, network }: SandboxRecord): Sandbox => ({ uid, ips: [network.ip] });
