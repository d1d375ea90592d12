// Finds where the API server is, so that a copy's policy can allow it and nothing else on its ports.
import { cidrContains, parseCidr, parseIp } from '../../../../base/ip.ts';
import { ENDPOINTS, SERVICES } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../../base/reads.ts';

export interface ApiServer {
  readonly addresses: readonly string[];
  readonly ports: readonly number[];
}

/** Network plugins see either the Service's address or an endpoint's. Undefined if the endpoints cannot be read. */
export async function findApiServer({ client }: Context): Promise<ApiServer | undefined> {
  const [endpoints, service] = await Promise.all(
    [ENDPOINTS, SERVICES].map((resource) =>
      client
        .get<KubeObject>({ ...resource, namespace: 'default' }, 'kubernetes')
        .catch(nullIfMissing)
        .catch(unlessForbidden),
    ),
  );
  const subsets: { addresses?: { ip: string }[]; ports?: { port: number }[] }[] = endpoints?.subsets ?? [];
  const addresses = subsets.flatMap(({ addresses = [] }) => addresses.map(({ ip }) => ip));
  if (addresses.length === 0) return undefined;
  const ports = [...subsets.flatMap(({ ports = [] }) => ports), ...(service?.spec.ports ?? [])];
  return {
    addresses: [...addresses, ...(service?.spec.clusterIPs ?? [])],
    ports: [...new Set(ports.map(({ port }) => port))],
  };
}

export const blockOf = (address: string) => ({ ipBlock: { cidr: `${address}/${address.includes(':') ? 128 : 32}` } });

export function isIn(cidr: string, address: string): boolean {
  const range = parseCidr(cidr);
  const ip = parseIp(address);
  return range !== null && ip !== null && cidrContains(range, ip);
}
