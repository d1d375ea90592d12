// The permissions that a Job gets from its user.
import {
  CONFIG_MAPS,
  JOBS,
  PERSISTENT_VOLUME_CLAIMS,
  PODS,
  STATEFUL_SETS,
  SUBJECT_ACCESS_REVIEWS,
} from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError } from '../base/context.ts';
import { deniedAmong, type Permission, permissions } from '../workload/permissions.ts';

const EVERYTHING = { verb: '*', group: '*', version: '*', resource: '*' };

/** What the operations commonly need. */
const USUAL = [
  ...permissions(CONFIG_MAPS, 'get', 'create', 'update', 'delete'),
  ...permissions(JOBS, 'get'),
  ...permissions(PODS, 'get', 'list', 'create', 'delete'),
  ...permissions({ ...PODS, subresource: 'exec' }, 'create'),
  ...permissions(PERSISTENT_VOLUME_CLAIMS, 'get', 'list', 'create', 'delete'),
  ...permissions(STATEFUL_SETS, 'get', 'list', 'create', 'patch', 'delete'),
];

type Rule = { readonly [Field in 'apiGroups' | 'resources' | 'verbs' | 'resourceNames']?: readonly string[] };

const pathOf = ({ resource, subresource }: Permission): string =>
  subresource ? `${resource}/${subresource}` : resource;

const has = (all: readonly string[] = [], one = ''): boolean => all.includes('*') || all.includes(one);

const allows = ({ apiGroups, resources, verbs, resourceNames = [] }: Rule, wanted: Permission): boolean =>
  resourceNames.length === 0 &&
  has(apiGroups, wanted.group) &&
  has(verbs, wanted.verb) &&
  (has(resources, pathOf(wanted)) || has(resources, `*/${wanted.subresource}`));

export const mayDoEverything = async (context: Context, namespace?: string): Promise<boolean> =>
  (await deniedAmong(context, [{ ...EVERYTHING, ...(namespace && { namespace }) }])) === undefined;

/**
 * The user's own permissions in a namespace.
 * @throws OperationError if they come from a webhook authorizer. Those are not listed, and RBAC lets a user grant only
 * what RBAC has given them.
 */
export async function rulesIn(context: Context, namespace: string): Promise<readonly Rule[]> {
  if (await mayDoEverything(context, namespace)) return [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
  const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectRulesReview', spec: { namespace } };
  const reviews = { ...SUBJECT_ACCESS_REVIEWS, resource: 'selfsubjectrulesreviews' };
  const { status } = await context.client.create<KubeObject>(reviews, review);
  const rules: readonly Rule[] = status.resourceRules ?? [];
  // A cluster with a webhook calls every list incomplete, even that of a user who has all permissions from RBAC.
  const unlisted = status.incomplete ? USUAL.filter((each) => !rules.some((rule) => allows(rule, each))) : [];
  for (const each of unlisted)
    if ((await deniedAmong(context, [{ ...each, namespace }])) === undefined)
      throw new OperationError(
        `your permission to ${each.verb} ${pathOf(each)} does not come from RBAC, but from an authorizer such as an EKS access policy, so it cannot be passed to a Job. Ask for a RoleBinding in namespace ${namespace}, or omit --in-cluster`,
      );
  return rules;
}
