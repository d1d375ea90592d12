import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { controllerOf } from '../../client/meta.ts';
import { SERVICES } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { setsOf } from '../base/data-policy.ts';
import type { SetFacts } from '../base/facts/set-facts.ts';
import { STANDBY_OF_LABEL } from '../base/standby-set.ts';
import { containerFor } from '../members/select.ts';
import type { PolicyTarget } from './reader.ts';
import { ROLE_LABEL } from './roles.ts';
import { governedSets } from './sets.ts';

interface Port {
  readonly name?: string | undefined;
  readonly protocol?: string | undefined;
  readonly port: number;
  readonly targetPort?: number | string;
}

/** A Service port with the API server's defaults, and without allocated fields such as the node port. */
const plainPort = ({ name, protocol = 'TCP', port, targetPort = port }: Port): Port => ({
  ...(name === undefined ? {} : { name }),
  protocol,
  port,
  targetPort,
});

/** The ports of the governing Service or, if it has none, of the database container. */
function portsOf({ snapshot }: PolicyTarget, services: readonly KubeObject[]): readonly Port[] {
  const { profile } = snapshot;
  // Pick the first StatefulSet by name, so that the ports do not depend on which set is being updated.
  const facts = governedSets(snapshot).reduce((one, other) => (one.name < other.name ? one : other));
  const governing = services.find(({ metadata }) => metadata.name === facts.set.spec.serviceName)?.spec?.ports ?? [];
  if (governing.length > 0) return governing.map(plainPort);
  return (containerFor(facts.set, profile)?.ports ?? []).map(({ name, protocol = 'TCP', containerPort: port = 0 }) =>
    plainPort({ name: name ?? `${protocol.toLowerCase()}-${port}`, protocol, port }),
  );
}

/**
 * Converts a StatefulSet's selector to a Service selector. Services do not support `matchExpressions`, so each
 * expression is replaced by the pod template's label with the same key.
 */
function labelsOf({ set }: SetFacts): Readonly<Record<string, string>> {
  const { selector, template } = set.spec;
  const keys = (selector?.matchExpressions ?? []).map(({ key }) => key);
  const labels = Object.entries(template.metadata?.labels ?? {}).filter(([key]) => keys.includes(key));
  return { ...Object.fromEntries(labels), ...selector?.matchLabels };
}

/** The selector labels that all of the policy's StatefulSets have in common. */
function selectorOf({ snapshot }: PolicyTarget): Readonly<Record<string, string>> {
  const all = governedSets(snapshot).map(labelsOf);
  return Object.fromEntries(Object.entries(all[0]!).filter(([key, value]) => all.every((each) => each[key] === value)));
}

/**
 * Creates and updates the Services listed in a policy, and deletes those that are no longer listed. Returns a message
 * for each Service that cannot be created.
 *
 * The Services select by role labels, which would go stale without the policy. So each Service has an owner reference,
 * and is deleted with the policy.
 */
export async function reconcileServices(client: Client, found: PolicyTarget): Promise<readonly string[]> {
  const { apiVersion, kind, metadata } = found.policy;
  const { namespace = '', uid } = metadata;
  const target = { ...SERVICES, namespace };
  const wanted = found.snapshot.spec.services;
  const { items } = await client.list<KubeObject>(target);
  const ours = items.filter((service) => controllerOf(service)?.uid === uid);
  for (const { name = '', uid: its = '' } of ours.map((service) => service.metadata))
    if (!Object.values(wanted).includes(name)) await client.delete(target, name, { preconditions: { uid: its } });
  const ports = portsOf(found, items);
  const problems: string[] = [];
  for (const [role, name] of Object.entries(wanted)) {
    const isOfStandbys = role === 'follower' && found.snapshot.spec.standbys > 0;
    const pods = isOfStandbys ? { [STANDBY_OF_LABEL]: setsOf(found.policy)[0]! } : selectorOf(found);
    const spec = { selector: { ...pods, [ROLE_LABEL]: role }, ports };
    const existing = items.find((service) => service.metadata.name === name);
    if (role === 'follower' && name === wanted.leader) problems.push(`${name} cannot be the Service for both roles`);
    else if (ports.length === 0) problems.push(`${name} would have no port. Add one to the governing Service`);
    else if (Object.keys(spec.selector).length === 1 && governedSets(found.snapshot).length > 1)
      problems.push(`${name} would select other pods too. Give the selectors of the StatefulSets a label in common`);
    else if (existing === undefined) {
      const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid, controller: true }];
      await client.create(target, { apiVersion: 'v1', kind: 'Service', metadata: { name, ownerReferences }, spec });
    } else if (!ours.includes(existing))
      problems.push(`Service ${name} already exists and does not belong to this policy. Choose another name`);
    else if (!deepEqual(spec, { selector: existing.spec?.selector, ports: existing.spec?.ports?.map(plainPort) }))
      await client.update(target, { ...existing, spec: { ...existing.spec, ...spec } });
  }
  return problems;
}
