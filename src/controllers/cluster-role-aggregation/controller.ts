import { keyOf } from '../../client/meta.ts';
import { CLUSTER_ROLES } from '../../client/resources.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { aggregatedRules, type ClusterRole } from './decide.ts';

const MANAGER = 'clusterrole-aggregation-controller';
const WORKERS = 5;

/** Maintains the rules of aggregated ClusterRoles: `admin`, `edit`, `view` and user-defined ones. */
export function createClusterRoleAggregation({ client, informers, clock, hooks }: ControllerOptions): Controller {
  const roles = informers.informer<ClusterRole>(CLUSTER_ROLES);
  const reconciler = new Reconciler({
    name: 'clusterrole-aggregation',
    clock,
    workers: WORKERS,
    informers: [roles],
    hooks,
    reconcile: async (name) => {
      const role = roles.byKey(name);
      if (role === undefined) return undefined;
      const rules = aggregatedRules(role, roles.list());
      if (rules === null) return undefined;
      // Without the UID, the apply would recreate a role that was deleted in the meantime.
      const metadata = { name, uid: role.metadata.uid };
      const applied = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata, rules };
      await client.patch(CLUSTER_ROLES, name, 'apply', applied, undefined, { fieldManager: MANAGER, force: true });
      return undefined;
    },
  });
  /**
   * Requeues all aggregated roles. A change to one ClusterRole can affect any of them, because they select their source
   * roles by label.
   */
  const enqueue = (): void => {
    for (const role of roles.list()) if (role.aggregationRule !== undefined) reconciler.queue.add(keyOf(role));
  };
  roles.on({ add: enqueue, update: enqueue, delete: enqueue });
  return reconciler;
}
