import type { ContainerProbes } from '../probes/probes.ts';
import type { ContainerState } from '../runtimes/runtime.ts';
import { RestartBackoff } from './backoff.ts';

// biome-ignore lint/suspicious/noExplicitAny: container specs as stored
export type ContainerTemplate = any;
export type Role = 'init' | 'sidecar' | 'app' | 'ephemeral';

export interface Terminated {
  readonly exitCode: number;
  readonly reason: string;
  readonly message?: string;
  readonly startedAt: number | null;
  readonly finishedAt: number;
  readonly containerId: string;
}

/**
 * The agent's state for one container of a pod: its latest instance and its restart history. An instance is one run of
 * the container, so each restart creates a new instance.
 */
export interface ContainerRecord {
  readonly name: string;
  readonly role: Role;
  template: ContainerTemplate;
  /** The resources in effect. They match the template unless a resize is pending. */
  resources: ContainerTemplate;
  /** The latest instance, or null before the first is created. */
  state: ContainerState | null;
  /** The terminated state of the previous instance. */
  last: Terminated | null;
  /** The 0-based number of the latest instance, or -1 before the first. */
  attempt: number;
  /** Whether an instance was created since the pod started, or since the last `restartAll`. */
  begun: boolean;
  /** The waiting reason from the last start attempt. */
  waiting: { readonly reason: string; readonly message?: string } | null;
  /** The operation in progress. No other is started until it ends. */
  task: 'starting' | 'stopping' | null;
  /** Whether the postStart hook has returned. */
  hooked: boolean;
  /** Whether the startup probe has passed, or there is none. */
  startedUp: boolean;
  ready: boolean;
  readonly backoff: RestartBackoff;
  /** Backoff after failed image pulls, and the last failure. */
  readonly pullBackoff: RestartBackoff;
  pullFailure: { readonly reason: string; readonly message: string; readonly at: number } | null;
  /** The earliest time to retry after a failed start. */
  retryAt: number;
  /** Probes of the running instance. */
  probes: ContainerProbes | null;
  /** Called once when the running instance exits. */
  exitListeners: Set<() => void> | null;
  /** Pending while an exit is being processed (reading the termination message). */
  settling: Promise<void> | null;
  /** The user for status.user, if the runtime does not report one. */
  user: { readonly uid: number; readonly gid: number; readonly groups: readonly number[] } | null;
}

export function newRecord(template: ContainerTemplate, role: Role, maxBackoffMs: number): ContainerRecord {
  return {
    name: template.name,
    role,
    template,
    resources: template.resources,
    state: null,
    last: null,
    attempt: -1,
    begun: false,
    waiting: null,
    task: null,
    hooked: false,
    startedUp: false,
    ready: false,
    backoff: new RestartBackoff(maxBackoffMs),
    pullBackoff: new RestartBackoff(300_000),
    pullFailure: null,
    retryAt: 0,
    probes: null,
    exitListeners: null,
    settling: null,
    user: null,
  };
}

export const isRunning = (record: ContainerRecord): boolean => record.state?.phase === 'running';
export const hasExited = (record: ContainerRecord): boolean => record.state?.phase === 'exited';

/** The terminated state of the latest instance, or null if it has not exited. */
export function terminatedOf(record: ContainerRecord): Terminated | null {
  const { state } = record;
  if (state === null || state.phase !== 'exited') return null;
  const exitCode = state.exitCode ?? 255;
  return {
    exitCode,
    reason: state.reason ?? (exitCode === 0 ? 'Completed' : 'Error'),
    ...(state.message === undefined || state.message === '' ? {} : { message: state.message }),
    startedAt: state.startedAt,
    finishedAt: state.finishedAt ?? state.startedAt,
    containerId: state.id,
  };
}

/**
 * Builds the state of an exited container that the runtime has no record of. The last argument uses the field names of
 * a ContainerStatus.
 */
export function endedInstance(
  podUid: string,
  { name, attempt }: ContainerRecord,
  end: Pick<ContainerState, 'exitCode' | 'reason' | 'message' | 'startedAt' | 'finishedAt'>,
  { containerID = '', image, imageID = '' }: { containerID?: string; image: string; imageID?: string },
): ContainerState {
  const known = { image, imageId: imageID, sizeBytes: 0, present: true, user: 0 };
  return { ...end, id: containerID, podUid, name, attempt, phase: 'exited', image: known };
}

/**
 * Whether the container's and the pod's restart policies call for a restart after this exit
 * (pkg/kubelet/kuberuntime/kuberuntime_manager.go).
 */
export function wantsRestart(record: ContainerRecord, podPolicy: string, exitCode: number): boolean {
  if (record.role === 'sidecar') return true;
  const { restartPolicy, restartPolicyRules } = record.template;
  for (const rule of restartPolicyRules ?? []) {
    const values: readonly number[] = rule.exitCodes?.values ?? [];
    if (values.includes(exitCode) === (rule.exitCodes?.operator === 'In')) return true;
  }
  const policy = restartPolicy ?? podPolicy;
  if (record.role === 'init') return policy === 'Never' ? false : exitCode !== 0;
  if (record.role === 'ephemeral') return false;
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

/** Whether this exit matches a RestartAllContainers rule of the container. */
export function restartsAll(record: ContainerRecord, exitCode: number): boolean {
  for (const rule of record.template.restartPolicyRules ?? []) {
    const values: readonly number[] = rule.exitCodes?.values ?? [];
    if (values.includes(exitCode) === (rule.exitCodes?.operator === 'In'))
      return rule.action === 'RestartAllContainers';
  }
  return false;
}
