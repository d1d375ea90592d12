import { quantityMilli } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { CheckerContext, CheckerDefinition } from './checker.ts';
import { described, isTerminating, replicasOf } from './facts.ts';

const LOAD = 'simulate.perdure.dev/cpu';
/** The fraction by which usage may deviate from the target without causing scaling. */
const TOLERANCE = 0.1;
const SCALED: Readonly<Record<string, string>> = {
  Deployment: 'apps/deployments',
  ReplicationController: 'core/replicationcontrollers',
};

/** The replica count that the workload's load requires, given its current replicas. */
function wantedOf({ history }: CheckerContext, autoscaler: KubeObject, workload: KubeObject): number {
  const { minReplicas = 1, maxReplicas, metrics } = autoscaler.spec;
  const { selector } = workload.spec;
  const matcher = labelSelectorMatcher('matchLabels' in selector ? selector : { matchLabels: selector });
  const pods = [...history.all('core/pods').values()].filter(
    ({ metadata }) => metadata.namespace === workload.metadata.namespace && matcher.matches(metadata.labels),
  );
  const loadOf = ({ metadata }: KubeObject): number => quantityMilli(metadata.annotations?.[LOAD] ?? '0');
  const used = pods.reduce((sum, pod) => sum + loadOf(pod), 0) / Math.max(1, pods.length);
  const ratio = used / quantityMilli(metrics[0].resource.target.averageValue);
  const requested = Math.abs(ratio - 1) <= TOLERANCE ? replicasOf(workload) : Math.ceil(ratio * pods.length);
  return Math.min(maxReplicas, Math.max(minReplicas, requested));
}

export const W6: CheckerDefinition = {
  id: 'W6',
  title: 'in the steady state, an autoscaled workload has the replicas that its load requires, within its bounds',
  create: (context) => ({
    settled() {
      const { history, evaluated, violated } = context;
      for (const autoscaler of history.all('autoscaling/horizontalpodautoscalers').values()) {
        const { kind, name } = autoscaler.spec.scaleTargetRef;
        const workload = history
          .all(SCALED[kind] ?? '')
          .get(`${SCALED[kind]}/${autoscaler.metadata.namespace}/${name}`);
        // Autoscaling is disabled at zero replicas.
        if (workload === undefined || isTerminating(workload) || replicasOf(workload) === 0) continue;
        evaluated();
        const wanted = wantedOf(context, autoscaler, workload);
        if (replicasOf(workload) !== wanted)
          violated(`${described(workload)} has settled with ${replicasOf(workload)} replicas, not ${wanted}`);
      }
    },
  }),
};
