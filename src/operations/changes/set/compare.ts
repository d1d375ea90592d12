// What a new manifest of a StatefulSet means for its pods and its data.
import { posix } from 'node:path';
import { deepEqual } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { templateNames, volumesOf } from '../../backup/proof/volumes.ts';
import { typed } from '../../backup/swap/stop.ts';
import { PARTITION_ANNOTATION, POLICY_ANNOTATION } from '../../base/data-policy.ts';
import { mountHolding } from '../../base/facts/lasting.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import { ORIGINAL_UID_ANNOTATION } from '../../base/set-identity.ts';
import { templateChanges } from '../../monitor/template-diff.ts';
import { recordedPartition } from '../../policy/partition.ts';

const IMMUTABLE = ['volumeClaimTemplates', 'selector', 'serviceName', 'podManagementPolicy'];
const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';
/** Marks an `OnDelete` StatefulSet whose pods `recreate` has not finished updating. */
export const RECREATING_ANNOTATION = 'perdure.dev/recreating';
const OURS: readonly string[] = [
  RECREATING_ANNOTATION,
  ORIGINAL_UID_ANNOTATION,
  PARTITION_ANNOTATION,
  POLICY_ANNOTATION,
];

export const changedFields = (live: KubeObject, wanted: KubeObject): readonly string[] =>
  IMMUTABLE.filter((field) => !deepEqual(live.spec[field], wanted.spec[field]));

/**
 * The new manifest, plus the fields that other clients set on the live StatefulSet: replicas, metadata, the restart
 * annotation, and a DataPolicy's partition.
 */
export function merged(live: KubeObject, wanted: KubeObject): KubeObject {
  const { template, updateStrategy } = wanted.spec;
  const restartedAt = live.spec.template.metadata?.annotations?.[RESTARTED_AT];
  const partition = updateStrategy.type === 'OnDelete' ? undefined : recordedPartition(live);
  const given = Object.entries(wanted.metadata.annotations ?? {}).filter(([key]) => !OURS.includes(key));
  return {
    ...live,
    metadata: {
      ...live.metadata,
      labels: { ...live.metadata.labels, ...wanted.metadata.labels },
      annotations: { ...live.metadata.annotations, ...Object.fromEntries(given) },
    },
    spec: {
      ...wanted.spec,
      replicas: live.spec.replicas,
      ...(restartedAt && {
        template: {
          ...template,
          metadata: {
            ...template.metadata,
            annotations: { [RESTARTED_AT]: restartedAt, ...template.metadata?.annotations },
          },
        },
      }),
      ...(partition !== undefined && {
        updateStrategy: { ...updateStrategy, rollingUpdate: { ...updateStrategy.rollingUpdate, partition } },
      }),
    },
  };
}

/** The fields in which two pod templates differ. Labels are ignored, because they can be changed without a restart. */
export const restartingChanges = (before: unknown, after: unknown): readonly string[] =>
  templateChanges(before, after, (text) => text)
    .map(({ path }) => path)
    .filter((path) => !path.startsWith('metadata.labels'));

export const lacksClaims = (pod: Pod, set: KubeObject): boolean =>
  templateNames(typed(set)).some((template) => !claimNames(pod).includes(`${template}-${pod.metadata.name}`));

export const hasOtherService = (pod: Pod, { spec }: KubeObject): boolean =>
  ((pod as unknown as KubeObject).spec.subdomain ?? '') !== (spec.serviceName ?? '');

/** Returns where a container path is stored: the claim's name, followed by the path within the claim. */
function placeOf(path: string, container: Container, set: StatefulSet): string | undefined {
  const mount = mountHolding(path, container);
  const claim = volumesOf(set, 'MEMBER').find(({ name }) => name === mount?.name)?.persistentVolumeClaim?.claimName;
  return (
    mount && claim && posix.join(claim, mount.subPath ?? mount.subPathExpr ?? '', posix.relative(mount.mountPath, path))
  );
}

/** The container paths at which the members would no longer find their claims' files under the new manifest. */
export function displacedPaths(live: StatefulSet, wanted: StatefulSet): readonly string[] {
  const found = new Set<string>();
  const { containers } = wanted.spec.template.spec;
  for (const [index, before] of live.spec.template.spec.containers.entries()) {
    const after = containers.find(({ name }) => name === before.name) ??
      containers[index] ?? { ...before, volumeMounts: [] };
    for (const { mountPath: path } of [...(before.volumeMounts ?? []), ...(after.volumeMounts ?? [])]) {
      const place = placeOf(path, before, live);
      if (place !== undefined && place !== placeOf(path, after, wanted)) found.add(path);
    }
  }
  return [...found];
}
