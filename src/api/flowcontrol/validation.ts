import { dns1123Label } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { eachItem, notOneOf, oneOf, repeats, validateDnsLabel } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateSubdomain } from '../shared/validation.ts';

const VERBS = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch'];
const SUBJECTS = { Group: 'group', ServiceAccount: 'serviceAccount', User: 'user' } as const;
const MAX_QUEUES = 10_000_000;
/**
 * API Priority and Fairness hashes each flow of requests to pick `handSize` queues for it. Each pick consumes
 * log2(`queues`) bits of the hash. All picks together may consume at most this many bits.
 */
const HASH_BITS = 60;

function validateSubject(subject: Json, field: string, errors: FieldErrors): void {
  if (!Object.hasOwn(SUBJECTS, subject.kind)) {
    notOneOf(`${field}.kind`, subject.kind, Object.keys(SUBJECTS), errors);
    return;
  }
  for (const [kind, key] of Object.entries(SUBJECTS)) {
    const at = `${field}.${key}`;
    if (kind !== subject.kind) {
      if (subject[key]) errors.forbidden(at, `${key} is forbidden when subject kind is not '${kind}'`);
    } else if (!subject[key]) errors.required(at, `${key} is required when subject kind is '${kind}'`);
    else if (!subject[key].name) errors.required(`${at}.name`);
  }
  if (subject.kind !== 'ServiceAccount' || !subject.serviceAccount) return;
  const { name, namespace } = subject.serviceAccount;
  if (name && name !== '*') validateSubdomain(name, `${field}.serviceAccount.name`, errors);
  if (namespace) validateDnsLabel(namespace, `${field}.serviceAccount.namespace`, errors);
  else errors.required(`${field}.serviceAccount.namespace`, 'must specify namespace for service account');
}

/**
 * Validates a list in which `*`, if present, must be the only item. Returns the items that the caller still has to
 * validate: all of them, or none if `*` is present. `missing` is the error message for an empty `list`, or null if the
 * list may be empty.
 */
function literalItems(
  list: Json,
  what: string,
  missing: string | null,
  field: string,
  errors: FieldErrors,
): readonly string[] {
  const items: readonly string[] = list ?? [];
  if (items.length === 0 && missing !== null) errors.required(field, missing);
  if (!items.includes('*')) return items;
  if (items.length > 1) errors.invalid(field, items, `if '*' is present, must not specify other ${what}`);
  return [];
}

function validateVerbs({ verbs }: Json, field: string, errors: FieldErrors): void {
  const named = literalItems(verbs, 'verbs', 'verbs must contain at least one value', `${field}.verbs`, errors);
  if (named.some((verb) => !VERBS.includes(verb))) notOneOf(`${field}.verbs`, verbs, VERBS, errors);
}

function urlProblem(path: string): string | null {
  if (path === '') return 'must not be empty';
  if (!path.startsWith('/')) return 'must start with slash';
  if (path.includes(' ')) return 'must not contain white-space';
  if (path.includes('//')) return 'must not contain double slash';
  return path.replace(/\/\*$/, '').includes('*') ? 'wildcard can only do suffix matching' : null;
}

function validateResourceRule(rule: Json, field: string, errors: FieldErrors): void {
  validateVerbs(rule, field, errors);
  literalItems(
    rule.apiGroups,
    'api groups',
    'resource rules must supply at least one api group',
    `${field}.apiGroups`,
    errors,
  );
  literalItems(
    rule.resources,
    'resources',
    'resource rules must supply at least one resource',
    `${field}.resources`,
    errors,
  );
  const missing = rule.clusterScope
    ? null
    : 'resource rules that are not cluster scoped must supply at least one namespace';
  eachItem(
    literalItems(rule.namespaces, 'namespaces', missing, `${field}.namespaces`, errors),
    `${field}.namespaces`,
    (name, at) => {
      for (const message of dns1123Label(name))
        errors.invalid(at, name, `each member of this list must be '*' or a DNS-1123 label; ${message}`);
    },
  );
}

function validateRule({ subjects, resourceRules, nonResourceRules }: Json, field: string, errors: FieldErrors): void {
  if (!subjects?.length) errors.required(`${field}.subjects`, 'subjects must contain at least one value');
  eachItem(subjects, `${field}.subjects`, (subject, at) => validateSubject(subject, at, errors));
  if (!resourceRules && !nonResourceRules)
    errors.required(field, 'at least one of resourceRules and nonResourceRules has to be non-empty');
  eachItem(resourceRules, `${field}.resourceRules`, (rule, at) => validateResourceRule(rule, at, errors));
  eachItem(nonResourceRules, `${field}.nonResourceRules`, (rule, at) => {
    validateVerbs(rule, at, errors);
    const list = `${at}.nonResourceURLs`;
    const urls = literalItems(
      rule.nonResourceURLs,
      'non-resource URLs',
      'nonResourceURLs must contain at least one value',
      list,
      errors,
    );
    eachItem(urls, list, (url, place) => {
      const problem = urlProblem(url);
      if (problem !== null) errors.invalid(place, url, problem);
    });
  });
}

export function validateFlowSchema({ metadata, spec }: KubeObject, errors: FieldErrors): void {
  const { matchingPrecedence: precedence, distinguisherMethod: method } = spec;
  const refuse = (why: string): void => errors.invalid('spec.matchingPrecedence', precedence, why);
  if (precedence <= 0) refuse('must be a positive value');
  if (precedence > 10000) refuse('must not be greater than 10000');
  if (precedence === 1 && metadata.name !== 'exempt')
    refuse("only the schema named 'exempt' may have matchingPrecedence 1");
  const methods = ['ByNamespace', 'ByUser'];
  if (method && !methods.includes(method.type))
    notOneOf('spec.distinguisherMethod.type', { Type: method.type }, methods, errors);
  const level: string = spec.priorityLevelConfiguration?.name ?? '';
  if (level === '') errors.required('spec.priorityLevelConfiguration.name', 'must reference a priority level');
  else validateSubdomain(level, 'spec.priorityLevelConfiguration.name', errors);
  eachItem(spec.rules, 'spec.rules', (rule, at) => validateRule(rule, at, errors));
}

function validateShares(
  { nominalConcurrencyShares: shares, lendablePercent: lendable }: Json,
  field: string,
  errors: FieldErrors,
): void {
  if (shares < 0) errors.invalid(`${field}.nominalConcurrencyShares`, shares, 'must be a non-negative integer');
  if (lendable < 0 || lendable > 100)
    errors.invalid(`${field}.lendablePercent`, lendable, 'must be between 0 and 100, inclusive');
}

function validateQueuing(queuing: Json, field: string, errors: FieldErrors): void {
  const { queues, handSize } = queuing;
  for (const name of ['queueLengthLimit', 'queues', 'handSize']) {
    if (queuing[name] <= 0) errors.invalid(`${field}.${name}`, queuing[name], 'must be positive');
  }
  if (queues > MAX_QUEUES) errors.invalid(`${field}.queues`, queues, `must not be greater than ${MAX_QUEUES}`);
  if (handSize <= 0) return;
  if (handSize > queues) errors.invalid(`${field}.handSize`, handSize, `should not be greater than queues (${queues})`);
  else if (Math.ceil(Math.log2(queues) * handSize) > HASH_BITS) {
    const what = `required entropy bits of deckSize ${queues} and handSize ${handSize}`;
    errors.invalid(`${field}.handSize`, handSize, `${what} should not be greater than ${HASH_BITS}`);
  }
}

function validateLimited(limited: Json, errors: FieldErrors): void {
  const {
    limitResponse: { type, queuing },
    borrowingLimitPercent: borrowing,
  } = limited;
  const field = 'spec.limited.limitResponse';
  validateShares(limited, 'spec.limited', errors);
  oneOf(type, ['Queue', 'Reject'], `${field}.type`, errors);
  if (type === 'Reject' && queuing)
    errors.forbidden(`${field}.queuing`, 'must be nil if limited.limitResponse.type is not Limited');
  if (type === 'Queue' && queuing) validateQueuing(queuing, `${field}.queuing`, errors);
  if (type === 'Queue' && !queuing)
    errors.required(`${field}.queuing`, 'must not be empty if limited.limitResponse.type is Limited');
  if (borrowing < 0)
    errors.invalid('spec.limited.borrowingLimitPercent', borrowing, 'if specified, must be a non-negative integer');
}

export function validatePriorityLevel({ metadata, spec }: KubeObject, errors: FieldErrors): void {
  const { type, limited, exempt } = spec;
  if ((metadata.name === 'exempt') !== (type === 'Exempt'))
    errors.invalid('spec.type', type, "must be 'Exempt' if and only if `name` is 'exempt'");
  oneOf(type, ['Exempt', 'Limited'], 'spec.type', errors);
  if (type === 'Exempt') {
    if (limited) errors.forbidden('spec.limited', 'must be nil if the type is not Limited');
    if (exempt) validateShares(exempt, 'spec.exempt', errors);
  } else if (type === 'Limited') {
    if (exempt) errors.forbidden('spec.exempt', 'must be nil if the type is Limited');
    if (limited) validateLimited(limited, errors);
    else errors.required('spec.limited', 'must not be empty when type is Limited');
  }
}

export function validateFlowStatus({ status }: KubeObject, _old: KubeObject, errors: FieldErrors): void {
  const repeated = repeats();
  eachItem(status?.conditions, 'status.conditions', ({ type = '' }, at) => {
    if (repeated(type)) errors.duplicate(`${at}.type`, type);
    if (type === '') errors.required(`${at}.type`);
  });
}
