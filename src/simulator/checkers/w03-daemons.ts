import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { CheckerContext, CheckerDefinition } from './checker.ts';
import { controllerRef, described, isReady, isTerminating, REVISION_LABEL } from './facts.ts';

/** Taints that the DaemonSet controller adds tolerations for. */
const TOLERATED = /^node\.kubernetes\.io\/(not-ready|unreachable|(disk|memory|pid)-pressure|unschedulable)$/;

/** Whether a node should run the set's pod. Assumes that the template has no tolerations. */
function fits(set: KubeObject, { metadata, spec }: KubeObject): boolean {
  const selector: Readonly<Record<string, string>> = set.spec.template.spec.nodeSelector ?? {};
  const taints: readonly { readonly key: string; readonly effect: string }[] = spec?.taints ?? [];
  return (
    Object.entries(selector).every(([key, value]) => metadata.labels?.[key] === value) &&
    taints.every(({ key, effect }) => effect === 'PreferNoSchedule' || TOLERATED.test(key))
  );
}

const GENERATION_LABEL = 'pod-template-generation';
const GENERATION_ANNOTATION = 'deprecated.daemonset.template.generation';

/**
 * Whether an adopted pod looks up to date by coincidence. Upstream does not replace a pod that has the DaemonSet's
 * template generation, even if its hash differs (IsPodUpdated in pkg/controller/daemon/util). A pod from an earlier
 * DaemonSet can happen to have that generation number.
 */
function countsAsNew(set: KubeObject, { metadata }: KubeObject): boolean {
  const isAdopted = parseTime(metadata.creationTimestamp) < parseTime(set.metadata.creationTimestamp);
  return isAdopted && metadata.labels?.[GENERATION_LABEL] === set.metadata.annotations?.[GENERATION_ANNOTATION];
}

function shortcomings({ history }: CheckerContext, set: KubeObject): string[] {
  const found: string[] = [];
  const ofSet = (resource: string): KubeObject[] =>
    [...history.all(resource).values()].filter((one) => controllerRef(one)?.uid === set.metadata.uid);
  const newest = ofSet('apps/controllerrevisions').sort((a, b) => b.revision - a.revision)[0];
  const hash = newest?.metadata.labels?.[REVISION_LABEL];
  const isRolled = set.spec.updateStrategy?.type !== 'OnDelete';
  const pods = ofSet('core/pods').filter((pod) => !isTerminating(pod));
  for (const node of history.all('core/nodes').values()) {
    const { name } = node.metadata;
    const there = pods.filter(({ spec }) => spec.nodeName === name);
    const wanted = fits(set, node) ? 1 : 0;
    if (there.length !== wanted) found.push(`${name} has ${there.length} pods, not ${wanted}`);
    for (const pod of there) {
      if (!isReady(pod)) found.push(`${pod.metadata.name} is not ready`);
      if (isRolled && pod.metadata.labels?.[REVISION_LABEL] !== hash && !countsAsNew(set, pod))
        found.push(`${pod.metadata.name} is not at ${hash}`);
    }
  }
  return found;
}

export const W3: CheckerDefinition = {
  id: 'W3',
  title: 'in the steady state, a DaemonSet has one pod on each eligible node and none elsewhere',
  create: (context) => ({
    settled() {
      for (const set of context.history.all('apps/daemonsets').values()) {
        if (isTerminating(set)) continue;
        context.evaluated();
        const found = shortcomings(context, set);
        if (found.length > 0) context.violated(`${described(set)} has settled, but ${found.join('; ')}`);
      }
    },
  }),
};
