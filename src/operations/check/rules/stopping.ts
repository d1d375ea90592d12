import { inlineScript } from '../../base/facts/settings.ts';
import { reason } from '../../base/reason.ts';
import { editSet, patchPodSpec } from '../fixes.ts';
import { check } from '../rule.ts';

const DEFAULT_GRACE_SECONDS = 30;

export const graceShort = check({
  id: 'grace-short',
  severity: 'risk',
  summary: 'The termination grace period is too short for a clean shutdown',
  rule: {
    text: 'When the grace period (30s by default) ends, the process is killed. The database then needs crash recovery, and a leader has no time to switch over.',
    source: 'spec.template.spec.terminationGracePeriodSeconds',
  },
  find(target) {
    const { database, spec } = target;
    const seconds = spec.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS;
    if (!database?.storesData || database.stopsQuickly || seconds > DEFAULT_GRACE_SECONDS || seconds === 0) return null;
    return {
      says: reason(
        'GracePeriodShort',
        { database: database.name, graceMs: seconds * 1000 },
        (p) =>
          `${p.database} has ${p.graceMs / 1000}s to shut down; under load it may be killed before it has flushed its data`,
      ),
      ways: [patchPodSpec(target, 'raise the grace period', { terminationGracePeriodSeconds: 120 })],
    };
  },
});

export const graceZero = check({
  id: 'grace-zero',
  severity: 'warning',
  summary: 'terminationGracePeriodSeconds is 0',
  rule: {
    text: 'With a grace period of 0, a pod is replaced without waiting for its processes to end. Two pods with the same identity may run at once.',
    source: 'kubernetes.io/docs/tasks/run-application/force-delete-stateful-set-pod',
  },
  find(target) {
    if (target.spec.terminationGracePeriodSeconds !== 0) return null;
    return {
      says: reason(
        'GracePeriodZero',
        {},
        () => 'terminationGracePeriodSeconds is 0; a new pod can start while the old one is still running',
      ),
      ways: [patchPodSpec(target, 'set a grace period', { terminationGracePeriodSeconds: 60 })],
    };
  },
});

const SEPARATOR = /[\n;]|&&/;

export const signalLost = check({
  id: 'signal-lost',
  severity: 'risk',
  summary: 'A shell runs as process 1 and does not forward SIGTERM',
  rule: {
    text: 'Only process 1 of a container receives SIGTERM. A shell does not forward it, so its children are killed when the grace period ends. `exec` replaces the shell with the server.',
    source: 'POSIX sh, exec; spec.template.spec.containers[].command',
  },
  find(target) {
    const { main } = target;
    const script = inlineScript(main)?.trim() ?? '';
    // If the script is a single command, the shell execs it, so the command receives signals directly.
    if (!SEPARATOR.test(script) || /\b(exec|trap)\s/.test(script)) return null;
    // Since 5.1, bash also execs the last command if it is a simple one.
    const last = script.split(SEPARATOR).at(-1)?.trim() ?? '';
    if (/bash$/.test(main.command?.[0] ?? '') && !/[|<>&]|^(fi|done|esac|wait|tail|sleep)\b/.test(last)) return null;
    if (/kill|stop|shutdown|drain|quit/i.test(main.lifecycle?.preStop?.exec?.command?.join(' ') ?? '')) return null;
    return {
      says: reason(
        'SignalNotForwarded',
        { container: main.name },
        (p) =>
          `container ${p.container} starts its server from a shell script without exec, so the server may never receive SIGTERM`,
      ),
      ways: [editSet(target, "put exec before the script's last command")],
    };
  },
});
