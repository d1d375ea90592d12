import type { Duplex, Readable } from 'node:stream';
import type { ExecSession } from '../../base/exec-session.ts';
import type { KubeObject } from '../../schema/object.ts';

export interface LogOptions {
  readonly follow: boolean;
  readonly previous: boolean;
  readonly timestamps: boolean;
  readonly sinceSeconds?: number;
  readonly sinceTime?: string;
  readonly tailLines?: number;
  readonly limitBytes?: number;
}

/** A text response from one of the node's own HTTP endpoints. */
export interface NodePage {
  readonly code: number;
  readonly contentType: string;
  readonly body: string;
}

/** The resource usage of a running pod. */
export interface PodUsage {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly containers: readonly {
    readonly name: string;
    /** Milliseconds since the epoch. */
    readonly startedAt: number;
    readonly memoryBytes: number;
    /** The CPU time that the container has used since it started. */
    readonly cpuNanos: number;
  }[];
}

/**
 * The API server's interface to a node agent, equivalent to the kubelet API on port 10250. Methods throw StatusError with the messages of
 * KEP-4006. The pod is passed as stored; the container name has already been checked against its spec.
 */
export interface NodeEndpoint {
  logs(pod: KubeObject, container: string, options: LogOptions): Promise<Readable>;
  exec(
    pod: KubeObject,
    container: string,
    command: readonly string[],
    options: { readonly tty: boolean; readonly stdin: boolean },
  ): Promise<ExecSession>;
  attach(
    pod: KubeObject,
    container: string,
    options: { readonly tty: boolean; readonly stdin: boolean },
  ): Promise<ExecSession>;
  /** Connects to a port of the pod. With `local`, connects to the pod's localhost. */
  connect(pod: KubeObject, port: number, local?: boolean): Promise<Duplex>;
  /** Serves a GET of a node-level path such as `/metrics` or `/stats/summary`; null for an unknown path. */
  page(path: string): Promise<NodePage | null>;
  /** The current resource usage of the node's running pods. */
  usage?(): Promise<readonly PodUsage[]>;
  /**
   * Tells the agent that an external client is about to delete the pod. Such a client may look the pod up by name right
   * after its delete request. The agent therefore delays the pod's final removal, so that the lookup still succeeds.
   */
  deletionRequested?(pod: KubeObject): void;
}

/** Returns a node's agent, or null if the node has none in this process. */
export type NodeDirectory = (nodeName: string, user?: string) => NodeEndpoint | null;
