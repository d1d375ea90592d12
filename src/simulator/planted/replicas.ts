import type { PlantedBug } from './bug.ts';

const CONTROLLER = 'src/controllers/replicaset/controller.ts';

/** Deliberate bugs in the ReplicaSet, ReplicationController and autoscaler controllers. */
export const REPLICA_BUGS: readonly PlantedBug[] = [
  {
    id: 'ready-pods-first',
    title: 'a scale-down deletes Ready pods first',
    file: 'src/controllers/framework/rank.ts',
    search: 'ready(a.pod) - ready(b.pod) ||',
    replace: 'ready(b.pod) - ready(a.pod) ||',
    breaks: 'W5',
    note: 'needs a ReplicaSet that shrinks while some of its pods are not ready',
  },
  {
    id: 'one-too-many-deleted',
    title: 'a ReplicaSet deletes one pod too many',
    file: CONTROLLER,
    search: 'podsToDelete(active, this.#related(set), Math.min(-missing, BURST), this.#clock.now())',
    replace: 'podsToDelete(active, this.#related(set), Math.min(1 - missing, BURST), this.#clock.now())',
    breaks: 'W5',
    note: 'needs a ReplicaSet that shrinks, and not to nothing',
  },
  {
    id: 'replicas-old-generation',
    title: 'a ReplicaSet keeps reporting the first generation that it observed',
    file: 'src/controllers/replicaset/status.ts',
    search: 'observedGeneration: set.metadata.generation ?? 0,',
    replace: 'observedGeneration: set.status?.observedGeneration || (set.metadata.generation ?? 0),',
    breaks: 'W4',
    note: 'any change of its size shows it',
  },
  {
    id: 'replication-deaf',
    title: 'a ReplicationController receives no pod events',
    file: CONTROLLER,
    search: 'kind: kind.kind,',
    replace: "kind: 'ReplicaSet',",
    breaks: 'W4',
    note: 'any pod that gets ready shows it',
  },
  {
    id: 'autoscaler-looks-once',
    title: 'an autoscaler looks at its workload once and never again',
    file: 'src/controllers/horizontal-pod-autoscaler/controller.ts',
    search: 'return { requeueAfterMs: PERIOD_MS };',
    replace: 'return undefined;',
    breaks: 'W6',
    note: 'needs a user who changes the size, or the bounds',
  },
  {
    id: 'autoscaler-never-forgets',
    title: 'the highest recommendation of an autoscaler counts for ever',
    file: 'src/controllers/horizontal-pod-autoscaler/limits.ts',
    search: 'recommendations.filter(({ at }) => at > now - ms)',
    replace: 'recommendations.filter(({ at }) => at > now - ms * 1e6)',
    breaks: 'W6',
    note: 'needs a workload that has less to do than its size',
  },
  {
    id: 'autoscaler-without-minimum',
    title: 'an autoscaler scales a workload below minReplicas',
    file: 'src/controllers/horizontal-pod-autoscaler/limits.ts',
    search: 'if (stable < Math.max(min, fastest)) return min < fastest ? [fastest, TOO_FAST_DOWN] : [min, TOO_FEW];',
    replace: 'if (stable < fastest) return [fastest, TOO_FAST_DOWN];',
    breaks: 'L1',
    note: 'needs a workload with little to do: it grows again, and shrinks again',
  },
];
