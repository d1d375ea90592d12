import type { Clock } from '../base/clock.ts';
import { deepEqual } from '../base/json.ts';
import { rfc3339 } from '../base/time.ts';
import type { Client, Target } from '../client/client.ts';
import { ENDPOINT_SLICES, ENDPOINTS, SERVICES } from '../client/resources.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';

export const API_SERVICE = { namespace: 'default', name: 'kubernetes' };
const SERVICE_CIDRS: Target = { group: 'networking.k8s.io', version: 'v1', resource: 'servicecidrs' };

/** The API server's addresses for this run. */
interface ApiPlace {
  readonly address: string;
  readonly port: number;
  /** The cluster IP of the `kubernetes` Service. */
  readonly clusterIP: string;
  /** The Service IP range, in CIDR notation. */
  readonly serviceRange: string;
}

/**
 * Writes this run's addresses to the `kubernetes` Service, its endpoints and the default ServiceCIDR. They may still
 * hold the addresses of an earlier run. Objects that are already correct are not written.
 */
export async function publishApi(client: Client, place: ApiPlace, clock: Clock): Promise<void> {
  const { address, port } = place;
  const ports = [{ name: 'https', port, protocol: 'TCP' }];
  const { namespace } = API_SERVICE;
  await Promise.all([
    renewService(client, place),
    renew(client, { ...ENDPOINTS, namespace }, 'v1 Endpoints', { subsets: [{ addresses: [{ ip: address }], ports }] }),
    renew(client, { ...ENDPOINT_SLICES, namespace }, 'discovery.k8s.io/v1 EndpointSlice', {
      addressType: 'IPv4',
      endpoints: [{ addresses: [address], conditions: { ready: true } }],
      ports,
    }),
    renewRange(client, place.serviceRange, clock),
  ]);
}

const LABELS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Endpoints: { 'endpointslice.kubernetes.io/skip-mirror': 'true' },
  EndpointSlice: { 'kubernetes.io/service-name': API_SERVICE.name },
};

async function found(client: Client, at: Target): Promise<KubeObject | null> {
  try {
    return await client.get<KubeObject>(at, API_SERVICE.name);
  } catch (error) {
    if (isStatus(error, 'NotFound')) return null;
    throw error;
  }
}

async function renew(client: Client, at: Target, type: string, content: Record<string, unknown>): Promise<void> {
  const [apiVersion = '', kind = ''] = type.split(' ');
  const before = await found(client, at);
  if (before === null) {
    const metadata = { ...API_SERVICE, labels: LABELS[kind] };
    await client.create(at, { apiVersion, kind, metadata, ...content });
  } else if (!Object.entries(content).every(([field, value]) => deepEqual(before[field], value)))
    await client.update(at, { ...before, ...content });
}

/**
 * Updates the `kubernetes` Service. If the Service range has changed, the old cluster IP is unreachable. The Service is
 * then recreated, because `clusterIP` is immutable.
 */
async function renewService(client: Client, { clusterIP, port }: ApiPlace): Promise<void> {
  const at = { ...SERVICES, namespace: API_SERVICE.namespace };
  const service = await client.get(at, API_SERVICE.name);
  const { name, labels = {} } = service.metadata;
  const { clusterIP: given, clusterIPs: _, ...spec } = service.spec;
  const ports = [{ ...spec.ports?.[0], targetPort: port }, ...(spec.ports ?? []).slice(1)];
  if (given !== clusterIP) {
    await client.delete(at, API_SERVICE.name);
    await client.create(at, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: name!, namespace: API_SERVICE.namespace, labels },
      spec: { ...spec, ports, clusterIP, clusterIPs: [clusterIP] },
    });
  } else if (!deepEqual(ports, spec.ports)) await client.update(at, { ...service, spec: { ...service.spec, ports } });
}

async function renewRange(client: Client, range: string, clock: Clock): Promise<void> {
  const before = await found(client, SERVICE_CIDRS);
  if (deepEqual(before?.spec?.cidrs, [range])) return;
  if (before !== null) await client.delete(SERVICE_CIDRS, API_SERVICE.name);
  const created = await client.create<KubeObject>(SERVICE_CIDRS, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name: API_SERVICE.name },
    spec: { cidrs: [range] },
  });
  const ready = {
    type: 'Ready',
    status: 'True',
    reason: '',
    message: 'Kubernetes default Service CIDR is ready',
    lastTransitionTime: rfc3339(clock.now()),
  };
  await client.update(SERVICE_CIDRS, { ...created, status: { conditions: [ready] } }, 'status');
}
