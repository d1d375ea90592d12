import type { Client } from '../client/client.ts';
import { isStatus } from '../schema/status.ts';

const GROUP = 'rbac.authorization.k8s.io';

/** Lets the default view, edit and admin roles read DataPolicies, as the operator's manifests do on other clusters. */
export async function ensurePolicyViewRole(client: Client): Promise<void> {
  const labels = Object.fromEntries(['view', 'edit', 'admin'].map((role) => [`${GROUP}/aggregate-to-${role}`, 'true']));
  const role = {
    apiVersion: `${GROUP}/v1`,
    kind: 'ClusterRole',
    metadata: { name: 'system:perdure:view-datapolicies', labels },
    rules: [
      {
        apiGroups: ['perdure.dev'],
        resources: ['datapolicies', 'backupschedules', 'standbys'],
        verbs: ['get', 'list', 'watch'],
      },
    ],
  };
  await client.create({ group: GROUP, version: 'v1', resource: 'clusterroles' }, role).catch((error: unknown) => {
    if (!isStatus(error, 'AlreadyExists')) throw error;
  });
}
