// Installs a database and its clients in the conditions of harsh.ts.
import { readFileSync } from 'node:fs';
import { HttpClient } from '../../src/client/http.ts';
import { parseKubeconfig } from '../../src/client/kubeconfig.ts';
import * as resources from '../../src/client/resources.ts';
import { CLIENTS, type Excuses, harshNamespace, QUOTA, quotaLimits, restrictedPod } from './harsh.ts';
import type { Kube } from './kubectl.ts';
import { until } from './waiting.ts';

const { DEPLOYMENTS, ENDPOINTS, PERSISTENT_VOLUME_CLAIMS, PODS, RESOURCE_QUOTAS, STATEFUL_SETS } = resources;
/** The default limit of a container. It must hold a JVM and that server's tools. */
const CONTAINER_MEBIBYTES = 4096;
/** A Job that sets the database up runs in the quota's spare room. */
const JOB_RESOURCES = { limits: { memory: '256Mi' } };

const clientOf = async ({ kubeconfig }: Kube) =>
  new HttpClient(await parseKubeconfig(readFileSync(kubeconfig, 'utf8')));
const policy = (name: string, spec: object) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name },
  spec,
});

const CLIENT_POLICY = policy('clients', { podSelector: { matchLabels: CLIENTS }, ingress: [{}], egress: [{}] });

/** For members that elect their leader through the API server. */
async function toApiServer(api: HttpClient) {
  const [{ ports }] = (await api.get({ ...ENDPOINTS, namespace: 'default' }, 'kubernetes')).subsets;
  const egress = [{ ports: [443, ...ports.map(({ port }) => port)].map((port) => ({ port })) }];
  return policy('to-api-server', { podSelector: {}, policyTypes: ['Egress'], egress });
}

const asClient = ({ metadata, spec, ...rest }) => ({
  ...rest,
  metadata: { ...metadata, labels: { ...metadata?.labels, ...CLIENTS } },
  spec: restrictedPod(spec),
});

function asSetUpJob(job) {
  const template = asClient(job.spec.template);
  for (const container of template.spec.containers) container.resources = JOB_RESOURCES;
  return { ...job, spec: { ...job.spec, template } };
}

/** The workloads and client pods that the namespace has, apart from those that `planned` replaces. */
async function installedIn(api: HttpClient, namespace: string, planned: readonly object[]) {
  const list = async (resource, kind: string, options = {}) =>
    (await api.list({ ...resource, namespace }, options)).items.map((item) => ({ ...item, kind }));
  const labelSelector = `${Object.keys(CLIENTS)},!job-name`;
  const found = await Promise.all([
    list(STATEFUL_SETS, 'StatefulSet'),
    list(DEPLOYMENTS, 'Deployment'),
    list(PODS, 'Pod', { labelSelector }),
  ]);
  const idOf = ({ kind, metadata }) => `${kind}/${metadata.name}`;
  return found.flat().filter((each) => !planned.map(idOf).includes(idOf(each)));
}

/**
 * Raises the quota, as its administrator would, for `planned` workloads or clients and for the volumes that earlier changes have
 * kept. The spare room stays as small as it was. A namespace without the quota is left alone.
 */
export async function makeRoom(kube: Kube, ...planned: readonly object[]): Promise<void> {
  const [api, { namespace }] = [await clientOf(kube), kube];
  const quotas = { ...RESOURCE_QUOTAS, namespace };
  const quota = (await api.list(quotas)).items.find(({ metadata }) => metadata.name === QUOTA);
  if (quota === undefined) return;
  const all = [...(await installedIn(api, namespace, planned)), ...planned];
  const needed = quotaLimits(
    all,
    CONTAINER_MEBIBYTES,
    all.filter(({ kind }) => kind === 'Pod'),
  );
  const claims = (await api.list({ ...PERSISTENT_VOLUME_CLAIMS, namespace })).items.length;
  const perCopy = Number(needed.persistentvolumeclaims) / 3;
  needed.persistentvolumeclaims = `${Math.max(claims, perCopy) + 2 * perCopy}`;
  // The spare 384Mi keep the API server from rewriting the memory in a larger unit.
  const isShort =
    (hard = {}) =>
    ([name, value]) =>
      !(Number.parseInt(hard[name], 10) >= Number.parseInt(value, 10));
  const raised = Object.entries(needed).filter(isShort(quota.spec.hard));
  if (raised.length > 0) await api.patch(quotas, QUOTA, 'merge', { spec: { hard: Object.fromEntries(raised) } });
  await until('the quota is in force', async () => {
    const { status } = await api.get(quotas, QUOTA);
    return !Object.entries(needed).some(isShort(status?.hard));
  });
}

export async function makeRoomToScale(kube: Kube, set: string, replicas: number): Promise<void> {
  const { metadata, spec } = await (await clientOf(kube)).get({ ...STATEFUL_SETS, namespace: kube.namespace }, set);
  if (replicas > spec.replicas) await makeRoom(kube, { kind: 'StatefulSet', metadata, spec: { ...spec, replicas } });
}

/** Applies `objects` to the namespace of `kube`, which may exist and have other workloads. */
export async function install(kube: Kube, objects: readonly object[], excuses: Excuses = {}): Promise<void> {
  const api = await clientOf(kube);
  const installed = await installedIn(api, kube.namespace, objects);
  const adapted = objects.map((each) => (each.kind === 'Job' ? asSetUpJob(each) : each));
  const all = harshNamespace(kube.namespace, [...installed, ...adapted], excuses, {}, CONTAINER_MEBIBYTES);
  const [namespace, ...rules] = all.slice(0, all.length - installed.length - adapted.length);
  const hasRole = objects.some(({ kind }) => kind === 'RoleBinding');
  const policies = excuses.network ? [] : [CLIENT_POLICY, ...(hasRole ? [await toApiServer(api)] : [])];
  await kube.apply(namespace, ...rules, ...policies, ...all.slice(all.length - adapted.length));
  await makeRoom(kube);
}

/** Starts a pod of the test's own beside the database. It may reach the members, and takes none of the spare room. */
export async function startClient(kube: Kube, pod: object): Promise<void> {
  const client = asClient(pod);
  await makeRoom(kube, client);
  await (await clientOf(kube)).create({ ...PODS, namespace: kube.namespace }, client);
}
