import type { KubeObject } from '../../schema/object.ts';
import { referencesOf } from './live/references.ts';

type Spec = KubeObject['spec'];

/** Empty placeholders for the ConfigMaps, Secrets and ServiceAccounts that pods with these specs need in order to start. */
export function settingsFor(namespace: string, specs: readonly Spec[]): KubeObject[] {
  const { accounts, configMaps, secrets } = referencesOf(specs);
  const object = (kind: string, name: string, more: object): KubeObject => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, namespace },
    ...more,
  });
  const empty = (keys: ReadonlySet<string>): object => ({
    data: Object.fromEntries([...keys].map((key) => [key, ''])),
  });
  return [
    ...[...accounts].map((name) => object('ServiceAccount', name, {})),
    ...[...configMaps].map(([name, keys]) => object('ConfigMap', name, empty(keys))),
    ...[...secrets].map(([name, keys]) => object('Secret', name, empty(keys))),
  ];
}

const DEFAULT_CLASS = /^storageclass\.(beta\.)?kubernetes\.io\/is-default-class$/;
/** StorageClasses that every simulated cluster has. */
const BUILT_IN_CLASSES = ['standard', 'standard-retain'];

/** A typical cloud StorageClass: zonal disks, provisioned once the pod is scheduled. */
const zonalClass = (name: string): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'perdure.dev/local',
  parameters: { scope: 'zone' },
  allowVolumeExpansion: true,
  volumeBindingMode: 'WaitForFirstConsumer',
});

const priorityClass = (name: string): KubeObject => ({
  apiVersion: 'scheduling.k8s.io/v1',
  kind: 'PriorityClass',
  metadata: { name },
  value: 0,
});

const keyOf = ({ kind, metadata }: KubeObject): string =>
  `${kind}/${kind === 'StorageClass' || kind === 'PriorityClass' ? '' : (metadata.namespace ?? 'default')}/${metadata.name}`;

interface Claim {
  readonly spec?: { readonly storageClassName?: string };
}

/**
 * StatefulSets and pods may refer to objects that are not in `objects`, such as a Secret or StorageClass. This function
 * builds a placeholder for each missing object. It also returns notes for the report.
 */
export function standInsFor(objects: readonly KubeObject[]): {
  readonly objects: readonly KubeObject[];
  readonly notes: readonly string[];
} {
  const workloads = objects.filter(({ kind }) => kind === 'StatefulSet' || kind === 'Pod');
  const specOf = ({ kind, spec }: KubeObject): Spec => (kind === 'Pod' ? spec : spec?.template?.spec);
  const claims: readonly Claim[] = [
    ...workloads.flatMap(({ spec }) => spec?.volumeClaimTemplates ?? []),
    ...objects.filter(({ kind }) => kind === 'PersistentVolumeClaim'),
  ];
  const classes = claims.flatMap(({ spec }) => spec?.storageClassName || []);
  const priorities = workloads.flatMap((each) => specOf(each)?.priorityClassName || []);
  const wanted = [
    ...workloads.flatMap((each) => settingsFor(each.metadata.namespace ?? 'default', [specOf(each)])),
    ...classes.filter((name) => !BUILT_IN_CLASSES.includes(name)).map(zonalClass),
    ...priorities.filter((name) => !name.startsWith('system-')).map(priorityClass),
  ];
  const there = new Set(objects.map(keyOf));
  const missing = [
    ...new Map(wanted.filter((object) => !there.has(keyOf(object))).map((one) => [keyOf(one), one])).values(),
  ];
  const notes: string[] = [];
  const plain = missing.filter(({ kind }) => kind !== 'StorageClass');
  if (plain.length > 0)
    notes.push(
      `not in the manifests, and assumed to exist: ${plain.map(({ kind, metadata }) => `${kind} ${metadata.name}`).join(', ')}`,
    );
  for (const { kind, metadata } of missing)
    if (kind === 'StorageClass')
      notes.push(
        `StorageClass ${metadata.name} is not in the manifests; it is simulated as zonal disks with WaitForFirstConsumer`,
      );
  const hasDefault = objects.some(
    ({ kind, metadata }) =>
      kind === 'StorageClass' &&
      Object.entries(metadata.annotations ?? {}).some(([key, value]) => DEFAULT_CLASS.test(key) && value === 'true'),
  );
  if (!hasDefault && claims.some(({ spec }) => spec?.storageClassName === undefined))
    notes.push(
      'claims without a StorageClass are simulated as node-local disks, which cannot move with a pod. To simulate cloud disks, add the default StorageClass to the manifests (for example with provisioner ebs.csi.aws.com)',
    );
  return { objects: missing, notes };
}
