import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isFencedPod } from '../../../api/shared/self-fencing.ts';
import { requireBoot } from '../../../host/proc.ts';
import { type Sysctl, sysctlsOf } from '../../sysctls.ts';
import type { MountSpec, SandboxSpec } from '../runtime.ts';
import type { InnerDialer } from './dial.ts';
import type { HostsFiles, PodHosts } from './hosts-files.ts';
import type { PodNetwork } from './network.ts';
import { type SharedProcesses, startPause } from './pid-namespaces.ts';
import { writePodFiles } from './pod-files.ts';
import { closePodIpc, openPodIpc, type PodIpc } from './pod-ipc.ts';
import { isAlive, type ProcessIdentity, signal } from './processes.ts';
import { loadRecord, saveRecord } from './record-files.ts';
import type { SharedNetwork } from './shared-network.ts';
import type { Support } from './support.ts';

export interface SandboxRecord {
  readonly uid: string;
  readonly network: PodNetwork;
  readonly boot: string;
  readonly hostname: string;
  readonly hostNetwork: boolean;
  readonly mounts: readonly MountSpec[];
  readonly hosts: PodHosts;
  /** Whether the pod is subject to fencing (`isFencedPod`): two copies of it must never run. */
  readonly member?: boolean;
  /** The sysctls to set in the pod's containers. */
  readonly sysctls?: readonly Sysctl[];
  /** The directory of the pod's files. */
  readonly directory?: string;
  /** The pause process that holds the pod's shared PID namespace. */
  pause?: ProcessIdentity;
}

interface SandboxesOptions {
  /** The directory that holds one record file per pod, named after the pod's UID. */
  readonly directory: string;
  readonly network: SharedNetwork;
  readonly hosts: HostsFiles | null;
  readonly inner: InnerDialer;
  readonly support: Support;
  readonly shim: string;
}

/** Manages what a pod's containers share: network, DNS files, /dev/shm and, if requested, the PID namespace. */
export class Sandboxes {
  readonly #options: SandboxesOptions;
  readonly #records = new Map<string, SandboxRecord>();

  constructor(options: SandboxesOptions) {
    this.#options = options;
  }

  get(uid: string): SandboxRecord | undefined {
    return this.#records.get(uid);
  }

  list(): readonly SandboxRecord[] {
    return [...this.#records.values()];
  }

  /** Adopts the sandboxes that an earlier Perdure left. */
  load(): void {
    const { directory, network, hosts } = this.#options;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(directory)) {
      if (!name.endsWith('.json')) continue;
      const record = loadRecord<SandboxRecord>(join(directory, name));
      if (record === null) continue;
      this.#records.set(record.uid, record);
      if (!record.hostNetwork) network.keep(record.network.ip);
    }
    hosts?.start();
    for (const record of this.#records.values()) hosts?.add(record.uid, record.hosts);
  }

  /**
   * Repairs the network of a pod that an earlier Perdure process started. Two things may have disappeared since then:
   * - The hub, the network namespace that holds the pod bridge.
   * - The pod's entry in /run/netns. It is a mount, so it is gone if the earlier process's mount namespace is gone.
   */
  async restoreNetwork(uid: string, pid: number): Promise<void> {
    const record = this.#records.get(uid);
    if (record?.hostNetwork !== false) return;
    // Keep the pod even if its network cannot be restored. The error surfaces when a container is next started in it.
    await this.#options.network.restore(uid, record.network, pid).catch(() => undefined);
  }

  /**
   * Creates a pod's sandbox. `check` is called once the pod's network is set up. The caller can throw from it to abort
   * the creation, if the pod is no longer allowed to start.
   */
  async create(spec: SandboxSpec, check: () => void): Promise<SandboxRecord> {
    const present = this.#records.get(spec.uid);
    if (present !== undefined) return present;
    const shared = this.#options.network;
    const outside = sysctlsOf(spec.pod).find(({ name }) => name.startsWith('net.'));
    if (outside !== undefined && shared.mode === 'loopback')
      throw new Error(
        `sysctl "${outside.name}" needs a network namespace, which pods do not have in this network mode`,
      );
    const network = spec.hostNetwork ? { ip: '127.0.0.1', namespace: null } : await shared.add(spec.uid, spec.pod);
    try {
      check();
      return this.#setUp(spec, network);
    } catch (error) {
      if (!spec.hostNetwork) await shared.remove(spec.uid, network);
      throw error;
    }
  }

  #setUp(spec: SandboxSpec, network: PodNetwork): SandboxRecord {
    const mounts = writePodFiles(join(spec.directory, 'etc'), spec, network.ip);
    const path = mounts.find((mount) => mount.containerPath === '/etc/hosts')!.hostPath;
    const hosts = { namespace: spec.namespace, path, own: readFileSync(path, 'utf8') };
    this.#options.hosts?.add(spec.uid, hosts);
    const record = {
      uid: spec.uid,
      network,
      boot: requireBoot(),
      hostname: spec.hostname,
      hostNetwork: spec.hostNetwork,
      mounts,
      hosts,
      member: isFencedPod(spec.pod),
      sysctls: sysctlsOf(spec.pod),
      directory: spec.directory,
    };
    this.#save(record);
    this.#records.set(spec.uid, record);
    return record;
  }

  async release(uid: string): Promise<void> {
    const { directory, network, hosts, inner } = this.#options;
    const record = this.#records.get(uid);
    if (record === undefined) return;
    hosts?.remove(uid);
    if (record.pause !== undefined && record.boot === requireBoot()) signal(record.pause, 'SIGKILL');
    if (record.network.namespace !== null) inner.forget(record.network.namespace);
    if (!record.hostNetwork) await network.remove(uid, record.network);
    await closePodIpc(this.#options.shim, join(directory, `${uid}.ipc`));
    for (const name of [`${uid}.pause`, `${uid}.json`]) rmSync(join(directory, name), { recursive: true, force: true });
    this.#records.delete(uid);
  }

  /** Returns the pod's shared PID namespace, starting its pause process on first use. */
  async processesOf(record: SandboxRecord): Promise<SharedProcesses> {
    if (record.pause === undefined || !isAlive(record.pause)) {
      const directory = join(this.#options.directory, `${record.uid}.pause`);
      rmSync(directory, { recursive: true, force: true });
      record.pause = await startPause(this.#options.support, this.#options.shim, directory);
      this.#save(record);
    }
    return record.pause;
  }

  /**
   * Returns the /dev/shm and IPC namespace that the pod's containers share. Returns null if Perdure is not root,
   * because sharing needs mounts that outlive a container.
   */
  ipcOf({ uid }: SandboxRecord): PodIpc | null {
    const { support, shim, directory } = this.#options;
    return support.root ? openPodIpc(shim, join(directory, `${uid}.ipc`)) : null;
  }

  close(): void {
    this.#options.hosts?.stop();
  }

  #save(record: SandboxRecord): void {
    saveRecord(join(this.#options.directory, `${record.uid}.json`), record);
  }
}
