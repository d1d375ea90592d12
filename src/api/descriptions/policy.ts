import type { Texts } from './texts.ts';

export const POLICY: Texts = {
  prefix: 'io.k8s.api.policy.v1',
  texts: {
    PodDisruptionBudget: {
      '': 'Limits how many of the selected pods can be unavailable because of evictions, such as those of `kubectl drain`. It does not prevent crashes, node failures, workload updates or direct deletions.',
      spec: 'The selected pods and the disruption limit.',
      status: 'Current health of the pods and the disruptions allowed.',
    },
    PodDisruptionBudgetSpec: {
      minAvailable:
        'How many pods must stay healthy: a number, or a percentage rounded up. Mutually exclusive with maxUnavailable. For a quorum of n members: n/2 rounded down, plus 1.',
      maxUnavailable:
        'How many pods may be unavailable: a number, or a percentage (rounded up) of the desired replicas of their controllers. 0 blocks every drain. Mutually exclusive with minAvailable.',
      selector:
        'Selects the pods. `{}` selects all pods in the namespace; if omitted, none. A pod covered by two budgets cannot be evicted.',
      unhealthyPodEvictionPolicy:
        'Eviction policy for pods that are running but not Ready. `IfHealthyBudget` (default): they can be evicted only while enough others are healthy. `AlwaysAllow`: at any time, so that a broken pod does not block a drain.',
    },
    PodDisruptionBudgetStatus: {
      observedGeneration: 'metadata.generation this status was computed from. Nothing is evicted while it is behind.',
      disruptedPods:
        'Pods whose eviction was granted but that still exist, with the eviction time; an entry expires after 2 minutes.',
      disruptionsAllowed: 'How many pods can be evicted now.',
      currentHealthy: 'Pods that are Ready and not about to be evicted.',
      desiredHealthy: 'Pods that must stay healthy.',
      expectedPods: 'Expected number of pods, from the desired replicas of their controllers.',
      conditions:
        'DisruptionAllowed: whether any pod can be evicted now; SyncFailed is its reason when the budget cannot be computed.',
    },
    Eviction: {
      '': 'A request to delete a pod subject to its PodDisruptionBudget, sent to pods/NAME/eviction. Status 429 means that the client should retry later.',
      deleteOptions: 'Options for the deletion.',
    },
  },
};
