import type { KindDefinition } from '../../schema/kind.ts';
import { addStruct } from '../../schema/structure.ts';
import type { StructInfo } from '../../schema/types.ts';
import { age, NAME, text } from '../shared/columns.ts';
import { METRICS_GROUP } from './group.ts';

const PACKAGE = 'io.k8s.metrics.pkg.apis.metrics.v1beta1';
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const HEAD = `kind s o0 E=TypeMeta\tapiVersion s o0 g=APIVersion E=TypeMeta\tmetadata #${META}`;
const USAGE = '{}<v1.ResourceList>q<resource.Quantity>';

/**
 * Describes the types of k8s.io/metrics v0.36 (pkg/apis/metrics/v1beta1/types.go), which `src/api/generated` does not
 * cover. The notation is explained in src/schema/structure-notation.ts.
 */
const FACTS: Readonly<Record<string, string>> = {
  ContainerMetrics: `\tname s r1 d=""\tusage ${USAGE} r2`,
  NodeMetrics: `${METRICS_GROUP}/v1beta1/NodeMetrics\t${HEAD}.ObjectMeta o1 g=ObjectMeta\ttimestamp T<v1.Time> r2\twindow D<v1.Duration> r3\tusage ${USAGE} r4`,
  PodMetrics: `${METRICS_GROUP}/v1beta1/PodMetrics\t${HEAD}.ObjectMeta o1 g=ObjectMeta\ttimestamp T<v1.Time> r2\twindow D<v1.Duration> r3\tcontainers []#${PACKAGE}.ContainerMetrics r4`,
};

/** Provides a metrics kind's `struct` (the description of its fields), which is built on first access. */
class Measured {
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
  }

  get struct(): StructInfo {
    const structs = new Map(
      Object.entries(FACTS).map(([name, facts]) => [
        name,
        addStruct(`${PACKAGE}.${name}\tv1beta1.${name}\t\t${facts}`),
      ]),
    );
    const struct = structs.get(this.#name)!;
    Object.defineProperty(this, 'struct', { value: struct });
    return struct;
  }
}

const measured = (kind: string, plural: string, namespaced: boolean): KindDefinition =>
  Object.assign(new Measured(kind), {
    group: METRICS_GROUP,
    version: 'v1beta1',
    kind,
    plural,
    singular: '',
    namespaced,
    persisted: false,
    verbs: ['get', 'list'] as const,
    columns: [
      NAME,
      text('Window', (object) => object.window ?? ''),
      text('Measured', (object, now) => age(object.timestamp, now)),
    ],
  });

/** The kinds for node and pod resource usage, which are measured on request and never stored. */
export const METRICS_KINDS: readonly KindDefinition[] = [
  measured('NodeMetrics', 'nodes', false),
  measured('PodMetrics', 'pods', true),
];
