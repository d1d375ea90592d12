import { amountsOf } from '../../api/shared/pod-requests.ts';
import type { Clock } from '../../base/clock.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { FileSystem } from '../files.ts';
import type { PodVerdict } from '../pod/verdict.ts';
import type { PodWorker } from '../pod/worker.ts';
import type { Runtime } from '../runtimes/runtime.ts';
import { hasStorageLimits, overLimit, type PodDirectories, podStorage } from './local-storage.ts';
import { type Candidate, evictionMessage, isCritical, victimOf } from './rank.ts';
import { type Observation, type PressureType, type Shortage, shortages, type Threshold } from './thresholds.ts';

/**
 * A Node condition such as MemoryPressure stays True for this long after the shortage ends, so that the condition does
 * not flap.
 */
const HOLD_MS = 300_000;
/** The grace period of an evicted pod. It is short because the node is out of resources. */
const GRACE_MS = 1_000;

interface NodePressureOptions {
  readonly clock: Clock;
  readonly runtime: Runtime;
  readonly thresholds: readonly Threshold[];
  /** Measures the node's available resources. */
  readonly observe: () => Promise<Observation>;
  readonly workers: () => Iterable<PodWorker>;
  /** Null if pods have no files to measure. */
  readonly files: FileSystem | null;
  readonly directories: (pod: KubeObject) => Omit<PodDirectories, 'layers'>;
  readonly podEvent: (pod: KubeObject, reason: string, message: string) => void;
  readonly nodeEvent: (type: 'Normal' | 'Warning', reason: string, message: string) => void;
  /** Called when a pressure condition is set or cleared. */
  readonly changed: () => void;
}

const REASONS: Readonly<Record<PressureType, readonly [bad: string, good: string]>> = {
  MemoryPressure: ['NodeHasInsufficientMemory', 'NodeHasSufficientMemory'],
  DiskPressure: ['NodeHasDiskPressure', 'NodeHasNoDiskPressure'],
};

/**
 * Evicts pods before the node runs out of memory or disk (pkg/kubelet/eviction), one pod at a time. This class has no
 * timer. Instead, `look` is called on each node heartbeat (every ten seconds by default).
 */
export class NodePressure {
  readonly #options: NodePressureOptions;
  /** The active conditions, with the time each was last observed. */
  readonly #seen = new Map<PressureType, number>();
  #victim: PodWorker | null = null;
  #checking = false;

  constructor(options: NodePressureOptions) {
    this.#options = options;
  }

  /** Conditions that are True. */
  get active(): ReadonlySet<PressureType> {
    return new Set(this.#seen.keys());
  }

  /** Returns why the node rejects this pod under the current pressure, or null if it is admitted. */
  refusal(pod: KubeObject): { readonly reason: string; readonly message: string } | null {
    if (this.#seen.size === 0 || isCritical(pod)) return null;
    const only = this.#seen.has('MemoryPressure') && this.#seen.size === 1;
    const tolerates = (pod.spec.tolerations ?? []).some(
      ({ key, effect }: { key?: string; effect?: string }) =>
        (key === undefined || key === 'node.kubernetes.io/memory-pressure') && (!effect || effect === 'NoSchedule'),
    );
    if (only && (pod.status?.qosClass !== 'BestEffort' || tolerates)) return null;
    return { reason: 'Evicted', message: `The node had condition: [${[...this.#seen.keys()].join(', ')}]. ` };
  }

  /** Runs one eviction check, unless the previous one is still running. */
  async look(): Promise<void> {
    if (this.#checking) return;
    this.#checking = true;
    try {
      const met = shortages(this.#options.thresholds, await this.#options.observe());
      this.#mark(met);
      if (await this.#enforceLimits()) return;
      const [worst] = met;
      if (worst !== undefined) await this.#relieve(worst);
    } finally {
      this.#checking = false;
    }
  }

  #mark(met: readonly Shortage[]): void {
    const { clock, nodeEvent, changed } = this.#options;
    const now = clock.monotonic();
    const before = this.#seen.size;
    let news = false;
    for (const { pressure } of met) {
      if (!this.#seen.has(pressure)) {
        news = true;
        nodeEvent('Normal', REASONS[pressure][0], REASONS[pressure][0]);
      }
      this.#seen.set(pressure, now);
    }
    for (const [pressure, last] of this.#seen) {
      if (now - last < HOLD_MS) continue;
      this.#seen.delete(pressure);
      nodeEvent('Normal', REASONS[pressure][1], REASONS[pressure][1]);
    }
    if (news || this.#seen.size < before) changed();
  }

  /** Evicts pods that exceed their local storage limits. Returns whether any was evicted. */
  async #enforceLimits(): Promise<boolean> {
    const { files } = this.#options;
    if (files === null) return false;
    let any = false;
    for (const worker of this.#running()) {
      const { pod } = worker;
      if (!hasStorageLimits(pod)) continue;
      const message = overLimit(pod, await podStorage(files, pod, this.#directories(pod)));
      if (message === null) continue;
      this.#evict(worker, { reason: 'Evicted', message });
      any = true;
    }
    return any;
  }

  async #relieve(shortage: Shortage): Promise<void> {
    // Evict no further pod until the previously evicted pod is cleaned up and its resources are free.
    if (this.#victim !== null && !this.#victim.cleaned) return;
    this.#victim = null;
    const { nodeEvent } = this.#options;
    nodeEvent('Warning', 'EvictionThresholdMet', `Attempting to reclaim ${shortage.resource}`);
    // Remove unused images first. Evict pods only if that frees nothing.
    if (shortage.resource !== 'memory' && ((await this.#options.runtime.reclaim?.()) ?? 0) > 0) return;
    const candidates: (Candidate & { readonly worker: PodWorker })[] = [];
    for (const worker of this.#running())
      candidates.push({ ...(await this.#candidate(worker.pod, shortage.resource)), worker });
    const victim = victimOf(candidates);
    const worker = candidates.find(({ pod }) => pod === victim?.pod)?.worker;
    if (victim === null || worker === undefined) return;
    const message = evictionMessage(shortage, victim);
    this.#victim = worker;
    this.#evict(worker, { reason: 'Evicted', message, disruption: { reason: 'TerminationByKubelet', message } });
  }

  #directories(pod: KubeObject): PodDirectories {
    const { directories, runtime } = this.#options;
    return { ...directories(pod), layers: runtime.writableLayers?.(pod.metadata.uid ?? '') ?? new Map() };
  }

  #running(): PodWorker[] {
    return [...this.#options.workers()].filter(
      ({ stage, pod }) => stage === 'running' && pod.metadata.deletionTimestamp === undefined,
    );
  }

  #evict(worker: PodWorker, verdict: PodVerdict): void {
    this.#options.podEvent(worker.pod, 'Evicted', verdict.message);
    worker.evict(verdict, GRACE_MS);
  }

  async #candidate(pod: KubeObject, resource: Shortage['resource']): Promise<Candidate> {
    const { runtime, files } = this.#options;
    const used = new Map<string, number>();
    let total: number | null = null;
    if (resource === 'memory') {
      for (const one of await runtime.stats(pod.metadata.uid ?? '')) used.set(one.name, one.memoryBytes);
    } else if (files !== null) {
      const storage = await podStorage(files, pod, this.#directories(pod));
      const of = resource === 'inodes' ? 'inodes' : 'bytes';
      for (const [name, usage] of storage.containers) used.set(name, usage[of]);
      total = storage.total[of];
    }
    const requested = ({ resources }: { resources?: { requests?: Record<string, unknown> } }): number => {
      const { memory, ephemeral } = amountsOf(resources?.requests);
      return resource === 'memory' ? memory : resource === 'inodes' ? 0 : ephemeral;
    };
    type Container = { name: string; resources?: { requests?: Record<string, unknown> } };
    const containers = (pod.spec.containers ?? []).map((container: Container) => ({
      name: container.name,
      used: used.get(container.name) ?? 0,
      request: requested(container),
    }));
    const sum = (of: 'used' | 'request'): number =>
      containers.reduce((all: number, one: Record<'used' | 'request', number>) => all + one[of], 0);
    return { pod, containers, used: total ?? sum('used'), request: sum('request') };
  }
}
