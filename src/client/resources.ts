import type { KubeObject, ResourceId } from '../schema/object.ts';
import type {
  ConfigMap,
  Lease,
  Node,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ResourceOf,
  Secret,
  Service,
  StatefulSet,
} from './objects.ts';

const core = <T extends KubeObject = KubeObject>(resource: string): ResourceOf<T> => ({
  group: '',
  version: 'v1',
  resource,
});

/** Resources that controllers and agents use often. */
export const PODS = core<Pod>('pods');
export const REPLICATION_CONTROLLERS = core('replicationcontrollers');
export const SERVICES = core<Service>('services');
export const ENDPOINTS = core('endpoints');
export const EVENTS = core('events');
export const NODES = core<Node>('nodes');
export const NAMESPACES = core('namespaces');
export const CONFIG_MAPS = core<ConfigMap>('configmaps');
export const SECRETS = core<Secret>('secrets');
export const SERVICE_ACCOUNTS = core('serviceaccounts');
export const PERSISTENT_VOLUMES = core('persistentvolumes');
export const PERSISTENT_VOLUME_CLAIMS = core<PersistentVolumeClaim>('persistentvolumeclaims');
export const STATEFUL_SETS: ResourceOf<StatefulSet> = { group: 'apps', version: 'v1', resource: 'statefulsets' };
export const CONTROLLER_REVISIONS: ResourceId = { group: 'apps', version: 'v1', resource: 'controllerrevisions' };
export const DAEMON_SETS: ResourceId = { group: 'apps', version: 'v1', resource: 'daemonsets' };
export const DEPLOYMENTS: ResourceId = { group: 'apps', version: 'v1', resource: 'deployments' };
export const REPLICA_SETS: ResourceId = { group: 'apps', version: 'v1', resource: 'replicasets' };
export const JOBS: ResourceId = { group: 'batch', version: 'v1', resource: 'jobs' };
export const CRON_JOBS: ResourceId = { group: 'batch', version: 'v1', resource: 'cronjobs' };
export const HORIZONTAL_POD_AUTOSCALERS: ResourceId = {
  group: 'autoscaling',
  version: 'v2',
  resource: 'horizontalpodautoscalers',
};
export const ENDPOINT_SLICES: ResourceId = { group: 'discovery.k8s.io', version: 'v1', resource: 'endpointslices' };
export const NETWORK_POLICIES: ResourceId = { group: 'networking.k8s.io', version: 'v1', resource: 'networkpolicies' };
export const VOLUME_ATTRIBUTES_CLASSES: ResourceId = {
  group: 'storage.k8s.io',
  version: 'v1',
  resource: 'volumeattributesclasses',
};
export const STORAGE_CLASSES: ResourceId = { group: 'storage.k8s.io', version: 'v1', resource: 'storageclasses' };
export const VOLUME_ATTACHMENTS: ResourceId = {
  group: 'storage.k8s.io',
  version: 'v1',
  resource: 'volumeattachments',
};
export const POD_DISRUPTION_BUDGETS: ResourceOf<PodDisruptionBudget> = {
  group: 'policy',
  version: 'v1',
  resource: 'poddisruptionbudgets',
};
export const RESOURCE_QUOTAS: ResourceId = { group: '', version: 'v1', resource: 'resourcequotas' };
export const CLUSTER_ROLES: ResourceId = {
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  resource: 'clusterroles',
};
export const CERTIFICATE_SIGNING_REQUESTS: ResourceId = {
  group: 'certificates.k8s.io',
  version: 'v1',
  resource: 'certificatesigningrequests',
};
export const ROLES: ResourceId = { ...CLUSTER_ROLES, resource: 'roles' };
export const ROLE_BINDINGS: ResourceId = { ...CLUSTER_ROLES, resource: 'rolebindings' };
export const CLUSTER_ROLE_BINDINGS: ResourceId = { ...CLUSTER_ROLES, resource: 'clusterrolebindings' };
export const SUBJECT_ACCESS_REVIEWS: ResourceId = {
  group: 'authorization.k8s.io',
  version: 'v1',
  resource: 'subjectaccessreviews',
};
export const LEASES: ResourceOf<Lease> = { group: 'coordination.k8s.io', version: 'v1', resource: 'leases' };

/** Returns the name of a resource for messages and map keys: `statefulsets.apps`, or `pods` in the core group. */
export function resourceName(id: ResourceId): string {
  return id.group === '' ? id.resource : `${id.resource}.${id.group}`;
}
