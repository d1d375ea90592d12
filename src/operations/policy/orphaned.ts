// A rollout or scale-down whose policy is deleted stays held, because nothing could judge its next step. A GitOps tool
// may have pruned the policy, so its deletion is no decision to go ahead.

import type { Client } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { kubectl } from '../base/commands.ts';
import { DELETED_POLICY, OVERRIDE_ANNOTATION, POLICY_ANNOTATION, withOverrideHint } from '../base/data-policy.ts';
import { ordinalIn } from '../base/facts/owner.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { isPartitionManaged, partitionOf, releasePartition, writePartition } from './partition.ts';
import { gate } from './reasons.ts';

/** The command that lets such a rollout or scale-down continue without any gate. */
export const continueCommand = ({ metadata: { namespace, name = '' } }: KubeObject): string =>
  kubectl(namespace, 'annotate', '--overwrite', 'sts', name, `${OVERRIDE_ANNOTATION}=${name}`);

export const isOrphaned = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[POLICY_ANNOTATION] === DELETED_POLICY;

function staysHeld(set: KubeObject): boolean {
  const { deletionTimestamp, annotations } = set.metadata;
  const isStopping = deletionTimestamp !== undefined || set.spec.replicas === 0;
  return isPartitionManaged(set) && !isStopping && annotations?.[OVERRIDE_ANNOTATION] === undefined;
}

const isShrinking = ({ spec, status }: KubeObject): boolean => status?.replicas > spec.replicas;

/** Whether the guard must review a StatefulSet's pods even if it has no policy. */
export const mayHoldRemovals = (set: KubeObject): boolean => staysHeld(set) && isShrinking(set);

export async function isScaleDownHeld(client: Client, namespace: string, name: string): Promise<boolean> {
  const set = await client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name).catch(nullIfMissing);
  return set !== null && mayHoldRemovals(set);
}

function isBusy(set: KubeObject): boolean {
  const { replicas = 0, updatedReplicas = 0 } = set.status ?? {};
  const isRolling = partitionOf(set) > 0 && updatedReplicas < replicas;
  return isRolling || isShrinking(set);
}

/** Whether this pod of a StatefulSet without a policy must stay, because the policy was holding its removal. */
export function holdsRemoval(set: KubeObject, pod: string): boolean {
  const index = ordinalIn(set as unknown as StatefulSet, pod) - (set.spec.ordinals?.start ?? 0);
  return staysHeld(set) && (index < 0 || index >= set.spec.replicas);
}

/** Hands a StatefulSet that has lost its policy back to Kubernetes, once it has no step left that needs a gate. */
export async function releaseUnlessBusy(client: Client, recorder: EventRecorder, set: KubeObject): Promise<void> {
  if (!staysHeld(set)) return releasePartition(client, set);
  // The next status says whether the new spec has such a step.
  if (set.status?.observedGeneration !== set.metadata.generation) return;
  if (!isBusy(set)) return releasePartition(client, set);
  if (isOrphaned(set)) return;
  await writePartition(client, set, partitionOf(set), DELETED_POLICY);
  recorder.event(set, 'Warning', 'DataPolicy', withOverrideHint(gate.PolicyDeleted({}).message, continueCommand(set)));
}
