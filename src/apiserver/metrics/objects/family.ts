import type { MetricLabels, MetricType } from '../../../base/prometheus.ts';
import { quantityMilli, quantityValue } from '../../../base/quantity.ts';
import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';

export type Samples = readonly (readonly [labels: MetricLabels, value: number])[];

/** One metric family of a kind: its name after the kind's prefix, its help text, and a function that returns an object's samples. */
export type Family = readonly [name: string, help: string, samples: (object: KubeObject) => Samples, type?: MetricType];

/** A kind whose objects are exported with the names and labels of kube-state-metrics. */
export interface MeasuredKind {
  readonly group: string;
  readonly plural: string;
  readonly prefix: string;
  /** The name of the metric label that holds the object's name, such as `statefulset` or `job_name`. */
  readonly label: string;
  readonly families: readonly Family[];
}

export const NOTHING: Samples = [];
export const one = (value: number | undefined | null): Samples => (value == null ? NOTHING : [[{}, value]]);
export const count = (value: number | undefined | null): Samples => [[{}, value ?? 0]];
export const truth = (value: boolean | undefined): Samples => [[{}, value === true ? 1 : 0]];
export const labelled = (labels: Readonly<Record<string, string | undefined>>): Samples => [
  [Object.fromEntries(Object.entries(labels).map(([name, value]) => [name, value ?? ''])), 1],
];
/** A timestamp as seconds since the epoch; no sample if it is unset. */
export const seconds = (time: string | null | undefined): Samples =>
  time == null || time === '' ? NOTHING : [[{}, parseTime(time) / 1000]];

export const created: Family = [
  'created',
  'Creation time, in seconds since the epoch.',
  ({ metadata }) => seconds(metadata.creationTimestamp),
];
export const generation: Family = [
  'metadata_generation',
  'Generation of the spec.',
  ({ metadata }) => one(metadata.generation),
];
export const deletion: Family = [
  'deletion_timestamp',
  'Deletion timestamp, in seconds since the epoch.',
  ({ metadata }) => seconds(metadata.deletionTimestamp),
];
export const owner: Family = [
  'owner',
  'Owners of the object.',
  ({ metadata }) =>
    metadata.ownerReferences === undefined || metadata.ownerReferences.length === 0
      ? labelled({ owner_kind: '', owner_name: '', owner_is_controller: '' })
      : metadata.ownerReferences.flatMap(({ kind, name, controller }) =>
          labelled({ owner_kind: kind, owner_name: name, owner_is_controller: String(controller === true) }),
        ),
];

/** One sample per possible value: 1 for the current value, 0 for the others. */
export const oneOf =
  (label: string, all: readonly string[], of: (object: KubeObject) => string | undefined): Family[2] =>
  (object) =>
    all.map((value) => [{ [label]: value }, of(object) === value ? 1 : 0]);

const STATUSES = ['true', 'false', 'unknown'];

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
}

/** One sample per condition and possible status. */
export const conditions: Family[2] = ({ status }) =>
  ((status?.conditions ?? []) as readonly Condition[]).flatMap((condition) =>
    STATUSES.map((is): Samples[number] => [
      { condition: condition.type, status: is },
      condition.status.toLowerCase() === is ? 1 : 0,
    ]),
  );

/** One sample per possible status of one condition; none if the condition is absent. */
export const conditionIs =
  (type: string): Family[2] =>
  ({ status }) => {
    const found = ((status?.conditions ?? []) as readonly Condition[]).find((condition) => condition.type === type);
    if (found === undefined) return NOTHING;
    return STATUSES.map((is) => [{ condition: is }, found.status.toLowerCase() === is ? 1 : 0]);
  };

const UNITS: Readonly<Record<string, string>> = { cpu: 'core', pods: 'integer', memory: 'byte', storage: 'byte' };
const BYTES = /^(ephemeral-storage|hugepages-.*|attachable-volumes-.*)$/;

/** One sample per resource, in base units: cores, bytes or counts. */
export const resources = (quantities: Readonly<Record<string, string>> | undefined, more: MetricLabels = {}): Samples =>
  Object.entries(quantities ?? {}).map(([resource, text]) => [
    {
      ...more,
      resource: resource.replace(/[^A-Za-z0-9_]/g, '_'),
      unit: UNITS[resource] ?? (BYTES.test(resource) ? 'byte' : 'integer'),
    },
    resource === 'cpu' ? quantityMilli(text) / 1000 : quantityValue(text),
  ]);
