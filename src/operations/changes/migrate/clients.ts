// Checks that clients will reach the new server, and says what changes for them.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import { NETWORK_POLICIES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Endpoint } from '../../base/facts/network-policies.ts';
import { isDone } from '../../base/facts/pod-facts.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed, plural } from '../../base/text.ts';
import { aliasSpec, type Backend } from '../../custody/migration/aliases.ts';
import { keyOfObject, liveBelongings } from '../../custody/migration/belongings.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import type { Part } from '../../custody/swap/volume-set.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { selectorOf } from '../../workload/pods/labels.ts';
import { firstMember, podsOf } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { whyIsolated } from '../set/connections.ts';
import { endpointOf } from '../set/plan-connections.ts';
import type { Destination } from './destination.ts';
import type { Source } from './source.ts';

/** @throws OperationError if a NetworkPolicy would cut clients off. `added` are the objects that the migration applies. */
export async function checkReachable(
  { context, options }: Run,
  source: Source,
  next: Pod,
  added: readonly KubeObject[] = [],
): Promise<readonly string[]> {
  const { namespace } = options;
  const list = await context.client.list<KubeObject>({ ...NETWORK_POLICIES, namespace }).catch(unlessForbidden);
  if (list === null)
    return ['you may not list NetworkPolicies, so it is not known whether they let clients reach the new server'];
  const policies = [...list.items, ...added.filter(({ kind }) => kind === 'NetworkPolicy')];
  const pods = await podsIn(context, namespace);
  const members = source.parts.flatMap(({ workload }) => podsOf(typed(workload), pods));
  const others = pods.filter((pod) => !members.includes(pod) && !isDone(pod) && nameOf(pod) !== nameOf(next));
  const [before, after] = [endpointOf(source.pod), endpointOf(next)];
  // The old replicas go away, so a rule for them needs no counterpart.
  const leaving = members
    .filter((pod) => nameOf(pod) !== nameOf(source.pod))
    .map((pod) => ({ name: nameOf(pod), before: endpointOf(pod) }));
  const why = whyIsolated(
    policies,
    [{ name: nameOf(next), before, after }],
    others.map((pod) => ({ name: nameOf(pod), before: endpointOf(pod) })),
    leaving,
  );
  if (why !== undefined && !accepts(options, 'broken-connections'))
    refuse(`${why}. Allow that traffic first, or pass ${flagFor('broken-connections')}`);
  const covering = ({ labels }: Endpoint) => policies.filter((each) => selectorOf(each).matches(labels));
  const restricting = covering(before).filter(({ spec }) =>
    (spec.ingress ?? []).every(({ from }: KubeObject) => from?.length > 0),
  );
  const isExposed = restricting.length > 0 && covering(after).length === 0;
  return [
    ...(why ? [why] : []),
    ...(isExposed
      ? [
          `NetworkPolicy ${listed(restricting.map(nameOf))} does not apply to the new pods, so any pod can connect to them`,
        ]
      : []),
  ];
}

/** The notes on Services. `waitsForProbes` means that clients use one that has no endpoint until the new pod is Ready. */
export async function planServices(
  { context, options: { namespace } }: Run,
  source: Source,
  { parts: own, objects }: Pick<Destination, 'parts' | 'objects'>,
  external?: Backend,
): Promise<{ readonly risks: readonly string[]; readonly waitsForProbes: boolean }> {
  const services = (await liveBelongings(context, namespace, source.parts)).filter(({ kind }) => kind === 'Service');
  const isReplaced = (service: KubeObject): boolean => objects.map(keyOfObject).includes(keyOfObject(service));
  const aliases = services.filter(
    (each) => !isReplaced(each) && aliasSpec(each, { own, replaces: source.parts }, external),
  );
  const hostOf = (set: StatefulSet): string => `${firstMember(set)}.${set.spec.serviceName}`;
  const losesName = source.set.spec.serviceName && hostOf(source.set) !== (own[0] && hostOf(typed(own[0].workload)));
  const replicas = (parts: readonly Part[]): number =>
    parts.reduce((sum, { workload }) => sum + (workload.spec.replicas ?? 1), -1);
  const risks = [
    aliases.length > 0 &&
      `${plural(aliases, 'Service')} ${listed(aliases.map(nameOf), 8)} will lead to the new server until you release the old volumes`,
    losesName && `the pod's own DNS name ${hostOf(source.set)} goes away`,
    replicas(own) > 0 && 'the new replicas start empty, and copy the primary',
    replicas(own) === 0 &&
      replicas(source.parts) > 0 &&
      'the new manifests have no replicas, so the primary also serves their clients',
  ];
  return {
    risks: risks.flatMap((each) => each || []),
    waitsForProbes: aliases.length === 0 || services.some((each) => isReplaced(each) && each.spec.clusterIP !== 'None'),
  };
}
