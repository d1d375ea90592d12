// Makes the DNS names of a copy's source unreachable, wherever the copy keeps them: also in its data or image. Host
// aliases need no support from the network plugin.
import type { KubeObject } from '../../../../schema/object.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { withPod } from '../isolation.ts';
import type { Source } from './source.ts';

/** A connection to the broadcast address fails at once, and sends nothing. */
export const UNREACHABLE = '255.255.255.255';
const DOMAINS = ['', '.svc', '.svc.cluster.local'];

/** The names of the Services and members among these objects, without a namespace. */
export const hostsIn = (objects: readonly KubeObject[]): readonly string[] =>
  objects.flatMap(({ kind, metadata: { name = '' }, spec }) => {
    if (kind === 'Service') return spec.type === 'ExternalName' ? [] : [name];
    if (kind === 'DataPolicy') return Object.values<string>(spec?.services ?? {});
    if (kind !== 'StatefulSet' || !spec.serviceName) return [];
    const first = spec.ordinals?.start ?? 0;
    const members = Array.from({ length: spec.replicas ?? 1 }, (_, index) => `${name}-${first + index}`);
    return [spec.serviceName, ...members.map((member) => `${member}.${spec.serviceName}`)];
  });

/** The fully qualified names of the source's Services and members. */
function namesOf({ namespace, saved, live }: Source): readonly string[] {
  const hosts = [
    ...hostsIn(saved),
    ...(live?.services ?? []).map(({ metadata }) => metadata.name),
    ...(live?.pods ?? []).flatMap(({ spec }) =>
      spec.hostname && spec.subdomain ? `${spec.hostname}.${spec.subdomain}` : [],
    ),
  ];
  return hosts.map((host) => `${host}.${namespace}${DOMAINS.at(-1)}`);
}

/**
 * Adds an alias for each name of the source. If the source is itself a copy, its aliases stay, except those that name
 * the new copy, or anything in a namespace that it moves to.
 * @param objects the copy's objects
 * @param from the source's namespace
 * @param source undefined if it is gone
 */
export function withSourceUnreachable(
  set: StatefulSet,
  objects: readonly KubeObject[],
  from: string,
  source: Source | undefined,
): StatefulSet {
  const { namespace = '' } = set.metadata;
  const { hostAliases = [], ...spec } = set.spec.template.spec;
  const suffix = `.${namespace}${DOMAINS.at(-1)}`;
  const own = namesOf({ namespace, saved: objects });
  const inherited = hostAliases.flatMap(({ ip, hostnames = [] }) => (ip === UNREACHABLE ? hostnames.slice(-1) : []));
  const names = new Set([
    ...inherited.filter((name) => from === namespace || !name.endsWith(suffix)),
    ...(source === undefined ? [] : namesOf(source)),
  ]);
  if (inherited.length + names.size === 0) return set;
  // Each host gets its own alias, because some resolvers limit the length of a line in /etc/hosts.
  const aliases = [...names]
    .filter((name) => !own.includes(name))
    .map((name) => {
      const short = name.endsWith(suffix) ? [name.slice(0, -suffix.length)] : [];
      const qualified = DOMAINS.map((domain) => name.replace(DOMAINS.at(-1)!, domain));
      return { ip: UNREACHABLE, hostnames: [...short, ...qualified] };
    });
  return withPod(set, { ...spec, hostAliases: [...hostAliases.filter(({ ip }) => ip !== UNREACHABLE), ...aliases] });
}
