// Gives a copy no egress beyond its namespace, on clusters that enforce NetworkPolicies. Its containers have the source's
// credentials, and could otherwise write to the source, or to a bucket or server that the source uses.
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { listed, namesOf } from '../../../base/text.ts';
import { refuseUnlessAccepted } from '../../../custody/risks.ts';
import type { DataProfile } from '../../../members/index.ts';
import { isPolicy, limits, policiesIn } from '../access/network.ts';
import { DNS_PORTS, egressPolicy, needsApi } from '../isolation.ts';
import { type ApiServer, blockOf, findApiServer, isIn } from './api.ts';
import { labelsOf, type Source } from './source.ts';
import { checkStoresClosed } from './stores.ts';

const PREFIX = 'perdure-copy-';

interface Rule {
  readonly to?: readonly {
    readonly podSelector?: object;
    readonly namespaceSelector?: object;
    readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] };
  }[];
  readonly ports?: readonly { readonly port?: number | string }[];
}

/** Whether this is the policy of an earlier copy. `--name` may have put a prefix before its name. */
export const isFence = ({ kind, metadata }: KubeObject): boolean =>
  kind === 'NetworkPolicy' && (metadata.name ?? '').includes(PREFIX);

/** The pods of the copy's namespace, except the source's. */
function neighboursIn(namespace: string, source: Source) {
  const labels = namespace === source.namespace ? labelsOf(source.saved) : [];
  const matchExpressions = labels.map(([key, value]) => ({ key, operator: 'NotIn', values: [value] }));
  return [{ podSelector: { matchExpressions } }];
}

/** The part of a rule that leads to the API server. */
function toApiServer({ to = [], ports = [] }: Rule, api: ApiServer | undefined): readonly Rule[] {
  const isAllowed = (address: string): boolean =>
    to.length === 0 ||
    to.some(({ ipBlock, namespaceSelector }) =>
      ipBlock
        ? isIn(ipBlock.cidr, address) && !ipBlock.except?.some((cidr) => isIn(cidr, address))
        : namespaceSelector !== undefined,
    );
  const addresses = api?.addresses.filter(isAllowed) ?? [];
  const open = api?.ports.filter((port) => ports.length === 0 || ports.some((each) => each.port === port)) ?? [];
  if (addresses.length === 0 || open.length === 0) return [];
  return [{ to: addresses.map(blockOf), ports: open.map((port) => ({ protocol: 'TCP', port })) }];
}

/** Limits a rule to the namespace, and elsewhere to DNS and the API server. */
function narrowed(rule: Rule, namespace: string, source: Source, api: ApiServer | undefined): readonly Rule[] {
  const ports = rule.ports?.length
    ? rule.ports.filter(({ port }) => DNS_PORTS.some((each) => each.port === port))
    : DNS_PORTS;
  const inside = rule.to?.filter((peer) => !(peer.namespaceSelector ?? peer.ipBlock));
  if (inside?.length && inside.length === rule.to?.length) return [rule];
  const mayIncludeOwn = !rule.to?.length || rule.to.some((peer) => peer.namespaceSelector);
  const to = mayIncludeOwn ? neighboursIn(namespace, source) : (inside ?? []);
  return [
    ...(to.length > 0 ? [{ ...rule, to }] : []),
    ...(ports.length > 0 ? [{ ...rule, ports }] : []),
    ...toApiServer(rule, api),
  ];
}

/**
 * Returns the copy's objects with the NetworkPolicies that confine it. Policies are additive. So if some already limit
 * its connections, no new one is added, which would allow more. Those in the backup are narrowed instead.
 */
export async function withoutEgress(
  context: Context,
  set: StatefulSet,
  objects: readonly KubeObject[],
  source: Source,
  profile: DataProfile | undefined,
): Promise<readonly KubeObject[]> {
  const { namespace = '', name } = set.metadata;
  if (context.accepted?.includes('open-network')) {
    context.warn(
      'accepted',
      'no NetworkPolicy is added to keep the copy from its source, or from what its source uses',
    );
    return objects;
  }
  await checkStoresClosed(context, set, objects);
  const hasRole = source.saved.some(({ kind }) => kind === 'RoleBinding');
  const api = hasRole ? await findApiServer(context) : undefined;
  if (hasRole && api === undefined && needsApi(profile))
    refuseUnlessAccepted(
      context,
      'open-network',
      'the copy needs the API server, and Endpoints default/kubernetes cannot be read, so no policy can allow only that',
    );
  const limitsCopy = (each: KubeObject): boolean => limits(each, set, 'Egress');
  const present = await policiesIn(context, namespace);
  const existing = present.filter((each) => each.metadata.name !== PREFIX + name && limitsCopy(each));
  const saved = objects.filter(isPolicy).filter(limitsCopy);
  if (existing.length + saved.length === 0) {
    context.note(`NetworkPolicy ${PREFIX}${name} keeps the copy from its source, and from all outside ${namespace}`);
    return [egressPolicy(PREFIX + name, set.spec.selector, narrowed({}, namespace, source, api)), ...objects];
  }
  if (existing.length > 0) context.note(`the copy can reach what NetworkPolicy ${listed(namesOf(existing))} allows`);
  return objects.map((each) => {
    if (!saved.includes(each)) return each;
    const egress = each.spec.egress?.flatMap((rule: Rule) => narrowed(rule, namespace, source, api));
    return { ...each, spec: { ...each.spec, egress } };
  });
}
