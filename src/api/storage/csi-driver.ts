import { deepEqual } from '../../base/json.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { gated } from '../../schema/gated-fields.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { notOneOf } from '../shared/checks.ts';
import { AGE, flag, NAME, text } from '../shared/columns.ts';
import type { Json } from '../shared/json.ts';
import { carryGeneration, validateImmutable } from '../shared/transitions.ts';

const POLICIES = ['ReadWriteOnceWithFSType', 'File', 'None'];
const MODES = ['Persistent', 'Ephemeral'];
const TOKENS_IN_ATTRIBUTES =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes';

function defaults(draft: Draft): void {
  draft.spec ??= {};
  const { spec } = draft;
  spec.attachRequired ??= true;
  spec.podInfoOnMount ??= false;
  spec.storageCapacity ??= false;
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
  if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ['Persistent'];
  spec.requiresRepublish ??= false;
  spec.seLinuxMount ??= false;
}

function validateTokens(requests: readonly Json[], errors: FieldErrors): void {
  const seen = new Set<string>();
  for (const [i, { audience = '', expirationSeconds }] of requests.entries()) {
    const field = `spec.tokenRequests[${i}]`;
    if (seen.has(audience)) {
      errors.duplicate(`${field}.audience`, audience);
      continue;
    }
    seen.add(audience);
    if (expirationSeconds === undefined) continue;
    if (expirationSeconds < 600) {
      errors.invalid(
        `${field}.expirationSeconds`,
        expirationSeconds,
        'may not specify a duration less than 10 minutes',
      );
    }
    if (expirationSeconds > 2 ** 32) {
      errors.invalid(
        `${field}.expirationSeconds`,
        expirationSeconds,
        'may not specify a duration larger than 2^32 seconds',
      );
    }
  }
}

function validate(object: KubeObject, errors: FieldErrors): void {
  const { spec } = object;
  validateTokens(spec.tokenRequests ?? [], errors);
  if (!POLICIES.includes(spec.fsGroupPolicy)) errors.notSupported('spec.fsGroupPolicy', spec.fsGroupPolicy, POLICIES);
  for (const mode of spec.volumeLifecycleModes ?? []) {
    if (!MODES.includes(mode)) notOneOf('spec.volumeLifecycleModes', mode, MODES, errors);
  }
  const { nodeAllocatableUpdatePeriodSeconds: period, serviceAccountTokenInSecrets: inSecrets } = spec;
  if (period < 10)
    errors.invalid('spec.nodeAllocatableUpdatePeriodSeconds', period, 'must be greater than or equal to 10 seconds');
  if (inSecrets !== undefined && !spec.tokenRequests?.length)
    errors.invalid(
      'spec.serviceAccountTokenInSecrets',
      inSecrets,
      'serviceAccountTokenInSecrets is set but no tokenRequests are specified',
    );
}

const warnings = ({ spec }: KubeObject): readonly string[] =>
  spec.tokenRequests?.length > 0 && spec.serviceAccountTokenInSecrets === undefined ? [TOKENS_IN_ATTRIBUTES] : [];

/**
 * Increments `metadata.generation` if the spec changed. A CSIDriver is created without a generation, so the first
 * change sets it to 1.
 */
function countChange(draft: Draft, old: KubeObject): void {
  carryGeneration(draft, old);
}

export const csiDriver = defineKind({
  group: 'storage.k8s.io',
  version: 'v1',
  kind: 'CSIDriver',
  plural: 'csidrivers',
  namespaced: false,
  returnsDeleted: true,
  unconditionalUpdate: false,
  defaults,
  metadataOnUpdate: ['change'],
  gatedFields: [gated('VolumeLimitScaling', 'spec.preventPodSchedulingIfMissing')],
  create: { validate, warnings },
  update: {
    prepare: countChange,
    warnings: (object, old) => (deepEqual(object.spec.tokenRequests, old.spec.tokenRequests) ? [] : warnings(object)),
    validate(object, old, errors) {
      validate(object, errors);
      validateImmutable(object.spec.attachRequired, old.spec.attachRequired, 'spec.attachedRequired', errors);
      validateImmutable(
        object.spec.volumeLifecycleModes,
        old.spec.volumeLifecycleModes,
        'spec.volumeLifecycleModes',
        errors,
      );
    },
  },
  columns: [
    NAME,
    flag('AttachRequired', (o) => o.spec.attachRequired !== false),
    flag('PodInfoOnMount', (o) => o.spec.podInfoOnMount === true),
    flag('StorageCapacity', (o) => o.spec.storageCapacity === true),
    text(
      'TokenRequests',
      (o) => (o.spec.tokenRequests ?? []).map((r: Json) => r.audience ?? '').join(',') || '<unset>',
    ),
    flag('RequiresRepublish', (o) => o.spec.requiresRepublish === true),
    text('Modes', (o) => (o.spec.volumeLifecycleModes ?? []).join(',') || '<none>'),
    AGE,
  ],
});
