// Describes the workload that a copy was taken from, and that it must not reach.
import { PODS, SERVICES } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { type Labels, labelSelectorMatcher } from '../../../../schema/selectors.ts';
import type { Context } from '../../../base/context.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import { isWorkload } from '../../../workload/workload.ts';

export interface Source {
  readonly namespace: string;
  /** The objects in the backup, under their original names. */
  readonly saved: readonly KubeObject[];
  /** The pods and Services that it has now. Absent if they are unknown. */
  readonly live?: { readonly pods: readonly KubeObject[]; readonly services: readonly KubeObject[] };
}

/**
 * The labels by which the source's workloads select their pods. A pod with any of them counts as part of the source.
 * That includes the other workloads of a chart, such as the primary of a read replica.
 */
export const labelsOf = (saved: readonly KubeObject[]): readonly (readonly [key: string, value: string])[] =>
  saved.filter(isWorkload).flatMap(({ spec }) => {
    const { requirements } = labelSelectorMatcher(spec.selector);
    const labels = Object.entries<string>(spec.template.metadata?.labels ?? {});
    return labels.filter(([key]) => requirements.some((each) => each.key === key));
  });

export async function readSource(
  { client }: Context,
  namespace: string,
  saved: readonly KubeObject[],
): Promise<Source> {
  const lists = [PODS, SERVICES].map((resource) => client.list<KubeObject>({ ...resource, namespace }));
  const [pods, services] = (await Promise.all(lists).catch(unlessForbidden)) ?? [];
  if (pods === undefined || services === undefined) return { namespace, saved };
  const own = labelsOf(saved);
  const isPart = (labels: Labels = {}): boolean => own.some(([key, value]) => labels[key] === value);
  const live = {
    pods: pods.items.filter(({ metadata }) => isPart(metadata.labels)),
    services: services.items.filter(({ spec }) => isPart(spec.selector)),
  };
  return { namespace, saved, live };
}
