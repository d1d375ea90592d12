import { quantityMilli, quantityValue } from '../../../base/quantity.ts';
import { autoscalerCaveat, VERTICAL } from '../../base/facts/autoscalers.ts';
import { commandLine, variablesOf } from '../../base/facts/settings.ts';
import { reason } from '../../base/reason.ts';
import { editSet, patchContainer } from '../fixes.ts';
import { check } from '../rule.ts';
import { allContainers, neighbors, type Target } from '../target.ts';

const resizedCaveat = ({ set, world }: Target) => autoscalerCaveat(set, world.observed.beside, VERTICAL);

export const noMemoryRequest = check({
  id: 'no-memory-request',
  severity: 'risk',
  summary: 'The database container has no memory request',
  rule: {
    text: 'Under memory pressure, the kubelet first evicts pods that use more than they request. The scheduler also reserves no memory for a pod without a request.',
    source: 'spec.template.spec.containers[].resources.requests',
  },
  overriddenBy: ['admission'],
  find(target) {
    const { database, main, spec } = target;
    const hasRequest = [main.resources, spec.resources].some(
      (each) => (each?.requests?.memory ?? each?.limits?.memory) !== undefined,
    );
    const hasDefault = neighbors(target, 'LimitRange').some((range) =>
      range.spec?.limits?.some((limit: { defaultRequest?: { memory?: string } }) => limit.defaultRequest?.memory),
    );
    if (database === null || hasRequest || hasDefault) return null;
    return {
      says: reason(
        'NoMemoryRequest',
        { database: database.name, container: main.name },
        (p) =>
          `container ${p.container} has no memory request; under memory pressure, ${p.database} is among the first to be evicted`,
      ),
      caveat: resizedCaveat(target),
      // The fix suggests no resource limit, because a guessed limit could get the database killed.
      ways: [
        patchContainer(target, main, 'request the memory that it uses (1Gi is an example)', {
          resources: { requests: { memory: '1Gi' } },
        }),
      ],
    };
  },
});

const HEAP = /(-Xmx|(?<!MIN|INITIAL)_HEAP_SIZE=)(\d+)([kmg])?\b/gi;
const UNIT_BYTES: Readonly<Record<string, number>> = { k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };

export const heapTooLarge = check({
  id: 'heap-too-large',
  severity: 'warning',
  summary: 'The Java heap is as large as the memory limit',
  rule: {
    text: 'A JVM needs memory outside its heap for threads, buffers and code. The kernel kills a container that exceeds its memory limit.',
    source: 'spec.template.spec.containers[].resources.limits',
  },
  overriddenBy: ['admission'],
  find(target) {
    for (const container of target.spec.containers) {
      const limit = container.resources?.limits?.memory;
      const variables = [...variablesOf(container, target.set, target.world)].map((pair) => pair.join('='));
      // The heap size may be set in several places, and we cannot tell which setting the image's start script uses.
      // Take the smallest value, because the heap is at least that large.
      const [heap] = [...[commandLine(container), ...variables].join(' ').matchAll(HEAP)]
        // The default unit is bytes for `-Xmx`, and megabytes for a variable such as MAX_HEAP_SIZE.
        .map(([, setting, size, unit = setting === '-Xmx' ? '' : 'm']) => ({
          text: size + unit,
          bytes: Number(size) * (UNIT_BYTES[unit.toLowerCase()] ?? 1),
        }))
        .sort((a, b) => a.bytes - b.bytes);
      const limitBytes = quantityValue(limit ?? '0');
      if (limitBytes === 0 || heap === undefined || heap.bytes < limitBytes * 0.9) continue;
      return {
        says: reason(
          'HeapExceedsLimit',
          { container: container.name, heap: heap.text, limit },
          (p) =>
            `container ${p.container} has a maximum Java heap of ${p.heap} and a memory limit of ${p.limit}; it is OOM-killed before the heap is full`,
        ),
        caveat: resizedCaveat(target),
        ways: [editSet(target, 'set the heap to half of the limit')],
      };
    }
    return null;
  },
});

/** The least memory with which a runtime can start a container. */
const MIN_BYTES = 4 * 2 ** 20;
/** A CPU quantity of this many cores or more is taken for a mistake, because no node has that many. */
const MAX_CPUS = 1000;

function isImplausible(resource: string, quantity: string): boolean {
  const value = quantityValue(quantity);
  if (resource === 'cpu') return value >= MAX_CPUS;
  if (resource === 'memory') return value > 0 && value < MIN_BYTES;

  return /storage$/.test(resource) && value > 0 && value < 2 ** 10;
}

export const quantityUnit = check({
  id: 'quantity-unit',
  severity: 'warning',
  summary: 'A resource quantity has the wrong unit, such as 512m of memory',
  rule: {
    text: 'In a quantity, m means one thousandth and no suffix means 1. Memory and storage count bytes (512Mi), and CPU counts cores (500m).',
    source: 'kubernetes.io/docs/concepts/configuration/manage-resources-containers',
  },
  overriddenBy: ['admission'],
  find(target) {
    const owners = [
      ...allContainers(target).map(({ name, resources }) => ({ kind: 'container', name, resources })),
      ...(target.set.spec.volumeClaimTemplates ?? []).map(({ metadata, spec }) => ({
        kind: 'volumeClaimTemplate',
        name: metadata.name,
        resources: spec?.resources,
      })),
    ];
    const mistakes = owners.flatMap(({ kind, name, resources }) =>
      (['limits', 'requests'] as const).flatMap((field) =>
        Object.entries(resources?.[field] ?? {})
          .map(([resource, quantity]) => ({ kind, name, field, resource, quantity: String(quantity) }))
          .filter(({ resource, quantity }) => isImplausible(resource, quantity)),
      ),
    );
    // A huge CPU request keeps the pod from starting, and so does a tiny memory limit. The other mistakes merely make
    // the setting useless.
    const fatal = mistakes.find(({ field, resource }) => field === (resource === 'cpu' ? 'requests' : 'limits'));
    const mistake = fatal ?? mistakes[0];
    if (mistake === undefined) return null;
    const setting = (p: typeof mistake): string => `${p.kind} ${p.name} has ${p.field}.${p.resource}: ${p.quantity}`;
    const isCpu = mistake.resource === 'cpu';
    return {
      severity: fatal === undefined ? 'risk' : 'warning',
      says: isCpu
        ? reason('CpuQuantityTooLarge', mistake, (p) => `${setting(p)}, which is more cores than any node has`)
        : reason('ByteQuantityTooSmall', mistake, (p) => {
            const bytes = quantityMilli(p.quantity) / 1000;
            return `${setting(p)}, which is ${bytes} bytes${p.field === 'limits' ? '; the container cannot run' : ''}`;
          }),
      ways: [editSet(target, isCpu ? 'use m for thousandths of a core, as in 500m' : 'use Mi or Gi, as in 512Mi')],
    };
  },
});
