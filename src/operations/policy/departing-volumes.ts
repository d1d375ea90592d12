// With `whenScaled: Delete`, a removed member's claims go with its pod. If it may have rows that no log records, its volumes
// are retained during `drain`, and become kept volumes in `afterLeave`. `cancelDrain` undoes that.

import type { ActionName, ActionStatus } from '../base/data-policy.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { Step } from '../databases/driver.ts';
import { blockedBy } from '../databases/scale-up-driver.ts';
import { gate } from './reasons.ts';
import type { ObjectSnapshot } from './snapshot.ts';

export interface Departure {
  readonly set: StatefulSet;
  readonly policy: string;
  readonly member: string;
}

/** Each method returns a string to say why it cannot act. custody/departing-volumes.ts implements them. */
export interface VolumeKeeper {
  /** Makes the member's volumes outlive its claims, and returns their names. */
  retain(departure: Departure): Promise<readonly string[] | string>;
  /** Keeps the volumes that lose their claims under new ones, and gives the others their reclaim policy back. */
  settle(departure: Departure, volumes: readonly string[], hasLeft: boolean): Promise<null | string>;
}

export interface VolumeStep extends Step {
  readonly volumes?: readonly string[];
}

export function keepsVolumes({ facts: { set }, profile, spec }: ObjectSnapshot): boolean {
  const { volumeClaimTemplates = [], persistentVolumeClaimRetentionPolicy: retention } = set.spec;
  const deletesClaims = volumeClaimTemplates.length > 0 && retention?.whenScaled === 'Delete';
  return deletesClaims && profile?.hasUnloggedWrites === true && !spec.allowDataLoss;
}

const SETTLING: readonly ActionName[] = ['afterLeave', 'cancelDrain'];

export const settlesVolumes = ({ name, volumes }: ActionStatus): boolean =>
  volumes !== undefined && SETTLING.includes(name);

const outcomeOf = (error: string): Step => blockedBy(gate.ClaimsNotKept({ error }));

/** Runs the step of an action together with the step that its volumes need. */
export async function withVolumeStep(
  keeper: VolumeKeeper | undefined,
  snapshot: ObjectSnapshot,
  action: ActionStatus,
  step: () => Promise<Step | Error>,
): Promise<VolumeStep | Error> {
  const { facts, policy = facts.name } = snapshot;
  const { name, member = '', volumes = [] } = action;
  const retains = name === 'drain' && keepsVolumes(snapshot);
  if (!retains && !settlesVolumes(action)) return step();
  if (keeper === undefined) return outcomeOf('this controller cannot rename claims');
  const departure = { set: facts.set, policy, member };
  const work = retains ? keeper.retain(departure) : keeper.settle(departure, volumes, name === 'afterLeave');
  const result = await work.catch((error: Error) => error);
  if (result instanceof Error) return result;
  if (typeof result === 'string') return outcomeOf(result);
  const outcome = await step();
  return outcome instanceof Error || result === null ? outcome : { ...outcome, volumes: result };
}
