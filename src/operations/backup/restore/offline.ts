// Isolates a restore test on a cluster that does not enforce NetworkPolicies. Outside addresses are removed from the
// restored workload's configuration instead.
import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import type { DataProfile } from '../../members/index.ts';
import { firstMember } from '../../workload/workload.ts';
import { withTexts } from '../apart.ts';
import { UNREACHABLE } from './fence/names.ts';
import { withPod } from './isolation.ts';

/** A host name that never resolves, because RFC 6761 reserves the `.invalid` domain. */
const NOWHERE = 'unreachable.invalid';
const LOOPBACK = '127.0.0.1';
/**
 * The private IP ranges that pods and Services use. Public addresses are not matched, because they look the same as
 * version numbers.
 */
const PRIVATE = String.raw`(?:10\.\d+|172\.(?:1[6-9]|2\d|3[01])|192\.168|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])|127\.[1-9]\d*)\.\d+\.\d+`;
/**
 * Matches the private IP address of a single host. Outside a URL, an address followed by a prefix length or netmask
 * names a network, as in pg_hba.conf, and does not match.
 */
export const HOST_ADDRESS = new RegExp(String.raw`(?<=//|@)${PRIVATE}|(?<![\w.])${PRIVATE}(?![\w.]|/\d|\s+255\.)`, 'g');
export const SERVICE_DOMAIN = /\.([a-z0-9-]+)\.svc(?:\.[a-z0-9.-]*[a-z])?(?![\w-])/g;
const LOOKS_UP = /\b(getent +a?hosts|nslookup|dig +[+"$]|wait_for_dns_lookup|peer-finder)/;

/**
 * A pattern that matches the source's namespace in a host name, such as `shop` in `db.shop`. A Service may also be
 * named `shop`. In that case `db-0.shop` names a pod behind the Service, and does not match.
 */
export function namespacePattern(namespace: string, objects: readonly KubeObject[]): string {
  const isAlsoService = objects.some(({ kind, metadata }) => kind === 'Service' && metadata.name === namespace);
  return isAlsoService
    ? String.raw`(?<!(?:-\d+|-\$\w+|\$HOSTNAME|\$POD_NAME)\.(?!${namespace}\.svc\b))${namespace}`
    : namespace;
}

interface Offline {
  readonly set: StatefulSet;
  /** The ConfigMaps and Secrets that have changed. */
  readonly changed: readonly KubeObject[];
  /** True if DNS stays enabled, because the database needs it to find its own members at startup. */
  readonly keepsDns: boolean;
}

/**
 * The host names by which the first member may address itself. The pod's fully qualified name is omitted, because the
 * kubelet adds that name to /etc/hosts.
 */
function ownNames(set: StatefulSet, objects: readonly KubeObject[]): string[] {
  const { namespace } = set.metadata;
  const forms = (name = ''): string[] => [name, `${name}.${namespace}`, `${name}.${namespace}.svc`];
  const services = objects.filter(({ kind, spec }) => kind === 'Service' && spec.type !== 'ExternalName');
  return [
    ...services.flatMap(({ metadata: { name } }) => [...forms(name), `${name}.${namespace}.svc.cluster.local`]),
    ...(set.spec.serviceName ? forms(`${firstMember(set)}.${set.spec.serviceName}`) : []),
  ];
}

/**
 * Replaces private IP addresses and other namespaces' Services in a workload's configuration with a name that never
 * resolves. Also removes host aliases for other hosts, and turns off DNS unless the database needs it.
 */
export function offline(
  given: StatefulSet,
  objects: readonly KubeObject[],
  profile: DataProfile,
  sourceNamespace: string,
): Offline {
  const source = namespacePattern(sourceNamespace, objects);
  // A name like `queue.shop` is treated as a host only before a port, or after a keyword that introduces a host.
  const shortName = new RegExp(
    String.raw`(?<=(?://|@|-h |host[=: ] ?)[\w.-]+\.)${source}(?![\w.-])|(?<=\w\.)${source}(?=:\d)`,
    'g',
  );
  let keepsDns = profile.votes === true || backupMethodOf(profile)?.needsAllMembers('test') === true;
  const edit = (text: string): string => {
    keepsDns ||= LOOKS_UP.test(text);
    const isAllowed = (namespace: string, dot: number): boolean =>
      namespace === given.metadata.namespace || text.endsWith('kubernetes', dot);
    return text
      .replace(HOST_ADDRESS, NOWHERE)
      .replace(shortName, (whole, at) => (isAllowed(whole, at - 1) ? whole : NOWHERE))
      .replace(SERVICE_DOMAIN, (whole, namespace, at) => (isAllowed(namespace, at) ? whole : `.${NOWHERE}`));
  };
  const set = withTexts(given, edit) as unknown as StatefulSet;
  const changed = objects.flatMap((object) => {
    const edited = withTexts(object, edit);
    return JSON.stringify(edited.data) === JSON.stringify(object.data) ? [] : edited;
  });
  const { hostAliases = [], dnsConfig: _, ...spec } = set.spec.template.spec;
  const local = hostAliases.filter(({ ip }) => ip === LOOPBACK || ip === UNREACHABLE);
  const names = keepsDns
    ? { dnsPolicy: 'ClusterFirst', hostAliases: local }
    : {
        dnsPolicy: 'None',
        // No DNS server listens on loopback, so a lookup fails at once.
        dnsConfig: { nameservers: [LOOPBACK] },
        hostAliases: [...local, { ip: LOOPBACK, hostnames: ['localhost', ...ownNames(set, objects)] }],
      };
  return { set: withPod(set, { ...spec, ...names }), changed, keepsDns };
}
