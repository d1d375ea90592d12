import type { KubeObject } from '../../../schema/object.ts';

/** The condition of a StatefulSet whose DataPolicy has not updated all members yet. */
export const RECONCILING = { type: 'Reconciling', status: 'True', reason: 'DataPolicyRollout' } as const;

/** Whether `readyReplicas` and `availableReplicas` may omit a member that serves, so that pipelines keep waiting. */
export const hasGatedRollout = ({ status }: KubeObject): boolean =>
  (status?.conditions ?? []).some(({ reason }: { readonly reason?: string }) => reason === RECONCILING.reason);
