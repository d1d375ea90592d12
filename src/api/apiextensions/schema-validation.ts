import type { FieldErrors } from '../../schema/field-errors.ts';
import { validateDefaults } from '../../schema/structural/defaults.ts';
import type { Schema } from '../../schema/structural/schema.ts';
import type { Json } from '../shared/json.ts';
import { validateListExtensions } from './schema-lists.ts';
import { validateRules, validateRuleTexts } from './schema-rules.ts';
import { isSchema, junctors, validateStructure } from './schema-structure.ts';

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const UNSUPPORTED = ['id', 'additionalItems', 'patternProperties', 'definitions', 'dependencies', '$ref'];

function validateKeywords(schema: Json, field: string, errors: FieldErrors): void {
  const { type = '' } = schema;
  if (type !== '' && !TYPES.includes(type)) errors.notSupported(`${field}.type`, type, TYPES);
  for (const keyword of UNSUPPORTED) {
    if (schema[keyword] !== undefined) errors.forbidden(`${field}.${keyword}`, `${keyword} is not supported`);
  }
  if (type === 'null') {
    errors.forbidden(`${field}.type`, 'type cannot be set to null, use nullable as an alternative');
  }
  if (Array.isArray(schema.items)) errors.forbidden(`${field}.items`, 'items must be a schema object and not an array');
  if (schema.uniqueItems === true) {
    errors.forbidden(
      `${field}.uniqueItems`,
      'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
    );
  }
  const extra = schema.additionalProperties;
  const both = extra !== undefined && Object.keys(schema.properties ?? {}).length > 0;
  if (both && (extra === false || isSchema(extra))) {
    errors.forbidden(`${field}.additionalProperties`, 'additionalProperties and properties are mutual exclusive');
  }
}

/** Keywords, list types and texts of rules of a node and of all below it; `meta` names the type or metadata around. */
function validateNode(schema: Json, field: string, meta: string, errors: FieldErrors): void {
  if (schema.default !== undefined && meta !== '') {
    errors.forbidden(`${field}.default`, `must not be set in top-level ${meta}`);
  }
  validateKeywords(schema, field, errors);
  if (isSchema(schema.additionalProperties)) {
    validateNode(schema.additionalProperties, `${field}.additionalProperties`, meta, errors);
  }
  const root = field.endsWith('openAPIV3Schema');
  for (const [name, property] of Object.entries<Json>(schema.properties ?? {})) {
    const own = root && ['apiVersion', 'kind', 'metadata'].includes(name) ? name : meta;
    validateNode(property, `${field}.properties[${name}]`, own, errors);
  }
  for (const [sub, at] of junctors(schema, field)) validateNode(sub, at, meta, errors);
  if (isSchema(schema.items)) validateNode(schema.items, `${field}.items`, meta, errors);
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) {
    errors.invalid(`${field}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined');
  }
  validateListExtensions(schema, field, errors);
  validateRuleTexts(schema, field, errors);
}

/** A keyword anywhere in the schema that rules out judging its structure. */
function foreignKeyword(schema: Json): string | undefined {
  if (Array.isArray(schema.items)) return 'items';
  const below = [
    schema.items,
    schema.additionalProperties,
    ...Object.values(schema.properties ?? {}),
    ...junctors(schema, '').map(([sub]) => sub),
  ];
  return (
    [...UNSUPPORTED, '$schema'].find((keyword) => schema[keyword] !== undefined) ??
    below.filter(isSchema).map(foreignKeyword).find(Boolean)
  );
}

const NOT_AT_ROOT =
  /^(\$ref|\$schema|id|nullable|default|enum|(max|min)Properties|(all|one|any)Of|not|additional\w+|patternProperties|dependencies|definitions|x-kubernetes-(embedded|int|list|map).*)$/;

/** With a status subresource, spec and status are validated apart, so the root cannot constrain the object as a whole. */
export function validateRootWithStatus(schema: Json, field: string, errors: FieldErrors): void {
  const when = 'at the root of the schema if the status subresource is enabled';
  if (schema.type && schema.type !== 'object')
    errors.invalid(`${field}.type`, schema.type, `only "object" is allowed as the type ${when}`);
  else {
    const keyword = Object.keys(schema).find((each) => NOT_AT_ROOT.test(each));
    if (keyword !== undefined) errors.invalid(field, schema, `${keyword} is not allowed ${when}`);
  }
}

/**
 * The schema of one version of a custom resource: its structure (KEP-1693), defaults, keywords, and rules when the
 * structure and the defaults are in order.
 */
export function validateSchema(schema: Json, field: string, errors: FieldErrors): void {
  if (schema.nullable === true) errors.forbidden(`${field}.nullable`, 'nullable cannot be true at the root');
  const before = errors.list.length;
  const foreign = foreignKeyword(schema);
  if (foreign === undefined) validateStructure(schema, field, errors);
  if (foreign === undefined && errors.list.length === before) validateDefaults(schema as Schema, field, errors);
  const sound = foreign === undefined && errors.list.length === before;
  validateNode(schema, field, '', errors);
  if (sound) validateRules(schema, field, errors);
  if (foreign !== undefined && errors.list.length === before)
    errors.invalid(field, '', `OpenAPIV3Schema '${foreign.replace('$', '')}' is not supported`);
}
