// Builds a Standby and the objects that its Jobs need, and creates those that are missing.

import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo } from '../../base/context.ts';
import { type Standby, type StandbySpec, standbyAccountOf } from '../../base/standby.ts';
import { describeObject } from '../../operator/install/owned.ts';
import { binding, role, serviceAccount } from '../../operator/install/rbac.ts';
import { readExisting, targetFor } from '../read.ts';

const allow = (group: string, resources: readonly string[], verbs: readonly string[]) => ({
  apiGroups: [group],
  resources,
  verbs,
});

const READ = ['get', 'list'];

/** The Jobs cannot change a workload or a PersistentVolume, so they can put nothing into service. */
const IN_NAMESPACE = [
  allow(
    '',
    ['configmaps', 'persistentvolumeclaims', 'pods', 'secrets'],
    [...READ, 'watch', 'create', 'update', 'patch', 'delete'],
  ),
  allow('', ['serviceaccounts'], [...READ, 'create', 'patch']),
  allow('', ['pods/exec'], ['get', 'create']),
  allow('', ['events', 'pods/log', 'resourcequotas', 'services'], READ),
  allow('apps', ['deployments', 'statefulsets'], READ),
  allow('networking.k8s.io', ['networkpolicies'], READ),
  allow('policy', ['poddisruptionbudgets'], READ),
  allow('perdure.dev', ['datapolicies', 'standbys'], READ),
];

const IN_CLUSTER = [
  allow('', ['nodes', 'persistentvolumes'], ['get']),
  allow('storage.k8s.io', ['storageclasses'], READ),
  allow('scheduling.k8s.io', ['priorityclasses'], ['get']),
  allow('perdure.dev', ['dataprofiles'], ['list']),
];

interface StandbyOrder {
  readonly namespace: string;
  readonly name: string;
  readonly spec: Omit<StandbySpec, 'serviceAccountName'>;
  /** Those that give the Jobs' ServiceAccount its cloud identity. */
  readonly annotations: Readonly<Record<string, string>> | undefined;
}

/** Argo CD applies these before the chart's StatefulSet, and waits until the Standby is Ready. */
const BEFORE_CHART = { 'argocd.argoproj.io/sync-wave': '-1' };

/** The Standby is last. */
export function standbyObjects({ namespace, name, spec, annotations }: StandbyOrder): readonly KubeObject[] {
  const account = standbyAccountOf(name);
  const roles = [role(account, IN_NAMESPACE, namespace), role(`perdure-standby:${namespace}:${name}`, IN_CLUSTER)];
  const standby: Standby = {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'Standby',
    metadata: { name, namespace },
    spec: { ...spec, serviceAccountName: account },
  };
  const all: readonly KubeObject[] = [
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: account, namespace, ...(annotations && { annotations }) },
    },
    ...roles.flatMap((each) => [each, binding(each, serviceAccount(namespace, account))]),
    standby,
  ];
  return all.map((each) => {
    const metadata = { ...each.metadata, annotations: { ...each.metadata.annotations, ...BEFORE_CHART } };
    return JSON.parse(JSON.stringify({ ...each, metadata }));
  });
}

export async function createMissing(context: Context, objects: readonly KubeObject[]): Promise<void> {
  for (const object of objects)
    if ((await readExisting(context, object)) === null)
      await context.client
        .create(targetFor(object), object, { fieldManager: 'perdure-standby' })
        .catch(failedTo(context, `cannot create ${describeObject(object)}`));
}
