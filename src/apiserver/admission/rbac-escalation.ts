import { deepEqual } from '../../base/json.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { forbidden, notFound } from '../../schema/status.ts';
import { EVERYTHING, MASTERS } from '../authorization/rbac.ts';
import { compacted, type PolicyRule, ruleText, uncovered } from '../authorization/rules.ts';
import type { AdmissionPlugin, Attributes } from './plugin.ts';

const GROUP = 'rbac.authorization.k8s.io';
const RESOURCES = ['roles', 'clusterroles', 'rolebindings', 'clusterrolebindings'];

/**
 * Whether the user is authorized for `verb` on the named role. Two verbs let users grant permissions that they do not
 * hold: `escalate` allows adding such permissions to the role, and `bind` allows binding a role that contains them.
 */
function mayDo({ core, user, namespace }: Attributes, verb: string, resource: string, name: string): boolean {
  return core.rbac.authorize({
    user,
    verb,
    resourceRequest: true,
    group: GROUP,
    resource,
    subresource: '',
    namespace,
    name,
    path: '',
  }).allowed;
}

/**
 * Requires cluster-admin privileges to write a role that has an aggregationRule. Such a role inherits the rules of
 * every role that its selectors match, so it could gain any permission later.
 */
function checkAggregation(attributes: Attributes): void {
  const { core, user, old, object, kind, namespace } = attributes;
  if ((object?.aggregationRule ?? old?.aggregationRule ?? null) === null) return;
  if (uncovered(core.rbac.rulesOf(user, namespace), EVERYTHING).length === 0) return;
  const why = 'must have cluster-admin privileges to use the aggregationRule';
  throw forbidden(kind.subject, object?.metadata.name ?? '', why);
}

/**
 * Whether an update changes nothing but ownerReferences or finalizers. Such an update skips the escalation check,
 * because the garbage collector must edit these fields even on roles whose permissions it does not hold.
 */
function changesOnlyForCollection(object: Draft, old: KubeObject): boolean {
  const { ownerReferences, finalizers, managedFields } = old.metadata;
  const metadata = { ...object.metadata, ownerReferences, finalizers, managedFields };
  return deepEqual(withoutAbsent({ ...object, metadata }), withoutAbsent(old));
}

const withoutAbsent = (object: object): unknown => JSON.parse(JSON.stringify(object));

function refuseEscalation(attributes: Attributes, wanted: readonly PolicyRule[]): void {
  const { core, user, namespace, kind } = attributes;
  const missing = uncovered(core.rbac.rulesOf(user, namespace), wanted);
  if (missing.length === 0) return;
  const groups = user.groups.map((group) => JSON.stringify(group)).join(' ');
  const rules = compacted(missing).map(ruleText).sort().join('\n');
  throw forbidden(
    kind.subject,
    attributes.object?.metadata.name ?? '',
    `user ${JSON.stringify(user.name)} (groups=[${groups}]) is attempting to grant RBAC permissions not currently held:\n${rules}`,
  );
}

function checkBinding(attributes: Attributes): void {
  const { core, namespace, kind } = attributes;
  const ref: { kind: string; name: string } = attributes.object?.roleRef ?? { kind: '', name: '' };
  const resource = ref.kind === 'ClusterRole' ? 'clusterroles' : 'roles';
  if (mayDo(attributes, 'bind', resource, ref.name)) return;
  const rules = core.rbac.roleRules(ref.kind, ref.name, namespace);
  if (rules === null) throw notFound(kind.subject, ref.name);
  refuseEscalation(attributes, rules);
}

/**
 * Prevents users from granting permissions that they do not hold (pkg/registry/rbac/escalation_check.go). Upstream does this in the RBAC
 * storage layer.
 */
export const rbacEscalation: AdmissionPlugin = {
  name: 'RbacEscalation',
  resources: RESOURCES,
  operations: ['CREATE', 'UPDATE'],
  validate(attributes) {
    const { kind, user, old, object } = attributes;
    if (kind.definition.group !== GROUP || object === null || user.groups.includes(MASTERS)) return;
    if (old !== null && changesOnlyForCollection(object, old)) return;
    if (kind.definition.plural.endsWith('bindings')) {
      checkBinding(attributes);
      return;
    }
    if (mayDo(attributes, 'escalate', kind.definition.plural, object.metadata.name ?? '')) return;
    refuseEscalation(attributes, (object.rules ?? []) as readonly PolicyRule[]);
    checkAggregation(attributes);
  },
};
