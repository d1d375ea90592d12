// Gives a copy no egress beyond its namespace, on clusters that enforce NetworkPolicies. Its containers have the source's
// credentials, and could otherwise write to the source, or to a bucket or server that the source uses.
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { listed, namesOf } from '../../../base/text.ts';
import { isWorkload } from '../../../workload/workload.ts';
import { isPolicy, limits, policiesIn } from '../access/network.ts';
import { API_PORTS, DNS_PORTS, egressPolicy } from '../isolation.ts';
import { labelsOf, type Source } from './source.ts';

const PREFIX = 'perdure-copy-';

interface Rule {
  readonly to?: readonly Partial<Record<'podSelector' | 'namespaceSelector' | 'ipBlock', object>>[];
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

/** The ports of DNS, and those of the API server if the pods have a role there, unless the source declares them too. */
function openPorts({ saved }: Source) {
  const containers = saved.filter(isWorkload).flatMap(({ spec }) => spec.template.spec.containers);
  const declared = containers.flatMap(({ ports = [] }) => ports).map(({ containerPort }) => containerPort);
  const hasRole = saved.some(({ kind }) => kind === 'RoleBinding');
  return [...DNS_PORTS, ...(hasRole ? API_PORTS : []).filter(({ port }) => !declared.includes(port))];
}

/** Limits a rule to the namespace, and elsewhere to the open ports. */
function narrowed(rule: Rule, namespace: string, source: Source): readonly Rule[] {
  const open = openPorts(source);
  const ports = rule.ports?.length ? rule.ports.filter(({ port }) => open.some((each) => each.port === port)) : open;
  const inside = rule.to?.filter((peer) => !(peer.namespaceSelector ?? peer.ipBlock));
  if (inside?.length && inside.length === rule.to?.length) return [rule];
  const mayIncludeOwn = !rule.to?.length || rule.to.some((peer) => peer.namespaceSelector);
  const to = mayIncludeOwn ? neighboursIn(namespace, source) : (inside ?? []);
  return [...(to.length > 0 ? [{ ...rule, to }] : []), ...(ports.length > 0 ? [{ ...rule, ports }] : [])];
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
): Promise<readonly KubeObject[]> {
  const { namespace = '', name } = set.metadata;
  if (context.accepted?.includes('open-network')) return objects;
  const limitsCopy = (each: KubeObject): boolean => limits(each, set, 'Egress');
  const present = await policiesIn(context, namespace);
  const existing = present.filter((each) => each.metadata.name !== PREFIX + name && limitsCopy(each));
  const saved = objects.filter(isPolicy).filter(limitsCopy);
  if (existing.length + saved.length === 0) {
    context.note(`NetworkPolicy ${PREFIX}${name} keeps the copy from its source, and from all outside ${namespace}`);
    return [egressPolicy(PREFIX + name, set.spec.selector, narrowed({}, namespace, source)), ...objects];
  }
  if (existing.length > 0) context.note(`the copy can reach what NetworkPolicy ${listed(namesOf(existing))} allows`);
  return objects.map((each) => {
    if (!saved.includes(each)) return each;
    const egress = each.spec.egress?.flatMap((rule: Rule) => narrowed(rule, namespace, source));
    return { ...each, spec: { ...each.spec, egress } };
  });
}
