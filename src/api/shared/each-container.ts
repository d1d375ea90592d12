import { eachItem } from './checks.ts';
import type { Json } from './json.ts';

const LISTS = ['initContainers', 'containers', 'ephemeralContainers'] as const;

/** Calls `visit` with each container and that container's field path. `field` is the path of the pod spec. */
export function eachContainer(spec: Json, field: string, visit: (container: Json, at: string) => void): void {
  for (const list of LISTS) if (spec[list]) eachItem(spec[list], `${field}.${list}`, visit);
}
