// The Job whose pod mounts a claim, so that a command outside the cluster can use it as a store.

import type { KubeObject } from '../../../schema/object.ts';
import { IMAGES } from '../../base/images.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { isClaimOf } from '../../workload/claims.ts';
import { usersOf } from '../../workload/pods/claims.ts';
import { helperPod, JOB_CONTAINER, JOB_USER, RESTRICTED } from '../../workload/pods/helper-pod.ts';
import { type Found, withLabel } from '../../workload/pods/selinux.ts';
import { templateNames } from '../../workload/volumes.ts';
import { referenceTo } from '../../workload/workload.ts';

export const STORE_MOUNT = '/backups';
export const STORE_CONTAINER = 'store';
/** The Job ends this long after the command last extended its deadline, and the cluster then deletes it. */
export const LEASE_SECONDS = 180;
const JOB_LABEL = /^(perdure\.dev\/|batch\.kubernetes\.io\/|controller-uid$|job-name$)/;
/** Earlier releases' manual had users start a pod of this name on the store. */
const READER = 'backup-reader';

const mounts = ({ volumes = [] }: Pod['spec'], claim: string | undefined): boolean =>
  volumes.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim);

/**
 * Why a claim must not be written to as a store, if it holds a workload's data. A writer would change the group of the
 * workload's files, and losing the volume would destroy both the data and its backups.
 */
export function whyNoStore(claim: string, pods: readonly Pod[], workloads: readonly StatefulSet[]): string | undefined {
  const user = usersOf(claim, pods).find(
    ({ metadata }) => metadata.name !== READER && !metadata.ownerReferences?.some(({ kind }) => kind === 'Job'),
  );
  const owner = workloads.find(
    (set) => mounts(set.spec.template.spec, claim) || templateNames(set).some((each) => isClaimOf(set, each, claim)),
  );
  const name = user?.metadata.name ?? (owner && referenceTo(owner));
  return name && `claim ${claim} holds the data of ${name}, so it cannot be the store. Name a new claim`;
}

interface Wanted {
  readonly name: string;
  readonly claim: KubeObject;
  /** The pods of the claim's namespace. */
  readonly pods: readonly Pod[];
  readonly label: Found;
  readonly image: string | undefined;
  readonly writes: boolean;
}

export function storeJob({ name, claim, pods, label, image, writes }: Wanted): KubeObject {
  const { name: claimName = '' } = claim.metadata;
  // The namespace has admitted the pods of the claim's schedule, and the nodes can pull their image.
  const model = pods.findLast(({ metadata, spec }) => metadata.labels?.['perdure.dev/task'] && mounts(spec, claimName));
  const usual = model?.spec.containers.find((each) => each.name === JOB_CONTAINER);
  const isShared = claim.spec.accessModes.includes('ReadWriteMany');
  const holder = isShared ? undefined : usersOf(claimName, pods).find(({ spec }) => spec.nodeName);
  const onNode = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [holder?.spec.nodeName] }] };
  const container = {
    name: STORE_CONTAINER,
    image: image ?? usual?.image ?? IMAGES.tar,
    imagePullPolicy: 'IfNotPresent',
    command: ['sh', '-c', 'trap "exit 0" TERM; while :; do sleep 3600 & wait $!; done'],
    resources: usual?.resources ?? { requests: { cpu: '10m', memory: '32Mi' } },
    securityContext: RESTRICTED.container,
    volumeMounts: [{ name: 'store', mountPath: STORE_MOUNT }],
  };
  // fsGroup makes a new volume writable. A reader omits it, so that naming the wrong claim changes no file's group.
  const group = writes ? { fsGroup: JOB_USER } : { supplementalGroups: [JOB_USER] };
  const labels = Object.entries(model?.metadata.labels ?? {}).filter(([key]) => !JOB_LABEL.test(key));
  const pod = helperPod(
    undefined,
    { labels: Object.fromEntries(labels) },
    {
      containers: [container],
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      imagePullSecrets: model?.spec.imagePullSecrets,
      tolerations: [
        ...((holder ?? model)?.spec.tolerations ?? []),
        { key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' },
      ],
      affinity: holder && {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [onNode] } },
      },
      securityContext: { ...RESTRICTED.pod, runAsUser: JOB_USER, ...group, fsGroupChangePolicy: 'OnRootMismatch' },
      volumes: [{ name: 'store', persistentVolumeClaim: { claimName } }],
    },
  );
  const { metadata, spec } = withLabel(pod, label);
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: LEASE_SECONDS,
      ttlSecondsAfterFinished: 0,
      template: { metadata, spec },
    },
  };
}
