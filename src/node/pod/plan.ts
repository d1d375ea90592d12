import { type ContainerRecord, hasExited, isRunning, restartsAll, wantsRestart } from './container-record.ts';

interface PlanInput {
  readonly init: readonly ContainerRecord[];
  readonly apps: readonly ContainerRecord[];
  readonly ephemeral: readonly ContainerRecord[];
  readonly restartPolicy: string;
  readonly now: number;
}

/** The next actions for a pod. */
export interface Plan {
  /** The container to start. Containers start one at a time, in order. */
  readonly start: ContainerRecord | null;
  /** The containers in crash backoff, each with the time at which its backoff ends. */
  readonly backingOff: readonly { readonly record: ContainerRecord; readonly until: number }[];
  /**
   * True if no container will start again. The worker then stops any containers that still run, and the pod is
   * finished.
   */
  readonly complete: boolean;
  /** True if a container's exit matched a RestartAllContainers rule, so all containers must be restarted in place. */
  readonly restartAll: boolean;
  /** When to plan again, or null to wait for an event. */
  readonly wakeAt: number | null;
}

type Turn = { kind: 'running' | 'busy' | 'finished' | 'start' } | { kind: 'wait'; until: number; crashed: boolean };

function turnOf(record: ContainerRecord, restartPolicy: string, now: number): Turn {
  if (record.task !== null) return { kind: 'busy' };
  if (isRunning(record)) return { kind: 'running' };
  if (hasExited(record)) {
    if (!wantsRestart(record, restartPolicy, record.state?.exitCode ?? 255)) return { kind: 'finished' };
    const until = Math.max(record.backoff.readyAt(record.state?.finishedAt ?? now), record.retryAt);
    return until > now ? { kind: 'wait', until, crashed: record.retryAt <= now } : { kind: 'start' };
  }
  return record.retryAt > now ? { kind: 'wait', until: record.retryAt, crashed: false } : { kind: 'start' };
}

/**
 * Plans the next actions for a pod's containers (pkg/kubelet/kuberuntime/kuberuntime_manager.go). Init containers run
 * one by one, then app containers start in order. A sidecar blocks later containers until it has started. Has no side
 * effects.
 */
export function planPod({ init, apps, ephemeral, restartPolicy, now }: PlanInput): Plan {
  const backingOff: { record: ContainerRecord; until: number }[] = [];
  let start: ContainerRecord | null = null;
  let busy = false;
  let wakeAt: number | null = null;
  let restartAll = false;
  const check = (record: ContainerRecord): Turn => {
    const turn = turnOf(record, restartPolicy, now);
    if (turn.kind === 'busy') busy ||= record.task === 'starting';
    else if (turn.kind === 'start') start ??= record;
    else if (turn.kind === 'wait') {
      wakeAt = wakeAt === null ? turn.until : Math.min(wakeAt, turn.until);
      if (turn.crashed) backingOff.push({ record, until: turn.until });
    }
    if (hasExited(record) && record.task === null) restartAll ||= restartsAll(record, record.state?.exitCode ?? 255);
    return turn;
  };
  const result = (complete: boolean): Plan => ({
    start: busy ? null : start,
    backingOff,
    complete,
    // Postpone the restart while a container is starting. A start cannot be cancelled, so that container must finish
    // starting before all containers can be stopped.
    restartAll: restartAll && !busy,
    wakeAt,
  });

  for (const record of ephemeral) check(record);
  const appEver = apps.some((record) => record.begun);
  for (const record of init) {
    if (record.role === 'init') {
      if (appEver) continue;
      const turn = check(record);
      if (turn.kind !== 'finished') return result(false);
      if (record.state?.exitCode !== 0) return result(true);
      continue;
    }
    const turn = check(record);
    if (appEver) continue;
    if (turn.kind !== 'running' || !record.startedUp) return result(false);
  }
  let over = apps.length > 0;
  for (const record of apps) if (check(record).kind !== 'finished') over = false;
  return result(over);
}
