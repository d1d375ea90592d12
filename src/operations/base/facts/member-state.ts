import { isFinished, isReady } from '../../../api/shared/pod-state.ts';
import type { KubeObject } from '../../../schema/object.ts';

/**
 * The state of a StatefulSet member at one moment. A member is `lost` if its node is unreachable, regardless of the
 * pod's last reported status.
 */
export type MemberState = 'absent' | 'pending' | 'starting' | 'not-ready' | 'crashing' | 'ready' | 'leaving' | 'lost';

interface Status {
  readonly state?: {
    readonly waiting?: { readonly reason?: string };
    readonly terminated?: { readonly exitCode?: number };
  };
}

/** Whether a container of the pod waits to be restarted after a crash. A pod that has finished does not count. */
export function isCrashing(pod: KubeObject): boolean {
  if (isFinished(pod)) return false;
  const statuses: readonly Status[] = pod.status?.containerStatuses ?? [];
  return statuses.some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff' || state?.terminated !== undefined);
}

/** A container that was asked to stop, as by a shutdown of its node, exits with 0 until it starts again. */
const hasStoppedCleanly = (pod: KubeObject): boolean =>
  (pod.status?.containerStatuses ?? []).every(
    ({ state }: Status) => state?.waiting?.reason !== 'CrashLoopBackOff' && !state?.terminated?.exitCode,
  );

export function memberState(pod: KubeObject, isNodeLost: boolean): MemberState {
  if (pod.metadata.deletionTimestamp !== undefined) return 'leaving';
  if (!pod.spec?.nodeName) return 'pending';
  if (isNodeLost) return 'lost';
  if (isReady(pod)) return 'ready';
  if (isCrashing(pod) && !hasStoppedCleanly(pod)) return 'crashing';
  return pod.status?.phase === 'Running' ? 'not-ready' : 'starting';
}
