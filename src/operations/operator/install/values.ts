import { parse } from 'yaml';
import CHART_VALUES from '../../../../charts/perdure-operator/values.yaml?raw' with { type: 'text' };
import { isRecord, type JsonRecord } from '../../../base/json.ts';
import { OperationError } from '../../base/context.ts';
import { type PrometheusServers, prometheusServers } from '../../base/prometheus-servers.ts';
import type { Scope } from '../scope.ts';

/** The values of the Helm chart, except `image`. */
export interface OperatorValues {
  readonly namespaces: readonly string[];
  readonly allNamespaces: boolean;
  readonly excludedNamespaces: readonly string[];
  readonly networkPolicy: {
    readonly enabled: boolean;
    readonly webhookFrom: readonly object[];
    readonly metricsFrom: readonly object[];
    readonly egressTo: readonly object[];
  };
  readonly definitions: boolean;
  readonly webhook: {
    readonly failurePolicy: 'Ignore' | 'Fail';
    readonly failClosedWithPolicy: boolean;
    readonly port: number;
  };
  readonly hostNetwork: boolean;
  readonly recovery: boolean;
  readonly growth: { readonly manifests: boolean; readonly automatic: boolean };
  readonly scaleUp: { readonly claims: boolean; readonly settings: boolean };
  readonly prometheus: PrometheusServers;
  readonly metrics: boolean;
  readonly monitoring: {
    readonly serviceMonitor: boolean;
    readonly prometheusRule: boolean;
    readonly labels: Readonly<Record<string, string>>;
    readonly runbookUrl: string;
  };
  readonly replicas: number;
  readonly resources: object;
  readonly podSecurityContext: object;
  readonly imagePullSecrets: readonly object[];
  readonly priorityClassName: string;
  readonly nodeSelector: object;
  readonly tolerations: readonly object[];
}

/** These values have no fixed keys. */
const FREE_FORM = ['resources', 'podSecurityContext', 'nodeSelector', 'prometheus', 'monitoring.labels'];

/**
 * Merges values as Helm does: maps are merged by key, and anything else is replaced. Nulls are preserved, because
 * `resolveValues` needs them later to remove chart defaults.
 */
export function mergeValues(base: JsonRecord, over: JsonRecord): JsonRecord {
  const merged = Object.entries(over).map(([key, value]) => {
    const below = base[key];
    return [key, isRecord(value) && isRecord(below) ? mergeValues(below, value) : value];
  });
  return { ...base, ...Object.fromEntries(merged) };
}

const typeOf = (value: unknown): string => (Array.isArray(value) ? 'list' : isRecord(value) ? 'map' : typeof value);

function checked(given: JsonRecord, defaults: JsonRecord, prefix = ''): JsonRecord {
  const entries = Object.entries(given).map(([key, value]) => {
    const [path, usual] = [`${prefix}${key}`, defaults[key]];
    if (!Object.hasOwn(defaults, key))
      throw new OperationError(`there is no value ${path}. Choose from: ${Object.keys(defaults).join(', ')}`);
    if (value === null) return [key, FREE_FORM.includes(path) ? {} : usual];
    if (typeOf(value) !== typeOf(usual)) throw new OperationError(`the value ${path} must be a ${typeOf(usual)}`);
    if (!isRecord(value) || !isRecord(usual)) return [key, value];
    return [key, FREE_FORM.includes(path) ? withoutNulls(value) : checked(value, usual, `${path}.`)];
  });
  return Object.fromEntries(entries);
}

const withoutNulls = (value: JsonRecord): JsonRecord =>
  JSON.parse(JSON.stringify(value, (_key, each) => each ?? undefined));

/** What some defaults depend on. Those are null in the chart, whose templates look this up. */
interface ClusterFacts {
  readonly isBoundEverywhere?: boolean;
  /** The cluster has the CRDs of the Prometheus Operator. */
  readonly hasPrometheus?: boolean;
}

function defaultsFor(
  given: JsonRecord,
  { isBoundEverywhere = false, hasPrometheus = false }: ClusterFacts,
): JsonRecord {
  const { image: _, ...ofChart } = parse(CHART_VALUES);
  const isMonitored = hasPrometheus && given.metrics !== false;
  return mergeValues(ofChart, {
    allNamespaces: isBoundEverywhere,
    metrics: hasPrometheus,
    monitoring: { serviceMonitor: isMonitored, prometheusRule: isMonitored },
  });
}

/** The chart's defaults with the given values. @throws OperationError for an unknown or invalid value */
export function resolveValues(given: JsonRecord, cluster: ClusterFacts = {}): OperatorValues {
  const defaults = defaultsFor(given, cluster);
  const values = checked(mergeValues(defaults, given), defaults) as unknown as OperatorValues;
  const { replicas, webhook, metrics, monitoring } = values;
  if (!metrics && (monitoring.serviceMonitor || monitoring.prometheusRule))
    throw new OperationError('the values monitoring.serviceMonitor and monitoring.prometheusRule need metrics=true');
  if (!Number.isInteger(replicas) || replicas < 1) throw new OperationError('the value replicas must be at least 1');
  if (!['Ignore', 'Fail'].includes(webhook.failurePolicy))
    throw new OperationError('the value webhook.failurePolicy must be Ignore or Fail');
  for (const key of ['namespaces', 'excludedNamespaces'] as const)
    if (values[key].some((name) => typeof name !== 'string'))
      throw new OperationError(`the value ${key} must be a list of names`);
  prometheusServers(prometheusWords(values));
  return values;
}

/** The arguments of `--prometheus`, in Helm's order. */
export const prometheusWords = ({ prometheus }: OperatorValues): readonly string[] =>
  Object.keys(prometheus)
    .sort()
    .map((name) => `${name}=${prometheus[name]}`);

export function scopeFor({ namespaces, excludedNamespaces }: OperatorValues): Scope {
  if (namespaces.length > 0) return { namespaces };
  return excludedNamespaces.length > 0 ? { excludedNamespaces } : {};
}

export const servesAll = ({ namespaces, allNamespaces }: OperatorValues): boolean =>
  allNamespaces && namespaces.length === 0;
