import type { Manifest } from '../../client/manifests/index.ts';
import type { PolicyStatus } from '../../operations/policy/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { World, WorldNode } from '../world/world.ts';
import type { Trouble } from './doubts.ts';
import type { PodBehavior } from './pod-behavior.ts';

/** The starting point of a scenario: the nodes and the initial objects. */
export interface Stage {
  readonly nodes: readonly WorldNode[];
  /** Third-party provisioner names that the built-in provisioner must handle. */
  readonly provisionerAliases: readonly string[];
  /** Start of virtual time, in milliseconds since the epoch. Default: the simulator's usual start. */
  readonly startMs?: number;
  /** Notes for the report on objects that were skipped or replaced by placeholders. */
  readonly notes: readonly string[];
  /** DataPolicies and DataProfiles. Neither `prepare` nor `bringUp` creates them. */
  readonly data: {
    readonly policies: readonly Manifest[];
    readonly profiles: readonly Manifest[];
    /** For a live cluster: its pods, and the known state of each set's members by `namespace/name`. */
    readonly live?: {
      readonly pods: readonly KubeObject[];
      readonly found: ReadonlyMap<string, PolicyStatus>;
      readonly troubles?: ReadonlyMap<string, Trouble>;
    };
  };
  /** Creates the initial objects, before any controller or kubelet starts. */
  prepare(world: World, podBehavior: PodBehavior): Promise<void>;
  /**
   * Applies the manifests. The report shows this as the "start" step. Null for an imported cluster, because `prepare`
   * creates all its objects. The report then begins with an "as found" step instead.
   */
  readonly bringUp: ((world: World) => Promise<void>) | null;
}
