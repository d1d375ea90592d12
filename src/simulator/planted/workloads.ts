import type { PlantedBug } from './bug.ts';

/** Deliberate bugs in the Deployment and DaemonSet controllers, which the simulator must detect. */
export const WORKLOAD_BUGS: readonly PlantedBug[] = [
  {
    id: 'rollout-ignores-new-unavailable',
    title: 'pods of the new ReplicaSet count as available as soon as they are wanted',
    file: 'src/controllers/deployment/decide.ts',
    search: 'take(active.reduce((sum, set) => sum + available(set), 0) - least, (set) => sizes.get(set)!);',
    replace: 'take(active.reduce((sum, set) => sum + replicasOf(set), 0) - least, (set) => sizes.get(set)!);',
    breaks: 'W1',
    note: 'needs a rollout in which new pods take time to get ready',
  },
  {
    id: 'max-unavailable-rounded-up',
    title: 'a percentage of unavailable pods rounds up',
    file: 'src/controllers/deployment/limits.ts',
    search: "const unavailable = share(maxUnavailable, replicas, 'down');",
    replace: "const unavailable = share(maxUnavailable, replicas, 'up');",
    breaks: 'W1',
    note: 'needs 50% of an odd number',
  },
  {
    id: 'rollout-stops-at-one',
    title: 'the last old pod of a rolling update stays',
    file: 'src/controllers/deployment/decide.ts',
    search: 'if (room <= 0 || !old.some(isActive)) return old;',
    replace: 'if (room <= 0 || totalOf(old) < 2) return old;',
    breaks: 'W2',
    note: 'needs a rollout',
  },
  {
    id: 'history-kept',
    title: 'old ReplicaSets are never deleted',
    file: 'src/controllers/deployment/decide.ts',
    search: '.slice(0, Math.max(0, live.length - limit))',
    replace: '.slice(0, 0)',
    breaks: 'W2',
    note: 'needs more rollouts than the history limit',
  },
  {
    id: 'daemons-not-updated',
    title: 'a DaemonSet deletes no old pod that is available',
    file: 'src/controllers/daemonset/decide.ts',
    search: 'candidates.slice(0, Math.max(0, maxUnavailable - unavailable))',
    replace: 'candidates.slice(0, 0)',
    breaks: 'W3',
    note: 'needs a new template',
  },
  {
    id: 'daemon-rollback-unnumbered',
    title: 'a template that a DaemonSet goes back to keeps its old revision number',
    file: 'src/controllers/daemonset/history.ts',
    search: 'if (found.revision >= number) return',
    replace: 'if (found.revision > 0) return',
    breaks: 'W3',
    note: 'needs a rollout back to an earlier template',
  },
];
