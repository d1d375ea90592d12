// Removes the addresses by which clients outside the cluster reach the source, so that a copy cannot take them over.
import type { KubeObject } from '../../../schema/object.ts';

/**
 * The annotations that claim a DNS name, an IP address or a particular load balancer. Others stay, because they may be
 * what keeps a load balancer private.
 */
const CLAIMS_ADDRESS =
  /external-dns|(host|dns-?)names?$|dns-label|load-?balancer-?(ips?|ipv[46]|ip-addresses|name|id)$|(^|[/.-])ips$|eip-alloc|ipv[46]-addresses|pip-name|elb\.id$|shared-ip|sharing-key|\/neg(-status)?$/i;
const ADDRESS_FIELDS = ['externalIPs', 'loadBalancerIP', 'healthCheckNodePort'];

/** `changed` lists what was removed. */
export function withoutPublicAddresses(saved: readonly KubeObject[]) {
  const changed: string[] = [];
  const objects = saved.map((object): KubeObject => {
    if (object.kind !== 'Service') return object;
    const { metadata, spec } = structuredClone(object);
    const remove = (from: Record<string, unknown>, keys: readonly string[]): void => {
      for (const key of keys.filter((each) => from[each] !== undefined)) {
        delete from[key];
        changed.push(`${key} of Service ${metadata.name}`);
      }
    };
    const { annotations = {} } = metadata;
    remove(
      annotations,
      Object.keys(annotations).filter((key) => CLAIMS_ADDRESS.test(key)),
    );
    remove(spec, ADDRESS_FIELDS);
    for (const port of spec.ports ?? []) remove(port, ['nodePort']);
    return { ...object, metadata, spec };
  });
  return { objects, changed: [...new Set(changed)] };
}
