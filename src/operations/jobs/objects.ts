import type { KubeObject } from '../../schema/object.ts';
import type { Labels } from '../../schema/selectors.ts';
import { containerCommand } from '../schedules/loaded-package.ts';
import { helperPod, JOB_CONTAINER, JOB_USER, RESTRICTED } from '../workload/pods/helper-pod.ts';
import { lentResticEnv, resticLender } from '../workload/pods/lent-restic.ts';
import { JOB_LIMITS } from '../workload/pods/sizes.ts';
import type { JobPlace } from './record.ts';

export const JOB_FILES = '/job';
export const JOB_LABEL = 'perdure.dev/in-cluster';
const SCRATCH = '/scratch';
const REQUESTS = { cpu: '50m', memory: '192Mi' };
const LIMITS = { cpu: '1', memory: '1Gi' };
/** A member may be down until the next pod runs, so this replaces the five minutes that pods get on a dead node. */
const TOLERATIONS = ['not-ready', 'unreachable'].map((state) => ({
  key: `node.kubernetes.io/${state}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 0,
}));

interface Wanted extends JobPlace {
  /** The name of the Job's grant and Secret. */
  readonly account: string;
  /** The ServiceAccount. */
  readonly runsAs: string;
  readonly image: string;
  readonly packageReference: string;
  /** The keys of the Secret that become environment variables. */
  readonly variables: readonly string[];
  /** The keys of the Secret whose variable gets the path of their file. */
  readonly fileVariables: readonly string[];
  readonly resticImage: string | undefined;
  readonly tolerations: readonly object[];
  readonly pullSecrets: readonly string[];
  readonly labels: Labels | undefined;
}

/** The later variants have ever lower limits, for a namespace whose quota requires them. */
export function jobPods(wanted: Wanted): readonly KubeObject[] {
  const { namespace, name, account, image, packageReference, variables, fileVariables, resticImage } = wanted;
  const scratch = { name: 'scratch', mountPath: SCRATCH };
  const container = {
    name: JOB_CONTAINER,
    image,
    command: containerCommand(['perdure', 'run-job', namespace, name], packageReference),
    env: [
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      { name: 'TMPDIR', value: SCRATCH },
      { name: 'RESTIC_CACHE_DIR', value: `${SCRATCH}/restic` },
      ...variables.map((key) => ({ name: key, valueFrom: { secretKeyRef: { name: account, key } } })),
      ...fileVariables.map((key) => ({ name: key, value: `${JOB_FILES}/${key}` })),
      ...(resticImage ? [...lentResticEnv(scratch), { name: 'PERDURE_RESTIC_IMAGE', value: resticImage }] : []),
    ],
    volumeMounts: [scratch, { name: 'job', mountPath: JOB_FILES }],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: RESTRICTED.container,
  };
  const spec = {
    serviceAccountName: wanted.runsAs,
    imagePullSecrets: wanted.pullSecrets.map((secret) => ({ name: secret })),
    restartPolicy: 'Never',
    // The first toleration that matches a taint decides when the pod is evicted.
    tolerations: [...TOLERATIONS, ...wanted.tolerations],
    // A cancelled operation may have to put volumes back and wait for the database. An evicted pod exits at once.
    terminationGracePeriodSeconds: 3600,
    securityContext: { ...RESTRICTED.pod, runAsUser: JOB_USER, fsGroup: JOB_USER },
    volumes: [
      { name: 'scratch', emptyDir: {} },
      { name: 'job', secret: { secretName: account } },
    ],
  };
  return [undefined, ...JOB_LIMITS.map((lower) => ({ ...LIMITS, ...lower }))].map((limits) => {
    const resources = { requests: REQUESTS, limits };
    const containers = [{ ...container, resources }];
    const initContainers = resticImage && [resticLender(resticImage, scratch, resources)];
    const labels = { ...wanted.labels, [JOB_LABEL]: account };
    return helperPod(undefined, { name, labels }, { ...spec, initContainers, containers }, 'native');
  });
}

export function jobOf({ metadata: { name = '', ...metadata }, spec }: KubeObject): KubeObject {
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    // With a podFailurePolicy, a pod on a dead node would never be replaced.
    spec: { backoffLimit: 20, template: { metadata, spec } },
  };
}
