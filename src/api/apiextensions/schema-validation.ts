import type { FieldErrors } from '../../schema/field-errors.ts';
import { fieldsSentEmpty, wasSentEmpty } from '../../schema/sent-empty.ts';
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
    const sent = schema[keyword] !== undefined || (keyword === 'dependencies' && wasSentEmpty(schema, keyword));
    if (sent) errors.forbidden(`${field}.${keyword}`, `${keyword} is not supported`);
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

/** The restrictions that a node inherits from its ancestors. */
interface Around {
  /** Whether the node is, or is inside, the `apiVersion`, `kind` or `metadata` of a resource. */
  readonly inMeta: boolean;
  /** Empty if this node may have a default. Otherwise the end of the error message, such as `in top-level kind`. */
  readonly noDefault: string;
}

function aroundProperty(schema: Json, name: string, root: boolean, around: Around): Around {
  const isResource = root || schema['x-kubernetes-embedded-resource'] === true;
  if (!isResource || !['apiVersion', 'kind', 'metadata'].includes(name)) return around;
  return { inMeta: true, noDefault: root ? `in top-level ${name}` : around.noDefault };
}

/** Validates the keywords, list types and CEL rules of a schema node and its descendants. It compiles no rules. */
function validateNode(schema: Json, field: string, around: Around, errors: FieldErrors): void {
  if (schema.default !== undefined && around.noDefault !== '')
    errors.forbidden(`${field}.default`, `must not be set ${around.noDefault}`);
  validateKeywords(schema, field, errors);
  if (around.inMeta && schema['x-kubernetes-embedded-resource'] === true)
    errors.forbidden(`${field}.x-kubernetes-embedded-resource`, 'must not be used inside of resource meta');
  if (isSchema(schema.additionalProperties)) {
    const noDefault = around.inMeta ? 'inside additionalProperties applying to object metadata' : around.noDefault;
    validateNode(schema.additionalProperties, `${field}.additionalProperties`, { ...around, noDefault }, errors);
  }
  const root = field.endsWith('openAPIV3Schema');
  for (const [name, property] of Object.entries<Json>(schema.properties ?? {}))
    validateNode(property, `${field}.properties[${name}]`, aroundProperty(schema, name, root, around), errors);
  for (const [sub, at] of junctors(schema, field)) validateNode(sub, at, around, errors);
  for (const [name, definition] of Object.entries<Json>(schema.definitions ?? {}))
    validateNode(definition, `${field}.definitions[${name}]`, around, errors);
  if (isSchema(schema.items)) validateNode(schema.items, `${field}.items`, around, errors);
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) {
    errors.invalid(`${field}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined');
  }
  validateListExtensions(schema, field, errors);
  validateRuleTexts(schema, field, errors);
}

/**
 * Returns the first unsupported keyword in the schema, at any depth. The structural check cannot run on a schema that
 * has such a keyword.
 */
function foreignKeyword(schema: Json): string | undefined {
  if (Array.isArray(schema.items)) return 'items';
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) return 'x-kubernetes-preserve-unknown-fields';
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

/**
 * Validates the root schema of a CRD that has a status subresource. Spec and status are then validated separately, so
 * the root must not use keywords that constrain the whole object.
 */
export function validateRootWithStatus(schema: Json, field: string, errors: FieldErrors): void {
  const when = 'at the root of the schema if the status subresource is enabled';
  if (schema.type && schema.type !== 'object')
    errors.invalid(`${field}.type`, schema.type, `only "object" is allowed as the type ${when}`);
  else {
    const keyword = [...Object.keys(schema), ...fieldsSentEmpty(schema)].find((each) => NOT_AT_ROOT.test(each));
    if (keyword !== undefined) errors.invalid(field, schema, `${keyword} is not allowed ${when}`);
  }
}

/**
 * Validates the schema of one CRD version: structure, defaults and keywords. Rules are compiled only if the structure and
 * defaults are valid.
 */
export function validateSchema(schema: Json, field: string, errors: FieldErrors): void {
  if (schema.nullable === true) errors.forbidden(`${field}.nullable`, 'nullable cannot be true at the root');
  const before = errors.list.length;
  const foreign = foreignKeyword(schema);
  if (foreign === undefined) validateStructure(schema, field, errors);
  if (foreign === undefined && errors.list.length === before) validateDefaults(schema as Schema, field, errors);
  const sound = foreign === undefined && errors.list.length === before;
  validateNode(schema, field, { inMeta: false, noDefault: '' }, errors);
  if (sound) validateRules(schema, field, errors);
  if (foreign !== undefined && errors.list.length === before)
    errors.invalid(field, '', `OpenAPIV3Schema '${foreign.replace('$', '')}' is not supported`);
}
