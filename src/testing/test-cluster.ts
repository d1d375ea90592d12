import type { Client, ListOptions, ObjectList, Target } from '../client/client.ts';
import type { ResourceOf } from '../client/objects.ts';
import type { BackupStore } from '../operations/backup/stores/store.ts';
import type { OperationContext } from '../operations/base/context.ts';
import type { Chain } from '../operations/why/index.ts';
import type { FeatureGates } from '../schema/kind.ts';
import type { KubeObject } from '../schema/object.ts';
import type { DrainOptions } from './drain.ts';

export interface TestClusterOptions {
  /** Number of simulated nodes, named `node-1`, `node-2` and so on. Default: 1. */
  readonly nodes?: number;
  /** Zones, assigned to the nodes round-robin. */
  readonly zones?: readonly string[];
  readonly gates?: FeatureGates;
  /**
   * How time passes.
   * - `virtual` (default): nothing waits in real time. Time advances while a cluster call is awaited, and through `advance`.
   * - `fast`: time advances automatically, at wall-clock speed while API clients are active and up to `speed` times faster while
   *   they are idle. Use it for operators that run in another process or have their own timers.
   * - `real`: wall-clock time (the default with `listen`).
   */
  readonly clock?: 'virtual' | 'fast' | 'real';
  /** Maximum speedup of the `fast` clock. Default: 60, which is one minute per second. */
  readonly speed?: number;
  /** Seed for all randomness. In virtual time, the same test with the same seed gives the same run. Default: 1. */
  readonly seed?: number;
  /** Also serve the API over TLS on loopback, and provide a `kubeconfig` for it. Not supported with the `virtual` clock. */
  readonly listen?: boolean;
}

/** A known resource such as `resources.STATEFUL_SETS`, optionally with a namespace. It determines the type of its objects. */
type TypedTarget<T extends KubeObject> = Target & ResourceOf<T>;

/** A client that infers object types for known resources. */
export interface TestClient extends Client {
  get<T extends KubeObject>(target: TypedTarget<T>, name: string, subresource?: string): Promise<T>;
  get<T extends KubeObject>(target: Target, name: string, subresource?: string): Promise<T>;
  list<T extends KubeObject>(target: TypedTarget<T>, options?: ListOptions): Promise<ObjectList<T>>;
  list<T extends KubeObject>(target: Target, options?: ListOptions): Promise<ObjectList<T>>;
}

/** A simulated node. Each action takes effect immediately, but the cluster needs time to react. */
export interface TestNode {
  readonly name: string;
  /** Cuts the power, which stops the containers and the kubelet. */
  crash(): void;
  /** Graceful node shutdown: pods have `graceMs` (default 30 s) to terminate and become Failed, and then the power is cut. */
  shutDown(graceMs?: number): Promise<void>;
  /** Powers the node on again. */
  boot(): void;
  /** Cuts the node off from the API server while its containers keep running. Returns a function that restores the link. */
  partition(direction?: 'both' | 'to-server' | 'from-server'): () => void;
  /** Kills the kubelet and keeps it down. Containers keep running. */
  killAgent(): void;
  /** Kills the kubelet if it is running, and starts it again. Containers keep running. */
  restartAgent(): void;
  /** The pods (`NAMESPACE/NAME`, sorted) with a container actually running on the node, regardless of their state in the API. */
  running(): readonly string[];
}

/** Controls the behavior of a simulated pod. */
export interface TestPod {
  notReady(): Promise<void>;
  /** Undoes `notReady` and `crash`. */
  ready(): Promise<void>;
  /** Makes the pod's containers exit with code 1 as soon as they start, until `ready` is called. */
  crash(): Promise<void>;
  ignoreSigterm(): Promise<void>;
  /** The exit code and cluster time of the pod's last container exit, or null if none has exited. */
  lastExit(): { readonly code: number; readonly at: number } | null;
  /**
   * The rows of the simulated database on the pod's first volume. To write to the database, modify the returned array.
   */
  rows(): Promise<string[]>;
}

export interface TestCluster {
  /** An in-process client with administrator permissions. */
  readonly client: TestClient;
  /** The text of a kubeconfig, or null without `listen`. */
  readonly kubeconfig: string | null;
  /** The cluster's time, in milliseconds since the epoch. */
  now(): number;
  /** Applies objects, or YAML with any number of documents, in order, as `kubectl apply --server-side` does. */
  apply(manifests: string | object | readonly object[]): Promise<KubeObject[]>;
  /**
   * Watches the object and resolves with it once `condition` holds. Rejects after `timeoutMs` of cluster time (default: 10
   * minutes, or 10 seconds with the `real` clock). The error includes the object's name, its last state, and the cause from
   * `explain`.
   */
  waitFor<T extends KubeObject>(
    target: TypedTarget<T>,
    name: string,
    condition: (object: T) => boolean,
    timeoutMs?: number,
  ): Promise<T>;
  waitFor<T extends KubeObject>(
    target: Target,
    name: string,
    condition: (object: T) => boolean,
    timeoutMs?: number,
  ): Promise<T>;
  /**
   * Cordons a node and evicts its pods as `kubectl drain` does, retrying every 5 s while a budget refuses. Resolves when the pods
   * are gone. Rejects after `timeoutMs` of cluster time (default: never) with the server's last response for each remaining pod.
   * If not awaited, the drain continues in the background during other calls.
   */
  drain(node: string, options?: DrainOptions): Promise<void>;
  /** Makes the node schedulable again. */
  uncordon(node: string): Promise<void>;
  /** The result of `perdure why KIND/NAME`: the chain of causes and their fixes. The namespace defaults to `default`. */
  explain(subject: string, namespace?: string): Promise<Chain>;
  /**
   * Runs a function from `perdure/operations` in cluster time. Backups need a StatefulSet with the profile `simulated`.
   * @example await cluster.operate((context) => backup({ namespace: 'default', name: 'db', store: cluster.store }, context));
   */
  operate<T>(run: (context: OperationContext) => Promise<T>): Promise<T>;
  /** An in-memory backup store. `files` holds its content, by `NAME/FILE`. */
  readonly store: BackupStore & { readonly files: Map<string, Buffer> };
  /**
   * A message for every violation of the StatefulSet at-most-one guarantee since the start. There are two kinds:
   * - A container started while another pod of the same name was running.
   * - A ReadWriteOnce PVC was in use on two nodes.
   *
   * The list reflects what actually ran on the nodes. It includes violations that the test caused, for example by
   * force-deleting a pod.
   */
  readonly doubles: readonly string[];
  /** Advances cluster time by `ms`. */
  advance(ms: number): Promise<void>;
  /** Returns a node by name. Throws if it does not exist. */
  node(name: string): TestNode;
  /** Returns a pod by name. The namespace defaults to `default`. */
  pod(name: string, namespace?: string): TestPod;
  readonly controlPlane: {
    restartControllers(): void;
    /** Kills the API server and restarts it from its disk. */
    restartServer(): void;
    /** Cuts the controllers off from the API server. Returns a function that restores the link. */
    partition(direction?: 'both' | 'to-server' | 'from-server'): () => void;
  };
  /** Stops the cluster and releases all its resources. */
  stop(): Promise<void>;
}
