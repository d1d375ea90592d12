import type { KubeObject } from '../../schema/object.ts';
import type { CheckerContext, CheckerDefinition } from './checker.ts';
import { controllerRef, described, isFinished, isReady, isTerminating, replicasOf } from './facts.ts';

/** The resources that keep a number of pods running but have no rollouts. */
const REPLICATED = ['apps/replicasets', 'core/replicationcontrollers'];

function shortcomings({ history }: CheckerContext, set: KubeObject): string[] {
  const found: string[] = [];
  const wanted = replicasOf(set);
  const pods = [...history.all('core/pods').values()].filter(
    (pod) => controllerRef(pod)?.uid === set.metadata.uid && !isFinished(pod) && !isTerminating(pod),
  );
  const ready = pods.filter(isReady).length;
  if (pods.length !== wanted || ready !== wanted) found.push(`has ${pods.length} pods, ${ready} ready, not ${wanted}`);
  const { status = {}, metadata } = set;
  for (const counter of ['replicas', 'readyReplicas', 'availableReplicas'])
    if ((status[counter] ?? 0) !== wanted) found.push(`status.${counter} is ${status[counter] ?? 0}, not ${wanted}`);
  if (status.observedGeneration !== metadata.generation)
    found.push(`status.observedGeneration is ${status.observedGeneration}, not ${metadata.generation}`);
  return found;
}

export const W4: CheckerDefinition = {
  id: 'W4',
  title: 'in the steady state, a ReplicaSet or ReplicationController has and reports its desired pods',
  create: (context) => ({
    settled() {
      for (const set of REPLICATED.flatMap((resource) => [...context.history.all(resource).values()])) {
        if (isTerminating(set)) continue;
        context.evaluated();
        const found = shortcomings(context, set);
        if (found.length > 0) context.violated(`${described(set)} has settled, but ${found.join('; ')}`);
      }
    },
  }),
};
