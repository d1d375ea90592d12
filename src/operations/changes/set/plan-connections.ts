// Refuses a manifest that would cut the members off from their clients, or from each other.

import { NETWORK_POLICIES, SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Endpoint } from '../../base/facts/network-policies.ts';
import { isDone } from '../../base/facts/pod-facts.ts';
import { selects } from '../../base/facts/selects.ts';
import type { Pod } from '../../base/observed.ts';
import { readAll, unlessForbidden } from '../../base/reads.ts';
import { noted } from '../../base/warning.ts';
import { accepts, flagFor, refuseUnlessAccepted } from '../../custody/risks.ts';
import { configurationOf } from '../../workload/configuration.ts';
import { nameOf } from '../../workload/objects.ts';
import { inSequence, NO_WORK, type Run, refuse, type Work } from '../change.ts';
import type { View } from '../gate/view.ts';
import { hasOtherService } from './compare.ts';
import { brokenServices, memberNamePattern, type Transition, whyIsolated } from './connections.ts';
import { labelPatch, templateOfPod } from './pod-template.ts';

/** The objects of the namespace. */
interface Surroundings {
  readonly services: readonly KubeObject[];
  /** The pods that are not members, and have not terminated. */
  readonly others: readonly Pod[];
}

export const endpointOf = ({ metadata, spec }: Pod): Endpoint => ({
  namespace: metadata.namespace ?? '',
  labels: metadata.labels,
  containers: [...spec.containers, ...(spec.initContainers ?? [])],
});

const podsOf = ({ snapshot }: View): readonly Pod[] => snapshot.facts.members.flatMap(({ pod }) => pod ?? []);

/** Labels and sidecars that do not come from the template are assumed to be added to a new pod too. */
async function transitionOf(run: Run, view: View, pod: Pod, wanted: KubeObject): Promise<Transition> {
  const template = (await templateOfPod(run, view, pod)) ?? view.snapshot.facts.set.spec.template;
  const patched = Object.entries({ ...pod.metadata.labels, ...labelPatch(template, wanted.spec.template) });
  const labels = Object.fromEntries(patched.flatMap(([key, value]) => (value === null ? [] : [[key, value]])));
  const declared = [...template.spec.containers, ...(template.spec.initContainers ?? [])].map(({ name }) => name);
  const injected = pod.spec.containers.filter(({ name }) => !declared.includes(name));
  const { containers, initContainers = [] } = wanted.spec.template.spec;
  const before = endpointOf(pod);
  const after = { ...before, labels, containers: [...containers, ...initContainers, ...injected] };
  return { name: nameOf(pod), before, after };
}

async function planRoutes(run: Run, view: View, wanted: KubeObject, { services, others }: Surroundings): Promise<Work> {
  const { context, options } = run;
  const members = await Promise.all(podsOf(view).map((pod) => transitionOf(run, view, pod, wanted)));
  const policies = await context.client
    .list<KubeObject>({ ...NETWORK_POLICIES, namespace: options.namespace })
    .catch(unlessForbidden);
  if (policies === null)
    refuseUnlessAccepted(
      context,
      'broken-connections',
      'you may not list NetworkPolicies, so it is not known whether they allow the new pods',
    );
  const clients = others.map((pod) => ({ name: nameOf(pod), before: endpointOf(pod) }));
  const isolated = whyIsolated(policies?.items ?? [], members, clients);
  const risks = [...brokenServices(services, members), ...(isolated ? [isolated] : [])];
  if (risks.length === 0) return NO_WORK;
  if (!accepts(options, 'broken-connections'))
    refuse(
      `${risks.join('; ')}. First make these objects match both the present and the new pods, for example by adding the new labels with "kubectl label pods" and then updating the selectors. To accept the outage instead, pass ${flagFor('broken-connections')}`,
    );
  return { steps: [], downtime: 'all', risks: noted('accepted', risks) };
}

/** Says what uses a DNS name that a member would lose with its governing Service. */
async function userOfOldName(run: Run, view: View, wanted: KubeObject, others: readonly Pod[], service: string) {
  const pattern = memberNamePattern(run.options.name, service);
  for (const { name, id, link } of view.snapshot.data?.members ?? []) {
    const source = link?.known ? link.value.source : undefined;
    if (pattern.test(source ?? '')) return `${name} replicates from ${source}`;
    if (pattern.test(id ?? '')) return `the database knows ${name} as ${id}`;
  }
  // The members that have not restarted yet are clients of those that have.
  const members = podsOf(view).length > 1 ? podsOf(view).filter((pod) => hasOtherService(pod, wanted)) : [];
  for (const object of [wanted, ...members, ...others] as readonly KubeObject[]) {
    const [name] = pattern.exec(await configurationOf(run.context, run.options.namespace, object)) ?? [];
    if (name !== undefined) return `${object === wanted ? 'the new manifest' : `pod ${nameOf(object)}`} uses ${name}`;
  }
  return undefined;
}

async function planNames(run: Run, view: View, wanted: KubeObject, { services, others }: Surroundings): Promise<Work> {
  const { serviceName, template } = wanted.spec;
  const governs = (each: KubeObject): boolean =>
    nameOf(each) === serviceName &&
    each.spec.selector &&
    selects({ matchLabels: each.spec.selector }, template.metadata.labels);
  if (serviceName && serviceName !== view.set.spec.serviceName && !services.some(governs))
    refuse(`create the Service ${serviceName} first, with a selector for these pods`);
  const old = podsOf(view).find((pod) => hasOtherService(pod, wanted)) as KubeObject | undefined;
  if (old === undefined) return NO_WORK;
  // Going back to the former Service restores the names that were in use, so it needs no check.
  const isUndo = podsOf(view).some((pod) => !hasOtherService(pod, wanted)) && serviceName !== view.set.spec.serviceName;
  const { subdomain } = old.spec;
  const user = subdomain && !isUndo ? await userOfOldName(run, view, wanted, others, subdomain) : undefined;
  if (user !== undefined && !accepts(run.options, 'broken-connections'))
    refuse(
      `${user}, and a member loses that DNS name when it restarts with another serviceName. Keep serviceName ${subdomain}, or first switch to names that do not depend on it, such as a Service for each pod. To go ahead anyway, pass ${flagFor('broken-connections')}`,
    );
  const risk = "each member's DNS name changes, which breaks whatever has stored the old one";
  return { steps: [], risks: noted('accepted', [user === undefined ? risk : `${risk}: ${user}`]) };
}

/**
 * Checks that clients and members still reach the members under the `wanted` manifest. The result has no steps.
 * @throws OperationError if a connection would break, and the user has not accepted that
 */
export async function planConnections(run: Run, view: View, wanted: KubeObject): Promise<Work> {
  const { client } = run.context;
  const { namespace } = run.options;
  const { items: services } = await client.list<KubeObject>({ ...SERVICES, namespace });
  const pods = await readAll(client, 'Pod', namespace);
  const members = podsOf(view).map(nameOf);
  const around = { services, others: pods.filter((pod) => !members.includes(nameOf(pod)) && !isDone(pod)) };
  return inSequence(await planNames(run, view, wanted, around), await planRoutes(run, view, wanted, around));
}
