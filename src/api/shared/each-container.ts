import { eachItem } from './checks.ts';
import type { Json } from './json.ts';

const LISTS = ['initContainers', 'containers', 'ephemeralContainers'] as const;

/** Visits every container of a pod spec at `field`, with its path. */
export function eachContainer(spec: Json, field: string, visit: (container: Json, at: string) => void): void {
  for (const list of LISTS) if (spec[list]) eachItem(spec[list], `${field}.${list}`, visit);
}
