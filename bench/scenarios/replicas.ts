import type { Scenario } from '../scenario.ts';
import { collection, create, ready, type Step, until, workloads } from '../workloads.ts';

const REPLICAS = 3;
const apiVersionOf = (kind: string): string => (kind === 'ReplicationController' ? 'v1' : 'apps/v1');
const plural = (kind: string): string => `${kind.toLowerCase()}s`;
const all = (kind: string) => collection(apiVersionOf(kind), plural(kind));

/** Creates owners of pods. `busy`: each pod uses all the CPU it requests. */
function owners(kind: string, spec: object, busy = false): Step {
  const container = { name: 'c', image: 'nginx:1.25', ...(busy && { resources: { requests: { cpu: '10m' } } }) };
  return create(all(kind), (name) => {
    const labels = { app: name };
    const template = {
      metadata: { labels, ...(busy && { annotations: { 'simulate.perdure.dev/cpu': '10m' } }) },
      spec: { terminationGracePeriodSeconds: 1, automountServiceAccountToken: false, containers: [container] },
    };
    const selector = kind === 'ReplicationController' ? labels : { matchLabels: labels };
    return JSON.stringify({
      apiVersion: apiVersionOf(kind),
      kind,
      metadata: { name },
      spec: { ...spec, selector, template },
    });
  });
}

const replicated = (kind: string, count: number): Scenario =>
  workloads({
    name: `${count}x${REPLICAS}-${plural(kind)}`,
    what: `${kind}s x ${REPLICAS}`,
    count,
    timed: [owners(kind, { replicas: REPLICAS }), ready(all(kind), REPLICAS)],
  });

const daemons = (count: number): Scenario =>
  workloads({
    name: `daemonsets-${count}`,
    what: 'DaemonSets on 30 nodes',
    count,
    timed: [
      owners('DaemonSet', {}),
      until(
        all('DaemonSet'),
        ({ status }) => status.numberReady > 0 && status.numberReady === status.desiredNumberScheduled,
      ),
    ],
  });

/** Includes the 15 s until an autoscaler is first looked at. Scaling to `minReplicas` also works on a server without metrics. */
function autoscaled(count: number, by: 'cpu' | 'minimum'): Scenario {
  const autoscaler = (name: string): string =>
    JSON.stringify({
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
        minReplicas: by === 'cpu' ? 1 : REPLICAS,
        maxReplicas: REPLICAS,
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 25 } } },
        ],
      },
    });
  return workloads({
    name: `autoscalers-${count}-${by}`,
    what: `HorizontalPodAutoscalers take a Deployment each from 1 to ${REPLICAS}, by ${by}`,
    count,
    prepare: [owners('Deployment', { replicas: 1 }, true), ready(all('Deployment'), 1)],
    timed: [
      create(collection('autoscaling/v2', 'horizontalpodautoscalers'), autoscaler),
      ready(all('Deployment'), REPLICAS),
    ],
  });
}

export const replicas: readonly Scenario[] = [
  ...['Deployment', 'ReplicaSet', 'ReplicationController'].flatMap((kind) => [
    replicated(kind, 100),
    replicated(kind, 1000),
  ]),
  daemons(10),
  daemons(100),
  autoscaled(100, 'minimum'),
  autoscaled(1000, 'cpu'),
];
