import { parseCidr } from '../../base/ip.ts';
import { deepEqual } from '../../base/json.ts';
import { byteLength, dns1123Subdomain, labelValue } from '../../base/names.ts';
import { type FieldErrors, quote } from '../../schema/field-errors.ts';
import type { StrategyContext } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { validateNodeSelector } from '../shared/affinity.ts';
import {
  eachItem,
  invalidEach,
  limitBytes,
  oneOf,
  optionalOneOf,
  requiredName,
  validateDnsLabel,
  validateLabelName,
} from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { formatIp } from '../shared/ip.ts';
import type { Json } from '../shared/json.ts';
import { validateImmutable } from '../shared/transitions.ts';
import { requireFields, validateDriverName } from '../shared/volume-sources.ts';
import {
  byName,
  itself,
  TAINT_EFFECTS,
  validateAttributeName,
  validateBindingConditions,
  validateDeviceSelectors,
  validateList,
  validateOpaqueConfig,
  validatePoolName,
  validateRawObject,
} from './devices.ts';

const ADMIN_LABEL = 'resource.kubernetes.io/admin-access';
const REQUEST_RULE =
  "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

function validateToleration({ key, operator, value = '', effect }: Json, field: string, errors: FieldErrors): void {
  if (key) validateLabelName(key, `${field}.key`, errors);
  oneOf(operator, ['Equal', 'Exists'], `${field}.operator`, errors);
  if (operator === 'Equal') invalidEach(labelValue(value), `${field}.value`, value, errors);
  if (operator === 'Exists' && value !== '')
    errors.invalid(`${field}.value`, value, 'must be empty for operator `Exists`');
  optionalOneOf(effect, TAINT_EFFECTS, `${field}.effect`, errors);
}

function validateWanted(wanted: Json, field: string, errors: FieldErrors): void {
  const { allocationMode: mode, count = 0 } = wanted;
  requiredName(wanted.deviceClassName, dns1123Subdomain, `${field}.deviceClassName`, errors);
  validateDeviceSelectors(wanted.selectors, `${field}.selectors`, errors);
  optionalOneOf(mode, ['All', 'ExactCount'], `${field}.allocationMode`, errors);
  if (mode === 'All' && count !== 0)
    errors.invalid(`${field}.count`, count, "must not be specified when allocationMode is 'All'");
  if (mode === 'ExactCount' && count <= 0) errors.invalid(`${field}.count`, count, 'must be greater than zero');
  eachItem(wanted.tolerations, `${field}.tolerations`, (toleration, at) => validateToleration(toleration, at, errors));
}

function validateRequest({ name, exactly, firstAvailable }: Json, field: string, errors: FieldErrors): void {
  const rule = 'exactly one of `exactly` or `firstAvailable` is required';
  validateDnsLabel(name, `${field}.name`, errors);
  if (exactly && firstAvailable) errors.invalid(field, null, `${rule}, but multiple fields are set`);
  else if (exactly) validateWanted(exactly, `${field}.exactly`, errors);
  else if (!firstAvailable) errors.required(field, rule);
  else {
    validateList(firstAvailable, { max: 8, key: byName }, `${field}.firstAvailable`, errors, (wanted, at) => {
      validateDnsLabel(wanted.name, `${at}.name`, errors);
      validateWanted(wanted, at, errors);
    });
  }
}

/** Checks that `name`, of the form `request` or `request/subrequest`, names a device request in the claim's `spec`. */
function validateReference(name: string, spec: Json, field: string, errors: FieldErrors): void {
  const parts = name.split('/');
  if (parts.length <= 2) for (const part of parts) validateDnsLabel(part, field, errors);
  const request = spec.devices?.requests?.findLast((each: Json) => each.name === parts[0]);
  const found = parts.length === 2 ? request?.firstAvailable?.find((each: Json) => each.name === parts[1]) : request;
  if (found === undefined || parts.length > 2) errors.invalid(field, name, REQUEST_RULE);
}

function validateReferences({ requests }: Json, spec: Json, field: string, errors: FieldErrors): void {
  validateList(requests, { max: 32, key: itself }, `${field}.requests`, errors, (name, at) =>
    validateReference(name, spec, at, errors),
  );
}

function validateConstraint(constraint: Json, field: string, errors: FieldErrors): void {
  const which = ['matchAttribute', 'distinctAttribute'].find((name) => constraint[name] !== undefined);
  if (which === undefined) {
    errors.required(
      field,
      'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
    );
    return;
  }
  const name: string = constraint[which];
  validateAttributeName(name, `${field}.${which}`, errors);
  if (!name.includes('/'))
    errors.invalid(
      `${field}.${which}`,
      name,
      'a fully qualified name must be a domain and a name separated by a slash',
    );
}

/**
 * Rejects a request for admin access to devices, unless the object's namespace has the label ADMIN_LABEL set to `true`
 * (KEP-5018).
 */
function validateAdminAccess(object: KubeObject, field: string, errors: FieldErrors, context: StrategyContext): void {
  const namespace = context.lookup('namespaces', '', '', object.metadata.namespace ?? '');
  if (namespace?.metadata.labels?.[ADMIN_LABEL] === 'true') return;
  errors.forbidden(
    field,
    `admin access to devices requires the \`${ADMIN_LABEL}: true\` label on the containing namespace`,
  );
}

/**
 * Validates the spec of a new ResourceClaim, or the claim spec in a ResourceClaimTemplate. `field` is the path of the
 * spec.
 */
export function validateDeviceClaim(
  object: KubeObject,
  spec: Json,
  field: string,
  errors: FieldErrors,
  context: StrategyContext,
): void {
  const { requests, constraints, config } = spec.devices;
  const admin = (requests ?? []).findIndex(({ exactly }: Json) => exactly?.adminAccess === true);
  if (admin >= 0) validateAdminAccess(object, `spec.devices.requests[${admin}].adminAccess`, errors, context);
  validateList(requests, { max: 32, key: byName }, `${field}.devices.requests`, errors, (request, at) =>
    validateRequest(request, at, errors),
  );
  validateList(constraints, { max: 32 }, `${field}.devices.constraints`, errors, (constraint, at) => {
    validateReferences(constraint, spec, at, errors);
    validateConstraint(constraint, at, errors);
  });
  validateList(config, { max: 32 }, `${field}.devices.config`, errors, (each, at) => {
    validateReferences(each, spec, at, errors);
    validateOpaqueConfig(each, at, errors);
  });
}

export const deviceId = ({ driver, pool, device, shareID }: Json): string => [driver, pool, device, shareID].join('/');

export const allocatedDevices = (status: Json): readonly Json[] => status?.allocation?.devices?.results ?? [];

function validateDeviceId({ driver, pool, device, shareID }: Json, field: string, errors: FieldErrors): void {
  validateDriverName(driver, `${field}.driver`, errors);
  validatePoolName(pool, `${field}.pool`, errors);
  validateDnsLabel(device, `${field}.device`, errors);
  if (shareID !== undefined && !UUID.test(shareID)) {
    errors.invalid(`${field}.shareID`, shareID, `error validating uid: invalid UUID length: ${byteLength(shareID)}`);
  }
}

function validateAllocation({ spec, status: { allocation } }: KubeObject, errors: FieldErrors): void {
  const field = 'status.allocation';
  validateList(allocation.devices.results, { max: 32 }, `${field}.devices.results`, errors, (result, at) => {
    validateReference(result.request, spec, `${at}.request`, errors);
    validateDeviceId(result, at, errors);
    validateBindingConditions(result, at, errors);
  });
  validateList(allocation.devices.config, { max: 64 }, `${field}.devices.config`, errors, (config, at) => {
    oneOf(config.source, ['FromClaim', 'FromClass'], `${at}.source`, errors);
    validateReferences(config, spec, at, errors);
    validateOpaqueConfig(config, at, errors);
  });
  if (allocation.nodeSelector !== undefined)
    validateNodeSelector(allocation.nodeSelector, `${field}.nodeSelector`, errors);
}

function validateDeviceStatus({ conditions, data, networkData }: Json, field: string, errors: FieldErrors): void {
  if (conditions?.length > 8) errors.tooMany(`${field}.conditions`, conditions.length, 8);
  validateConditions(conditions, `${field}.conditions`, errors);
  if (data !== undefined) validateRawObject(data, `${field}.data`, errors);
  limitBytes(networkData?.interfaceName, 256, `${field}.networkData.interfaceName`, errors);
  limitBytes(networkData?.hardwareAddress, 128, `${field}.networkData.hardwareAddress`, errors);
  validateList(networkData?.ips, { max: 16, key: itself }, `${field}.networkData.ips`, errors, (address, at) => {
    const cidr = parseCidr(address);
    const canonical = cidr && `${formatIp(cidr.ip)}/${cidr.bits}`;
    if (canonical === null)
      errors.invalid(at, address, 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)');
    else if (canonical !== address) errors.invalid(at, address, `must be in canonical form (${quote(canonical)})`);
  });
}

function validateConsumers({ metadata, status }: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const field = 'status.reservedFor';
  if (status.reservedFor === undefined) return;
  validateList(status.reservedFor, { max: 256, key: ({ uid }) => uid }, field, errors, (consumer, at) =>
    requireFields(consumer, ['resource', 'name', 'uid'], at, errors),
  );
  const isNew = (consumer: Json): boolean => !old.status?.reservedFor?.some((each: Json) => deepEqual(each, consumer));
  if (status.allocation === undefined) errors.forbidden(field, 'may not be specified when `allocated` is not set');
  else if (metadata.deletionTimestamp !== undefined && status.reservedFor.some(isNew)) {
    errors.forbidden(
      field,
      'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set',
    );
  }
}

export function validateDeviceClaimStatus(
  object: KubeObject,
  old: KubeObject,
  errors: FieldErrors,
  context: StrategyContext,
): void {
  const { status } = object;
  const adminIn = (each: Json): number => allocatedDevices(each).findIndex(({ adminAccess }) => adminAccess === true);
  if (adminIn(status) >= 0 && adminIn(old.status) < 0) {
    validateAdminAccess(object, `status.allocation.devices.results[${adminIn(status)}].adminAccess`, errors, context);
  }
  validateConsumers(object, old, errors);
  const allocated = allocatedDevices(status).map(deviceId);
  validateList(status.devices, { key: deviceId }, 'status.devices', errors, (device, at) => {
    validateDeviceId(device, at, errors);
    if (!allocated.includes(deviceId(device)))
      errors.invalid(at, deviceId(device), 'must be an allocated device in the claim');
    validateDeviceStatus(device, at, errors);
  });
  if (status.allocation === undefined) return;
  if (old.status?.allocation === undefined) validateAllocation(object, errors);
  else validateImmutable(status.allocation, old.status.allocation, 'status.allocation', errors);
}
