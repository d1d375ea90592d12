// The objects that a database's workloads need. Helm deletes the former ones at its next upgrade, so the way back has
// its own copies.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import {
  CONFIG_MAPS,
  NETWORK_POLICIES,
  POD_DISRUPTION_BUDGETS,
  ROLE_BINDINGS,
  ROLES,
  SECRETS,
  SERVICE_ACCOUNTS,
  SERVICES,
} from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import type { Context } from '../../base/context.ts';
import type { Service } from '../../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { selectorOf } from '../../workload/pods/labels.ts';
import { isServiceOf, namesNeeded } from '../../workload/references.ts';
import { firstMember, isDeployment, podsOf } from '../../workload/workload.ts';
import type { Part } from '../volume-sets/set.ts';

export const keyOfObject = (object: KubeObject): string => `${object.kind}/${nameOf(object)}`;

export const isService = (object: KubeObject): object is Service => object.kind === 'Service';

interface Reference {
  readonly kind: string;
  readonly name: string;
}

interface RoleBinding extends KubeObject {
  readonly subjects?: readonly Reference[];
  readonly roleRef: Reference;
}

const isRoleBinding = (object: KubeObject): object is RoleBinding => object.kind === 'RoleBinding';

function belongsTo(set: StatefulSet, pods: readonly Pod[], object: KubeObject): boolean {
  const { metadata, spec } = set.spec.template;
  const account = spec.serviceAccountName === 'default' ? undefined : spec.serviceAccountName;
  if (isRoleBinding(object))
    return object.subjects?.some(({ kind, name }) => kind === 'ServiceAccount' && name === account) === true;
  switch (object.kind) {
    case 'ConfigMap':
      return namesNeeded(set).configMaps.has(nameOf(object));
    case 'Secret':
      return namesNeeded(set).secrets.has(nameOf(object));
    case 'ServiceAccount':
      return nameOf(object) === account;
    case 'Service':
      return isServiceOf(set, [{ metadata: { labels: firstLabels(set) } } as Pod, ...podsOf(set, pods)], object);
    case 'NetworkPolicy':
    case 'PodDisruptionBudget':
      return selectorOf(object).matches(metadata?.labels) && !selectorOf(object).matches({});
    default:
      return false;
  }
}

/** The label by which a selector picks a workload's first member. A Deployment has none. */
export const firstMemberLabel = (set: StatefulSet): Labels =>
  isDeployment(set) ? {} : { 'statefulset.kubernetes.io/pod-name': firstMember(set) };

export const firstLabels = (set: StatefulSet): Labels => ({
  ...set.spec.template.metadata?.labels,
  ...firstMemberLabel(set),
});

export function belongingsAmong(
  objects: readonly KubeObject[],
  parts: readonly Part[],
  pods: readonly Pod[] = [],
): readonly KubeObject[] {
  const own = objects.filter((each) => parts.some(({ workload }) => belongsTo(typed(workload), pods, each)));
  const roles = own
    .filter(isRoleBinding)
    .flatMap(({ roleRef }) => (roleRef.kind === 'Role' ? `Role/${roleRef.name}` : []));
  return [...objects.filter((each) => roles.includes(keyOfObject(each))), ...own];
}

export async function liveBelongings(
  context: Context,
  namespace: string,
  parts: readonly Part[],
): Promise<readonly KubeObject[]> {
  const { client } = context;
  const needs = parts.map(({ workload }) => namesNeeded(typed(workload)));
  const named = (resource: ResourceId, field: 'configMaps' | 'secrets') =>
    [...new Set(needs.flatMap((each) => [...each[field]]))].map((name) =>
      client.get<KubeObject>({ ...resource, namespace }, name).catch(nullIfMissing),
    );
  const lists = [SERVICE_ACCOUNTS, SERVICES, NETWORK_POLICIES, POD_DISRUPTION_BUDGETS, ROLES, ROLE_BINDINGS].map(
    // An editor of a namespace may not read its roles, and could not put them back either.
    async (resource) => (await client.list<KubeObject>({ ...resource, namespace }).catch(unlessForbidden))?.items,
  );
  const found = await Promise.all([...named(CONFIG_MAPS, 'configMaps'), ...named(SECRETS, 'secrets'), ...lists]);
  return belongingsAmong(
    found.flatMap((each) => each ?? []),
    parts,
    await podsIn(context, namespace),
  );
}

/** A Service without its cluster IP, which another may have taken by the time that it is put back. */
export function withoutAddress(object: KubeObject): KubeObject {
  if (!isService(object) || object.spec.clusterIP === 'None') return object;
  const { clusterIP: _, clusterIPs: __, ...spec } = object.spec;
  return { ...object, spec };
}

/** A Service cannot gain or lose its cluster IP by an update, so it has to be created again. */
export const needsNewAddress = (live: KubeObject, wanted: KubeObject): boolean =>
  isService(live) && isService(wanted) && (live.spec.clusterIP === 'None') !== (wanted.spec.clusterIP === 'None');
