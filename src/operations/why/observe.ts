import type { Client, ListOptions, Target } from '../../client/client.ts';
import {
  CONFIG_MAPS,
  CONTROLLER_REVISIONS,
  CRON_JOBS,
  DAEMON_SETS,
  DEPLOYMENTS,
  ENDPOINT_SLICES,
  EVENTS,
  HORIZONTAL_POD_AUTOSCALERS,
  JOBS,
  LEASES,
  NAMESPACES,
  NETWORK_POLICIES,
  NODES,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  POD_DISRUPTION_BUDGETS,
  PODS,
  REPLICA_SETS,
  SERVICES,
  STATEFUL_SETS,
  STORAGE_CLASSES,
} from '../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import { BACKUP_SCHEDULES } from '../base/backup-schedule.ts';
import { DATA_POLICIES, setsOf } from '../base/data-policy.ts';
import { OPERATOR_LEASE, OPERATOR_PODS } from '../base/facts/operator.ts';
import {
  type Lease,
  NOTHING_OBSERVED,
  type ObjectList,
  type Objects,
  type Observed,
  type Pod,
} from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import { DATA_PROFILES } from '../databases/profile.ts';

const PAGE = 500;
/**
 * The maximum number of pages to read from one list, in case a namespace is huge. A list that is cut short is reported
 * in `unseen`.
 */
const MAX_PAGES = 20;

export const PRIORITY_CLASSES: ResourceId = { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' };
export const VOLUME_ATTACHMENTS: ResourceId = { group: 'storage.k8s.io', version: 'v1', resource: 'volumeattachments' };

const webhooks = (kind: string): ResourceId => ({
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  resource: `${kind}webhookconfigurations`,
});

const NAMESPACED: readonly (readonly [ObjectList, ResourceId])[] = [
  ['statefulSets', STATEFUL_SETS],
  ['pods', PODS],
  ['claims', PERSISTENT_VOLUME_CLAIMS],
  ['budgets', POD_DISRUPTION_BUDGETS],
  ['revisions', CONTROLLER_REVISIONS],
  ['events', EVENTS],
  ['services', SERVICES],
  ['endpointSlices', ENDPOINT_SLICES],
];
const CLUSTER: readonly (readonly [ObjectList, ResourceId])[] = [
  ['volumes', PERSISTENT_VOLUMES],
  ['classes', STORAGE_CLASSES],
  ['nodes', NODES],
  ['priorityClasses', PRIORITY_CLASSES],
  ['attachments', VOLUME_ATTACHMENTS],
  ['validating', webhooks('validating')],
  ['mutating', webhooks('mutating')],
];
const OTHER_WORKLOADS: readonly (readonly [ObjectList, ResourceId])[] = [
  ['deployments', DEPLOYMENTS],
  ['replicaSets', REPLICA_SETS],
  ['daemonSets', DAEMON_SETS],
  ['jobs', JOBS],
  ['cronJobs', CRON_JOBS],
];
/**
 * A failure to list these resources is not reported. Few users have permission to list them, and they only add detail
 * to a suggested fix.
 */
const OPTIONAL: ReadonlySet<ObjectList> = new Set(['validating', 'mutating']);

/** When a node is explained, at most this many of its pods' namespaces are read. */
const MAX_NAMESPACES = 20;

const NOT_SERVED = 'not served by this cluster';

export const readErrorText = (error: unknown, permission: string): string =>
  error instanceof StatusError && error.reason === 'Forbidden'
    ? `forbidden (needs get on ${permission})`
    : (error as Error).message;

/** Adds the fields of `parts` to an observation. The `unseen` maps are merged, and other fields are replaced. */
export const extended = (observed: Observed, ...parts: readonly Partial<Observed>[]): Observed =>
  Object.assign({}, observed, ...parts, {
    unseen: Object.assign({}, observed.unseen, ...parts.map(({ unseen }) => unseen)),
  });

interface Listing {
  readonly list: ObjectList;
  readonly items: readonly KubeObject[];
  readonly unseen?: string;
}

/**
 * Lists a resource page by page. An API error is returned in `unseen` instead of thrown, so that the explanation can
 * continue and say what it could not read.
 */
async function tryList(client: Client, list: ObjectList, target: Target, options: ListOptions = {}): Promise<Listing> {
  const items: KubeObject[] = [];
  let next: string | undefined;
  try {
    for (let count = 0; count < MAX_PAGES; count++) {
      const page = await client.list(target, {
        ...options,
        limit: PAGE,
        ...(next === undefined ? {} : { continue: next }),
      });
      items.push(...page.items);
      next = page.continue;
      if (next === undefined) return { list, items };
    }
    return { list, items, unseen: `only the first ${items.length} were read` };
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    if (error.reason === 'Forbidden') return { list, items: [], unseen: 'forbidden' };
    if (error.reason === 'NotFound') return { list, items: [], unseen: NOT_SERVED };
    return { list, items: [], unseen: error.message };
  }
}

/**
 * Reads a Namespace. If the read is refused, a placeholder is returned, so that the user can still ask about the
 * objects in the namespace.
 */
async function getNamespace(client: Client, name: string): Promise<Listing> {
  const list = 'namespaces';
  try {
    return { list, items: [await client.get(NAMESPACES, name)] };
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    if (error.reason === 'NotFound') return { list, items: [] };
    const unseen = error.reason === 'Forbidden' ? 'forbidden' : error.message;
    return { list, items: [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }], unseen };
  }
}

const inNamespace = (client: Client, namespace: string): Promise<Listing>[] =>
  NAMESPACED.map(([list, resource]) => tryList(client, list, { ...resource, namespace }));

const VELERO_SCHEDULES: ResourceId = { group: 'velero.io', version: 'v1', resource: 'schedules' };
const FOR_CHECKS: readonly ResourceId[] = [NETWORK_POLICIES, HORIZONTAL_POD_AUTOSCALERS];

/** Lists DataPolicies. A failure is not reported, because few clusters have the DataPolicy CRD. */
const policiesOf = async (client: Client, target: Target): Promise<readonly KubeObject[]> =>
  (await tryList(client, 'statefulSets', target)).items;

/** Lists the operator's Leases and pods. Both are empty if the user is not allowed to list Leases in all namespaces. */
async function observeOperator(client: Client): Promise<Pick<Observed, 'operatorLeases' | 'operatorPods'>> {
  const { items } = await tryList(client, 'statefulSets', LEASES, { fieldSelector: `metadata.name=${OPERATOR_LEASE}` });
  const pods = await Promise.all(
    items.map(({ metadata: { namespace = '' } }) => tryList(client, 'pods', { ...PODS, namespace }, OPERATOR_PODS)),
  );
  return {
    operatorLeases: items as readonly Lease[],
    operatorPods: pods.flatMap((each) => each.items) as unknown as readonly Pod[],
  };
}

/**
 * Lists extra objects, such as CronJobs and ConfigMaps, in which `check` looks for backups and settings. A failed list
 * request is reported only for CronJobs, BackupSchedules and ConfigMaps.
 */
export async function listForChecks(client: Client, namespace: string): Promise<Pick<Observed, 'beside' | 'unseen'>> {
  const list = (resource: ResourceId) =>
    tryList(client, 'statefulSets', namespace === '' ? resource : { ...resource, namespace });
  const [backups, configMaps, ...others] = await Promise.all([
    Promise.all([CRON_JOBS, BACKUP_SCHEDULES].map(list)),
    list(CONFIG_MAPS),
    ...FOR_CHECKS.map(list),
    tryList(client, 'statefulSets', DATA_PROFILES),
    tryList(client, 'statefulSets', VELERO_SCHEDULES),
  ]);
  const error = backups.find(({ unseen }) => unseen !== undefined && unseen !== NOT_SERVED)?.unseen;
  return {
    beside: [...backups, configMaps, ...others].flatMap(({ items }) => items),
    unseen: { ...(error && { backups: error }), ...(configMaps.unseen && { journals: configMaps.unseen }) },
  };
}

/** Lists the objects that `check` needs. An empty `namespace` means all namespaces. */
export async function observeAll(client: Client, namespace: string): Promise<Observed> {
  const place = namespace === '' ? {} : { namespace };
  const lists = [
    ...CLUSTER.map(([list, resource]) => tryList(client, list, resource)),
    ...NAMESPACED.map(([list, resource]) => tryList(client, list, { ...resource, ...place })),
  ];
  const [listings, beside, policies] = await Promise.all([
    Promise.all(lists),
    listForChecks(client, namespace),
    tryList(client, 'statefulSets', { ...DATA_POLICIES, ...place }),
  ]);
  const arePoliciesKnown = policies.unseen === undefined || policies.unseen === NOT_SERVED;
  return extended(merged(listings), beside, {
    ...(arePoliciesKnown && { policies: policies.items }),
    ...(policies.items.length > 0 && (await observeOperator(client))),
  });
}

/**
 * Lists the events about nodes, which are recorded in the default namespace. A failure is left out of `unseen`. It
 * would mark all events as unread, even if those in the subject's namespace were read.
 */
async function aboutNodes(client: Client): Promise<Listing> {
  const target = { ...EVENTS, namespace: 'default' };
  const { list, items } = await tryList(client, 'events', target, { fieldSelector: 'involvedObject.kind=Node' });
  return { list, items };
}

/**
 * Lists, in parallel, the objects that an explanation can use: those in the subject's namespace, and the cluster's
 * volumes, classes and nodes. If the subject is a node, the namespaces of its pods are read. Errors from the API server
 * are recorded in `unseen`, and other errors are thrown.
 */
export async function observe(client: Client, subject: Subject): Promise<Observed> {
  const { kind, name } = subject;
  const cluster = CLUSTER.map(([list, resource]) => tryList(client, list, resource));
  if (kind !== 'Node') {
    const namespace = kind === 'Namespace' ? name : subject.namespace;
    const extra = [['networkPolicies', NETWORK_POLICIES] as const, ...(kind === 'StatefulSet' ? [] : OTHER_WORKLOADS)];
    const [policies, ...listings] = await Promise.all([
      policiesOf(client, { ...DATA_POLICIES, namespace }),
      ...cluster,
      ...inNamespace(client, namespace),
      ...extra.map(([list, resource]) => tryList(client, list, { ...resource, namespace })),
      ...(kind === 'Namespace' ? [getNamespace(client, name)] : []),
      aboutNodes(client),
    ]);
    const observed = { ...merged(listings), policies };
    const hasPolicy = policies.some((policy) => kind !== 'StatefulSet' || setsOf(policy).includes(name));
    return hasPolicy ? { ...observed, ...(await observeOperator(client)) } : observed;
  }
  const onNode = await tryList(client, 'pods', PODS, { fieldSelector: `spec.nodeName=${subject.name}` });
  const all = [...new Set(onNode.items.map(({ metadata }) => metadata.namespace ?? ''))];
  const namespaces = all.slice(0, MAX_NAMESPACES);
  const spaces = namespaces.flatMap((namespace) => inNamespace(client, namespace));
  const rest: Listing = {
    list: 'budgets',
    items: [],
    ...(all.length === namespaces.length
      ? {}
      : { unseen: `only ${namespaces.length} of ${all.length} namespaces were read` }),
  };
  const [listings, policies] = await Promise.all([
    Promise.all([...cluster, ...spaces, aboutNodes(client)]),
    Promise.all(namespaces.map((namespace) => policiesOf(client, { ...DATA_POLICIES, namespace }))),
  ]);
  const operator = policies.flat().length > 0 && (await observeOperator(client));
  return { ...merged([onNode, rest, ...listings]), policies: policies.flat(), ...operator };
}

/** Merges the listings by kind. An object that was listed twice counts once. */
function merged(listings: readonly Listing[]): Observed {
  const found = new Map<ObjectList, Map<string, KubeObject>>();
  const unseen: Partial<Record<ObjectList, string>> = {};
  for (const { list, items, unseen: why } of listings) {
    const known = found.get(list) ?? new Map<string, KubeObject>();
    found.set(list, known);
    for (const item of items) known.set(`${item.metadata.namespace ?? ''}/${item.metadata.name}`, item);
    if (why !== undefined && !OPTIONAL.has(list)) unseen[list] = why;
  }
  const lists = Object.fromEntries([...found].map(([list, items]) => [list, [...items.values()]]));
  // The cast is safe, because the API server guarantees the shape of the objects that it lists.
  return { ...NOTHING_OBSERVED, ...(lists as Partial<Objects>), unseen };
}
