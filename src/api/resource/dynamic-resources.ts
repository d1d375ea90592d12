import { rfc3339 } from '../../base/time.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { dropGatedFields, gated } from '../../schema/gated-fields.ts';
import type { Draft, StrategyContext } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { AGE, NAME, text } from '../shared/columns.ts';
import type { Json } from '../shared/json.ts';
import { isExtendedResource } from '../shared/resource-requirements.ts';
import { carryGeneration, keepOld, takeStatusAlone, validateImmutable } from '../shared/transitions.ts';
import { validateTemplateMetadata } from '../shared/volumes.ts';
import { allocatedDevices, deviceId, validateDeviceClaim, validateDeviceClaimStatus } from './claim-validation.ts';
import { validateDeviceSelectors, validateList, validateOpaqueConfig } from './devices.ts';
import { validateSlice } from './slice-validation.ts';

const COMMON = { group: 'resource.k8s.io', version: 'v1', returnsDeleted: true } as const;

function defaultTolerations({ tolerations = [] }: Json): void {
  for (const toleration of tolerations) toleration.operator ??= 'Equal';
}

function validateClass({ spec }: KubeObject, errors: FieldErrors): void {
  validateDeviceSelectors(spec.selectors, 'spec.selectors', errors);
  validateList(spec.config, { max: 32 }, 'spec.config', errors, (config, at) =>
    validateOpaqueConfig(config, at, errors),
  );
  const name: string | undefined = spec.extendedResourceName;
  if (name !== undefined && !isExtendedResource(name))
    errors.invalid('spec.extendedResourceName', name, 'must be a valid extended resource name');
}

/** Removes the status of devices that are no longer allocated. */
function prepareClaimStatus(draft: Draft, old: KubeObject): void {
  takeStatusAlone(draft, old);
  const { devices = [], ...status } = draft.status;
  const [now, before] = [status, old.status].map((each) => allocatedDevices(each).map(deviceId));
  const kept = devices.filter((device: Json) => now!.includes(deviceId(device)) || !before!.includes(deviceId(device)));
  draft.status = kept.length === 0 ? status : { ...status, devices: kept };
}

function stampTaints({ spec }: Draft, { clock }: StrategyContext): void {
  for (const { taints = [] } of spec.devices ?? [])
    for (const taint of taints) taint.timeAdded ??= rfc3339(clock.now());
}

/**
 * Applies the defaults to a claim's device requests. A request without an allocation mode or count asks for exactly one
 * device (KEP-4381).
 */
function defaultClaimRequests(spec: Json): void {
  for (const request of spec?.devices?.requests ?? []) {
    for (const wanted of [request.exactly, ...(request.firstAvailable ?? [])]) {
      if (wanted === undefined) continue;
      wanted.allocationMode ??= 'ExactCount';
      if (wanted.allocationMode === 'ExactCount') wanted.count ||= 1;
      defaultTolerations(wanted);
    }
  }
}

const frozenSpec = {
  validate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
    validateImmutable(object.spec, old.spec, 'spec', errors);
  },
};

function validateTemplate(object: KubeObject, errors: FieldErrors, context: StrategyContext): void {
  validateTemplateMetadata(object.spec.metadata, 'spec.metadata', errors);
  validateDeviceClaim(object, object.spec.spec, 'spec.spec', errors, context);
}

function claimState(object: KubeObject): string {
  const states = [
    ...(object.metadata.deletionTimestamp === undefined ? [] : ['deleted']),
    ...(object.status?.allocation === undefined ? ['pending'] : ['allocated']),
    ...((object.status?.reservedFor ?? []).length > 0 ? ['reserved'] : []),
  ];
  return states.join(',');
}

export const deviceClass = defineKind({
  ...COMMON,
  kind: 'DeviceClass',
  plural: 'deviceclasses',
  nameRule: 'subdomain-name-only',
  namespaced: false,
  generation: true,
  create: { validate: validateClass },
  update: { validate: (object, _old, errors) => validateClass(object, errors) },
  columns: [NAME, AGE],
});

export const resourceClaim = defineKind({
  ...COMMON,
  kind: 'ResourceClaim',
  plural: 'resourceclaims',
  namespaced: true,
  defaults(draft) {
    defaultClaimRequests(draft.spec);
    allocatedDevices(draft.status).forEach(defaultTolerations);
  },
  create: {
    prepare(draft) {
      draft.status = {};
    },
    validate: (object, errors, context) => validateDeviceClaim(object, object.spec, 'spec', errors, context),
  },
  update: { ...frozenSpec, prepare: (draft, old) => keepOld(draft, old, 'status') },
  status: { prepare: prepareClaimStatus, validate: validateDeviceClaimStatus },
  resetFields: { status: [['metadata'], ['spec']] },
  columns: [NAME, text('State', claimState), AGE],
});

export const resourceClaimTemplate = defineKind({
  ...COMMON,
  kind: 'ResourceClaimTemplate',
  plural: 'resourceclaimtemplates',
  namespaced: true,
  defaults: (draft) => defaultClaimRequests(draft.spec?.spec),
  create: { validate: validateTemplate },
  update: {
    validate(object, old, errors, context) {
      validateTemplate(object, errors, context);
      frozenSpec.validate(object, old, errors);
    },
  },
  columns: [NAME, AGE],
});

const SLICE_GATES = [
  gated('DRANodeAllocatableResources', 'spec.devices.*.nodeAllocatableResourceMappings'),
  gated(
    'DRAListTypeAttributes',
    ...['bools', 'ints', 'strings', 'versions'].map((list) => `spec.devices.*.attributes.*.${list}`),
  ),
];

export const resourceSlice = defineKind({
  ...COMMON,
  kind: 'ResourceSlice',
  plural: 'resourceslices',
  namespaced: false,
  generation: true,
  metadataOnUpdate: ['change'],
  create: {
    prepare(draft, context) {
      stampTaints(draft, context);
      dropGatedFields(SLICE_GATES, context.gates, draft, null);
    },
    validate: validateSlice,
  },
  update: {
    prepare(draft, old, context) {
      stampTaints(draft, context);
      // Compute the generation before dropping the fields of disabled feature gates. Setting such a field on a
      // ResourceSlice must increment the generation, even though the field is not stored. Other kinds do not count a
      // dropped field as a change.
      carryGeneration(draft, old);
      dropGatedFields(SLICE_GATES, context.gates, draft, old);
    },
    validate(object, old, errors) {
      validateSlice(object, errors);
      validateImmutable(object.spec.pool.name, old.spec.pool.name, 'spec.pool.name', errors);
      for (const name of ['driver', 'nodeName'])
        validateImmutable(object.spec[name], old.spec[name], `spec.${name}`, errors);
    },
  },
  selectableFields: {
    'spec.nodeName': (o) => o.spec?.nodeName ?? '',
    'spec.driver': (o) => o.spec?.driver ?? '',
  },
  columns: [
    NAME,
    text('Node', (o) => o.spec?.nodeName ?? ''),
    text('Driver', (o) => o.spec?.driver ?? ''),
    text('Pool', (o) => o.spec?.pool?.name ?? ''),
    AGE,
  ],
});
