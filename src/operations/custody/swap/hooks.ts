// What the swap of a whole workload leaves to the kind of a volume set.

import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Backups, Binding, Swap, WholeFields, WholePhase, WholeSet } from '../volume-sets/set.ts';

export type Outgoing = WholeFields & WholePhase;

export interface SwapHooks {
  /** The other workloads that stop and are deleted for the swap, in that order. */
  readonly others: readonly StatefulSet[];
  /** The claims among `bindings` that no other workload may use. */
  ownClaims(bindings: readonly Binding[]): readonly string[];
  /** Completes the record of the volumes that this set replaces. */
  outgoingSet(context: Context, fields: Outgoing, backups: Backups): Promise<WholeSet>;
  /** Whether a live workload keeps its data where this set has it. */
  fits(live: StatefulSet): boolean;
  /** Whether a workload exists that this set has to replace, and that has another name. */
  hasRival(context: Context): Promise<boolean>;
  /** Called once the claims have their volumes. Returns false if another client has interfered, so the swap must repeat. */
  afterRebind(context: Context, outgoing: WholeSet, mayHaveRival: boolean): Promise<boolean>;
  /** Creates the set's objects and workloads. `manifests` are the recorded ones that the caller wants. */
  start(context: Context, swap: Swap, manifests: readonly KubeObject[]): Promise<void>;
  /** Called once a workload that had only been scaled to zero is scaled back. */
  afterScaleBack(context: Context, swap: Swap): Promise<void>;
  /** Called before the set's record is deleted together with its volumes. */
  beforeRelease(context: Context): Promise<void>;
  /** Called for the outgoing set, before any pod can start on the incoming volumes. */
  beforeLeaving(context: Context): Promise<void>;
  /** False if the set stands for a server that something else manages. */
  readonly hasWorkload: boolean;
}
