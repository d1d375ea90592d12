import type { KubeObject } from '../../schema/object.ts';
import { containerCommand } from '../schedules/loaded-package.ts';
import { helperPod, JOB_CONTAINER, JOB_USER, RESTRICTED } from '../workload/pods/helper-pod.ts';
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
  /** The name of the ServiceAccount and the Secret. */
  readonly account: string;
  readonly image: string;
  readonly packageReference: string;
  /** The keys of the Secret that become environment variables. */
  readonly variables: readonly string[];
}

/** The later variants have ever lower limits, for a namespace whose quota requires them. */
export function jobPods({
  namespace,
  name,
  account,
  image,
  packageReference,
  variables,
}: Wanted): readonly KubeObject[] {
  const container = {
    name: JOB_CONTAINER,
    image,
    command: containerCommand(['perdure', 'run-job', namespace, name], packageReference),
    env: [
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      { name: 'TMPDIR', value: SCRATCH },
      { name: 'RESTIC_CACHE_DIR', value: `${SCRATCH}/restic` },
      ...variables.map((key) => ({ name: key, valueFrom: { secretKeyRef: { name: account, key } } })),
    ],
    volumeMounts: [
      { name: 'scratch', mountPath: SCRATCH },
      { name: 'job', mountPath: JOB_FILES },
    ],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: RESTRICTED.container,
  };
  const spec = {
    serviceAccountName: account,
    restartPolicy: 'Never',
    tolerations: TOLERATIONS,
    // A cancelled operation may have to put volumes back and wait for the database. An evicted pod exits at once.
    terminationGracePeriodSeconds: 3600,
    securityContext: { ...RESTRICTED.pod, runAsUser: JOB_USER, fsGroup: JOB_USER },
    volumes: [
      { name: 'scratch', emptyDir: {} },
      { name: 'job', secret: { secretName: account } },
    ],
  };
  return [undefined, ...JOB_LIMITS.map((lower) => ({ ...LIMITS, ...lower }))].map((limits) => {
    const containers = [{ ...container, resources: { requests: REQUESTS, limits } }];
    return helperPod(undefined, { name, labels: { [JOB_LABEL]: account } }, { ...spec, containers }, 'native');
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
