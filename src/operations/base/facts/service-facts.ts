import { labelSetMatcher } from '../../../schema/selectors.ts';
import type { Pod, Service } from '../observed.ts';
import type { World } from '../world.ts';
import { isDone } from './pod-facts.ts';

const SERVICE_LABEL = 'kubernetes.io/service-name';

/** Pods that a service selects; none if it has no selector. */
export function selectedBy({ metadata, spec }: Service, world: World): readonly Pod[] {
  if (Object.keys(spec.selector ?? {}).length === 0) return [];
  const matcher = labelSetMatcher(spec.selector!);
  return world.observed.pods.filter(
    (pod) => pod.metadata.namespace === metadata.namespace && !isDone(pod) && matcher.matches(pod.metadata.labels),
  );
}

/** The number of addresses in a Service's EndpointSlices. */
export function endpointsOf({ metadata }: Service, world: World): { readonly ready: number; readonly all: number } {
  const endpoints = world.observed.endpointSlices
    .filter(
      (slice) =>
        slice.metadata.namespace === metadata.namespace && slice.metadata.labels?.[SERVICE_LABEL] === metadata.name,
    )
    .flatMap((slice) => slice.endpoints ?? []);
  return { all: endpoints.length, ready: endpoints.filter(({ conditions }) => conditions?.ready !== false).length };
}

export const targetPortOf = ({ port, targetPort }: NonNullable<Service['spec']['ports']>[number]): number | string =>
  targetPort || port;
