import type { KubeObject } from '../../schema/object.ts';

/**
 * The annotation for self-fencing. A self-fencing node that cannot renew its Lease stops its own stateful pods, called
 * "fenced pods", so that they can be replaced safely. The annotation has two uses:
 * - On a Node, the value `true` turns self-fencing on.
 * - On the node's Lease, the value is a number of seconds. The node's agent (Perdure's kubelet) promises that the
 *   fenced pods will have stopped this long after the last renewal.
 *
 * The control plane acts only on the Lease's annotation.
 */
export const SELF_FENCING = 'perdure.dev/self-fencing';
/**
 * A Lease annotation that records when the control plane began to replace the node's fenced pods. The control plane
 * never removes the annotation. The node's agent removes it once the fenced pods have stopped.
 */
export const GIVEN_UP = 'perdure.dev/given-up';
/** This taint marks a node whose fenced pods are being replaced. The taint is removed when the node returns. */
export const SELF_FENCED = 'perdure.dev/self-fenced';

/** Matches the name of a StatefulSet pod. */
const MEMBER_NAME = /-\d+$/;

/**
 * Whether a pod needs fencing, which ensures that two instances of it never run at once. StatefulSet pods and pods that
 * use a PVC need fencing. So does a pod that has no controller and whose name ends in an ordinal, because a StatefulSet
 * could adopt that pod while its node is partitioned.
 */
// biome-ignore lint/suspicious/noExplicitAny: a pod as stored
export function isFencedPod(pod: { readonly metadata: KubeObject['metadata']; readonly spec?: any }): boolean {
  const owners = (pod.metadata.ownerReferences ?? []) as readonly {
    readonly kind: string;
    readonly controller?: boolean;
  }[];
  const controller = owners.find((owner) => owner.controller === true);
  if (controller === undefined ? MEMBER_NAME.test(pod.metadata.name ?? '') : controller.kind === 'StatefulSet')
    return true;
  const volumes = (pod.spec?.volumes ?? []) as readonly { persistentVolumeClaim?: object; ephemeral?: object }[];
  return volumes.some(({ persistentVolumeClaim, ephemeral }) => persistentVolumeClaim ?? ephemeral);
}

/**
 * Returns the node's self-fencing deadline in ms, or null if the Lease declares none. The node guarantees that its
 * fenced pods have stopped this long after the last Lease renewal.
 */
export function promiseOf(lease: KubeObject): number | null {
  const seconds = Number(lease.metadata.annotations?.[SELF_FENCING]);
  return Number.isFinite(seconds) && seconds > 0 ? seconds * 1000 : null;
}

export const isGivenUp = (lease: KubeObject): boolean => lease.metadata.annotations?.[GIVEN_UP] !== undefined;
