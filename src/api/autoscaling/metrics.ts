import { pathSegment } from '../../base/names.ts';
import { compareQuantity } from '../../base/quantity.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { invalidEach, validateDnsLabel } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateContainerResourceName } from '../shared/resource-requirements.ts';

/** Maps a metric's `type` to the field of the metric that holds the settings for that type. */
const FIELD: Readonly<Record<string, string>> = {
  ContainerResource: 'containerResource',
  External: 'external',
  Object: 'object',
  Pods: 'pods',
  Resource: 'resource',
};
const TYPES = Object.keys(FIELD);

const positive = (amount: string | undefined): boolean => amount !== undefined && compareQuantity(amount, '0') > 0;

/** Validates `scaleTargetRef` or a metric's `describedObject`. */
export function validateReference(reference: Json, field: string, needsGroup: boolean, errors: FieldErrors): void {
  for (const name of ['kind', 'name'] as const) {
    const value: string = reference?.[name] ?? '';
    if (value === '') errors.required(`${field}.${name}`);
    else invalidEach(pathSegment(value), `${field}.${name}`, value, errors);
  }
  const version: string = reference?.apiVersion ?? '';
  const slashes = version.split('/').length - 1;
  if (slashes > 1) errors.invalid(`${field}.apiVersion`, version, `unexpected GroupVersion string: ${version}`);
  else if (needsGroup && version.indexOf('/') < 1)
    errors.invalid(`${field}.apiVersion`, version, 'apiVersion must specify API group');
}

function validateTarget(target: Json, field: string, errors: FieldErrors): void {
  const { type = '', value, averageValue, averageUtilization: share } = target ?? {};
  if (type === '') errors.required(`${field}.type`, 'must specify a metric target type');
  if (type !== 'Utilization' && type !== 'Value' && type !== 'AverageValue') {
    errors.invalid(`${field}.type`, type, 'must be either Utilization, Value, or AverageValue');
  }
  if (value !== undefined && !positive(value)) errors.invalid(`${field}.value`, value, 'must be positive');
  if (averageValue !== undefined && !positive(averageValue)) {
    errors.invalid(`${field}.averageValue`, averageValue, 'must be positive');
  }
  if (share !== undefined && share < 1) errors.invalid(`${field}.averageUtilization`, share, 'must be greater than 0');
}

function validateIdentifier(metric: Json, field: string, errors: FieldErrors): void {
  const name: string = metric?.name ?? '';
  if (name === '') errors.required(`${field}.name`, 'must specify a metric name');
  else invalidEach(pathSegment(name), `${field}.name`, name, errors);
}

function validateResource(source: Json, field: string, errors: FieldErrors): void {
  const { averageUtilization, averageValue } = source.target ?? {};
  validateTarget(source.target, `${field}.target`, errors);
  if (averageUtilization === undefined && averageValue === undefined) {
    const rule = 'must set either a target raw value or a target utilization';
    errors.required(`${field}.target.averageUtilization`, rule);
  } else if (averageUtilization !== undefined && averageValue !== undefined) {
    errors.forbidden(`${field}.target.averageValue`, 'may not set both a target raw value and a target utilization');
  }
}

function validateExternal(source: Json, field: string, errors: FieldErrors): void {
  validateIdentifier(source.metric, `${field}.metric`, errors);
  validateTarget(source.target, `${field}.target`, errors);
  const { value, averageValue } = source.target ?? {};
  if (value === undefined && averageValue === undefined) {
    const rule = 'must set either a target value for metric or a per-pod target';
    errors.required(`${field}.target.averageValue`, rule);
  } else if (value !== undefined && averageValue !== undefined) {
    const rule = 'may not set both a target value for metric and a per-pod target';
    errors.forbidden(`${field}.target.value`, rule);
  }
}

function validateSource(type: string, source: Json, field: string, errors: FieldErrors): void {
  switch (type) {
    case 'Resource':
    case 'ContainerResource':
      if ((source.name ?? '') === '') errors.required(`${field}.name`, 'must specify a resource name');
      else if (type === 'ContainerResource') validateContainerResourceName(source.name, `${field}.name`, errors);
      if (type === 'ContainerResource') {
        if (source.container) validateDnsLabel(source.container, `${field}.container`, errors);
        else errors.required(`${field}.container`, 'must specify a container');
      }
      validateResource(source, field, errors);
      break;
    case 'Pods':
      validateIdentifier(source.metric, `${field}.metric`, errors);
      validateTarget(source.target, `${field}.target`, errors);
      if (source.target?.averageValue === undefined) {
        errors.required(`${field}.target.averageValue`, 'must specify a positive target averageValue');
      }
      break;
    case 'Object':
      validateReference(source.describedObject, `${field}.describedObject`, false, errors);
      validateIdentifier(source.metric, `${field}.metric`, errors);
      validateTarget(source.target, `${field}.target`, errors);
      if (source.target?.value === undefined && source.target?.averageValue === undefined) {
        errors.required(`${field}.target.averageValue`, 'must set either a target value or averageValue');
      }
      break;
    default:
      validateExternal(source, field, errors);
  }
}

function validateMetric(metric: Json, field: string, errors: FieldErrors): void {
  const type: string = metric.type ?? '';
  if (type === '') errors.required(`${field}.type`, 'must specify a metric source type');
  if (FIELD[type] === undefined) errors.notSupported(`${field}.type`, type, TYPES);
  const present = ['Object', 'External', 'Pods', 'Resource', 'ContainerResource'].filter(
    (each) => metric[FIELD[each]!] !== undefined,
  );
  if (present.length > 0) {
    validateSource(present[0]!, metric[FIELD[present[0]!]!], `${field}.${FIELD[present[0]!]}`, errors);
  }
  const expected = FIELD[type];
  if (expected === undefined) errors.notSupported(`${field}.type`, type, TYPES);
  else if (metric[expected] === undefined) {
    errors.required(`${field}.${expected}`, 'must populate information for the given metric source');
  }
  if (present.length === 1) return;
  for (const each of present) {
    if (FIELD[each] !== expected) {
      errors.forbidden(`${field}.${FIELD[each]}`, 'must populate the given metric source only');
    }
  }
}

/**
 * Validates spec.metrics. With `minReplicas: 0`, an Object or External metric is required, because a workload without
 * pods has no pod metrics that could scale it up.
 */
export function validateMetrics(spec: Json, errors: FieldErrors): void {
  const metrics: readonly Json[] = spec.metrics ?? [];
  for (let i = 0; i < metrics.length; i++) validateMetric(metrics[i], `spec.metrics[${i}]`, errors);
  if (spec.minReplicas !== 0) return;
  if (metrics.some((metric) => metric.type === 'Object' || metric.type === 'External')) return;
  const rule = 'must specify at least one Object or External metric to support scaling to zero replicas';
  errors.forbidden('spec.metrics', rule);
}

/** The maximum number of metrics listed in a table cell. The remaining metrics appear as `+ N more...`. */
const SHOWN = 2;

function metricText(metric: Json, current: Json): string {
  const field = FIELD[metric.type];
  if (field === undefined) return '<unknown type>';
  const target = metric[field]?.target ?? {};
  const now = current?.[field]?.current ?? {};
  if (metric.type === 'Resource' || metric.type === 'ContainerResource') {
    const name: string = metric[field].name;
    if (target.averageValue !== undefined) return `${name}: ${now.averageValue ?? '<unknown>'}/${target.averageValue}`;
    const wanted = target.averageUtilization === undefined ? '<auto>' : `${target.averageUtilization}%`;
    return `${name}: ${now.averageUtilization === undefined ? '<unknown>' : `${now.averageUtilization}%`}/${wanted}`;
  }
  if (metric.type === 'Pods') return `${now.averageValue ?? '<unknown>'}/${target.averageValue}`;
  if (target.averageValue !== undefined) return `${now.averageValue ?? '<unknown>'}/${target.averageValue} (avg)`;
  return `${now.value ?? '<unknown>'}/${target.value}`;
}

/** Formats current and target values: `cpu: 12%/50%, <unknown>/3 + 1 more...`. */
export function targetsText(spec: Json, status: Json): string {
  const metrics: readonly Json[] = spec?.metrics ?? [];
  if (metrics.length === 0) return '<none>';
  const texts = metrics.slice(0, SHOWN).map((metric, i) => metricText(metric, status?.currentMetrics?.[i]));
  const more = metrics.length - SHOWN;
  return more > 0 ? `${texts.join(', ')} + ${more} more...` : texts.join(', ');
}
