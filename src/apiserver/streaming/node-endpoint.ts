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

/** A page of the node's own, as text. */
export interface NodePage {
  readonly code: number;
  readonly contentType: string;
  readonly body: string;
}

/** What a running pod uses. */
export interface PodUsage {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly containers: readonly {
    readonly name: string;
    /** Milliseconds since the epoch. */
    readonly startedAt: number;
    readonly memoryBytes: number;
    /** CPU time since its start. */
    readonly cpuNanos: number;
  }[];
}

/**
 * A node agent as the API server sees it: what the kubelet's port 10250 is upstream. Errors are StatusError with the
 * texts of KEP-4006. The pod is passed as stored; the container name is already checked against its spec.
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
  /** `local`: to what the pod itself calls localhost. */
  connect(pod: KubeObject, port: number, local?: boolean): Promise<Duplex>;
  /** What `GET` of a path gives that is no pod's, like `/metrics` and `/stats/summary`; null: there is no such page. */
  page(path: string): Promise<NodePage | null>;
  /** What its running pods use now. */
  usage?(): Promise<readonly PodUsage[]>;
  /** Somebody outside this process is about to delete the pod, and may look for it by name right after. */
  deletionAsked?(pod: KubeObject): void;
}

/** Finds the agent of a node; null when none of ours plays it. */
export type NodeDirectory = (nodeName: string, user?: string) => NodeEndpoint | null;
