// The objects that belong to a workload.

import type { StatefulSet } from '../../api/generated/types/apps.ts';
import type { Container, Pod } from '../../api/generated/types/core.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { standbyOf } from '../base/standby-set.ts';

interface Names {
  readonly configMaps: ReadonlySet<string>;
  readonly secrets: ReadonlySet<string>;
}

/** The ConfigMaps and Secrets that a workload's pods use. With `optional: false`, only those that they need to start. */
export function namesNeeded({ spec }: StatefulSet, { optional = true } = {}): Names {
  const configMaps = new Set<string | undefined>();
  const secrets = new Set<string | undefined>();
  const nameIn = (reference?: { readonly name?: string | undefined; readonly optional?: boolean | undefined }) =>
    optional || !reference?.optional ? reference?.name : undefined;
  const { initContainers = [], containers = [], volumes = [], imagePullSecrets = [] } = spec.template.spec ?? {};
  for (const { env = [], envFrom = [] } of [...initContainers, ...containers] as readonly Container[]) {
    for (const { valueFrom } of env) {
      configMaps.add(nameIn(valueFrom?.configMapKeyRef));
      secrets.add(nameIn(valueFrom?.secretKeyRef));
    }
    for (const { configMapRef, secretRef } of envFrom) {
      configMaps.add(nameIn(configMapRef));
      secrets.add(nameIn(secretRef));
    }
  }
  for (const { configMap, secret, projected } of volumes) {
    configMaps.add(nameIn(configMap));
    secrets.add(nameIn(secret && { name: secret.secretName, optional: secret.optional }));
    for (const source of projected?.sources ?? []) {
      configMaps.add(nameIn(source.configMap));
      secrets.add(nameIn(source.secret));
    }
  }
  for (const { name } of imagePullSecrets) secrets.add(nameIn({ name, optional: true }));
  const named = (names: ReadonlySet<string | undefined>): ReadonlySet<string> =>
    new Set([...names].flatMap((name) => (name === undefined || name === '' ? [] : [name])));
  return { configMaps: named(configMaps), secrets: named(secrets) };
}

export function isServiceOf(set: StatefulSet, pods: readonly Pod[], { metadata, spec }: KubeObject): boolean {
  // Skip a Service that a DataPolicy owns, or that its standbys use, because the policy recreates it.
  if (metadata.ownerReferences?.some(({ kind }) => kind === 'DataPolicy')) return false;
  if (standbyOf({ metadata }) !== standbyOf(set)) return false;
  if (metadata.name === set.spec.serviceName) return true;
  const labels = set.spec.template.metadata?.labels ?? {};
  const selector = Object.entries<string>(spec?.selector ?? {});
  // A Service without a selector can still belong to the workload, because the database may write the endpoints itself.
  // Match such a Service by its name or labels.
  if (selector.length === 0)
    return metadata.name === set.metadata.name || labelSelectorMatcher(set.spec.selector).matches(metadata.labels);
  const podLabels = pods.map((pod) => pod.metadata.labels ?? {});
  if (podLabels.some((each) => selector.every(([key, value]) => each[key] === value))) return true;
  // No pod matches the selector now, but the Service may still belong to the workload. For example, it may select
  // `role=replica` while no member has that role.
  return (
    selector.some(([key]) => key in labels) &&
    selector.every(([key, value]) => (key in labels ? labels[key] === value : podLabels.some((each) => key in each)))
  );
}
