import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { nonNegative, repeats, validateLabelName } from '../shared/checks.ts';
import { AGE, integer, NAME } from '../shared/columns.ts';
import type { Json } from '../shared/json.ts';
import { validateImmutable } from '../shared/transitions.ts';
import { validateDriverName } from '../shared/volume-sources.ts';

const MAX_ID_BYTES = 256;

function validateDriver(driver: Json, field: string, seen: Set<string>, errors: FieldErrors): void {
  const name: string = driver.name ?? '';
  validateDriverName(name, `${field}.name`, errors);
  const id: string = driver.nodeID ?? '';
  if (id === '') errors.required(`${field}.nodeID`);
  else if (Buffer.byteLength(id) > MAX_ID_BYTES) {
    errors.invalid(`${field}.nodeID`, id, `must be ${MAX_ID_BYTES} characters or less`);
  }
  if (driver.allocatable?.count !== undefined)
    nonNegative(driver.allocatable.count, `${field}.allocatable.count`, errors);
  if (seen.has(name)) errors.duplicate(`${field}.name`, name);
  seen.add(name);
  const repeated = repeats();
  for (const key of driver.topologyKeys ?? []) {
    if (key === '') errors.required(field);
    if (repeated(key)) errors.duplicate(field, key);
    validateLabelName(key, field, errors);
  }
}

function validate(object: KubeObject, errors: FieldErrors): void {
  const seen = new Set<string>();
  for (const [i, driver] of (object.spec?.drivers ?? []).entries()) {
    validateDriver(driver, `spec.drivers[${i}]`, seen, errors);
  }
}

/** Validates a CSINode update. In the entry of a driver that was already listed, only `allocatable` may change. */
function validateUpdate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  validate(object, errors);
  for (const driver of object.spec?.drivers ?? []) {
    const before = (old.spec?.drivers ?? []).find((other: Json) => other.name === driver.name);
    if (before === undefined) continue;
    const { allocatable: _now, ...fixed } = driver;
    const { allocatable: _then, ...was } = before;
    validateImmutable(fixed, was, 'spec.drivers', errors);
  }
}

export const csiNode = defineKind({
  group: 'storage.k8s.io',
  version: 'v1',
  kind: 'CSINode',
  plural: 'csinodes',
  namespaced: false,
  returnsDeleted: true,
  metadataOnUpdate: ['itself'],
  unconditionalUpdate: false,
  create: { validate },
  update: { validate: validateUpdate },
  columns: [NAME, integer('Drivers', (o) => (o.spec?.drivers ?? []).length), AGE],
});
