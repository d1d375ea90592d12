import { deepEqual } from '../../base/json.ts';
import { compareQuantity } from '../../base/quantity.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { IMMUTABLE } from '../shared/checks.ts';
import { claimSizeWarnings, defaultClaimSpec, validateClaimSpec } from '../shared/claim-spec.ts';
import { AGE, NAME, text, wide } from '../shared/columns.ts';
import { difference } from '../shared/difference.ts';
import type { Json } from '../shared/json.ts';
import { keepOld, validateImmutable } from '../shared/transitions.ts';
import { validateClaimStatus } from './persistent-volume-claim-status.ts';
import { accessModesText, classAnnotationWarning, storageClassOf, volumePhase } from './volume-text.ts';

const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';
const SNAPSHOTS = 'snapshot.storage.k8s.io';

function defaults(draft: Draft): void {
  draft.spec ??= {};
  defaultClaimSpec(draft.spec);
  draft.status ??= {};
  draft.status.phase ||= 'Pending';
}

function isClaimOrSnapshot(source: Json): boolean {
  const group: string = source.apiGroup ?? '';
  if (source.kind === 'PersistentVolumeClaim') return group === '';
  return source.kind === 'VolumeSnapshot' && group === SNAPSHOTS;
}

/**
 * Keeps `dataSource` and `dataSourceRef` in sync by copying the field that is set to the field that is missing
 * (KEP-1495). A newly set `dataSource` that is neither a PVC nor a VolumeSnapshot is dropped instead of copied.
 */
function alignDataSources({ spec }: Draft, old: Json): void {
  // Drop a new `dataSourceRef` that names a namespace, because the feature gate for cross-namespace data sources is
  // off.
  if (spec.dataSourceRef?.namespace && old?.dataSourceRef === undefined) delete spec.dataSourceRef;
  if (spec.dataSourceRef !== undefined) {
    const { namespace, ...local } = spec.dataSourceRef;
    if (!namespace) spec.dataSource ??= local;
  } else if (spec.dataSource === undefined) return;
  else if (old?.dataSource !== undefined || isClaimOrSnapshot(spec.dataSource))
    spec.dataSourceRef = { ...spec.dataSource };
  else delete spec.dataSource;
}

const validate = (object: KubeObject, errors: FieldErrors): void => validateClaimSpec(object.spec, 'spec', errors);

function warnings(object: KubeObject): readonly string[] {
  return [...classAnnotationWarning(object, 'storageClassName'), ...claimSizeWarnings(object.spec, 'spec')];
}

const CLAIM_SPEC = 'io.k8s.api.core.v1.PersistentVolumeClaimSpec';

/**
 * Returns the old and the new PVC spec with their mutable fields made equal. Any remaining difference is a forbidden
 * change.
 */
function comparableSpecs(object: KubeObject, old: KubeObject): { readonly before: Json; readonly after: Json } {
  const before = { ...old.spec };
  const after = { ...object.spec };
  const putBack = (field: string): void => {
    if (old.spec[field] === undefined) delete after[field];
    else after[field] = old.spec[field];
  };
  if ((old.spec.volumeName ?? '') === '' && after.volumeName !== undefined) before.volumeName = after.volumeName;
  const annotated = old.metadata.annotations?.[CLASS_ANNOTATION] ?? after.storageClassName;
  if (old.spec.storageClassName === undefined && after.storageClassName === annotated) putBack('storageClassName');
  if (object.status?.phase !== 'Bound') return { before, after };
  if (after.resources?.requests !== undefined) {
    const storage = old.spec.resources?.requests?.storage;
    after.resources = { ...after.resources, requests: { ...after.resources.requests, storage } };
  }
  putBack('volumeAttributesClassName');
  return { before, after };
}

/**
 * Rejects a change to the beta storage class annotation. As an exception, an update may remove the annotation if it
 * also adds `storageClassName` with the same value.
 */
function validateClassAnnotation(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const before = old.metadata.annotations?.[CLASS_ANNOTATION];
  const now = object.metadata.annotations?.[CLASS_ANNOTATION];
  const replaced = old.spec.storageClassName === undefined && object.spec.storageClassName === before;
  if (before !== undefined && replaced && (now === undefined || now === before)) return;
  if ((now ?? '') !== (before ?? '')) {
    errors.invalid(`metadata.annotations.${CLASS_ANNOTATION}`, now ?? '', IMMUTABLE);
  }
}

function validateAttributesChange({ spec }: KubeObject, old: KubeObject, errors: FieldErrors): void {
  if (old.status?.currentVolumeAttributesClassName === undefined || spec.volumeAttributesClassName) return;
  if (spec.volumeAttributesClassName === old.spec.volumeAttributesClassName) return;
  const what = spec.volumeAttributesClassName === undefined ? 'nil' : 'empty string';
  errors.forbidden(
    'spec.volumeAttributesClassName',
    `update to ${what} is forbidden when status.currentVolumeAttributesClassName is not nil`,
  );
}

function validateUpdate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  validate(object, errors);
  validateClassAnnotation(object, old, errors);
  const specs = comparableSpecs(object, old);
  if (!deepEqual(specs.after, specs.before)) {
    const rule =
      'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims';
    errors.forbidden('spec', `${rule}\n${difference(CLAIM_SPEC, specs.before, specs.after)}`);
  }
  const size: string = object.spec.resources?.requests?.storage ?? '0';
  const before: string = old.spec.resources?.requests?.storage ?? '0';
  if (compareQuantity(size, before) < 0) {
    if (compareQuantity(size, old.status?.capacity?.storage ?? '0') <= 0) {
      errors.forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity');
    }
  }
  validateImmutable(object.spec.volumeMode, old.spec.volumeMode, 'volumeMode', errors);
  validateAttributesChange(object, old, errors);
}

const bound = (object: KubeObject): boolean => (object.spec?.volumeName ?? '') !== '';

export const persistentVolumeClaim = defineKind({
  group: '',
  version: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
  shortNames: ['pvc'],
  namespaced: true,
  returnsDeleted: true,
  defaults,
  create: {
    prepare(draft) {
      draft.status = { phase: 'Pending' };
      alignDataSources(draft, undefined);
    },
    validate,
    warnings,
  },
  update: {
    prepare(draft, old) {
      keepOld(draft, old, 'status');
      alignDataSources(draft, old.spec);
    },
    validate: validateUpdate,
    warnings,
  },
  status: {
    prepare: (draft, old) => keepOld(draft, old, 'spec'),
    validate: (object, _old, errors) => validateClaimStatus(object, errors),
  },
  columns: [
    NAME,
    text('Status', volumePhase),
    text('Volume', (o) => o.spec?.volumeName ?? ''),
    text('Capacity', (o) => (bound(o) ? (o.status?.capacity?.storage ?? '0') : '')),
    text('Access Modes', (o) => (bound(o) ? accessModesText(o.status?.accessModes) : '')),
    text('StorageClass', storageClassOf),
    text('VolumeAttributesClass', (o) => o.spec?.volumeAttributesClassName ?? '<unset>'),
    AGE,
    wide('VolumeMode', (o) => o.spec?.volumeMode ?? '<unset>'),
  ],
});
