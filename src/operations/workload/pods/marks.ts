// The labels and annotations that tell service meshes and node autoscalers how to treat a helper pod.
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';

type Metadata = KubeObject['metadata'];

/** Istio prefers the label. Its older releases, and OpenShift Service Mesh 2, read the annotation. */
const NO_ISTIO = { 'sidecar.istio.io/inject': 'false' };
const NO_PROXY = { ...NO_ISTIO, 'linkerd.io/inject': 'disabled' };
/** If the namespace adds a proxy, it starts before the pod's work and ends after it. */
const NATIVE_PROXY = {
  'sidecar.istio.io/nativeSidecar': 'true',
  'proxy.istio.io/config': '{"holdApplicationUntilProxyStarts":true}',
  'config.alpha.linkerd.io/proxy-enable-native-sidecar': 'true',
  'config.beta.linkerd.io/proxy-enable-native-sidecar': 'true',
};
const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';
const NO_DISRUPTION = { 'karpenter.sh/do-not-disrupt': 'true', [SAFE_TO_EVICT]: 'false' };
const ALL: Labels = { ...NO_PROXY, ...NATIVE_PROXY, ...NO_DISRUPTION };

/**
 * What a helper pod asks of a service mesh.
 * - `none`: no proxy, because the pod calls no Service.
 * - `native`: a native sidecar. The pod stays in the mesh, because its store may accept only mutual TLS.
 * - `inherited`: nothing, because the pod runs the workload's init containers, which need what a member gets.
 */
export type MeshProxy = 'none' | 'native' | 'inherited';

export const withMarks = (metadata: Metadata, proxy: MeshProxy): Metadata => ({
  ...metadata,
  labels: { ...metadata.labels, ...(proxy === 'none' && NO_ISTIO) },
  annotations: {
    ...metadata.annotations,
    ...{ none: NO_PROXY, native: NATIVE_PROXY, inherited: {} }[proxy],
    ...NO_DISRUPTION,
  },
});

const unmarked = (all: Labels = {}): Labels =>
  Object.fromEntries(Object.entries(all).filter(([key, value]) => ALL[key] !== value));

/** The pod for a namespace whose admission policies forbid these marks. */
export const withoutMarks = ({ metadata, ...pod }: KubeObject): KubeObject => ({
  ...pod,
  metadata: { ...metadata, labels: unmarked(metadata.labels), annotations: unmarked(metadata.annotations) },
});

/** Autopilot annotates the pods that it adjusts, and the names of its nodes have a prefix of their own. */
export const runsOnAutopilot = ({ metadata, spec }: KubeObject): boolean =>
  'autopilot.gke.io/warden-version' in (metadata.annotations ?? {}) || /^gk3-/.test(spec?.nodeName ?? '');

export function withoutAutoscalerMark(pod: KubeObject): KubeObject {
  const { [SAFE_TO_EVICT]: _, ...annotations } = pod.metadata.annotations ?? {};
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

/**
 * GKE Autopilot answers `safe-to-evict: "false"` with an affinity for nodes of its own, which the member's node is not.
 * Returns the pod without that mark if `admitted`, the result of its dry run, has gained such an affinity.
 */
export function forAutopilot(pod: KubeObject, admitted: KubeObject): KubeObject {
  const isExtended = ({ spec }: KubeObject): boolean =>
    JSON.stringify(spec?.affinity ?? {}).includes('cloud.google.com/extended-duration-pods');
  return isExtended(pod) || !isExtended(admitted) ? pod : withoutAutoscalerMark(pod);
}
