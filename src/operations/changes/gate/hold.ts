// Keeps a stopped member's pod from being replaced, by putting a finalizer on the pod. A finalizer is used instead of a
// scale-down because it works for any ordinal, triggers no claim retention policy, and is not reverted by autoscalers
// or GitOps controllers.

import { PODS } from '../../../client/resources.ts';
import { OperationError } from '../../base/context.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { nullIfMissing, readOne } from '../../base/reads.ts';
import { HOLD_FINALIZER } from '../../base/set-identity.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';

export const podNamed = ({ context, options: { namespace } }: Run, name: string): Promise<Pod | null> =>
  readOne(context.client, 'Pod', namespace, name).catch(nullIfMissing);

const patchMetadata = (
  { context }: Run,
  { metadata: { namespace = '', name = '', uid } }: Pod,
  fields: object,
): Promise<unknown> =>
  context.client.patch({ ...PODS, namespace }, name, 'strategic', { metadata: { uid, ...fields } });

export const hold = (run: Run, pod: Pod): Promise<unknown> => patchMetadata(run, pod, { finalizers: [HOLD_FINALIZER] });

export const isHeld = ({ metadata }: Pod): boolean => metadata.finalizers?.includes(HOLD_FINALIZER) === true;

export const releasePod = (run: Run, pod: Pod): Promise<unknown> =>
  patchMetadata(run, pod, { '$deleteFromPrimitiveList/finalizers': [HOLD_FINALIZER] });

/** Returns the disrupted member's pod, as recorded in the journal. Null unless our finalizer holds that pod. */
export async function heldPod(run: Run): Promise<Pod | null> {
  const { disruption } = run.journal.state;
  const pod = disruption && (await podNamed(run, disruption.member));
  return pod && pod.metadata.uid === disruption?.uid && isHeld(pod) ? pod : null;
}

export async function release(run: Run): Promise<void> {
  const pod = await heldPod(run);
  if (pod !== null) await releasePod(run, pod).catch(nullIfMissing);
}

/**
 * Whether the pod's containers have exited. The kubelet signals that by setting the grace period to zero. A forced
 * deletion does the same while the containers still run, so their statuses are checked too.
 */
export const hasStopped = (pod: Pod): boolean =>
  pod.metadata.deletionGracePeriodSeconds === 0 &&
  containersOf(pod).every(({ status }) => status?.state?.running === undefined);

/**
 * Waits until the member's containers have exited, and returns its pod.
 * @throws OperationError if our finalizer is gone, because a replacement pod may then have written to the member's
 * volumes
 */
export async function untilStopped(run: Run, member: string): Promise<Pod> {
  let pod: Pod | null = null;
  await waitUntil(run, `${member} has stopped`, async () => {
    pod = await heldPod(run);
    if (pod === null) throw new OperationError(`another client removed the finalizer that kept ${member} stopped`);
    return hasStopped(pod) ? null : `${member} is shutting down`;
  });
  return pod!;
}
