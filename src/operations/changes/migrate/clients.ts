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
import { isService, keyOfObject, liveBelongings } from '../../custody/migration/belongings.ts';
import { whyNotKeepable } from '../../custody/migration/helm-release.ts';
import { accepts, flagFor, type RiskId } from '../../custody/risks.ts';
import type { Part } from '../../custody/volume-sets/set.ts';
import { configurationOf } from '../../workload/configuration.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { selectorOf } from '../../workload/pods/labels.ts';
import { firstMember, podsOf } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { memberNamePattern, whyIsolated } from '../set/connections.ts';
import { endpointOf } from '../set/plan-connections.ts';
import type { Destination } from './destination.ts';
import type { Source } from './source.ts';

/** Returns the harm, if any, as a note for the plan. @throws OperationError unless the user has accepted it */
function accepted({ options }: Run, risk: RiskId, harm: string | undefined, remedy: string): readonly string[] {
  if (harm !== undefined && !accepts(options, risk)) refuse(`${harm}. ${remedy}, or pass ${flagFor(risk)}`);
  return harm === undefined ? [] : [harm];
}

const othersAmong = (pods: readonly Pod[], { parts }: Source): readonly Pod[] => {
  const members = parts.flatMap(({ workload }) => podsOf(typed(workload), pods));
  return pods.filter((pod) => !members.includes(pod) && !isDone(pod));
};

/** Says which client uses the DNS name of one of the source's pods. */
async function userOfPodName({ context, options: { namespace } }: Run, source: Source): Promise<string | undefined> {
  const pattern = memberNamePattern(nameOf(source.set), source.set.spec.serviceName ?? '');
  for (const pod of othersAmong(await podsIn(context, namespace), source)) {
    const [name] = pattern.exec(await configurationOf(context, namespace, pod as unknown as KubeObject)) ?? [];
    if (name !== undefined) return `pod ${nameOf(pod)} uses the DNS name ${name}, which goes away`;
  }
  return undefined;
}

/** @throws OperationError if a NetworkPolicy would cut clients off. `added` are the objects that the migration applies. */
export async function checkReachable(
  run: Run,
  source: Source,
  next: Pod,
  added: readonly KubeObject[] = [],
): Promise<readonly string[]> {
  const { context } = run;
  const { namespace } = run.options;
  const list = await context.client.list<KubeObject>({ ...NETWORK_POLICIES, namespace }).catch(unlessForbidden);
  if (list === null) {
    const unknown =
      'you may not list NetworkPolicies, so it is not known whether they let clients reach the new server';
    return accepted(run, 'broken-connections', unknown, 'Get that permission');
  }
  const policies = [...list.items, ...added.filter(({ kind }) => kind === 'NetworkPolicy')];
  const pods = await podsIn(context, namespace);
  const members = source.parts.flatMap(({ workload }) => podsOf(typed(workload), pods));
  const others = othersAmong(pods, source).filter((pod) => nameOf(pod) !== nameOf(next));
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
  const covering = ({ labels }: Endpoint) => policies.filter((each) => selectorOf(each).matches(labels));
  const restricting = covering(before).filter(({ spec }) =>
    (spec.ingress ?? []).every(({ from }: KubeObject) => from?.length > 0),
  );
  const isExposed = restricting.length > 0 && covering(after).length === 0;
  const exposure = `NetworkPolicy ${listed(restricting.map(nameOf))} does not apply to the new pods, so any pod can connect to them`;
  return [
    ...accepted(run, 'broken-connections', why, 'Allow that traffic first'),
    ...accepted(run, 'open-network', isExposed ? exposure : undefined, 'Add a NetworkPolicy that selects them'),
  ];
}

/** The notes on Services. `waitsForProbes` means that clients use one that has no endpoint until the new pod is Ready. */
export async function planServices(
  run: Run,
  source: Source,
  { parts: own, objects }: Pick<Destination, 'parts' | 'objects'>,
  external?: Backend,
): Promise<{ readonly risks: readonly string[]; readonly waitsForProbes: boolean }> {
  const services = (await liveBelongings(run.context, run.options.namespace, source.parts)).filter(isService);
  const isReplaced = (service: KubeObject): boolean => objects.map(keyOfObject).includes(keyOfObject(service));
  const aliases = services.filter(
    (each) => !isReplaced(each) && aliasSpec(each, { own, replaces: source.parts }, external),
  );
  const hostOf = (set: StatefulSet): string => `${firstMember(set)}.${set.spec.serviceName}`;
  const losesName = source.set.spec.serviceName && hostOf(source.set) !== (own[0] && hostOf(typed(own[0].workload)));
  const replicas = (parts: readonly Part[]): number =>
    parts.reduce((sum, { workload }) => sum + (workload.spec.replicas ?? 1), -1);
  const user = losesName ? await userOfPodName(run, source) : undefined;
  const unkept = await Promise.all(aliases.map((each) => whyNotKeepable(run.context, run.options.namespace, each)));
  const risks = [
    ...accepted(run, 'broken-connections', user, "Give it the Service's name first"),
    ...unkept.flatMap((harm) => accepted(run, 'broken-connections', harm, 'Add that Service to the new manifests')),
    aliases.length > 0 &&
      `${plural(aliases, 'Service')} ${listed(aliases.map(nameOf), 8)} will lead to the new server from now on`,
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
