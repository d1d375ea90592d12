import { addQuantity, formatQuantity } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type LabelSelector, labelSelectorMatcher } from '../../../schema/selectors.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { MOVER_LABEL } from '../pods/claims.ts';

export const MOVER = 'mover';
/** Each claim is mounted below it, under the name that its volume has in the workload's pods. */
export const VOLUMES = '/volumes';
export const ALIVE_FILE = '/mover/alive';
/** A mover whose client is gone ends within ten minutes, and so releases its volumes. */
const WAIT = `trap "exit 0" TERM; touch ${ALIVE_FILE}; while rm ${ALIVE_FILE}; do sleep 300 & wait $!; done`;
/** Small, because a mover beside a member has to fit on a node that may be full. */
const REQUESTS = { cpu: '10m', memory: '32Mi' };
const FALLBACK_UID = 65534;

export interface MoverSpec {
  readonly set: StatefulSet;
  readonly name: string;
  readonly token: string;
  readonly image: string;
  readonly mounts: readonly { readonly volume: string; readonly claim: string }[];
  readonly readOnly: boolean;
  /** False where only the `restricted` Pod Security level is admitted: it then runs as the workload's user. */
  readonly asRoot: boolean;
  /** Where the volumes are attached. Without it, the scheduler chooses. */
  readonly node?: string | undefined;
  /** Its new volumes will stay where it runs, so it is placed as a member would be. */
  readonly placesMember?: boolean | undefined;
}

type PodRules = NonNullable<Pod['spec']['affinity']>['podAffinity'];

/** The rules that keep members apart, applied to the movers of one operation instead. */
function spreadLike({ spec: { template } }: StatefulSet, token: string): object {
  const { affinity = {}, topologySpreadConstraints = [] } = template.spec;
  const labelSelector = { matchLabels: { [MOVER_LABEL]: token } };
  const moved = (term: { readonly labelSelector?: LabelSelector | undefined }): object =>
    term.labelSelector !== undefined && labelSelectorMatcher(term.labelSelector).matches(template.metadata?.labels)
      ? { ...term, labelSelector, matchLabelKeys: undefined, mismatchLabelKeys: undefined, namespaces: undefined }
      : term;
  const movedAll = (rules: PodRules = {}): object => ({
    requiredDuringSchedulingIgnoredDuringExecution: rules.requiredDuringSchedulingIgnoredDuringExecution?.map(moved),
    preferredDuringSchedulingIgnoredDuringExecution: rules.preferredDuringSchedulingIgnoredDuringExecution?.map(
      (each) => ({ ...each, podAffinityTerm: moved(each.podAffinityTerm) }),
    ),
  });
  // The scheduler spreads the pods of a StatefulSet by default.
  const defaults = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'].map((topologyKey) => ({
    weight: 100,
    podAffinityTerm: { topologyKey, labelSelector },
  }));
  const isPlaced =
    topologySpreadConstraints.length > 0 || (affinity.podAffinity ?? affinity.podAntiAffinity) !== undefined;
  const podAntiAffinity = isPlaced
    ? movedAll(affinity.podAntiAffinity)
    : { preferredDuringSchedulingIgnoredDuringExecution: defaults };
  return {
    affinity: { ...affinity, podAffinity: movedAll(affinity.podAffinity), podAntiAffinity },
    topologySpreadConstraints: topologySpreadConstraints.map(moved),
  };
}

/** A member has to fit on the node too. */
function requestsOf({ spec }: StatefulSet): Readonly<Record<string, string>> {
  const total = (resource: 'cpu' | 'memory'): string =>
    spec.template.spec.containers
      .flatMap(({ resources }) => resources?.requests?.[resource] ?? resources?.limits?.[resource] ?? [])
      .reduce((sum: string | undefined, each) => formatQuantity(addQuantity(sum ?? '0', each)), undefined) ??
    REQUESTS[resource];
  return { cpu: total('cpu'), memory: total('memory') };
}

function securityOf({ set, asRoot, readOnly }: MoverSpec) {
  const { securityContext: pod = {}, containers } = set.spec.template.spec;
  const own = containers.find(({ securityContext }) => securityContext?.runAsUser !== undefined)?.securityContext;
  const common = { seccompProfile: { type: 'RuntimeDefault' }, seLinuxOptions: pod.seLinuxOptions };
  // Without fsGroup, so that the kubelet changes no owner or mode.
  if (asRoot)
    return { pod: { ...common, runAsUser: 0, runAsGroup: 0 }, container: { allowPrivilegeEscalation: false } };
  const { fsGroup, supplementalGroups = [] } = pod;
  const groups = readOnly
    ? { supplementalGroups: [...supplementalGroups, ...(fsGroup === undefined ? [] : [fsGroup])] }
    : { supplementalGroups, fsGroup, fsGroupChangePolicy: 'OnRootMismatch' };
  const runAsUser = own?.runAsUser || pod.runAsUser || FALLBACK_UID;
  return {
    pod: { ...common, ...groups, runAsNonRoot: true, runAsUser, runAsGroup: own?.runAsGroup ?? pod.runAsGroup },
    container: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
}

function placementOf({ set, token, node, placesMember }: MoverSpec): object {
  const { nodeSelector, affinity, tolerations, priorityClassName, schedulerName } = set.spec.template.spec;
  if (node !== undefined) return { nodeName: node, tolerations };
  const common = { nodeSelector, tolerations, schedulerName };
  return placesMember
    ? { ...common, priorityClassName, ...spreadLike(set, token) }
    : { ...common, affinity: { nodeAffinity: affinity?.nodeAffinity } };
}

/** An idle pod that mounts claims. It has none of the workload's labels, so no Service selects it. */
export function moverPod(mover: MoverSpec): KubeObject {
  const { set, name, token, image, mounts, readOnly, placesMember } = mover;
  const security = securityOf(mover);
  const container = {
    ...{ name: MOVER, image, imagePullPolicy: 'IfNotPresent', command: ['sh', '-c', WAIT] },
    resources: { requests: placesMember ? requestsOf(set) : REQUESTS },
    securityContext: security.container,
    volumeMounts: [
      ...mounts.map(({ volume }, index) => ({ name: `claim-${index}`, mountPath: `${VOLUMES}/${volume}`, readOnly })),
      { name: 'work', mountPath: '/mover' },
      { name: 'credentials', mountPath: '/credentials' },
    ],
  };
  const spec = {
    ...{ ...placementOf(mover), securityContext: security.pod, containers: [container] },
    ...{ restartPolicy: 'Never', terminationGracePeriodSeconds: 1 },
    ...{ automountServiceAccountToken: false, enableServiceLinks: false },
    imagePullSecrets: set.spec.template.spec.imagePullSecrets,
    volumes: [
      ...mounts.map(({ claim }, index) => ({ name: `claim-${index}`, persistentVolumeClaim: { claimName: claim } })),
      { name: 'work', emptyDir: {} },
      { name: 'credentials', emptyDir: { medium: 'Memory' } },
    ],
  };
  const metadata = { name, labels: { [MOVER_LABEL]: token } };
  return JSON.parse(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec }));
}
