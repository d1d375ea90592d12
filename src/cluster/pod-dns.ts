import type { InformerFactory } from '../client/informer-factory.ts';
import { podsByAddress } from '../client/pod-addresses.ts';
import type { Dns } from '../dns/dns.ts';
import type { DnsClients } from '../dns/server.ts';
import { readText } from '../node/runtimes/process/processes.ts';
import type { SharedNetwork } from '../node/runtimes/process/shared-network.ts';
import { type NodeDns, parseResolvConf, type ResolvConf } from '../node/sandbox-spec.ts';
import type { ClusterOptions } from './options.ts';

const PORT = 53;

const readResolver = (path: string): ResolvConf => parseResolvConf(readText(path) ?? '');

/**
 * Sets up DNS for `--egress`, from the host's resolv.conf at `path`. Returns:
 * - `forward`: the function with which cluster DNS passes queries to the host's nameservers.
 * - `host`: the host's resolver configuration as pods should see it. A nameserver that pods cannot reach, such as
 *   127.0.0.53, is replaced by the cluster DNS address (`gateway`).
 */
async function forwarding(path: string, gateway: string) {
  const [{ forwarder }, { isRelayed }] = await Promise.all([
    import('../dns/adapters/forwarder.ts'),
    import('./egress/rules.ts'),
  ]);
  const host = readResolver(path);
  const nameservers = host.nameservers.map((address) => (isRelayed(address) ? address : gateway));
  const forward = forwarder(() =>
    readResolver(path).nameservers.flatMap((address) => (address === gateway ? [] : { address, port: PORT })),
  );
  return { forward, host: { ...host, nameservers } };
}

/** Sets up name resolution for pods: cluster DNS if port 53 can be bound, otherwise hosts files. */
export async function podDns(
  dns: Dns,
  network: SharedNetwork,
  informers: InformerFactory,
  { egress, resolvConf }: Pick<ClusterOptions, 'egress' | 'resolvConf'>,
): Promise<{ readonly served: boolean; readonly dns: NodeDns }> {
  const hasOwnNetworks = network.mode === 'namespaces';
  const outside = egress && hasOwnNetworks ? await forwarding(resolvConf, network.gateway) : null;
  const podAt = podsByAddress(informers);
  const clients: DnsClients = {
    admits: (client) => network.isInside(client),
    // Cluster DNS is the only nameserver of a pod with its own network namespace, unless the pod's dnsConfig adds
    // another.
    isAlone: (client) =>
      hasOwnNetworks && client !== network.gateway && !(podAt(client)?.spec.dnsConfig?.nameservers?.length > 0),
    ...(outside && { forward: outside.forward }),
  };
  const server = await dns.serve(network.gateway, PORT, clients).catch(() => null);
  const host = outside?.host ?? readResolver(resolvConf);
  const own = server === null ? [] : [server.address];
  // Without cluster DNS, a pod with egress can still query the host's nameservers directly.
  const outer = !hasOwnNetworks || (outside !== null && server === null) ? host.nameservers : [];
  const options = outer.length === 0 ? [] : ['timeout:1', 'attempts:1'];
  return { served: server !== null, dns: { nameservers: [...own, ...outer], domain: dns.zone.domain, options, host } };
}
