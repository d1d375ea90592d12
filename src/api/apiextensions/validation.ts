import { deepEqual } from '../../base/json.ts';
import { byteLength, dns1035Label, dns1123Subdomain } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { followPath } from '../../schema/structural/field-path.ts';
import type { Schema } from '../../schema/structural/schema.ts';
import { validateClientConfig, validateReviewVersions } from '../admissionregistration/client-config.ts';
import { oneOf } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateNames } from './names.ts';
import { validateRootWithStatus, validateSchema } from './schema-validation.ts';

const NO_SIMPLE_PATH = 'must be a simple json path starting with .';
const SCOPES = ['Cluster', 'Namespaced'];
const STRATEGIES = ['None', 'Webhook'];
const COLUMN_TYPES = ['integer', 'number', 'string', 'boolean', 'date'];
const COLUMN_FORMATS = ['int32', 'int64', 'float', 'double', 'byte', 'date', 'date-time', 'password'];

function validateGroup(group: string, errors: FieldErrors): void {
  const field = 'spec.group';
  const messages = group === '' ? [] : dns1123Subdomain(group);
  if (group === '') errors.required(field);
  else if (messages.length > 0) errors.invalid(field, group, messages.join(','));
  else if (!group.includes('.')) errors.invalid(field, group, 'should be a domain with at least one dot');
}

function validateColumns(columns: readonly Json[], field: string, errors: FieldErrors): void {
  for (const [i, { name = '', type = '', format = '', jsonPath = '' }] of columns.entries()) {
    const at = `${field}.additionalPrinterColumns[${i}]`;
    if (name === '') errors.required(`${at}.name`);
    if (type === '') errors.required(`${at}.type`, `must be one of ${[...COLUMN_TYPES].sort().join(',')}`);
    else if (!COLUMN_TYPES.includes(type)) {
      errors.invalid(`${at}.type`, type, `must be one of ${[...COLUMN_TYPES].sort().join(',')}`);
    }
    if (format !== '' && !COLUMN_FORMATS.includes(format)) {
      errors.invalid(`${at}.format`, format, `must be one of ${[...COLUMN_FORMATS].sort().join(',')}`);
    }
    if (jsonPath === '') errors.required(`${at}.JSONPath`);
    else if (!jsonPath.startsWith('.')) errors.invalid(`${at}.JSONPath`, jsonPath, NO_SIMPLE_PATH);
  }
}

/** Validates a required path below one of the `roots`, such as `.status.x`. */
function validateScalePath(
  path: string | undefined,
  roots: readonly string[],
  field: string,
  errors: FieldErrors,
): void {
  if (!path) errors.required(field);
  else if (!path.startsWith('.')) errors.invalid(field, path, NO_SIMPLE_PATH);
  else if (!roots.some((root) => path.startsWith(`${root}.`)))
    errors.invalid(
      field,
      path,
      `should be a json path under ${roots.length > 1 ? 'either ' : ''}${roots.join(' or ')}`,
    );
}

function validateDeprecation({ deprecated, deprecationWarning: text }: Json, field: string, errors: FieldErrors): void {
  if (text === undefined) return;
  const at = text.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u);
  if (deprecated !== true) errors.invalid(field, text, 'can only be set for deprecated versions');
  else if (text === '') errors.invalid(field, text, 'must not be an empty string');
  else if (byteLength(text) > 256) errors.invalid(field, text, 'must be <= 256 characters long');
  else if (at >= 0)
    errors.invalid(
      field,
      text,
      `must only contain printable UTF-8 characters; non-printable character found at index ${at}`,
    );
}

function validateSubresources(subresources: Json, field: string, errors: FieldErrors): void {
  const scale = subresources?.scale;
  if (scale === undefined) return;
  const at = `${field}.subresources.scale`;
  validateScalePath(scale.specReplicasPath, ['.spec'], `${at}.specReplicasPath`, errors);
  validateScalePath(scale.statusReplicasPath, ['.status'], `${at}.statusReplicasPath`, errors);
  if (scale.labelSelectorPath) {
    validateScalePath(scale.labelSelectorPath, ['.spec', '.status'], `${at}.labelSelectorPath`, errors);
  }
}

const MAX_SELECTABLE = 8;

/** Validates selectable fields, which must be scalar fields declared in the schema. */
function validateSelectable(fields: readonly Json[], schema: Schema, field: string, errors: FieldErrors): void {
  const seen = new Set<string>();
  for (const [i, { jsonPath = '' }] of fields.entries()) {
    const at = `${field}[${i}].jsonPath`;
    if (jsonPath === '') {
      errors.required(at);
      continue;
    }
    const found = followPath(jsonPath, schema, false);
    if (typeof found === 'string') {
      errors.invalid(at, jsonPath, `is an invalid path: ${found}`);
      continue;
    }
    if (/^metadata\b/.test(found.path)) errors.invalid(at, jsonPath, 'must not point to fields in metadata');
    if (!['string', 'boolean', 'integer'].includes(found.schema.type ?? '')) {
      const also = 'Enum string fields and strings with formats are allowed.';
      errors.invalid(at, jsonPath, `must point to a field of type string, boolean or integer. ${also}`);
    }
    if (seen.has(found.path)) errors.duplicate(at, jsonPath);
    seen.add(found.path);
  }
  if (seen.size > MAX_SELECTABLE) errors.tooMany(field, seen.size, MAX_SELECTABLE);
}

/**
 * Returns the field path for errors in the setting `part` (such as `schema`) of version `i`. If the setting is the same
 * in all versions, upstream moves it from `spec.versions[i]` up to `spec` before validating, so errors name `spec`.
 */
function fieldOf(versions: readonly Json[], part: string, i: number): string {
  const same = versions.every((version) => deepEqual(version[part] ?? null, versions[0]![part] ?? null));
  return same ? 'spec' : `spec.versions[${i}]`;
}

function validateVersion(versions: readonly Json[], i: number, errors: FieldErrors): void {
  const version = versions[i]!;
  const schema = version.schema?.openAPIV3Schema;
  const once = (part: string): string | null => {
    const field = fieldOf(versions, part, i);
    return field === 'spec' && i > 0 ? null : field;
  };
  validateDeprecation(version, `spec.versions[${i}].deprecationWarning`, errors);
  const schemaField = once('schema');
  if (schema === undefined) errors.required(`spec.versions[${i}].schema.openAPIV3Schema`);
  else if (schemaField !== null) {
    const at = schemaField === 'spec' ? 'spec.validation' : `${schemaField}.schema`;
    const sharing = schemaField === 'spec' ? versions : [version];
    if (sharing.some(({ subresources }) => subresources?.status !== undefined))
      validateRootWithStatus(schema, `${at}.openAPIV3Schema`, errors);
    validateSchema(schema, `${at}.openAPIV3Schema`, errors);
  }
  const selectable = version.selectableFields === undefined ? null : once('selectableFields');
  if (selectable !== null) {
    const at = `${selectable}.selectableFields`;
    // Reproduce an upstream quirk: `selectableFields` is rejected unless `fieldOf` gives it the same path as the
    // schema. For example, it is rejected if all versions share one schema but have different `selectableFields`.
    if (schema !== undefined && selectable === fieldOf(versions, 'schema', i))
      validateSelectable(version.selectableFields, schema, at, errors);
    else if (selectable === 'spec') errors.invalid(at, '', 'may only be set when validations.schema is included');
    else errors.invalid(at, '', 'may only be set when `version.schema.openAPIV3Schema` is not included');
  }
  const subresources = once('subresources');
  if (subresources !== null) validateSubresources(version.subresources, subresources, errors);
  const columns = once('additionalPrinterColumns');
  if (columns !== null) validateColumns(version.additionalPrinterColumns ?? [], columns, errors);
}

function validateVersionNames(versions: readonly Json[], errors: FieldErrors): void {
  for (const [i, { name = '' }] of versions.entries()) {
    const messages = dns1035Label(name);
    if (messages.length > 0) errors.invalid(`spec.versions[${i}].name`, name, messages.join(','));
  }
  if (new Set(versions.map((version) => version.name)).size < versions.length) {
    errors.invalid('spec.versions', versions, 'must contain unique version names');
  }
  if (versions.filter((version) => version.storage === true).length !== 1) {
    errors.invalid('spec.versions', versions, 'must have exactly one version marked as storage version');
  }
  const messages = versions[0]?.name ? dns1035Label(versions[0].name) : [];
  if (messages.length > 0) errors.invalid('spec.version', versions[0].name, messages.join(','));
}

function validateConversion(conversion: Json, errors: FieldErrors): void {
  if (conversion === undefined) return;
  const field = 'spec.conversion';
  oneOf(conversion.strategy ?? '', STRATEGIES, `${field}.strategy`, errors);
  const { webhook } = conversion;
  if (conversion.strategy !== 'Webhook') {
    if (webhook?.clientConfig !== undefined) {
      errors.forbidden(`${field}.webhookClientConfig`, 'should not be set when strategy is not set to Webhook');
    }
    if (webhook?.conversionReviewVersions?.length > 0)
      errors.forbidden(`${field}.conversionReviewVersions`, 'should not be set when strategy is not set to Webhook');
    return;
  }
  const config = webhook?.clientConfig;
  if (config === undefined) {
    errors.required(`${field}.webhookClientConfig`, 'required when strategy is set to Webhook');
  } else validateClientConfig(config, `${field}.webhookClientConfig`, errors);
  const versions: readonly string[] = webhook?.conversionReviewVersions ?? [];
  if (versions.length === 0) errors.required(`${field}.conversionReviewVersions`);
  else validateReviewVersions(versions, `${field}.conversionReviewVersions`, errors);
}

function validateStored(stored: readonly string[] | undefined, versions: readonly Json[], errors: FieldErrors): void {
  const field = 'status.storedVersions';
  if ((stored ?? []).length === 0) {
    errors.invalid(field, null, 'must have at least one stored version');
    return;
  }
  const open = new Map(stored!.map((name, i) => [name, i]));
  for (const version of versions) {
    if (open.delete(version.name)) continue;
    if (version.storage === true) errors.invalid(field, version, `must have the storage version ${version.name}`);
  }
  for (const [name, i] of open)
    errors.invalid(
      `${field}[${i}]`,
      name,
      `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`,
    );
}

/** Validates a CRD, with errors in upstream's order. */
export function validateDefinition(object: KubeObject, errors: FieldErrors): void {
  const spec: Json = object.spec ?? {};
  const versions: readonly Json[] = spec.versions ?? [];

  validateGroup(spec.group ?? '', errors);
  oneOf(spec.scope ?? '', SCOPES, 'spec.scope', errors);
  if (spec.preserveUnknownFields === true) {
    errors.invalid(
      'spec.preserveUnknownFields',
      true,
      'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead',
    );
  }
  validateVersionNames(versions, errors);
  validateNames(spec.names ?? {}, errors);
  for (let i = 0; i < versions.length; i++) validateVersion(versions, i, errors);
  validateConversion(spec.conversion, errors);
  validateStored(object.status?.storedVersions, versions, errors);
}
