import { isRecord } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { Quiet } from '../databases/background-work.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import { containerFor, type DataProfile } from '../members/index.ts';
import { movedTo } from '../workload/owners.ts';
import { isWorkload } from '../workload/workload.ts';

export interface Move {
  /** The source namespace; `to` is the target namespace. */
  readonly from: string;
  readonly to: string;
  readonly profile: DataProfile | undefined;
  /** No client may reach the copy, as in a restore test. */
  readonly isPrivate: boolean;
  /** The background work to turn off. */
  readonly quiet?: Quiet | undefined;
  /** Other objects that move to the target namespace together with the saved objects. */
  readonly peers?: readonly KubeObject[];
}

interface Apart {
  readonly objects: readonly KubeObject[];
  /** The places in the objects where a value was rewritten. The values are not listed, because they may be secret. */
  readonly changed: readonly string[];
  /** Describes what the restored copy would still share with the database that was backed up. */
  readonly shares: readonly string[];
}

const withArguments = (workload: KubeObject, edit: (words: readonly string[]) => readonly string[]): KubeObject =>
  withContainers(workload, ({ command, args, ...container }) => ({
    ...container,
    ...(command && { command: edit(command) }),
    ...(args && { args: edit(args) }),
  }));

/** Rewrites a backup's objects so that the restored copy neither joins nor disturbs the original database. */
export function setApart(
  saved: readonly KubeObject[],
  { from, to, profile, isPrivate, quiet, peers = [] }: Move,
): Apart {
  const { rewrite = [], shares: signs = [], namespaceVariable } = backupMethodOf(profile) ?? {};
  const { rewrite: quieting = [], editArguments } = quiet ?? {};
  const rules = [...rewrite, ...quieting, ...addressRules([...saved, ...peers], from, to)];
  const changed = new Set<string>();
  const shares = new Set<string>();
  const edit: Edit = (text, key, where) => {
    for (const { match, says } of signs)
      if (new RegExp(match, 'm').test(`${key}\n${text}`)) shares.add(`${says} (${where})`);
    const edited =
      text === from && /namespace$|(^|_)ns$/i.test(key)
        ? to
        : rules.reduce((all, rule) => all.replace(new RegExp(rule.match, 'gm'), rule.to), text);
    if (edited !== text) changed.add(where);
    return edited;
  };
  const objects = saved
    .map((object) => withDomains(withTexts(object, edit), edit))
    .map((object) => (editArguments && isWorkload(object) ? withArguments(object, editArguments) : object))
    .map((object) => (from === to ? object : { ...object, metadata: movedTo(to, object.metadata) }))
    .map((object) => {
      if (object.kind === 'Service' && isPrivate) return unpublished(object);
      // Make the ConfigMap or Secret mutable. restore/offline.ts may edit it later, to cut the test off from the
      // source.
      if (object.immutable && isPrivate) return { ...object, immutable: false };
      const needsVariable = isWorkload(object) && namespaceVariable !== undefined && shares.size === 0;
      return needsVariable ? withNamespaceIn(namespaceVariable, object, profile) : object;
    });
  return { objects, changed: [...changed], shares: [...shares] };
}

/**
 * Rules that rewrite addresses such as `db-0.db.shop.svc`, `db.shop:5432` and `$(SERVICE).shop.svc`. An address that
 * spells out a Service outside the backup, such as `ldap.shop.svc`, is left unchanged.
 */
function addressRules(
  saved: readonly KubeObject[],
  from: string,
  to: string,
): readonly { match: string; to: string }[] {
  // The names need no escaping, because Service and namespace names cannot contain regular expression syntax.
  const services = saved.filter(({ kind }) => kind === 'Service').map(({ metadata }) => `(?<![\\w-])${metadata.name}`);
  return [
    { match: `(?<=(?:[)}]|\\$\\w+)\\.)${from}(?=\\.svc\\b)`, to },
    // The namespace's domain by itself, as in `DOMAIN=shop.svc.cluster.local` or `"$HOST".shop.svc`.
    { match: String.raw`(?<=(?:^|[^\w.-]|:-|%s)\.?)${from}(?=\.svc\b)`, to },
    ...services.map((service) => ({ match: `(?<=${service}\\.)${from}(?=\\.svc\\b|\\.(?:[{$]|%s)|[^\\w.-]|$)`, to })),
  ];
}

type Edit = (text: string, key: string, where: string) => string;

const HANDLERS = ['lifecycle', 'startupProbe', 'readinessProbe', 'livenessProbe'] as const;

/** Applies `edit` to every `command` and `host` string in a container's lifecycle hooks or in a probe. */
function withAddresses(value: unknown, edit: (text: string) => string, key = ''): unknown {
  if (typeof value === 'string') return key === 'command' || key === 'host' ? edit(value) : value;
  if (Array.isArray(value)) return value.map((each) => withAddresses(each, edit, key));
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([field, each]) => [field, withAddresses(each, edit, field)]));
}

/**
 * Applies `edit` to the strings that can configure a database: a workload's commands, environment variables, hooks and
 * probes, and the values of a ConfigMap or Secret.
 */
export function withTexts(object: KubeObject, edit: Edit): KubeObject {
  const { kind, metadata } = object;
  if (isWorkload(object))
    return withContainers(object, (container) => {
      const { name, command, args, env } = container;
      const word = (text: string): string => edit(text, '', `the command of container ${name}`);
      const handlers = HANDLERS.filter((field) => container[field] !== undefined).map((field) => [
        field,
        withAddresses(container[field], (text) => edit(text, '', `${field} of container ${name}`)),
      ]);
      const variables = env?.map((each) => {
        const value = edit(each.value ?? '', each.name, `variable ${each.name}`);
        return each.value === undefined ? each : { ...each, value };
      });
      return {
        ...container,
        ...Object.fromEntries(handlers),
        ...(command && { command: command.map(word) }),
        ...(args && { args: args.map(word) }),
        ...(variables && { env: variables }),
      };
    });
  if ((kind !== 'ConfigMap' && kind !== 'Secret') || object.type === 'helm.sh/release.v1' || object.data === undefined)
    return object;
  const entries = Object.entries(object.data as Record<string, string>).map(([key, value]) => {
    const where = `${key} of ${kind} ${metadata.name}`;
    if (kind === 'ConfigMap') return [key, edit(value, key, where)];
    // Leave binary values alone: a key store also contains names, but editing it would break its signature.
    return [key, atob(value).includes('\0') ? value : btoa(edit(atob(value), key, where))];
  });
  return { ...object, data: Object.fromEntries(entries) };
}

/** Applies `edit` to a workload's DNS search domains, or to the target of an ExternalName Service. */
function withDomains(object: KubeObject, edit: Edit): KubeObject {
  const { kind, metadata, spec } = object;
  if (kind === 'Service' && spec.externalName !== undefined)
    return { ...object, spec: { ...spec, externalName: edit(spec.externalName, '', `Service ${metadata.name}`) } };
  if (!isWorkload(object) || spec.template.spec.dnsConfig?.searches === undefined) return object;
  const copy = structuredClone(object);
  const { dnsConfig } = copy.spec.template.spec;
  dnsConfig.searches = dnsConfig.searches.map((domain: string) => edit(domain, '', 'the DNS search domains'));
  return copy;
}

function withContainers(set: KubeObject, change: (container: Container) => Container): KubeObject {
  const { template } = set.spec;
  const { containers, initContainers } = template.spec;
  const spec = {
    ...template.spec,
    containers: containers.map(change),
    ...(initContainers && { initContainers: initContainers.map(change) }),
  };
  return { ...set, spec: { ...set.spec, template: { ...template, spec } } };
}

function withNamespaceIn(name: string, set: KubeObject, profile: DataProfile | undefined): KubeObject {
  const database = containerFor(set as unknown as StatefulSet, profile);
  const own = { name, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } } };
  return withContainers(set, (container) => {
    if (container !== database) return container;
    const { env = [] } = container;
    const isSet = env.some((each) => each.name === name);
    return { ...container, env: isSet ? env.map((each) => (each.name === name ? own : each)) : [...env, own] };
  });
}

/**
 * Strips a Service's external addresses, load balancer and DNS names, so that the copy made by a restore test cannot
 * take them over from the original Service.
 */
function unpublished(service: KubeObject): KubeObject {
  if (service.spec.type === 'ExternalName') return service;
  const { annotations: _, ...metadata } = service.metadata;
  const inside = ['clusterIP', 'ports', 'publishNotReadyAddresses', 'selector'];
  return {
    ...service,
    metadata,
    spec: Object.fromEntries(Object.entries(service.spec).filter(([key]) => inside.includes(key))),
  };
}
