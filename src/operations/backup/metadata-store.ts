// Some databases keep their metadata in a separate StatefulSet, as Kafka does in ZooKeeper. This file finds that
// metadata store. A backup saves only the store's manifests. A restore starts a new, empty store from them, so that the
// restored members never register with the source's store.

import { SERVICES } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError } from '../base/context.ts';
import { selects } from '../base/facts/selects.ts';
import type { StatefulSet } from '../base/observed.ts';
import { readAll } from '../base/reads.ts';
import { listed } from '../base/text.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import type { DataProfile } from '../members/index.ts';
import { clusterAccess, databaseAccess } from '../workload/cluster-access.ts';
import { workloadOf } from '../workload/database.ts';
import { isWorkload, referenceTo } from '../workload/workload.ts';
import { unshared } from './restore/isolation.ts';
import { readManifests, type SaveOrder } from './save.ts';
import { settingsOf } from './settings.ts';

interface Surroundings {
  readonly namespace: string;
  readonly services: readonly KubeObject[];
  readonly sets: readonly StatefulSet[];
  /** The database's own manifests, as the backup saves them. */
  readonly manifests: readonly KubeObject[];
  /** Recognizes the setting that names the metadata store. */
  readonly namesPeers: ((line: string) => boolean) | undefined;
}

/**
 * Whether the namespace in the metadata store's host name, such as `shop` in `zookeeper.shop`, comes from the
 * manifests, where a restore can find it. True if the database's configuration contains the host name once variables
 * are expanded. False if the namespace comes from the image, or from a placeholder that a script replaces.
 */
function isRewritable(service: string | undefined, { manifests, namespace, namesPeers }: Surroundings): boolean {
  const settings = settingsOf(manifests, namespace, namespace).filter(({ written }) => namesPeers?.(written));
  const hasHost = (domain: string): boolean =>
    settings.some(({ line }) => new RegExp(String.raw`(?<![\w-])${service}\.${domain}`).test(line));
  return hasHost(String.raw`${namespace}\b`) && !hasHost('[^a-z0-9]');
}

/**
 * Whether `hostAliases` or a DNS search domain ties this host name to the source. A copy in another namespace would
 * then still connect to the source.
 */
const isPinned = (host: string, { manifests, namespace }: Surroundings): boolean =>
  manifests.filter(isWorkload).some(({ spec }) => {
    const { hostAliases = [], dnsConfig } = spec.template.spec;
    return (
      hostAliases.some(({ hostnames }: { hostnames?: string[] }) => hostnames?.includes(host)) ||
      dnsConfig?.searches?.some((domain: string) => `.${domain}`.includes(`.${namespace}.svc`))
    );
  });

/**
 * Returns the StatefulSets that a host name leads to. The result is empty if the name could still lead to the source
 * after a restore into another namespace.
 */
function setsBehind(host: string, surroundings: Surroundings): readonly StatefulSet[] {
  const { namespace, services, sets } = surroundings;
  const leadsTo = (set: StatefulSet, { metadata: { name }, spec: { selector = {}, type } }: KubeObject): boolean => {
    const match = new RegExp(
      String.raw`^(?:${set.metadata.name}-\d+\.)?${name}(\.${namespace}(?:\.svc(?:\..*)?)?)?$`,
    ).exec(host);
    return (
      match !== null &&
      (match[1] === undefined || isRewritable(name, surroundings)) &&
      type !== 'ExternalName' &&
      Object.keys(selector).length > 0 &&
      selects({ matchLabels: selector }, set.spec.template.metadata?.labels)
    );
  };
  return isPinned(host, surroundings) ? [] : sets.filter((set) => services.some((service) => leadsTo(set, service)));
}

/**
 * Returns the one StatefulSet that all of the metadata store's host names lead to. `title` names the store in messages,
 * for example "ZooKeeper".
 * @throws OperationError if a restored copy could reach the original database's metadata
 */
export function metadataStoreAt(hosts: readonly string[], title: string, surroundings: Surroundings): StatefulSet {
  const found = hosts.map((host) => setsBehind(host, surroundings));
  const foreign = hosts.filter((_, index) => found[index]!.length !== 1 || found[index]![0] !== found[0]![0]);
  if (foreign.length > 0)
    throw new OperationError(
      `a restored copy could join the ${title} at ${listed(foreign)}. Run ${title} as one StatefulSet in ${surroundings.namespace}, and address it by the name of its Service, without the namespace`,
    );
  const set = found[0]![0]!;
  const { removed } = unshared(set);
  if (removed.length > 0)
    throw new OperationError(`a restored copy of ${referenceTo(set)} would share ${listed(removed)} with its source`);
  return set;
}

/** The host names of the metadata store that the running members use. Empty if they use none. */
export const metadataHostsOf = async (
  context: Context,
  set: StatefulSet,
  profile: DataProfile | undefined,
  partners: readonly StatefulSet[] = [],
): Promise<readonly string[]> =>
  (profile && (await backupMethodOf(profile)?.metadataStore?.hosts(clusterAccess(context, set, profile, partners)))) ??
  [];

interface Cluster extends Pick<Surroundings, 'manifests'> {
  readonly set: StatefulSet;
  readonly partners: readonly StatefulSet[];
  readonly profile: DataProfile;
}

/** Returns the description and the manifests of the cluster's metadata store, if it has one. @throws OperationError */
export async function readMetadataStore(context: Context, cluster: Cluster, order: SaveOrder) {
  const hosts = await metadataHostsOf(context, cluster.set, cluster.profile, cluster.partners);
  if (hosts.length === 0) return undefined;
  const { metadataStore, namesPeers } = backupMethodOf(cluster.profile)!;
  const { title, profile: builtIn, check } = metadataStore!;
  if (order.savedClaims !== undefined)
    throw new OperationError(
      `it needs an empty ${title} after a restore, so it cannot be part of an application's backup. Back up ${referenceTo(cluster.set)} by itself`,
    );
  const { namespace = '' } = cluster.set.metadata;
  const services = (await context.client.list<KubeObject>({ ...SERVICES, namespace })).items;
  const sets = await readAll(context.client, 'StatefulSet', namespace);
  const set = metadataStoreAt(hosts, title, { namespace, services, sets, manifests: cluster.manifests, namesPeers });
  const profile = { ...builtIn, connection: (await workloadOf(context, set)).profile?.connection ?? {} };
  await check(clusterAccess(context, set, profile));
  const { pods } = (await databaseAccess(context, set, profile)).sets[0]!;
  const { manifests } = await readManifests(context, { set, profile }, pods, order);
  return { description: { name: set.metadata.name ?? '', profile: profile.name }, manifests };
}
