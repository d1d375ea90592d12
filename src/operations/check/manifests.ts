import { type Manifest, ManifestError, removedVersion } from '../../client/manifests/index.ts';
import { kindOf } from '../../client/target-of.ts';
import { DecodeError, decodeObject } from '../../schema/decode.ts';
import type { KubeObject } from '../../schema/object.ts';
import { autoscaled, HORIZONTAL, VERTICAL } from '../base/facts/autoscalers.ts';
import { NOTHING_OBSERVED, type ObjectList, type Observed, type Pod, type StatefulSet } from '../base/observed.ts';
import { budgetStatus } from './budget-status.ts';

/** The built-in kinds that checks read, and the list that each goes into. */
const LISTS: ReadonlyMap<string, ObjectList | 'beside'> = new Map<string, ObjectList | 'beside'>([
  ['apps/v1/StatefulSet', 'statefulSets'],
  ['v1/Service', 'services'],
  ['policy/v1/PodDisruptionBudget', 'budgets'],
  ['storage.k8s.io/v1/StorageClass', 'classes'],
  ['v1/PersistentVolumeClaim', 'claims'],
  ['v1/PersistentVolume', 'volumes'],
  ['batch/v1/CronJob', 'beside'],
  ['batch/v1/Job', 'beside'],
  ['v1/ConfigMap', 'beside'],
  ['v1/LimitRange', 'beside'],
  ['networking.k8s.io/v1/NetworkPolicy', 'beside'],
]);
const KINDS = new Set([...LISTS.keys()].map((key) => key.slice(key.lastIndexOf('/') + 1)));

const LONG_AGO = '1970-01-01T00:00:00Z';
/** The maximum number of pods to generate for a StatefulSet, in case its replica count is huge. */
const MAX_PODS = 100;

/** An object as the API server would store it. */
interface Decoded {
  readonly source: string;
  readonly object: KubeObject;
  /** The paths of the manifest's unknown fields. Decoding dropped these fields. */
  readonly unknown: readonly string[];
}

/**
 * Decodes the objects of the built-in kinds that checks read, and applies their defaults.
 * @throws ManifestError for an object that the API server could not decode
 */
export function decodeManifests(manifests: readonly Manifest[], namespace: string): readonly Decoded[] {
  return manifests.flatMap(({ object, source }) => {
    const removed = KINDS.has(object.kind) ? removedVersion(object.apiVersion, object.kind) : null;
    if (removed !== null) throw new ManifestError(`${source}: ${removed}.`);
    if (!LISTS.has(`${object.apiVersion}/${object.kind}`)) return [];
    const kind = kindOf(object)!;
    try {
      const { object: draft, unknown } = decodeObject(kind.struct, object);
      kind.defaults?.(draft);
      if (kind.namespaced) draft.metadata.namespace ??= namespace;
      if (draft.kind === 'StatefulSet') {
        draft.metadata.uid = `${draft.metadata.namespace}/${draft.metadata.name}`;
        if (!Array.isArray(draft.spec?.template?.spec?.containers))
          throw new ManifestError(`${source}: StatefulSet ${draft.metadata.name} has no containers.`);
      }
      return { source, object: draft as KubeObject, unknown };
    } catch (error) {
      if (error instanceof DecodeError) throw new ManifestError(`${source}: ${error.message}`);
      throw error;
    }
  });
}

/** Returns a Secret with its keys but empty values, so that no finding can contain a secret value. */
function withoutValues({ apiVersion, kind, metadata, data, stringData }: KubeObject): KubeObject {
  const keys = Object.keys({ ...data, ...(stringData as object | undefined) });
  return { apiVersion, kind, metadata, data: Object.fromEntries(keys.map((key) => [key, ''])) };
}

/**
 * Returns what a cluster would contain if the manifests were applied and every pod became Ready. Manifests cannot show
 * nodes, events or bound volumes, so the result lists those kinds in `unseen`.
 * @throws ManifestError for an object that the API server could not decode
 */
export function observedInManifests(manifests: readonly Manifest[], namespace: string): Observed {
  const decoded = decodeManifests(manifests, namespace);
  const lists: Partial<Record<ObjectList | 'beside', KubeObject[]>> = {};
  for (const { object } of decoded) {
    const list = LISTS.get(`${object.apiVersion}/${object.kind}`)!;
    lists[list] ??= [];
    lists[list].push(object);
  }
  const undecoded = (group: RegExp, ...kinds: readonly string[]): KubeObject[] =>
    manifests
      .filter(({ object }) => kinds.includes(object.kind) && group.test(object.apiVersion))
      .map(({ object }) => ({ ...object, metadata: { namespace, ...object.metadata } }));
  const beside = [
    ...(lists.beside ?? []),
    ...undecoded(/^v1$/, 'Secret').map(withoutValues),
    ...undecoded(/^(autoscaling|keda\.sh)\b/, ...HORIZONTAL, ...VERTICAL),
    ...undecoded(/^perdure\.dev\//, 'DataProfile', 'BackupSchedule'),
    ...undecoded(/^velero\.io\//, 'Schedule'),
  ];
  const objects = { ...NOTHING_OBSERVED, ...(lists as unknown as Partial<Observed>) };
  const statefulSets = objects.statefulSets.map((set) => autoscaled(set, beside));
  const pods = statefulSets.flatMap(readyPods);
  const unseen = 'not in manifests';
  return {
    ...objects,
    statefulSets,
    pods,
    budgets: objects.budgets.map((budget) => ({ ...budget, status: budgetStatus(budget, pods) })),
    written: true,
    beside,
    policies: undecoded(/^perdure\.dev\//, 'DataPolicy'),
    unknownFields: Object.fromEntries(
      decoded.flatMap(({ object, unknown }) => (object.kind === 'StatefulSet' ? [[object.metadata.uid, unknown]] : [])),
    ),
    unseen: { nodes: unseen, events: unseen, volumes: unseen, claims: unseen, endpointSlices: unseen },
  };
}

function readyPods({ metadata, spec }: StatefulSet): Pod[] {
  const { name = '', namespace = '', uid = '' } = metadata;
  return Array.from({ length: Math.min(spec.replicas ?? 1, MAX_PODS) }, (_, index) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...spec.template.metadata,
      name: `${name}-${(spec.ordinals?.start ?? 0) + index}`,
      namespace,
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid, controller: true }],
    },
    spec: spec.template.spec,
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: LONG_AGO }] },
  })) as unknown as Pod[];
}
