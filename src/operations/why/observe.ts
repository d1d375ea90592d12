import type { Client, ListOptions, Target } from '../../client/client.ts';
import {
  CONFIG_MAPS,
  CONTROLLER_REVISIONS,
  CRON_JOBS,
  ENDPOINT_SLICES,
  EVENTS,
  LEASES,
  NETWORK_POLICIES,
  NODES,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  POD_DISRUPTION_BUDGETS,
  PODS,
  SERVICES,
  STATEFUL_SETS,
  STORAGE_CLASSES,
} from '../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import { DATA_POLICIES } from '../base/data-policy.ts';
import { OPERATOR_LEASE } from '../base/facts/operator.ts';
import { type Lease, NOTHING_OBSERVED, type ObjectList, type Objects, type Observed } from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import { DATA_PROFILES } from '../databases/profile.ts';

const PAGE = 500;
/** Enough for any namespace that one screen can explain, and a bound for the others. */
const MAX_PAGES = 20;

const PRIORITY_CLASSES: ResourceId = { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' };
const VOLUME_ATTACHMENTS: ResourceId = { group: 'storage.k8s.io', version: 'v1', resource: 'volumeattachments' };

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
/** Lists that few users may read, and that matter only to what events tell of anyway. */
const BESIDE: ReadonlySet<ObjectList> = new Set(['validating', 'mutating']);

/** Namespaces of the pods of one node that are looked at, for a node that is to be drained. */
const MAX_NAMESPACES = 20;

interface Answer {
  readonly list: ObjectList;
  readonly items: readonly KubeObject[];
  readonly unseen?: string;
}

async function listAll(client: Client, target: Target, options: ListOptions): Promise<KubeObject[]> {
  const items: KubeObject[] = [];
  let page: string | undefined;
  for (let count = 0; count < MAX_PAGES; count++) {
    const answer = await client.list(target, {
      ...options,
      limit: PAGE,
      ...(page === undefined ? {} : { continue: page }),
    });
    items.push(...answer.items);
    page = answer.continue;
    if (page === undefined) break;
  }
  return items;
}

/** What may not or cannot be listed is noted, not fatal: the answer says what it could not see. */
async function look(client: Client, list: ObjectList, target: Target, options: ListOptions = {}): Promise<Answer> {
  try {
    return { list, items: await listAll(client, target, options) };
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    if (error.reason === 'Forbidden') return { list, items: [], unseen: 'not allowed to list them' };
    if (error.reason === 'NotFound') return { list, items: [], unseen: 'this server does not know them' };
    return { list, items: [], unseen: error.message };
  }
}

const inNamespace = (client: Client, namespace: string): Promise<Answer>[] =>
  NAMESPACED.map(([list, resource]) => look(client, list, { ...resource, namespace }));

const BESIDE_CHECKS: readonly ResourceId[] = [CRON_JOBS, CONFIG_MAPS, NETWORK_POLICIES];

/** Few clusters have the kind: its absence is nothing to tell of. */
const policiesOf = async (client: Client, target: Target): Promise<readonly KubeObject[]> =>
  (await look(client, 'statefulSets', target)).items;

/** Empty for a user who may not list Leases in all namespaces. */
async function operatorLeases(client: Client): Promise<readonly Lease[]> {
  const { items } = await look(client, 'statefulSets', LEASES, { fieldSelector: `metadata.name=${OPERATOR_LEASE}` });
  return items as readonly Lease[];
}

/** Lists what checks of all sets rest on, in one namespace or (`''`) in all. */
export async function observeAll(client: Client, namespace: string): Promise<Observed> {
  const place = namespace === '' ? {} : { namespace };
  const lists = [
    ...CLUSTER.map(([list, resource]) => look(client, list, resource)),
    ...NAMESPACED.map(([list, resource]) => look(client, list, { ...resource, ...place })),
  ];
  // Without them less is known of backups and settings, and no more.
  const beside = BESIDE_CHECKS.map((resource) => look(client, 'statefulSets', { ...resource, ...place }));
  beside.push(look(client, 'statefulSets', DATA_PROFILES));
  const policies = policiesOf(client, { ...DATA_POLICIES, ...place });
  const observed = merged(await Promise.all(lists));
  const items = (await Promise.all(beside)).flatMap((answer) => answer.items);
  return { ...observed, beside: items, policies: await policies };
}

/** Events about nodes stand in the namespace default. */
const aboutNodes = (client: Client): Promise<Answer> =>
  look(client, 'events', { ...EVENTS, namespace: 'default' }, { fieldSelector: 'involvedObject.kind=Node' });

/**
 * Lists what an explanation of the subject may rest on, all kinds at once: its namespace and the cluster's volumes, classes
 * and nodes; for a node the namespaces of the pods on it. Errors other than the API's own (no connection) are thrown.
 */
export async function observe(client: Client, subject: Subject): Promise<Observed> {
  const cluster = CLUSTER.map(([list, resource]) => look(client, list, resource));
  if (subject.kind !== 'Node') {
    const policies =
      subject.kind === 'StatefulSet' ? policiesOf(client, { ...DATA_POLICIES, namespace: subject.namespace }) : [];
    const lists = await Promise.all([...cluster, ...inNamespace(client, subject.namespace), aboutNodes(client)]);
    const observed = { ...merged(lists), policies: await policies };
    const hasPolicy = observed.policies.some(({ metadata }) => metadata.name === subject.name);
    return hasPolicy ? { ...observed, operatorLeases: await operatorLeases(client) } : observed;
  }
  const onNode = await look(client, 'pods', PODS, { fieldSelector: `spec.nodeName=${subject.name}` });
  const all = [...new Set(onNode.items.map(({ metadata }) => metadata.namespace ?? ''))];
  const namespaces = all.slice(0, MAX_NAMESPACES);
  const spaces = namespaces.flatMap((namespace) => inNamespace(client, namespace));
  const rest: Answer = {
    list: 'budgets',
    items: [],
    ...(all.length === namespaces.length
      ? {}
      : { unseen: `only those of ${namespaces.length} of ${all.length} namespaces` }),
  };
  return merged([onNode, rest, ...(await Promise.all([...cluster, ...spaces, aboutNodes(client)]))]);
}

/** One list a kind; an object that was listed twice counts once. */
function merged(answers: readonly Answer[]): Observed {
  const found = new Map<ObjectList, Map<string, KubeObject>>();
  const unseen: Partial<Record<ObjectList, string>> = {};
  for (const { list, items, unseen: why } of answers) {
    const known = found.get(list) ?? new Map<string, KubeObject>();
    found.set(list, known);
    for (const item of items) known.set(`${item.metadata.namespace ?? ''}/${item.metadata.name}`, item);
    if (why !== undefined && !BESIDE.has(list)) unseen[list] = why;
  }
  const lists = Object.fromEntries([...found].map(([list, items]) => [list, [...items.values()]]));
  // The API server vouches for the shape of what it lists.
  return { ...NOTHING_OBSERVED, ...(lists as Partial<Objects>), unseen };
}
