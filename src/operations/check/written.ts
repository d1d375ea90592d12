import { type Manifest, ManifestError, removedVersion } from '../../client/manifests/index.ts';
import { kindOf } from '../../client/target-of.ts';
import { DecodeError, decodeObject } from '../../schema/decode.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { NOTHING_OBSERVED, type ObjectList, type Observed, type Pod, type StatefulSet } from '../base/observed.ts';
import { budgetStatus } from './budget-status.ts';

const LISTS: Readonly<Record<string, ObjectList>> = {
  'apps/v1/StatefulSet': 'statefulSets',
  'v1/Service': 'services',
  'policy/v1/PodDisruptionBudget': 'budgets',
  'storage.k8s.io/v1/StorageClass': 'classes',
  'v1/PersistentVolumeClaim': 'claims',
  'v1/PersistentVolume': 'volumes',
};
const BESIDE: ReadonlySet<string> = new Set(['batch/v1/CronJob', 'v1/ConfigMap', 'networking.k8s.io/v1/NetworkPolicy']);

/** What is looked at, in whatever version. */
const KINDS = new Set([...Object.keys(LISTS), ...BESIDE].map((key) => key.slice(key.lastIndexOf('/') + 1)));

const LONG_AGO = '1970-01-01T00:00:00Z';
/** More than tell anything about a set that two do not. */
const MOST_PODS = 100;

/**
 * What a cluster would have if the manifests were applied and all went well: objects with their defaults, the pods of the
 * sets, and the budgets' view of them. What manifests do not tell (nodes, events, volumes) is not seen.
 * @throws ManifestError for what the API would not read
 */
export function observedInManifests(manifests: readonly Manifest[], namespace: string): Observed {
  const lists: Partial<Record<ObjectList, KubeObject[]>> = {};
  const beside: KubeObject[] = [];
  for (const manifest of manifests) {
    const { apiVersion, kind } = manifest.object;
    const list = LISTS[`${apiVersion}/${kind}`];
    const removed = KINDS.has(kind) ? removedVersion(apiVersion, kind) : null;
    if (removed !== null) throw new ManifestError(`${manifest.source}: ${removed}.`);
    if (list === undefined && !BESIDE.has(`${apiVersion}/${kind}`)) continue;
    const object = completed(manifest, namespace);
    if (list === undefined) beside.push(object);
    else lists[list] = [...(lists[list] ?? []), object];
  }
  const ours = (kind: string): KubeObject[] =>
    manifests
      .map(({ object }) => object)
      .filter((object) => object.kind === kind && object.apiVersion.startsWith('perdure.dev/'));
  const sets = (lists.statefulSets ?? []) as unknown as readonly StatefulSet[];
  const pods = sets.flatMap(podsOf);
  const objects = { ...NOTHING_OBSERVED, ...(lists as unknown as Partial<Observed>), pods };
  const unseen = 'manifests do not tell';
  return {
    ...objects,
    budgets: objects.budgets.map((budget) => ({ ...budget, status: budgetStatus(budget, pods) })),
    written: true,
    beside: [...beside, ...ours('DataProfile')],
    policies: ours('DataPolicy').map((policy) => ({ ...policy, metadata: { namespace, ...policy.metadata } })),
    unseen: { nodes: unseen, events: unseen, volumes: unseen, claims: unseen, endpointSlices: unseen },
  };
}

/** As the API would keep it. */
function completed({ object, source }: Manifest, namespace: string): KubeObject {
  const kind = kindOf(object)!;
  try {
    const draft = decodeObject(kind.struct, object).object as Draft;
    kind.defaults?.(draft);
    if (kind.namespaced) draft.metadata.namespace ??= namespace;
    if (draft.kind === 'StatefulSet') {
      draft.metadata.uid = `${draft.metadata.namespace}/${draft.metadata.name}`;
      if (!Array.isArray(draft.spec?.template?.spec?.containers))
        throw new ManifestError(`${source}: StatefulSet ${draft.metadata.name} has no containers.`);
    }
    return draft as KubeObject;
  } catch (error) {
    if (error instanceof DecodeError) throw new ManifestError(`${source}: ${error.message}`);
    throw error;
  }
}

/** The pods of a set that runs as it should. */
function podsOf(set: StatefulSet): Pod[] {
  const { metadata, spec } = set;
  const count = Math.min(spec.replicas ?? 1, MOST_PODS);
  return Array.from({ length: count }, (_, index) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...spec.template.metadata,
      name: `${metadata.name}-${(spec.ordinals?.start ?? 0) + index}`,
      namespace: metadata.namespace ?? '',
      ownerReferences: [
        {
          apiVersion: 'apps/v1',
          kind: 'StatefulSet',
          name: metadata.name ?? '',
          uid: metadata.uid ?? '',
          controller: true,
        },
      ],
    },
    spec: spec.template.spec,
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: LONG_AGO }] },
  })) as unknown as Pod[];
}
