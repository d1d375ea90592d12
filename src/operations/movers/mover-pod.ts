import { addQuantity, formatQuantity } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { NodeSelector, StatefulSet } from '../base/observed.ts';
import { MOVER_LABEL } from '../workload/pods/claims.ts';
import { FALLBACK_USER, helperPod, memberResources, RESTRICTED, type Resources } from '../workload/pods/helper-pod.ts';
import { spreadLike } from '../workload/pods/spread.ts';

export const MOVER = 'mover';
/** The container of `MoverSpec.reader`. */
export const READER = 'reader';
/** Each claim is mounted below this directory, under the name of its volume in the workload's pods. */
export const VOLUMES = '/volumes';
export const SCRATCH = '/mover';
export const ALIVE_FILE = `${SCRATCH}/alive`;
/**
 * The mover pod's main script. It deletes `ALIVE_FILE` every five minutes, and exits if the file is already missing.
 * `Movers.start` keeps recreating the file as a heartbeat. So if Perdure dies, the mover exits and releases its volumes
 * within ten minutes.
 */
const WAIT = `trap "exit 0" TERM; touch ${ALIVE_FILE}; while rm ${ALIVE_FILE}; do sleep 300 & wait $!; done`;
const ENDED_FILE = `${SCRATCH}/ended`;
const WAIT_FOR_MOVER = `trap "exit 0" TERM; until [ -e ${ENDED_FILE} ]; do sleep 60 & wait $!; done`;
/** The requests are small, because a mover that runs beside a member must fit on a node that may already be full. */
const REQUESTS = { cpu: '10m', memory: '32Mi' };
/** Fallback limits for a quota that has no room for a second pod of the member's size. */
const LEAST_LIMITS = { cpu: '100m', memory: '128Mi' };

export interface MoverSpec {
  readonly set: StatefulSet;
  readonly name: string;
  readonly token: string;
  readonly image: string;
  readonly mounts: readonly { readonly volume: string; readonly claim: string; readonly readOnly?: boolean }[];
  readonly readOnly: boolean;
  /**
   * False if the namespace admits only the `restricted` Pod Security level. The mover then runs as the workload's user.
   */
  readonly asRoot: boolean;
  /**
   * Adds a container that runs as this other workload's user, for files that only that user may read. The pod then has
   * the groups of both workloads, and no fsGroup, which would change those files.
   */
  readonly reader?: StatefulSet | undefined;
  /** Whether the mover connects to a restic repository. */
  readonly reachesStore?: boolean;
  /** The node to which the volumes are attached. If absent, the scheduler chooses a node. */
  readonly node?: string | undefined;
  /** Where the mover's volumes can be provisioned. The scheduler chooses a node that matches all of these selectors. */
  readonly within?: readonly NodeSelector[] | undefined;
  /** Schedules the mover like a member, because its new volumes will stay on the node where it runs. */
  readonly placesMember?: boolean | undefined;
}

/** The member's requests, so that the mover lands on a node where the member also fits. */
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
  const { securityContext: own } =
    containers.find(({ securityContext }) => securityContext?.runAsUser !== undefined) ?? containers[0]!;
  const { seLinuxOptions, seccompProfile, appArmorProfile } = { ...pod, ...own };
  const common = { seccompProfile: RESTRICTED.pod.seccompProfile, seLinuxOptions };
  // Omit fsGroup, so that the kubelet does not change the owner or mode of any file.
  if (asRoot)
    return {
      pod: { ...common, runAsUser: 0, runAsGroup: 0 },
      container: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: own?.readOnlyRootFilesystem },
    };
  const { fsGroup, supplementalGroups = [] } = pod;
  // A reader sets no fsGroup, but OpenShift assigns it the member's. This policy then leaves the files as they are.
  const fsGroupChangePolicy = 'OnRootMismatch';
  const groups = readOnly
    ? { supplementalGroups: [...supplementalGroups, ...(fsGroup === undefined ? [] : [fsGroup])], fsGroupChangePolicy }
    : { supplementalGroups, fsGroup, fsGroupChangePolicy };
  const runAsUser = own?.runAsUser || pod.runAsUser || FALLBACK_USER;
  return {
    pod: {
      ...{ ...RESTRICTED.pod, ...common, ...groups, appArmorProfile, ...(seccompProfile && { seccompProfile }) },
      ...{ runAsUser, runAsGroup: own?.runAsGroup ?? pod.runAsGroup },
    },
    container: { ...own, ...RESTRICTED.container, privileged: false, runAsNonRoot: true, runAsUser },
  };
}

const intersection = (a: NodeSelector, b: NodeSelector): NodeSelector => ({
  nodeSelectorTerms: (a.nodeSelectorTerms ?? []).flatMap((one) =>
    (b.nodeSelectorTerms ?? []).map((other) => ({
      matchExpressions: [...(one.matchExpressions ?? []), ...(other.matchExpressions ?? [])],
      matchFields: [...(one.matchFields ?? []), ...(other.matchFields ?? [])],
    })),
  ),
});

function placementOf({ set, token, node, within = [], placesMember }: MoverSpec): object {
  // When pinning the mover to a node, drop the node constraints that it inherits from the member. The node's labels may
  // have changed since the member was scheduled, and the kubelet would then reject the mover.
  if (node !== undefined) return { nodeName: node, nodeSelector: undefined, affinity: undefined };
  if (placesMember) return spreadLike(set, { key: MOVER_LABEL, workloads: { [token]: set } });
  if (within.length === 0) return {};
  const { affinity, tolerations = [] } = set.spec.template.spec;
  const required = within.concat(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []);
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required.reduce(intersection) } },
    // Tolerate a cordon: the only suitable node may be in a drain that is waiting for this backup.
    tolerations: [
      ...tolerations,
      { key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' },
    ],
  };
}

/**
 * Builds variants of a mover pod, which mounts the claims and then idles until commands are run in it. The variants
 * differ in their resources, and the caller uses the first that the cluster admits. Limits slow a copy down, so the
 * first variant has no limits.
 */
export function moverPods(mover: MoverSpec): readonly KubeObject[] {
  const member = memberResources(mover.set);
  const requests = mover.placesMember ? requestsOf(mover.set) : REQUESTS;
  const least = { requests: { ...member.requests, ...REQUESTS }, limits: { ...member.limits, ...LEAST_LIMITS } };
  const unthrottled = mover.reader ? [{ requests, limits: { memory: LEAST_LIMITS.memory } }] : [];
  return [{ requests }, { requests, limits: member.limits }, member, ...unthrottled, least].map((each) =>
    moverPod(mover, each),
  );
}

function withReader(mover: MoverSpec, reader: StatefulSet, container: object): object {
  const [own, other] = [
    securityOf({ ...mover, readOnly: true }),
    securityOf({ ...mover, set: reader, readOnly: true }),
  ];
  const groups = [own, other].flatMap(({ pod }) => ('supplementalGroups' in pod ? pod.supplementalGroups : []));
  const securityContext = { ...other.container, runAsGroup: other.pod.runAsGroup };
  return {
    securityContext: { ...own.pod, supplementalGroups: [...new Set(groups)] },
    containers: [
      { ...container, command: ['sh', '-c', `${WAIT}; touch ${ENDED_FILE}`] },
      { ...container, name: READER, command: ['sh', '-c', WAIT_FOR_MOVER], securityContext },
    ],
  };
}

function moverPod(mover: MoverSpec, resources: Resources): KubeObject {
  const { set, name, token, image, mounts, readOnly } = mover;
  const security = securityOf(mover);
  const container = {
    ...{ name: MOVER, image, imagePullPolicy: 'IfNotPresent', command: ['sh', '-c', WAIT] },
    resources,
    env: [{ name: 'TMPDIR', value: SCRATCH }],
    securityContext: security.container,
    volumeMounts: [
      ...mounts.map((each, index) => ({
        name: `claim-${index}`,
        mountPath: `${VOLUMES}/${each.volume}`,
        readOnly: each.readOnly ?? readOnly,
      })),
      { name: 'work', mountPath: SCRATCH },
      { name: 'credentials', mountPath: '/credentials' },
    ],
  };
  const spec = {
    ...{ ...placementOf(mover), securityContext: security.pod, containers: [container] },
    ...(mover.reader && withReader(mover, mover.reader, container)),
    ...{ restartPolicy: 'Never', terminationGracePeriodSeconds: 1 },
    ...{ automountServiceAccountToken: false, enableServiceLinks: false },
    volumes: [
      ...mounts.map(({ claim }, index) => ({ name: `claim-${index}`, persistentVolumeClaim: { claimName: claim } })),
      { name: 'work', emptyDir: {} },
      { name: 'credentials', emptyDir: { medium: 'Memory' } },
    ],
  };
  return helperPod(set, { name, labels: { [MOVER_LABEL]: token } }, spec, mover.reachesStore ? 'native' : 'none');
}
