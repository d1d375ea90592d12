import type { Texts } from './texts.ts';

export const SCHEDULING: Texts = {
  prefix: 'io.k8s.api.scheduling.v1',
  texts: {
    PriorityClass: {
      '': 'Defines a pod priority, which determines the order of scheduling, preemption and eviction.',
      value: 'The priority, up to 1000000000; a higher value takes precedence. Cannot be changed.',
      globalDefault:
        'True: applies to pods that name no class. Only one class can be the default. Default false; without a default class, such pods have priority 0.',
      description: 'Human-readable guidance on when to use the class.',
      preemptionPolicy:
        '`PreemptLowerPriority` (default), or `Never`: such pods wait for resources instead of preempting. Cannot be changed.',
    },
  },
};

export const NODE: Texts = {
  prefix: 'io.k8s.api.node.v1',
  texts: {
    RuntimeClass: {
      '': 'A container runtime configuration that pods select by name.',
      handler: 'Handler of the runtime of the node. Cannot be changed.',
      overhead: 'Resources that a pod uses in addition to its containers.',
      scheduling: 'Restricts pods to nodes that support the class.',
    },
    Overhead: { podFixed: 'Resources for each pod.' },
    Scheduling: {
      nodeSelector: 'Labels of such nodes; added to those of the pod.',
      tolerations: 'Tolerations added to those of the pod.',
    },
  },
};
