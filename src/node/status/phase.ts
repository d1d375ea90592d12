import { type ContainerRecord, hasExited, isRunning, wantsRestart } from '../pod/container-record.ts';

export type Phase = 'Pending' | 'Running' | 'Succeeded' | 'Failed';

interface PhaseInput {
  readonly init: readonly ContainerRecord[];
  readonly apps: readonly ContainerRecord[];
  readonly restartPolicy: string;
  /** Whether all containers were stopped because the pod was deleted or evicted. */
  readonly ended: boolean;
}

/** Classifies a container as running, stopped (with its exit code) or never started. */
function standing(record: ContainerRecord): { kind: 'running' } | { kind: 'stopped'; code: number } | { kind: 'none' } {
  if (isRunning(record)) return { kind: 'running' };
  if (hasExited(record)) return { kind: 'stopped', code: record.state?.exitCode ?? 255 };
  if (record.last !== null) return { kind: 'stopped', code: record.last.exitCode };
  return { kind: 'none' };
}

/** Computes a pod's phase from its containers. The checks follow getPhase in pkg/kubelet/kubelet_pods.go, in order. */
export function podPhase({ init, apps, restartPolicy, ended }: PhaseInput): Phase {
  const appEver = apps.some((record) => record.state !== null || record.last !== null);
  let pendingInit = false;
  let running = 0;
  let waiting = 0;
  for (const record of init) {
    const now = standing(record);
    if (record.role === 'sidecar') {
      if (now.kind === 'running') running++;
      if (now.kind === 'none' || (now.kind === 'running' && !record.startedUp)) pendingInit ||= !appEver;
      continue;
    }
    // Once app containers have started, init containers are not run again. An init container with no recorded run
    // therefore does not keep the pod Pending.
    if (appEver && now.kind === 'none') continue;
    if (now.kind !== 'stopped') pendingInit = true;
    else if (now.code !== 0) {
      if (!wantsRestart(record, restartPolicy, now.code)) return 'Failed';
      pendingInit = true;
    }
  }
  const codes: number[] = [];
  let restartable = false;
  for (const record of apps) {
    const now = standing(record);
    if (now.kind === 'running') running++;
    else if (now.kind === 'none') waiting++;
    else {
      codes.push(now.code);
      restartable ||= wantsRestart(record, restartPolicy, now.code);
    }
  }
  const succeeded = codes.every((code) => code === 0);
  if (ended) return codes.length === apps.length && succeeded ? 'Succeeded' : 'Failed';
  if (pendingInit || waiting > 0) return 'Pending';
  if (running > 0 || restartable) return 'Running';
  return succeeded ? 'Succeeded' : 'Failed';
}
