import type { KubeObject } from '../../../schema/object.ts';

// Infers cluster-scoped objects, such as Nodes, from namespaced objects, such as pods. This is needed when the user may
// list objects in only one namespace.

const HOSTNAME = 'kubernetes.io/hostname';
const PROVISIONER = 'perdure.dev/local';

interface Requirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

/** The labels that a node must have, given that this pod was scheduled to it. */
function labelsRequiredBy({ spec }: KubeObject): Record<string, string> {
  const [term] = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const required = ((term?.matchExpressions ?? []) as readonly Requirement[])
    .filter(({ operator }) => operator === 'In' || operator === 'Exists')
    .map(({ key, values }) => [key, values?.[0] ?? '']);
  return { ...Object.fromEntries(required), ...spec.nodeSelector };
}

/** Returns the topology keys that the pod uses in anti-affinity terms and in spread constraints. */
function spreadKeys({ spec }: KubeObject): string[] {
  const apart = spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return [...apart, ...(spec.topologySpreadConstraints ?? [])].map(({ topologyKey }) => topologyKey);
}

/** Builds a Node for each node that these pods run on. Each node is assumed to be in a separate topology domain. */
export function inferNodes(pods: readonly KubeObject[]): KubeObject[] {
  const keys = new Set([HOSTNAME, ...pods.flatMap(spreadKeys)]);
  const names = new Set<string>(pods.flatMap(({ spec }) => spec.nodeName || []));
  return [...names].sort().map((name) => {
    const required = pods.filter(({ spec }) => spec.nodeName === name).map(labelsRequiredBy);
    const labels = Object.assign(Object.fromEntries([...keys].map((key) => [key, name.slice(0, 63)])), ...required);
    const status = { conditions: [{ type: 'Ready', status: 'True' }] };
    return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec: {}, status };
  });
}

/**
 * Builds a PersistentVolume for each bound PVC. The real node affinity is unknown, so each volume is tied to the node
 * of its pod, which is the worst case for a drain or a lost node.
 */
export function inferVolumes(claims: readonly KubeObject[], pods: readonly KubeObject[]): KubeObject[] {
  return claims.flatMap(({ metadata: { namespace, name, uid }, spec, status }) => {
    if (!spec.volumeName) return [];
    const mounts = ({ persistentVolumeClaim }: { persistentVolumeClaim?: { claimName: string } }): boolean =>
      persistentVolumeClaim?.claimName === name;
    const node = pods.find((pod) => pod.metadata.namespace === namespace && pod.spec.volumes?.some(mounts))?.spec
      .nodeName;
    const onNode = { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [node?.slice(0, 63)] }] };
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: spec.volumeName },
      spec: {
        capacity: status?.capacity ?? spec.resources.requests,
        accessModes: spec.accessModes,
        volumeMode: spec.volumeMode,
        storageClassName: spec.storageClassName,
        persistentVolumeReclaimPolicy: 'Delete',
        claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
        csi: { driver: PROVISIONER, volumeHandle: spec.volumeName },
        ...(node && { nodeAffinity: { required: { nodeSelectorTerms: [onNode] } } }),
      },
      status: { phase: 'Bound' },
    };
  });
}

/** Builds a StorageClass for each class name used in a PVC or claim template. The first becomes the default. */
export function inferClasses(claims: readonly KubeObject[], sets: readonly KubeObject[]): KubeObject[] {
  const templates: readonly KubeObject[] = sets.flatMap(({ spec }) => spec.volumeClaimTemplates ?? []);
  const names = new Set<string>([...claims, ...templates].flatMap(({ spec }) => spec?.storageClassName || []));
  return [...(names.size > 0 ? names : ['standard'])].map((name, index) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name, annotations: { 'storageclass.kubernetes.io/is-default-class': String(index === 0) } },
    provisioner: PROVISIONER,
    volumeBindingMode: 'WaitForFirstConsumer',
  }));
}

/** Builds a PriorityClass for each class name used in a pod or pod template. Its value is the pods' priority. */
export function inferPriorityClasses(pods: readonly KubeObject[], sets: readonly KubeObject[]): KubeObject[] {
  const specs = [...sets.map(({ spec }) => spec.template.spec), ...pods.map(({ spec }) => spec)];
  const values = new Map<string, number>(
    specs.flatMap(({ priorityClassName, priority = 0 }) => (priorityClassName ? [[priorityClassName, priority]] : [])),
  );
  return [...values].map(([name, value]) => ({
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name },
    value,
  }));
}
