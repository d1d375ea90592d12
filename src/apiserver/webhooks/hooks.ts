import type { LabelSelector } from '../../schema/selectors.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { Attributes, Operation } from '../admission/plugin.ts';
import { type Core, lookup, lookupAll } from '../core.ts';
import { type ServedKind, storePrefix } from '../registry.ts';

const GROUP = 'admissionregistration.k8s.io';
const PLURALS = { mutating: 'mutatingwebhookconfigurations', validating: 'validatingwebhookconfigurations' } as const;
/**
 * The resources that configure admission. Webhooks are never called for these resources, so a broken webhook cannot
 * block the change that would fix it.
 */
const EXEMPT: ReadonlySet<string> = new Set([
  PLURALS.mutating,
  PLURALS.validating,
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
  'mutatingadmissionpolicies',
  'mutatingadmissionpolicybindings',
]);

export type Phase = keyof typeof PLURALS;

export interface Rule {
  readonly operations: readonly string[];
  readonly apiGroups: readonly string[];
  readonly apiVersions: readonly string[];
  readonly resources: readonly string[];
  readonly scope?: '*' | 'Cluster' | 'Namespaced';
  /** Only admission policies use this field; webhook rules do not have it. */
  readonly resourceNames?: readonly string[];
}

/** One webhook of a configuration, with API defaults applied (KEP-492). */
export interface Hook {
  readonly name: string;
  readonly clientConfig: {
    readonly url?: string;
    readonly service?: {
      readonly namespace: string;
      readonly name: string;
      readonly path?: string;
      readonly port?: number;
    };
    /** Base64-encoded PEM. Without it, the public CAs are trusted. */
    readonly caBundle?: string;
  };
  readonly rules?: readonly Rule[];
  readonly failurePolicy?: 'Fail' | 'Ignore';
  readonly matchPolicy?: 'Exact' | 'Equivalent';
  readonly namespaceSelector?: LabelSelector;
  readonly objectSelector?: LabelSelector;
  readonly sideEffects: 'None' | 'NoneOnDryRun' | 'Some' | 'Unknown';
  readonly timeoutSeconds?: number;
  readonly admissionReviewVersions: readonly string[];
  readonly reinvocationPolicy?: 'Never' | 'IfNeeded';
  readonly matchConditions?: readonly { readonly name: string; readonly expression: string }[];
}

/** A webhook to call. `kind` is the API version of the resource that the webhook's rules matched. */
export interface Match {
  readonly hook: Hook;
  readonly kind: ServedKind;
}

const includes = (list: readonly string[], wanted: string): boolean => list.includes('*') || list.includes(wanted);

/**
 * Whether any pattern matches the resource and subresource. A pattern is `RESOURCE` or `RESOURCE/SUBRESOURCE`, such as
 * `pods` or `pods/status`. Either part can be `*`, and a pattern with `*` in both parts matches everything (API field
 * doc of rules.resources).
 */
function namesResource(patterns: readonly string[], plural: string, subresource: string): boolean {
  return patterns.some((pattern) => {
    const [resource = '', sub = ''] = pattern.split('/');
    return (resource === '*' || resource === plural) && (sub === '*' || sub === subresource);
  });
}

/** Whether a rule matches an operation on this version of a resource. */
function isNamed(rule: Rule, operation: Operation, { definition }: ServedKind, subresource: string): boolean {
  const scope = rule.scope ?? '*';
  // Namespace objects count as cluster-scoped.
  if (scope === 'Namespaced' && !definition.namespaced) return false;
  if (scope === 'Cluster' && definition.namespaced) return false;
  return (
    includes(rule.operations, operation) &&
    includes(rule.apiGroups, definition.group) &&
    includes(rule.apiVersions, definition.version) &&
    namesResource(rule.resources, definition.plural, subresource)
  );
}

type Constraints = Pick<Hook, 'rules' | 'matchPolicy' | 'namespaceSelector' | 'objectSelector'>;

function versionNamed(core: Core, hook: Constraints, attributes: Attributes): ServedKind | null {
  const { kind, operation, subresource, name } = attributes;
  const rules = hook.rules ?? [];
  const named = (one: ServedKind): boolean =>
    rules.some((rule) => {
      const names = rule.resourceNames ?? [];
      return (names.length === 0 || names.includes(name)) && isNamed(rule, operation, one, subresource);
    });
  if (named(kind)) return kind;
  if (hook.matchPolicy === 'Exact') return null;
  const { group, plural } = kind.definition;
  const others = core.kinds
    .all()
    .filter(({ definition }) => definition.group === group && definition.plural === plural);
  return others.find(named) ?? null;
}

function namespaceLabels({ core, kind, namespace, object, old }: Attributes): Readonly<Record<string, string>> | null {
  const { group, plural, namespaced } = kind.definition;
  if (group === '' && plural === 'namespaces') return (object ?? old)?.metadata.labels ?? {};
  return namespaced ? (lookup(core, 'namespaces', '', '', namespace)?.metadata.labels ?? {}) : null;
}

function selects(hook: Constraints, attributes: Attributes): boolean {
  const inNamespace = labelSelectorMatcher(hook.namespaceSelector ?? {});
  const labels = inNamespace.everything ? null : namespaceLabels(attributes);
  if (labels !== null && !inNamespace.matches(labels)) return false;
  const matcher = labelSelectorMatcher(hook.objectSelector ?? {});
  if (matcher.everything) return true;
  return [attributes.object, attributes.old].some((one) => one !== null && matcher.matches(one.metadata.labels));
}

/**
 * Matches the request against the constraints. Returns the request's kind in the API version that matched, or null if
 * the request does not match.
 */
export function matchedKind(constraints: Constraints, attributes: Attributes): ServedKind | null {
  const named = versionNamed(attributes.core, constraints, attributes);
  return named !== null && selects(constraints, attributes) ? named : null;
}

const PREFIXES: Readonly<Record<Phase, string>> = {
  mutating: storePrefix(GROUP, PLURALS.mutating),
  validating: storePrefix(GROUP, PLURALS.validating),
};

/** Whether any webhook is configured for the phase. Callers use this cheap check to skip webhook admission. */
export const anyHooks = (core: Core, phase: Phase): boolean => core.store.count(PREFIXES[phase]) > 0;

/** The webhooks that match a request, ordered by the name of their configuration. */
export function hooksFor(phase: Phase, attributes: Attributes): readonly Match[] {
  const { core, kind } = attributes;
  if (!anyHooks(core, phase)) return [];
  if (kind.definition.group === GROUP && EXEMPT.has(kind.definition.plural)) return [];
  return lookupAll(core, PLURALS[phase], GROUP, '').flatMap((configuration) =>
    ((configuration.webhooks ?? []) as readonly Hook[]).flatMap((hook): Match[] => {
      const named = matchedKind(hook, attributes);
      return named === null ? [] : [{ hook, kind: named }];
    }),
  );
}
