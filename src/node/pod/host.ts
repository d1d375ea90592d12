import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { FileSystem } from '../files.ts';
import type { Lookup } from '../lookup.ts';
import type { ContainerProbes, ProbeListener } from '../probes/probes.ts';
import type { Runtime, SandboxSpec } from '../runtimes/runtime.ts';
import type { VolumeManager } from '../volumes/volume-manager.ts';
import type { ContainerRecord, ContainerTemplate } from './container-record.ts';
import type { PodState } from './pod-state.ts';

/** Runs one lifecycle hook; rejects when it fails. */
export type RunHook = (worker: PodState, record: ContainerRecord, handler: ContainerTemplate) => Promise<void>;

/** The services that an agent provides to its pod workers. */
export interface PodHost {
  readonly clock: Clock;
  readonly random: Random;
  readonly client: Client;
  readonly runtime: Runtime;
  readonly lookup: Lookup;
  readonly volumes: VolumeManager;
  /** Null for simulated pods. */
  readonly files: FileSystem | null;
  readonly nodeName: string;
  readonly maxBackoffMs: number;
  hostIPs(): readonly string[];
  allocatable(): Readonly<Record<string, string>>;
  sandboxSpec(pod: KubeObject): SandboxSpec;
  /**
   * Admits a resize if the pod's new resource requests fit on the node. Returns null if the resize is admitted, and
   * otherwise a refusal with the reason `Deferred` or `Infeasible`.
   */
  admitResize(pod: KubeObject): { readonly reason: string; readonly message: string } | null;
  logDirectory(pod: KubeObject): string;
  event(
    pod: KubeObject,
    type: 'Normal' | 'Warning',
    reason: string,
    message: string,
    container?: ContainerRecord,
  ): void;
  readonly runHook: RunHook;
  startProbes(worker: PodState, record: ContainerRecord, listener: ProbeListener): ContainerProbes | null;
  /** Reports that the pod's status may have changed. */
  changed(worker: PodState): void;
  /**
   * Records whether the pod is waiting for a missing API object, such as a Secret. A waiting pod is retried when such
   * an object appears.
   */
  stuck(worker: PodState, value: boolean): void;
  /** Drops the worker, once the pod is fully cleaned up and has no more status to report. */
  forget(worker: PodState): void;
}
