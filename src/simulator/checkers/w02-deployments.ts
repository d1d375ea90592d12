import { deepEqual } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { CheckerContext, CheckerDefinition } from './checker.ts';
import { controllerRef, described, isFinished, isReady, isTerminating, replicasOf } from './facts.ts';

const HASH = 'pod-template-hash';

function isOf(template: KubeObject, set: KubeObject): boolean {
  const { [HASH]: _, ...labels } = set.spec.template.metadata.labels;
  const { metadata, spec } = set.spec.template;
  return deepEqual(template, { metadata: { ...metadata, labels }, spec });
}

/** Lists the ways in which a Deployment differs from its desired steady state. */
function shortcomings({ history }: CheckerContext, deployment: KubeObject): string[] {
  const found: string[] = [];
  const wanted = replicasOf(deployment);
  const owned = (resource: string, uid: string | undefined): KubeObject[] =>
    [...history.all(resource).values()].filter((one) => controllerRef(one)?.uid === uid);
  const sets = owned('apps/replicasets', deployment.metadata.uid);
  const newest = sets.filter((set) => isOf(deployment.spec.template, set));
  if (newest.length !== 1) found.push(`${newest.length} ReplicaSets have its template`);
  for (const set of sets) {
    const size = newest.includes(set) ? wanted : 0;
    const pods = owned('core/pods', set.metadata.uid).filter((pod) => !isFinished(pod) && !isTerminating(pod));
    const ready = pods.filter(isReady).length;
    if (replicasOf(set) !== size || pods.length !== size || ready !== size)
      found.push(`${set.metadata.name} wants ${replicasOf(set)} and has ${pods.length}, ${ready} ready, not ${size}`);
  }
  const limit = deployment.spec.revisionHistoryLimit ?? 10;
  if (sets.length - newest.length > limit) found.push(`${sets.length - newest.length} old ReplicaSets are kept`);
  for (const counter of ['replicas', 'updatedReplicas', 'readyReplicas', 'availableReplicas']) {
    const count = deployment.status?.[counter] ?? 0;
    if (count !== wanted) found.push(`status.${counter} is ${count}, not ${wanted}`);
  }
  return found;
}

export const W2: CheckerDefinition = {
  id: 'W2',
  title: 'in the steady state, one ReplicaSet holds all replicas of a Deployment',
  create: (context) => ({
    settled() {
      for (const deployment of context.history.all('apps/deployments').values()) {
        if (isTerminating(deployment)) continue;
        context.evaluated();
        const found = shortcomings(context, deployment);
        if (found.length > 0) context.violated(`${described(deployment)} has settled, but ${found.join('; ')}`);
      }
    },
  }),
};
