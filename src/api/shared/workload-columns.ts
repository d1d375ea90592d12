import type { Column } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { formatLabelSelector } from '../../schema/selectors.ts';
import { integer, wide } from './columns.ts';
import type { Json } from './json.ts';

const joined = (containers: readonly Json[] | undefined, field: string): string =>
  (containers ?? []).map((container) => container[field] ?? '').join(',');

/** The Containers and Images columns for `-o wide`. */
export function containerColumns(template: (object: KubeObject) => Json): readonly Column[] {
  return [
    wide('Containers', (object) => joined(template(object)?.spec?.containers, 'name')),
    wide('Images', (object) => joined(template(object)?.spec?.containers, 'image')),
  ];
}

export const templateColumns = containerColumns((object) => object.spec?.template);

/** A column that shows spec.selector as text. */
export const selectorColumn: Column = wide('Selector', (object) => formatLabelSelector(object.spec?.selector));

/** A column for an integer status field; an absent field shows as zero. */
export const statusCount = (name: string, field: string): Column =>
  integer(name, (object) => object.status?.[field] ?? 0);

/** The Desired, Current and Ready columns of a replicated workload. */
export const replicaColumns: readonly Column[] = [
  integer('Desired', (object) => object.spec?.replicas ?? 0),
  statusCount('Current', 'replicas'),
  statusCount('Ready', 'readyReplicas'),
];
