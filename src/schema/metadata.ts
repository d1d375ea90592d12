import { compareText, deepEqual } from '../base/json.ts';
import { byteLength, dns1123Label, dns1123Subdomain, labelValue, pathSegment, qualifiedName } from '../base/names.ts';
import { FieldErrors } from './field-errors.ts';
import type { KindDefinition, NameRule } from './kind.ts';
import type { KubeObject, ManagedFieldsEntry, OwnerReference } from './object.ts';

/** The limit on the total size of all annotation keys and values. */
export const MAX_ANNOTATION_BYTES = 256 * 1024;
const STANDARD_FINALIZERS: ReadonlySet<string> = new Set(['kubernetes', 'orphan', 'foregroundDeletion']);
const IMMUTABLE = 'field is immutable';

type Texts = Readonly<Record<string, string>>;

/**
 * Prepares a generateName prefix to be validated as a name. A prefix may end in a dash but a name may not, so such an
 * ending is replaced with a letter, as upstream does.
 */
function maskTrailingDash(name: string): string {
  return name.length > 1 && name.endsWith('-') ? `${name.slice(0, Math.max(0, name.length - 2))}a` : name;
}

/** Validates a name or a generateName prefix by a kind's rule, and returns the error messages. */
function nameMessages(rule: NameRule, name: string, prefix: boolean): readonly string[] {
  if (typeof rule === 'function') return rule(name);
  if (rule === 'path' || (rule === 'subdomain-name-only' && prefix)) return pathSegment(name, prefix);
  const checked = prefix ? maskTrailingDash(name) : name;
  return rule === 'label' ? dns1123Label(checked) : dns1123Subdomain(checked);
}

function sortedKeys(texts: Texts): string[] {
  return Object.keys(texts).sort(compareText);
}

export function validateLabels(labels: Texts | undefined, field: string, errors: FieldErrors): void {
  if (labels === undefined) return;
  for (const key of sortedKeys(labels)) {
    for (const message of qualifiedName(key)) errors.invalid(field, key, message);
    for (const message of labelValue(labels[key]!)) errors.invalid(field, labels[key], message);
  }
}

export function validateAnnotations(annotations: Texts | undefined, field: string, errors: FieldErrors): void {
  if (annotations === undefined) return;
  let bytes = 0;
  for (const key of sortedKeys(annotations)) {
    for (const message of qualifiedName(key.toLowerCase())) errors.invalid(field, key, message);
    bytes += byteLength(key) + byteLength(annotations[key]!);
  }
  if (bytes > MAX_ANNOTATION_BYTES) errors.tooLong(field, MAX_ANNOTATION_BYTES);
}

/** The version part of an apiVersion; empty if the apiVersion is malformed. */
function versionOf(apiVersion: string): string {
  const parts = apiVersion.split('/');
  return parts.length > 2 ? '' : parts[parts.length - 1]!;
}

function validateOwner(owner: OwnerReference, field: string, errors: FieldErrors): void {
  const { apiVersion = '', kind = '', name = '', uid = '' } = owner;
  if (versionOf(apiVersion) === '') errors.invalid(`${field}.apiVersion`, apiVersion, 'version must not be empty');
  if (kind === '') errors.invalid(`${field}.kind`, kind, 'must not be empty');
  if (name === '') errors.invalid(`${field}.name`, name, 'must not be empty');
  if (uid === '') errors.invalid(`${field}.uid`, uid, 'must not be empty');
  if (kind === 'Event' && apiVersion === 'v1') {
    errors.invalid(field, owner, '/v1, Kind=Event is disallowed from being an owner');
  }
}

function validateOwners(owners: readonly OwnerReference[] | undefined, field: string, errors: FieldErrors): void {
  let controller = '';
  for (const owner of owners ?? []) {
    validateOwner(owner, field, errors);
    if (owner.controller !== true) continue;
    const text = `${owner.kind}/${owner.name}`;
    if (controller === '') controller = text;
    else {
      const found = `Found "true" in references for ${controller} and ${text}`;
      errors.invalid(field, owners, `Only one reference can have Controller set to true. ${found}`);
    }
  }
}

function validateFinalizers(finalizers: readonly string[] | undefined, field: string, errors: FieldErrors): void {
  if (finalizers === undefined) return;
  for (const finalizer of finalizers) {
    for (const message of qualifiedName(finalizer)) errors.invalid(field, finalizer, message);
  }
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    errors.invalid(field, finalizers, 'finalizer orphan and foregroundDeletion cannot be both set');
  }
}

/** Rejects finalizers that have no domain prefix, except for the standard ones. This rule is for built-in kinds. */
function validateUnqualifiedFinalizers(object: KubeObject, errors: FieldErrors): void {
  object.metadata.finalizers?.forEach((finalizer, i) => {
    if (finalizer.includes('/') || STANDARD_FINALIZERS.has(finalizer)) return;
    const message = 'name is neither a standard finalizer name nor is it fully qualified';
    errors.invalid(`metadata.finalizers[${i}]`, finalizer, message);
  });
}

function isBuiltIn(apiVersion: string): boolean {
  const slash = apiVersion.indexOf('/');
  const group = slash < 0 ? '' : apiVersion.slice(0, slash);
  return !group.includes('.') || group.endsWith('.k8s.io');
}

export const MAX_MANAGER = 128;
const MAX_SUBRESOURCE = 256;

export function validateManager(manager: string, field: string, errors: FieldErrors): void {
  if (byteLength(manager) > MAX_MANAGER) errors.tooLong(field, MAX_MANAGER);
  const bad = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.exec(manager);
  if (bad === null) return;
  const code = bad[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
  errors.invalid(field, manager, `invalid character U+${code} (at position ${bad.index})`);
}

function validateEntry(entry: ManagedFieldsEntry, at: string, errors: FieldErrors): void {
  const { manager = '', operation = '', fieldsType, subresource = '' } = entry;
  if (operation !== 'Apply' && operation !== 'Update')
    errors.invalid(`${at}.operation`, operation, 'must be `Apply` or `Update`');
  if (fieldsType && fieldsType !== 'FieldsV1') errors.invalid(`${at}.fieldsType`, fieldsType, 'must be `FieldsV1`');
  validateManager(manager, `${at}.manager`, errors);
  if (byteLength(subresource) > MAX_SUBRESOURCE) errors.tooLong(`${at}.subresource`, MAX_SUBRESOURCE);
}

/**
 * Validates the managedFields entries, skipping managers that already appear in `old`. Earlier Perdure releases did not
 * validate manager names, so a stored object may have an invalid one, which must not block updates.
 */
function validateManagedFields({ metadata }: KubeObject, old: KubeObject | null, errors: FieldErrors): void {
  if (metadata.managedFields === undefined || metadata.managedFields === old?.metadata.managedFields) return;
  const stored = new Set(old?.metadata.managedFields?.map(({ manager }) => manager));
  metadata.managedFields.forEach((entry, i) => {
    if (!stored.has(entry.manager)) validateEntry(entry, `metadata.managedFields[${i}]`, errors);
  });
}

function validateCommon(object: KubeObject, errors: FieldErrors): void {
  const { metadata } = object;
  validateLabels(metadata.labels, 'metadata.labels', errors);
  validateAnnotations(metadata.annotations, 'metadata.annotations', errors);
  validateOwners(metadata.ownerReferences, 'metadata.ownerReferences', errors);
}

type MetadataRules = Pick<KindDefinition, 'nameRule' | 'anyFinalizers' | 'metadataOnUpdate'>;

const needsQualifiedFinalizers = (object: KubeObject, kind: MetadataRules): boolean =>
  kind.anyFinalizers !== true && isBuiltIn(object.apiVersion);

function validateGenerateName({ metadata }: KubeObject, rule: NameRule, errors: FieldErrors): void {
  const { generateName = '' } = metadata;
  if (generateName === '') return;
  for (const message of nameMessages(rule, generateName, true))
    errors.invalid('metadata.generateName', generateName, message);
}

function validateAllFinalizers(object: KubeObject, kind: MetadataRules, errors: FieldErrors): void {
  validateFinalizers(object.metadata.finalizers, 'metadata.finalizers', errors);
  if (needsQualifiedFinalizers(object, kind)) validateUnqualifiedFinalizers(object, errors);
}

/**
 * Validates the metadata of a new object, after name generation (apimachinery pkg/api/validation/objectmeta.go). Errors have upstream's
 * order and messages.
 */
export function validateMetadata(
  object: KubeObject,
  kind: MetadataRules & Pick<KindDefinition, 'namespaced'>,
  errors: FieldErrors,
): void {
  const { name = '', namespace = '', generation = 0 } = object.metadata;
  const rule = kind.nameRule ?? 'subdomain';
  validateGenerateName(object, rule, errors);
  if (name === '') errors.required('metadata.name', 'name or generateName is required');
  else for (const message of nameMessages(rule, name, false)) errors.invalid('metadata.name', name, message);
  if (!kind.namespaced) {
    if (namespace !== '') errors.forbidden('metadata.namespace', 'not allowed on this type');
  } else if (namespace === '') errors.required('metadata.namespace');
  else for (const message of dns1123Label(namespace)) errors.invalid('metadata.namespace', namespace, message);
  if (generation < 0) errors.invalid('metadata.generation', generation, 'must be greater than or equal to 0');
  validateCommon(object, errors);
  validateAllFinalizers(object, kind, errors);
  validateManagedFields(object, null, errors);
}

const FIXED = [
  'name',
  'namespace',
  'uid',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
] as const;

/** Validates the metadata that is immutable for every kind. */
function validateFixed(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const { metadata } = object;
  const before = old.metadata;
  if (before.deletionTimestamp !== undefined) {
    const known = new Set(before.finalizers);
    const added = [...new Set(metadata.finalizers)].filter((finalizer) => !known.has(finalizer)).sort(compareText);
    if (added.length > 0) {
      const list = `[]string{${added.map((finalizer) => JSON.stringify(finalizer)).join(', ')}}`;
      const message = `no new finalizers can be added if the object is being deleted, found new finalizers ${list}`;
      errors.forbidden('metadata.finalizers', message);
    }
  }
  if ((metadata.generation ?? 0) < (before.generation ?? 0)) {
    errors.invalid('metadata.generation', metadata.generation ?? 0, 'must not be decremented');
  }
  for (const field of FIXED) {
    if (metadata[field] !== before[field]) errors.invalid(`metadata.${field}`, metadata[field] ?? null, IMMUTABLE);
  }
}

/**
 * Whether an update's metadata has any error. This check is fast because it assumes that unchanged fields are valid.
 */
function suspicious(object: KubeObject, old: KubeObject, kind: MetadataRules): boolean {
  const { metadata } = object;
  const before = old.metadata;
  const found = new FieldErrors();
  validateFixed(object, old, found);
  if (metadata.labels !== before.labels) validateLabels(metadata.labels, '', found);
  if (metadata.annotations !== before.annotations) validateAnnotations(metadata.annotations, '', found);
  validateOwners(metadata.ownerReferences, '', found);
  if (!deepEqual(metadata.finalizers, before.finalizers)) validateAllFinalizers(object, kind, found);
  if (metadata.generateName !== before.generateName) validateGenerateName(object, kind.nameRule ?? 'subdomain', found);
  return found.list.length > 0;
}

/**
 * Validates updated metadata against the stored object. The resourceVersion is checked later, at commit.
 *
 * Some checks deliberately run more than once, as they do upstream (see `KindDefinition.metadataOnUpdate`). A repeated
 * error appears once in the Status message, but the causes list every occurrence.
 */
export function validateMetadataUpdate(
  object: KubeObject,
  old: KubeObject,
  kind: MetadataRules,
  errors: FieldErrors,
  metadataOnUpdate = kind.metadataOnUpdate,
): void {
  if (object.metadata === old.metadata) return;
  validateManagedFields(object, old, errors);
  if (!suspicious(object, old, kind)) return;
  const rules = metadataOnUpdate ?? (isBuiltIn(object.apiVersion) ? ['change', 'itself'] : ['change']);
  validateGenerateName(object, 'path', errors);
  validateCommon(object, errors);
  validateFinalizers(object.metadata.finalizers, 'metadata.finalizers', errors);
  validateFixed(object, old, errors);
  validateCommon(object, errors);
  for (const rule of rules) {
    if (rule === 'change') validateFixed(object, old, errors);
    validateCommon(object, errors);
    if (rule === 'itself') {
      validateGenerateName(object, kind.nameRule ?? 'subdomain', errors);
      validateAllFinalizers(object, kind, errors);
    } else if (needsQualifiedFinalizers(object, kind)) validateUnqualifiedFinalizers(object, errors);
  }
}
