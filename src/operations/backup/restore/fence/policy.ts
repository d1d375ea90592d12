// Blocks a copy's connections to the IP addresses of its source, on clusters that enforce NetworkPolicies.
import { NETWORK_POLICIES } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { labelSelectorMatcher } from '../../../../schema/selectors.ts';
import type { Context } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import { listed, namesOf } from '../../../base/text.ts';
import { isWorkload } from '../../../workload/workload.ts';
import { API_PORTS, DNS_PORTS, egressPolicy } from '../isolation.ts';
import { labelsOf, type Source } from './source.ts';

const PREFIX = 'perdure-copy-';
const NAMESPACE_LABEL = 'kubernetes.io/metadata.name';
/** Leaves out the ranges that pods get their addresses from, because many network plugins apply an `ipBlock` to pods. */
const PUBLIC = {
  cidr: '0.0.0.0/0',
  except: ['10.0.0.0/8', '100.64.0.0/10', '127.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'],
};

interface Rule {
  readonly to?: readonly { readonly namespaceSelector?: object; readonly ipBlock?: object }[];
  readonly ports?: readonly { readonly port?: number | string }[];
}

/** Whether this is the policy of an earlier copy. `--name` may have put a prefix before its name. */
export const isFence = ({ kind, metadata }: KubeObject): boolean =>
  kind === 'NetworkPolicy' && (metadata.name ?? '').includes(PREFIX);

/** Every pod and public address, except the source's pods. */
function allBut({ namespace, saved }: Source) {
  const inNamespace = (operator: string) => ({
    matchExpressions: [{ key: NAMESPACE_LABEL, operator, values: [namespace] }],
  });
  const matchExpressions = labelsOf(saved).map(([key, value]) => ({ key, operator: 'NotIn', values: [value] }));
  return [
    { namespaceSelector: inNamespace('NotIn') },
    { namespaceSelector: inNamespace('In'), podSelector: { matchExpressions } },
    { ipBlock: PUBLIC },
  ];
}

/** The ports of DNS and the API server, which often have private addresses, unless the source declares them too. */
function openPorts({ saved }: Source) {
  const containers = saved.filter(isWorkload).flatMap(({ spec }) => spec.template.spec.containers);
  const declared = containers.flatMap(({ ports = [] }) => ports).map(({ containerPort }) => containerPort);
  return [...DNS_PORTS, ...API_PORTS.filter(({ port }) => !declared.includes(port))];
}

/** Limits a rule that allows every destination. */
function narrowed(rule: Rule, source: Source): readonly Rule[] {
  if (rule.to?.length) return [rule];
  const open = openPorts(source);
  const ports = rule.ports?.length ? rule.ports.filter(({ port }) => open.some((each) => each.port === port)) : open;
  return [{ ...rule, to: allBut(source) }, ...(ports.length > 0 ? [{ ports }] : [])];
}

/**
 * Returns the copy's objects with the NetworkPolicies that keep it from its source. Policies are additive. So if some
 * already limit its connections, no new one is added, which would allow more. Those in the backup are narrowed instead.
 */
export async function withSourceBlocked(
  context: Context,
  set: StatefulSet,
  objects: readonly KubeObject[],
  source: Source,
): Promise<readonly KubeObject[]> {
  const { namespace = '', name } = set.metadata;
  if (source.live !== undefined && source.live.pods.length + source.live.services.length === 0) return objects;
  const limitsCopy = ({ spec }: KubeObject): boolean =>
    (spec.policyTypes?.includes('Egress') ?? spec.egress?.length > 0) &&
    labelSelectorMatcher(spec.podSelector ?? {}).matches(set.spec.template.metadata?.labels);
  const list = await context.client.list<KubeObject>({ ...NETWORK_POLICIES, namespace }).catch(unlessForbidden);
  const existing = (list?.items ?? []).filter((each) => each.metadata.name !== PREFIX + name && limitsCopy(each));
  const saved = objects.filter((each) => each.kind === 'NetworkPolicy' && limitsCopy(each));
  if (existing.length + saved.length === 0) {
    context.note(
      `NetworkPolicy ${PREFIX}${name} blocks the copy's connections to its source, and to private addresses outside the cluster. A cluster that does not enforce it lets the copy reach its source by IP address`,
    );
    return [egressPolicy(PREFIX + name, set.spec.selector, narrowed({}, source)), ...objects];
  }
  const leavesNamespace = ({ to = [] }: Rule): boolean => to.some((peer) => peer.namespaceSelector ?? peer.ipBlock);
  const doubtful = [...existing, ...saved.filter(({ spec }) => spec.egress?.some(leavesNamespace))];
  if (doubtful.length > 0)
    context.warn(
      'next-step',
      `the copy can reach its source by IP address if NetworkPolicy ${listed(namesOf(doubtful))} allows that`,
    );
  return objects.map((each) =>
    saved.includes(each)
      ? { ...each, spec: { ...each.spec, egress: each.spec.egress?.flatMap((rule: Rule) => narrowed(rule, source)) } }
      : each,
  );
}
