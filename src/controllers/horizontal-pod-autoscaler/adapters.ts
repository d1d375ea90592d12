import { isRecord } from '../../base/json.ts';
import { formatQuantity, quantityMilli, quantityOfMilli } from '../../base/quantity.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { findKind, type ResourceCatalog } from '../framework/catalog.ts';
import type { LabelSelector } from '../framework/objects.ts';
import { propose, proposeForTotal } from './proposal.ts';
import { type Answer, MetricError, type Question } from './question.ts';
import type { MetricSpec } from './types.ts';

/** GETs JSON from an extension API server. Null if no APIService covers the path. */
export type ReadExtension = (path: string) => Promise<unknown>;

/** Access to metrics adapters, such as KEDA and prometheus-adapter. */
export interface Adapters {
  readonly read: ReadExtension;
  readonly catalog: ResourceCatalog;
}

type Source<K extends keyof MetricSpec> = NonNullable<MetricSpec[K]>;

interface Sample {
  /** Name of the described object. Empty for external metrics. */
  readonly name: string;
  /** The metric's value, in thousandths of its unit. */
  readonly value: number;
}

/** Formats a selector as Go prints the struct, so that our messages match upstream's. */
function goSelector(selector: LabelSelector | undefined): string {
  if (selector === undefined) return 'nil';
  const labels = Object.entries(selector.matchLabels ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}: ${value},`)
    .join('');
  const expressions = (selector.matchExpressions ?? [])
    .map(({ key, operator, values = [] }) => `{${key} ${operator} [${values.join(' ')}]},`)
    .join('');
  return `&LabelSelector{MatchLabels:map[string]string{${labels}},MatchExpressions:[]LabelSelectorRequirement{${expressions}},}`;
}

const quantity = (milli: number): string => formatQuantity(quantityOfMilli(milli, 'DecimalSI'));
const selectorText = (selector: LabelSelector | undefined): string => labelSelectorMatcher(selector ?? {}).toString();

function pathOf(segments: readonly string[], query: Readonly<Record<string, string>>): string {
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ''));
  return `${segments.map(encodeURIComponent).join('/')}${search.size === 0 ? '' : `?${search}`}`;
}

/** Runs `step`. If it fails, throws the error that `reword` builds from the original message. */
async function explaining<T>(step: () => Promise<T>, reword: (message: string) => string | Error): Promise<T> {
  try {
    return await step();
  } catch (error) {
    const reworded = reword((error as Error).message);
    throw typeof reworded === 'string' ? new Error(reworded) : reworded;
  }
}

/** Reads metric samples from the newest version of the metrics API that an adapter serves. */
async function fetchSamples(
  read: ReadExtension,
  api: 'custom' | 'external',
  path: string,
  unserved: string,
): Promise<readonly Sample[]> {
  const fetch = async (): Promise<readonly Sample[]> => {
    for (const version of api === 'custom' ? ['v1beta2', 'v1beta1'] : ['v1beta1']) {
      const list = await read(`/apis/${api}.metrics.k8s.io/${version}/${path}`);
      if (list === null) continue;
      const items: readonly { value?: unknown; describedObject?: { name?: string } }[] =
        isRecord(list) && Array.isArray(list.items) ? list.items : [];
      return items.map((item) => ({
        name: item.describedObject?.name ?? '',
        value: quantityMilli(String(item.value)),
      }));
    }
    throw new Error(unserved);
  };
  const samples = await explaining(fetch, (why) => `unable to fetch metrics from ${api} metrics API: ${why}`);
  if (samples.length === 0) throw new Error(`no metrics returned from ${api} metrics API`);
  return samples;
}

const fetchCustom = (read: ReadExtension, path: string): Promise<readonly Sample[]> =>
  fetchSamples(read, 'custom', path, 'no custom metrics API (custom.metrics.k8s.io) registered');

/**
 * Computes the replica count and the status value for a metric that has one value for the whole workload, rather than
 * one value per pod.
 */
function answerForTotal(
  question: Question,
  total: number,
  { value, averageValue }: { readonly value?: string | undefined; readonly averageValue?: string },
): { readonly replicas: number; readonly current: object } {
  if (averageValue !== undefined) {
    const replicas = proposeForTotal(question, total, { perPod: quantityMilli(averageValue) });
    return { replicas, current: { averageValue: quantity(Math.ceil(total / Math.max(1, question.observedReplicas))) } };
  }
  if (value === undefined) throw new Error('neither a value target nor an average value target was set');
  return {
    replicas: proposeForTotal(question, total, { total: quantityMilli(value) }),
    current: { value: quantity(total) },
  };
}

async function answerForPods(
  { read }: Adapters,
  { metric, target }: Source<'pods'>,
  question: Question,
): Promise<Answer> {
  const query = { labelSelector: question.selector, metricLabelSelector: selectorText(metric.selector) };
  const samples = await explaining(
    () => fetchCustom(read, pathOf(['namespaces', question.namespace, 'pods', '*', metric.name], query)),
    (why) => `unable to get metric ${metric.name}: ${why}`,
  );
  if (question.pods.length === 0) throw new Error('no pods returned by selector while calculating replica count');
  const metrics = new Map(samples.map(({ name, value }) => [name, { value, at: question.now, windowMs: 0 }]));
  const goal = { average: quantityMilli(target.averageValue ?? '0') };
  const { replicas, average } = propose({ ...question, metrics, resource: '' }, goal);
  const status = { type: 'Pods', pods: { metric, current: { averageValue: quantity(average) } } };
  return { replicas, metric: `pods metric ${metric.name}`, status };
}

function objectSegments(
  catalog: ResourceCatalog,
  namespace: string,
  { apiVersion = 'v1', kind, name }: Source<'object'>['describedObject'],
): readonly string[] {
  // If the described object is a Namespace, ignore its name. An autoscaler may read only the metrics of its own
  // namespace.
  if (kind === 'Namespace' && !apiVersion.includes('/')) return ['namespaces', namespace, 'metrics'];
  const { group, resource } = findKind(catalog, apiVersion, kind);
  return ['namespaces', namespace, group === '' ? resource : `${resource}.${group}`, name];
}

async function answerForObject(
  { read, catalog }: Adapters,
  { describedObject, metric, target }: Source<'object'>,
  question: Question,
): Promise<Answer> {
  const { kind, name } = describedObject;
  const query = { metricLabelSelector: selectorText(metric.selector) };
  const fetch = async (): Promise<number> => {
    const path = pathOf([...objectSegments(catalog, question.namespace, describedObject), metric.name], query);
    const samples = await fetchCustom(read, path);
    if (samples.length > 1) throw new Error(`the custom metrics API returned ${samples.length} results for one object`);
    return samples[0]!.value;
  };
  const total = await explaining(
    fetch,
    (why) => `unable to get metric ${metric.name}: ${why} on ${kind} ${question.namespace}/${name}`,
  );
  const byValue = target.type === 'Value';
  const { replicas, current } = answerForTotal(question, total, byValue ? { value: target.value } : target);
  const status = { type: 'Object', object: { metric, current, describedObject } };
  // Upstream's messages describe an Object metric as an "external metric" if its target is an average value.
  const text = byValue
    ? `${kind} metric ${metric.name}`
    : `external metric ${metric.name}(${goSelector(metric.selector)})`;
  return { replicas, metric: text, status };
}

async function answerForExternal(
  { read }: Adapters,
  { metric, target }: Source<'external'>,
  question: Question,
): Promise<Answer> {
  const { name, selector } = metric;
  const path = pathOf(['namespaces', question.namespace, name], { labelSelector: selectorText(selector) });
  const unserved = `the server could not find the requested resource (get ${name}.external.metrics.k8s.io)`;
  const samples = await explaining(
    () => fetchSamples(read, 'external', path, unserved),
    (why) => `unable to get external metric ${question.namespace}/${name}/${goSelector(selector)}: ${why}`,
  );
  const total = samples.reduce((sum, { value }) => sum + value, 0);
  const { replicas, current } = answerForTotal(question, total, target);
  const status = { type: 'External', external: { metric, current } };
  return { replicas, metric: `external metric ${name}(${goSelector(selector)})`, status };
}

/** Computes the replica count for a `Pods`, `Object` or `External` metric. Throws MetricError. */
export function answerFromAdapter(adapters: Adapters, spec: MetricSpec, question: Question): Promise<Answer> {
  const { type, pods, object, external } = spec;
  const attempt = (subject: string, step: () => Promise<Answer>): Promise<Answer> =>
    explaining(
      step,
      (why) => new MetricError(`FailedGet${type}Metric`, why, `failed to get ${subject} metric value: ${why}`),
    );
  if (pods !== undefined) return attempt('pods', () => answerForPods(adapters, pods, question));
  if (object !== undefined) return attempt('object', () => answerForObject(adapters, object, question));
  if (external !== undefined)
    return attempt(`${external.metric.name} external`, () => answerForExternal(adapters, external, question));
  const text = `unknown metric source type ${JSON.stringify(type)}`;
  throw new MetricError('InvalidMetricSourceType', text, text);
}
