import type { KubeObject } from '../schema/object.ts';
import type { LabelSelector } from '../schema/selectors.ts';
import type { Domains } from './domains.ts';
import type { NodeInfo } from './node-info.ts';
import type { PlacedTerm } from './placed-terms.ts';
import type { PodInfo } from './pod-info.ts';
import type { PodTally } from './tallies.ts';

/** The reasons a pod does not fit on a node. */
export interface Verdict {
  readonly reasons: readonly string[];
  /** True if preemption would not help. */
  readonly unresolvable: boolean;
}

/** Evaluates one node for the pod the filter was prepared for. Returns null if the pod fits. */
export type NodeFilter = (node: NodeInfo) => Verdict | null;

/** The reason a pod cannot run on any node. */
interface Rejection {
  readonly rejected: string;
}

/** A filter plugin. `prepare` runs once per pod and returns null if the filter does not apply. */
export interface Filter {
  readonly name: string;
  prepare(pod: PodInfo, world: World): NodeFilter | Rejection | null;
}

/** Scores a node. `at` is its index in the `nodes` passed to `prepare`. */
export type Rate = (node: NodeInfo, at: number) => number;

/** A score plugin. Scores are normalized to 0..100 and multiplied by `weight`. `prepare` returns null if all nodes tie. */
export interface Score {
  readonly name: string;
  readonly weight: number;
  prepare(pod: PodInfo, world: World, nodes: readonly NodeInfo[]): Rate | null;
}

/** Read access to volumes and namespaces, from informers. */
export interface Listers {
  claim(namespace: string, name: string): KubeObject | undefined;
  volume(name: string): KubeObject | undefined;
  /**
   * The PVs that an unbound claim could bind to: PVs whose claimRef names the claim, and PVs in the claim's storage
   * class that have no claimRef.
   */
  volumesFor(claim: KubeObject): Iterable<KubeObject>;
  storageClass(name: string): KubeObject | undefined;
  namespace(name: string): KubeObject | undefined;
  disruptionBudgets(namespace: string): readonly KubeObject[];
}

/** The cluster state that filters and scores read. */
export interface World {
  readonly nodes: readonly NodeInfo[];
  readonly listers: Listers;
  /** The scheduled pods in a namespace. */
  podsOf(namespace: string): Iterable<PodInfo>;
  /** A superset of the scheduled pods in the namespace that have all these labels. */
  podsLabelled(namespace: string, labels: Readonly<Record<string, string>>): Iterable<PodInfo>;
  allPods(): Iterable<PodInfo>;
  nodeNamed(name: string): NodeInfo | undefined;
  /** How many pods of the namespace the selector selects on each node. */
  tally(namespace: string, selector: LabelSelector): PodTally;
  /**
   * Groups the nodes into topology domains, and caches the result under `key`. `domainOf` must return a node's domain,
   * or undefined for an ineligible node. The grouping is recomputed only if the key is new or a node has changed.
   */
  domains(key: string, domainOf: (node: NodeInfo) => string | undefined): Domains;
  /**
   * Returns the required anti-affinity terms that might select a pod with these labels. The terms belong to pods that
   * are already scheduled.
   */
  apart(labels: Readonly<Record<string, string>>): Iterable<PlacedTerm>;
  /**
   * Like `apart`, but returns the terms that affect scoring: preferred affinity, preferred anti-affinity and required
   * affinity.
   */
  drawing(labels: Readonly<Record<string, string>>): Iterable<PlacedTerm>;
  /**
   * Returns a copy of the node that includes the pods nominated to it. Nominated pods are included only if their
   * priority is at least that of `pod`. Returns null if there is no pod to add.
   */
  withNominated(node: NodeInfo, pod: PodInfo): NodeInfo | null;
  /** Claim keys by PV name, for PVs that are reserved for a claim but not bound yet. */
  readonly assumedVolumes: ReadonlyMap<string, string>;
}
