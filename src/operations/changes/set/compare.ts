// What a new manifest of a StatefulSet means for its pods and its data.
import { posix } from 'node:path';
import { deepEqual } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { PARTITION_ANNOTATION, POLICY_ANNOTATION } from '../../base/data-policy.ts';
import { type Mount, mountHolding } from '../../base/facts/lasting.ts';
import { RECREATING_ANNOTATION } from '../../base/facts/operations.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import { ORIGINAL_UID_ANNOTATION } from '../../base/set-identity.ts';
import { templateChanges } from '../../monitor/template-diff.ts';
import { recordedPartition } from '../../policy/partition.ts';
import { typed } from '../../workload/objects.ts';
import { kindOf, templateNames, volumesOf } from '../../workload/volumes.ts';

const IMMUTABLE = ['volumeClaimTemplates', 'selector', 'serviceName', 'podManagementPolicy'];
const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';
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
  (pod.spec.subdomain ?? '') !== (spec.serviceName ?? '');

/** Directories that by convention hold only sockets, caches, logs, or files that are written at each start. */
const TRANSIENT =
  /(^|[/._-])(te?mp|scratch|run|shm|sockets?|caches?|logs?|etc|conf|config)([/._-]|$)|^\/(dev|proc|sys)\b/;

export const isTransient = ({ mountPath, readOnly }: Mount): boolean => readOnly === true || TRANSIENT.test(mountPath);

/** Pairs each container and sidecar with its successor, by name or else by position. A removed one has no mounts. */
export function containerPairs(live: StatefulSet, wanted: StatefulSet): readonly (readonly [Container, Container])[] {
  const [had, gets] = [live, wanted].map(({ spec }) => {
    const { containers, initContainers = [] } = spec.template.spec;
    return [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')];
  }) as [Container[], Container[]];
  return had.map((before, index) => [
    before,
    gets.find(({ name }) => name === before.name) ?? gets[index] ?? { ...before, volumeMounts: [] },
  ]);
}

/** Names a volume that outlives its pod: a claim, or an external volume such as a hostPath or an NFS export. */
function lastingName(mount: Mount, set: StatefulSet): string | undefined {
  const volume = volumesOf(set, 'MEMBER').find(({ name }) => name === mount.name);
  if (volume === undefined || kindOf(set, volume) !== 'external') return volume?.persistentVolumeClaim?.claimName;
  if (isTransient(mount)) return undefined;
  return volume.hostPath?.path ?? JSON.stringify({ ...volume, name: undefined });
}

/** Returns where a container path is stored: the volume's name, followed by the path within the volume. */
function placeOf(path: string, container: Container, set: StatefulSet): string | undefined {
  const mount = mountHolding(path, container);
  const volume = mount && lastingName(mount, set);
  return (
    mount &&
    volume &&
    posix.join(volume, mount.subPath ?? mount.subPathExpr ?? '', posix.relative(mount.mountPath, path))
  );
}

/** The container paths at which the members would no longer find their persistent files under the new manifest. */
export function displacedPaths(live: StatefulSet, wanted: StatefulSet): readonly string[] {
  const found = new Set<string>();
  for (const [before, after] of containerPairs(live, wanted))
    for (const { mountPath: path } of [...(before.volumeMounts ?? []), ...(after.volumeMounts ?? [])]) {
      const place = placeOf(path, before, live);
      if (place !== undefined && place !== placeOf(path, after, wanted)) found.add(path);
    }
  return [...found];
}
