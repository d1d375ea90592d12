import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { controllerOf } from '../../client/meta.ts';
import { SERVICES } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { containerFor } from '../members/query.ts';
import type { Found } from './reader.ts';
import { ROLE_LABEL } from './roles.ts';

interface Port {
  readonly name?: string | undefined;
  readonly protocol?: string | undefined;
  readonly port: number;
  readonly targetPort?: number | string;
}

/** As the API server stores it, and without what it gives to one Service alone. */
const plainPort = ({ name, protocol = 'TCP', port, targetPort = port }: Port): Port => ({
  ...(name === undefined ? {} : { name }),
  protocol,
  port,
  targetPort,
});

/** Those of the governing Service; where that has none, those of the container of the database. */
function portsOf({ seen: { facts, profile } }: Found, services: readonly KubeObject[]): readonly Port[] {
  const governing = services.find(({ metadata }) => metadata.name === facts.set.spec.serviceName)?.spec?.ports ?? [];
  if (governing.length > 0) return governing.map(plainPort);
  return (containerFor(facts.set, profile)?.ports ?? []).map(({ name, protocol = 'TCP', containerPort: port = 0 }) =>
    plainPort({ name: name ?? `${protocol.toLowerCase()}-${port}`, protocol, port }),
  );
}

/** A Service knows no expressions: the labels that they ask about stand for them. */
function membersOf({ seen }: Found): Readonly<Record<string, string>> {
  const { selector, template } = seen.facts.set.spec;
  const asked = (selector?.matchExpressions ?? []).map(({ key }) => key);
  const labels = Object.entries(template.metadata?.labels ?? {}).filter(([key]) => asked.includes(key));
  return { ...Object.fromEntries(labels), ...selector?.matchLabels };
}

/**
 * Keeps the Services that a policy names, and no others of its own. They belong to the policy and go with it: nobody would keep
 * their labels true. Returns why one of them is not there.
 */
export async function keepServices(client: Client, found: Found): Promise<readonly string[]> {
  const { apiVersion, kind, metadata } = found.policy;
  const { namespace = '', uid } = metadata;
  const target = { ...SERVICES, namespace };
  const wanted = found.seen.spec.services;
  const { items } = await client.list<KubeObject>(target);
  const ours = items.filter((service) => controllerOf(service)?.uid === uid);
  for (const { name = '', uid: its = '' } of ours.map((service) => service.metadata))
    if (!Object.values(wanted).includes(name)) await client.delete(target, name, { preconditions: { uid: its } });
  const ports = portsOf(found, items);
  const problems: string[] = [];
  for (const [role, name] of Object.entries(wanted)) {
    const spec = { selector: { ...membersOf(found), [ROLE_LABEL]: role }, ports };
    const there = items.find((service) => service.metadata.name === name);
    if (role === 'follower' && name === wanted.leader) problems.push(`${name} cannot be the Service of both roles`);
    else if (ports.length === 0) problems.push(`${name} would have no port: name one in the governing Service`);
    else if (there === undefined) {
      const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid, controller: true }];
      await client.create(target, { apiVersion: 'v1', kind: 'Service', metadata: { name, ownerReferences }, spec });
    } else if (!ours.includes(there)) problems.push(`the Service ${name} is somebody else's: choose another name`);
    else if (!deepEqual(spec, { selector: there.spec?.selector, ports: there.spec?.ports?.map(plainPort) }))
      await client.update(target, { ...there, spec: { ...there.spec, ...spec } });
  }
  return problems;
}
