// Collects the objects that a database and its clients depend on, and the latest write to each.
import type { Client } from '../../../client/client.ts';
import { CLUSTER_ROLES, RESOURCE_QUOTAS } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { policyOf } from '../../base/facts/policy.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import type { RecentChange, Triage } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { nodeChanges, templateChange, writeTo } from './changes.ts';

const MAX_ITEMS = 500;
const LIMIT_RANGES: ResourceId = { ...RESOURCE_QUOTAS, resource: 'limitranges' };
const rbac = (resource: string): ResourceId => ({ ...CLUSTER_ROLES, resource });

/** Undefined unless the whole list could be read. */
const listAll = (
  client: Client,
  resource: ResourceId,
  namespace?: string,
): Promise<readonly KubeObject[] | undefined> =>
  client.list(namespace === undefined ? resource : { ...resource, namespace }, { limit: MAX_ITEMS }).then(
    (page) => (page.continue === undefined ? page.items : undefined),
    () => undefined,
  );

/** The bindings and roles of the members' ServiceAccount. Undefined if its RoleBindings cannot be read. */
async function rbacChanges(client: Client, set: StatefulSet): Promise<readonly RecentChange[] | undefined> {
  const { namespace = '' } = set.metadata;
  const { serviceAccountName: account = 'default' } = set.spec.template.spec;
  if (account === 'default') return [];
  const [local, global, roles] = await Promise.all([
    listAll(client, rbac('rolebindings'), namespace),
    listAll(client, rbac('clusterrolebindings')),
    listAll(client, rbac('roles'), namespace),
  ]);
  if (local === undefined) return undefined;
  const binds = ({ subjects }: KubeObject): boolean =>
    (subjects ?? []).some(
      (each: Readonly<Record<string, string>>) =>
        each.kind === 'ServiceAccount' && each.name === account && (each.namespace ?? namespace) === namespace,
    );
  const [own, wide] = [local.filter(binds), (global ?? []).filter(binds)];
  const changes = own.flatMap((binding): readonly RecentChange[] => {
    const { kind, name } = binding.roleRef;
    const role = kind === 'Role' ? roles?.find(({ metadata }) => metadata.name === name) : undefined;
    const gone = kind === 'Role' && roles !== undefined ? [{ kind, name, what: 'is bound, but does not exist' }] : [];
    return [...writeTo('RoleBinding', binding, set), ...(role === undefined ? gone : writeTo('Role', role, set))];
  });
  // A deleted binding leaves no record, but usually leaves its role behind.
  const isOrphan = ({ metadata: { name } }: KubeObject): boolean => !local.some(({ roleRef }) => roleRef.name === name);
  const unbound = own.length + wide.length === 0 && roles?.some(isOrphan);
  return [
    ...changes,
    ...wide.flatMap((binding) => writeTo('ClusterRoleBinding', binding, set)),
    ...(unbound ? [{ kind: 'ServiceAccount', name: account, what: 'has no RoleBinding' }] : []),
  ];
}

/** `used` holds the Secrets and ConfigMaps of the members and their clients, by `KIND/NAME`. It never rejects. */
export async function readChanges(
  client: Client,
  set: StatefulSet,
  { members, used }: { readonly members: readonly Pod[]; readonly used: ReadonlyMap<string, KubeObject> },
  world: World,
): Promise<Pick<Triage, 'changes' | 'unread'>> {
  const { namespace = '' } = set.metadata;
  const [access, quotas, ranges] = await Promise.all([
    rbacChanges(client, set),
    listAll(client, RESOURCE_QUOTAS, namespace),
    listAll(client, LIMIT_RANGES, namespace),
  ]);
  const writes = (kind: string, objects: readonly object[] = []): readonly RecentChange[] =>
    objects.flatMap((object) => writeTo(kind, object as KubeObject, set));
  const nodes = new Set(members.flatMap(({ spec }) => world.node(spec.nodeName) ?? []));
  return {
    changes: [
      ...[...used].flatMap(([key, object]) => writeTo(key.split('/')[0]!, object, set)),
      ...templateChange(set, world),
      ...writes('Service', world.observed.services),
      ...writes('NetworkPolicy', world.observed.networkPolicies),
      ...writes('DataPolicy', [policyOf(set, world) ?? []].flat()),
      ...writes('ResourceQuota', quotas),
      ...writes('LimitRange', ranges),
      ...(access ?? []),
      ...[...nodes].flatMap((node) => nodeChanges(node, set)),
    ],
    unread: Object.entries({ RoleBindings: access, ResourceQuotas: quotas, LimitRanges: ranges }).flatMap(
      ([kind, found]) => (found === undefined ? `changes to ${kind}` : []),
    ),
  };
}
