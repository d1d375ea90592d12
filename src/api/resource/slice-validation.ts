import { dns1123Label, labelValue } from '../../base/names.ts';
import { addQuantity, compareQuantity, formatQuantity, quantityValue } from '../../base/quantity.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { wasSent } from '../../schema/sent-empty.ts';
import { validateNodeSelector } from '../shared/affinity.ts';
import {
  eachItem,
  invalidEach,
  limitBytes,
  oneOf,
  requiredName,
  validateDnsLabel,
  validateLabelName,
} from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateSubdomain } from '../shared/validation.ts';
import { validateDriverName } from '../shared/volume-sources.ts';
import {
  byName,
  TAINT_EFFECTS,
  validateAttributeName,
  validateBindingConditions,
  validateList,
  validatePoolName,
} from './devices.ts';

const NUMBER = '(0|[1-9]\\d*)';
const PRE_RELEASE = '(0|[1-9]\\d*|\\d*[a-zA-Z-][0-9a-zA-Z-]*)';
const SEMVER = new RegExp(
  `^${NUMBER}\\.${NUMBER}\\.${NUMBER}(-${PRE_RELEASE}(\\.${PRE_RELEASE})*)?(\\+[0-9a-zA-Z-]+(\\.[0-9a-zA-Z-]+)*)?$`,
);
const PER_DEVICE = '`perDeviceNodeSelection` is set to true in the ResourceSlice spec';

const above = (a: string, b: string): boolean => compareQuantity(a, b) > 0;

/**
 * Validates the fields that select which nodes can access a ResourceSlice or device. Exactly one of the fields in
 * `names` must be set.
 */
function validateNodes(holder: Json, names: readonly string[], rule: string, field: string, errors: FieldErrors): void {
  const given = names.filter((name) => holder[name]);
  for (const name of names) {
    if (holder[name] === false) errors.invalid(`${field}.${name}`, false, 'must be either unset or set to true');
    if (holder[name] === '')
      errors.invalid(`${field}.${name}`, '', 'must be either unset or set to a non-empty string');
  }
  if (holder.nodeName) validateSubdomain(holder.nodeName, `${field}.nodeName`, errors);
  if (holder.nodeSelector) validateNodeSelector(holder.nodeSelector, `${field}.nodeSelector`, errors);
  if (given.length === 0) errors.required(field, rule);
  if (given.length > 1)
    errors.invalid(field, `{${given.map((name) => `\`${name}\``).join(', ')}}`, `${rule}, but multiple fields are set`);
}

function validateAttribute(attribute: Json, field: string, errors: FieldErrors): void {
  limitBytes(attribute.string, 64, `${field}.string`, errors);
  if (attribute.version !== undefined && !SEMVER.test(attribute.version)) {
    errors.invalid(`${field}.version`, attribute.version, 'must be a string compatible with semver.org spec 2.0.0');
  }
  limitBytes(attribute.version, 64, `${field}.version`, errors);
  const count = Object.keys(attribute).length;
  if (count !== 1) errors.invalid(field, count === 0 ? '' : attribute, 'exactly one value must be specified');
}

function validateValues(
  values: readonly string[],
  usual: string,
  capacity: string,
  field: string,
  errors: FieldErrors,
): void {
  validateList(values, { max: 10, key: (value) => String(quantityValue(value)) }, field, errors, (value, at) => {
    if (above(value, capacity)) errors.invalid(at, value, `option is larger than capacity value: ${capacity}`);
  });
  eachItem(values, field, (value, at, i) => {
    if (i > 0 && above(values[i - 1]!, value)) errors.invalid(at, value, 'values must be sorted in ascending order');
  });
  if (!values.some((value) => compareQuantity(value, usual) === 0)) {
    errors.invalid(field, usual, 'default value is not valid according to the requestPolicy');
  }
}

function validateRange(
  { min, max, step }: Json,
  usual: string,
  capacity: string,
  field: string,
  errors: FieldErrors,
): void {
  if (min === undefined || min === null) {
    errors.required(`${field}.min`, 'required when validRange is defined');
    return;
  }
  if (above(min, capacity)) errors.invalid(`${field}.min`, min, `min is larger than capacity value: ${capacity}`);
  if (above(min, usual)) errors.invalid(`${field}.min`, usual, `default is less than min: ${min}`);
  if (max !== undefined) {
    if (above(min, max)) errors.invalid(`${field}.max`, min, `min is larger than max: ${max}`);
    if (above(max, capacity)) errors.invalid(`${field}.max`, max, `max is larger than capacity value: ${capacity}`);
    if (above(usual, max)) errors.invalid(`${field}.max`, usual, `default is more than max: ${max}`);
  }
  if (step === undefined) return;
  const first = formatQuantity(addQuantity(min, step));
  if (above(first, capacity))
    errors.invalid(`${field}.step`, step, `one step ${first} is larger than capacity value: ${capacity}`);
  for (const value of max === undefined ? [usual] : [usual, max]) {
    if ((quantityValue(value) - quantityValue(min)) % quantityValue(step) === 0) continue;
    errors.invalid(`${field}.step`, value, `value is not a multiple of a given step (${step}) from (${min})`);
  }
}

/** Validates the policy for how much of a shared device's capacity one request may use (KEP-5075). */
function validateRequestPolicy({ value, requestPolicy: policy }: Json, field: string, errors: FieldErrors): void {
  const { default: usual, validValues, validRange } = policy;
  if (validValues && validRange) {
    errors.forbidden(
      field,
      'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time',
    );
  } else if (!validValues && !validRange) return;
  else if (!usual)
    errors.required(`${field}.default`, `required when ${validValues ? 'validValues' : 'validRange'} is defined`);
  else if (validValues) validateValues(validValues, usual, value, `${field}.validValues`, errors);
  else validateRange(validRange, usual, value, `${field}.validRange`, errors);
}

/**
 * Validates a counter set, or a device's consumption of a counter set. `nameField` is the field that holds the set's
 * name.
 */
function validateCounters(set: Json, nameField: string, field: string, errors: FieldErrors): void {
  requiredName(set[nameField], dns1123Label, `${field}.${nameField}`, errors);
  const names = Object.keys(set.counters ?? {});
  if (names.length === 0) errors.required(`${field}.counters`);
  else if (names.length > 32) errors.tooMany(`${field}.counters`, names.length, 32);
  else for (const name of names) validateDnsLabel(name, `${field}.counters`, errors);
}

function validateDevice(device: Json, perDevice: boolean, field: string, errors: FieldErrors): void {
  const { attributes = {}, capacity = {} } = device;
  validateDnsLabel(device.name, `${field}.name`, errors);
  const count = Object.keys(attributes).length + Object.keys(capacity).length;
  if (count > 32) errors.invalid(field, count, 'the total number of attributes and capacities must not exceed 32');
  for (const name in attributes) {
    validateAttributeName(name, `${field}.attributes`, errors);
    validateAttribute(attributes[name], `${field}.attributes[${name}]`, errors);
  }
  for (const name in capacity) {
    validateAttributeName(name, `${field}.capacity`, errors);
    if (capacity[name].requestPolicy === undefined) continue;
    const at = `${field}.capacity[${name}].requestPolicy`;
    if (device.allowMultipleAllocations === true) validateRequestPolicy(capacity[name], at, errors);
    else errors.forbidden(at, 'allowMultipleAllocations must be true');
  }
  validateList(device.taints, { max: 16 }, `${field}.taints`, errors, ({ key, value = '', effect }, at) => {
    validateLabelName(key, `${at}.key`, errors);
    invalidEach(labelValue(value), `${at}.value`, value, errors);
    oneOf(effect, TAINT_EFFECTS, `${at}.effect`, errors);
  });
  validateList(
    device.consumesCounters,
    { max: 2, key: ({ counterSet }) => counterSet },
    `${field}.consumesCounters`,
    errors,
    (set, at) => validateCounters(set, 'counterSet', at, errors),
  );
  const ways = ['nodeName', 'nodeSelector', 'allNodes'];
  if (perDevice)
    validateNodes(
      device,
      ways,
      `exactly one of \`nodeName\`, \`nodeSelector\`, or \`allNodes\` is required when ${PER_DEVICE}`,
      field,
      errors,
    );
  else if (ways.some((name) => device[name] !== undefined)) {
    errors.invalid(field, null, `\`nodeName\`, \`nodeSelector\` and \`allNodes\` can only be set if ${PER_DEVICE}`);
  }
  validateBindingConditions(device, field, errors);
}

export function validateSlice({ spec }: KubeObject, errors: FieldErrors): void {
  const { pool, devices, sharedCounters, nodeSelector } = spec;
  validateDriverName(spec.driver, 'spec.driver', errors);
  validatePoolName(pool.name, 'spec.pool.name', errors);
  if (pool.resourceSliceCount <= 0)
    errors.invalid('spec.pool.resourceSliceCount', pool.resourceSliceCount, 'must be greater than zero');
  if (pool.generation < 0)
    errors.invalid('spec.pool.generation', pool.generation, 'must be greater than or equal to zero');
  const ways = ['nodeName', 'nodeSelector', 'allNodes', 'perDeviceNodeSelection'];
  validateNodes(
    spec,
    ways,
    `exactly one of ${ways.map((name) => `\`${name}\``).join(', ')} is required`,
    'spec',
    errors,
  );
  if (nodeSelector !== undefined && nodeSelector.nodeSelectorTerms?.length !== 1) {
    errors.invalid(
      'spec.nodeSelector.nodeSelectorTerms',
      nodeSelector.nodeSelectorTerms,
      'must have exactly one node selector term',
    );
  }
  if (wasSent(spec, 'sharedCounters') && wasSent(spec, 'devices'))
    errors.invalid('spec', '', 'only one of `sharedCounters` or `devices` is allowed');
  const max = devices?.some((device: Json) => device.taints || device.consumesCounters) ? 64 : 128;
  validateList(devices, { max, key: byName }, 'spec.devices', errors, (device, at) =>
    validateDevice(device, spec.perDeviceNodeSelection === true, at, errors),
  );
  validateList(sharedCounters, { max: 8, key: byName }, 'spec.sharedCounters', errors, (set, at) =>
    validateCounters(set, 'name', at, errors),
  );
}
