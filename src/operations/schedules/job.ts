import { durationMs } from '../../base/duration.ts';
import { fnv32a } from '../../base/hash.ts';
import { quantityValue } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { scheduleOwner } from '../backup/retention/owner.ts';
import { cloudOf } from '../backup/stores/clouds.ts';
import { partSizes } from '../backup/stores/parts.ts';
import {
  type ActiveRun,
  type BackupSchedule,
  SCHEDULE_LABEL,
  type ScheduleSpec,
  subjectOf,
  type Task,
} from '../base/backup-schedule.ts';
import type { StatefulSet } from '../base/observed.ts';
import { HARMED } from '../base/warning.ts';
import { largest } from '../workload/claims.ts';
import {
  helperPod,
  JOB_CONTAINER,
  JOB_USER,
  memberResources,
  RESTRICTED,
  type Resources,
} from '../workload/pods/helper-pod.ts';
import { lentResticEnv, resticLender } from '../workload/pods/lent-restic.ts';
import { HEARTBEAT_PROBE, HEARTBEAT_VARIABLE } from './heartbeat.ts';
import { resticImageOf, storeEnv, storeVolumes } from './job-store.ts';
import { containerCommand } from './loaded-package.ts';
import type { Subject } from './subject.ts';

/** The label on a Job that holds its task. */
const TASK_LABEL = 'perdure.dev/task';
const KEY_DIRECTORY = '/key';
/**
 * The mount path of the scratch volume. A mount at /tmp would hide any copy of Perdure that is installed under /tmp.
 */
const SCRATCH = '/scratch';
const REQUESTS = { cpu: '10m', memory: '128Mi' };
const LEAST_MEMORY_LIMIT = '512Mi';
const MIB_WITHOUT_PARTS = 384;

/** The memory that an upload to S3 takes if the workload's largest claim is full. It holds two parts at a time. */
function uploadMemory({ spec }: StatefulSet): string {
  const sizes = (spec.volumeClaimTemplates ?? []).map((claim) => claim.spec?.resources?.requests?.storage);
  return `${MIB_WITHOUT_PARTS + (2 * partSizes(quantityValue(largest(sizes) ?? '0'))(0)) / 2 ** 20}Mi`;
}

/**
 * Returns the resources for the Job's container. It gets limits if the backed-up workload has them, because the
 * namespace may have a ResourceQuota that requires limits.
 */
function resourcesLike(workload: StatefulSet, store = ''): Resources {
  const { cpu, memory } = memberResources(workload).limits;
  const upload = cloudOf(store) ? uploadMemory(workload) : undefined;
  const limits = { ...(cpu && { cpu }), ...(memory && { memory: largest([memory, LEAST_MEMORY_LIMIT, upload])! }) };
  return { requests: REQUESTS, limits };
}

/**
 * Names the Job of a run. The name contains the task's run number, so that two operator instances choose the same name.
 * It also contains a hash of the schedule's UID, which distinguishes a recreated schedule from its predecessor.
 */
export const jobName = ({ name = '', uid = '' }: KubeObject['metadata'], task: Order['task'], number: number): string =>
  `${name.slice(0, 36).replace(/\W+$/, '')}-${task}-${number}-${fnv32a(uid).toString(36).slice(-5)}`;

const option = (name: string, value: string | number | undefined): readonly string[] =>
  value === undefined ? [] : [`--${name}=${value}`];

/** What reaches a store in a Job: a BackupSchedule or a Standby. */
type Owner = KubeObject & { readonly spec: Omit<ScheduleSpec, 'backup'> };

interface Order {
  readonly name: string;
  readonly task: Task | 'follow';
  readonly command: readonly string[];
  readonly image: string;
  readonly subject?: Subject | undefined;
  readonly packageReference?: string | undefined;
}

/** The options that every command in such a Job takes. */
export const commonOptions = ({ spec }: Owner, image: string): readonly string[] => [
  '--report-file=/dev/termination-log',
  `--mover-image=${spec.moverImage ?? image}`,
  ...option('key-file', spec.encryptionKey && `${KEY_DIRECTORY}/key`),
];

function commandOf(
  schedule: BackupSchedule,
  task: Task,
  { dueAt }: ActiveRun,
  image: string,
  keepsUnowned: boolean,
): readonly string[] {
  const { metadata, spec, status } = schedule;
  const { store, backup, retention, test } = spec;
  const { kind, name } = subjectOf(schedule);
  const common = commonOptions(schedule, image);
  const owner = [`--owner=${scheduleOwner(metadata.name ?? '')}`, ...(keepsUnowned ? ['--keep-unowned'] : [])];
  const source = [`--namespace=${metadata.namespace}`, '--', `${kind}/${name}`, store];
  const accepted = (spec.accept ?? []).flatMap((id) => option('accept', id));
  if (task === 'log') return ['perdure', 'backup', ...common, ...owner, ...accepted, '--log', ...source];
  const pods = [`--pending-timeout=${spec.pendingTimeout ?? '10m'}`];
  if (task === 'test') {
    const where = test?.namespace === undefined ? '--test' : `--test-in=${test.namespace}`;
    const path = `${store.replace(/\/+$/, '')}/${name}`;
    return [
      'perdure',
      'restore',
      ...common,
      ...pods,
      ...accepted,
      where,
      // The store may also have the backups of a namesake.
      `--source-namespace=${metadata.namespace}`,
      `--source-kind=${['sts', 'deploy'].includes(kind) ? 'workload' : 'application'}`,
      ...(spec.log ? ['--measure'] : []),
      ...option('storage-class', test?.storageClass),
      '--',
      path,
    ];
  }
  return [
    ...[
      'perdure',
      'backup',
      ...common,
      ...owner,
      ...pods,
      ...accepted,
      `--unless-since=${dueAt}`,
      ...(backup.physical ? ['--physical'] : []),
      ...(backup.withSecrets ? ['--with-secrets'] : []),
    ],
    ...option('volumes', backup.volumes),
    ...[...option('snapshots', backup.snapshots), ...option('selector', spec.target?.selector)],
    ...[...option('keep', retention?.count), ...option('keep-for', retention?.age)],
    ...(retention?.acceptChanges ?? []).flatMap((each) => option('accept-change', each)),
    // A running restore test reads the backup that was newest when the test began. Protect that backup from deletion.
    ...[...option('keep-since', retention && status?.tasks?.test?.active?.dueAt), ...source],
  ];
}

export function jobFor(
  schedule: BackupSchedule,
  task: Task,
  run: ActiveRun,
  image: string,
  subject?: Subject,
  packageReference?: string,
  keepsUnowned = false,
): KubeObject {
  const command = commandOf(schedule, task, run, image, keepsUnowned);
  return storeJob(schedule, { name: run.job, task, command, image, subject, packageReference });
}

export function storeJob(parent: Owner, { name, task, command, image, subject, packageReference }: Order): KubeObject {
  const { apiVersion, kind, metadata, spec } = parent;
  const { storeClaim, encryptionKey, credentialsSecret, serviceAccountName, timeout = '24h' } = spec;
  const { resources = subject && resourcesLike(subject.workload, spec.store), imagePullSecrets } = spec;
  const key = encryptionKey && {
    secretName: encryptionKey.secret,
    items: [{ key: encryptionKey.key ?? 'key', path: 'key' }],
  };
  const scratch = { name: 'tmp', mountPath: SCRATCH };
  const isStockImage = packageReference !== undefined;
  const resticImage = resticImageOf(spec, isStockImage);
  const volumes = [
    { ...scratch, source: { emptyDir: {} } },
    ...storeVolumes(spec),
    ...(storeClaim
      ? [{ name: 'store', mountPath: '/backups', source: { persistentVolumeClaim: { claimName: storeClaim } } }]
      : []),
    ...(key ? [{ name: 'key', mountPath: KEY_DIRECTORY, source: { secret: key } }] : []),
  ];
  const container = {
    name: JOB_CONTAINER,
    image,
    resources,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    readinessProbe: HEARTBEAT_PROBE,
    command: containerCommand(command, packageReference),
    env: [
      { name: 'RESTIC_CACHE_DIR', value: `${SCRATCH}/restic` },
      { name: 'TMPDIR', value: SCRATCH },
      { name: HEARTBEAT_VARIABLE, value: `${SCRATCH}/heartbeat` },
      { name: 'PERDURE_POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
      ...(resticImage ? lentResticEnv(scratch) : []),
      ...storeEnv(spec, isStockImage),
    ],
    envFrom: credentialsSecret && [{ secretRef: { name: credentialsSecret } }],
    volumeMounts: volumes.map(({ name, mountPath }) => ({ name, mountPath })),
    securityContext: RESTRICTED.container,
  };
  const pod = {
    serviceAccountName,
    restartPolicy: 'Never',
    initContainers: resticImage && [resticLender(resticImage, scratch, resources)],
    containers: [container],
    imagePullSecrets: imagePullSecrets?.map((name) => ({ name })) ?? subject?.pullSecrets,
    // If the store is a claim, do not inherit the workload's node constraints. The claim's volume may be on a node that
    // those constraints exclude.
    ...(storeClaim && { nodeSelector: undefined, affinity: undefined }),
    // The grace period is long enough for the backup to run a post hook and clean up.
    terminationGracePeriodSeconds: 120,
    // Always run as the same user, because that user owns the files in the store.
    securityContext: {
      ...RESTRICTED.pod,
      runAsUser: JOB_USER,
      fsGroup: JOB_USER,
      fsGroupChangePolicy: 'OnRootMismatch',
    },
    volumes: volumes.map(({ name, source }) => ({ name, ...source })),
  };
  const labels = { [SCHEDULE_LABEL]: metadata.uid, [TASK_LABEL]: task };
  const helper = helperPod(
    subject?.workload,
    { labels: { ...subject?.labels, ...spec.podLabels, ...labels } },
    pod,
    'native',
  );
  const annotations = { ...helper.metadata.annotations, ...spec.podAnnotations };
  const owner = { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true };
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, labels, ownerReferences: [owner] },
    spec: {
      backoffLimit: task === 'backup' ? 2 : 0,
      activeDeadlineSeconds: Math.max(1, Math.ceil(durationMs(timeout) / 1000)),
      podReplacementPolicy: 'Failed',
      // A retry would find the stored backup, and succeed without the harm.
      podFailurePolicy: {
        rules: [{ action: 'FailJob', onExitCodes: { containerName: JOB_CONTAINER, operator: 'In', values: [HARMED] } }],
      },
      template: { metadata: { ...helper.metadata, annotations }, spec: helper.spec },
    },
  };
  return JSON.parse(JSON.stringify(job));
}
