// The bindings that let the operator change workloads and run commands. Its webhooks see only where it has one.

import type { Client } from '../../../client/client.ts';
import { CLUSTER_ROLE_BINDINGS, ROLE_BINDINGS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { WORKLOAD_ROLE } from '../../workload/operator-access.ts';
import { WEBHOOK } from '../configuration.ts';
import { type Scope, serves } from '../scope.ts';
import { binding, role, serviceAccount } from './rbac.ts';

/** The operator needs its binding after a policy is deleted, in order to reset the partition. */
const NEVER_PRUNED = {
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  'kustomize.toolkit.fluxcd.io/prune': 'disabled',
  'helm.sh/resource-policy': 'keep',
};

/** Adds a namespace to those that the operator in `home` serves. No upgrade or uninstall deletes it. */
export const accessBinding = (home: string, namespace: string, suffix = 'access'): KubeObject => ({
  ...binding(role(WORKLOAD_ROLE, []), serviceAccount(home, WEBHOOK), namespace),
  metadata: { name: `${WEBHOOK}-${suffix}`, namespace, annotations: NEVER_PRUNED },
});

export const clusterBinding = (home: string): KubeObject =>
  binding(role(WORKLOAD_ROLE, []), serviceAccount(home, WEBHOOK));

export const isAccessBinding = ({ roleRef }: KubeObject): boolean => roleRef?.name === WORKLOAD_ROLE;

export const isBoundEverywhere = async (client: Client): Promise<boolean> =>
  (await client.get(CLUSTER_ROLE_BINDINGS, WORKLOAD_ROLE).catch(nullIfMissing)) !== null;

export async function readAccessBindings(client: Client, home: string): Promise<readonly KubeObject[]> {
  const { items } = await client.list<KubeObject>(ROLE_BINDINGS);
  const isOperator = ({ name, namespace }: KubeObject['metadata']): boolean => name === WEBHOOK && namespace === home;
  return items.filter((each) => isAccessBinding(each) && each.subjects?.some(isOperator));
}

export interface ServedScope extends Scope {
  /** True if `namespaces` lists those that have a RoleBinding, so that `protect` can add another. */
  readonly addsNamespaces?: boolean;
}

/** `selected` is the scope of the webhooks' selector. */
export async function servedScope(client: Client, home: string, selected: Scope): Promise<ServedScope> {
  if (selected.namespaces !== undefined || (await isBoundEverywhere(client))) return selected;
  const bound = (await readAccessBindings(client, home)).map(({ metadata }) => metadata.namespace ?? '');
  const namespaces = [...new Set(bound)].filter((name) => serves(selected, name)).sort();
  return { ...selected, namespaces, addsNamespaces: true };
}
