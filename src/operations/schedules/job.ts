import { fnv32a } from '../../base/hash.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type ActiveRun, type BackupSchedule, durationMs, subjectOf, type Task } from '../base/backup-schedule.ts';

/** On a Job: the UID of its schedule, and its task. */
export const SCHEDULE_LABEL = 'perdure.dev/backup-schedule';
const TASK_LABEL = 'perdure.dev/task';
const KEY_DIRECTORY = '/key';
const USER = 65532;

/** The number counts a task's runs, so two operators choose the same name. The hash tells a recreated schedule from the earlier one. */
export const jobName = ({ name = '', uid = '' }: KubeObject['metadata'], task: Task, number: number): string =>
  `${name.slice(0, 36).replace(/\W+$/, '')}-${task}-${number}-${fnv32a(uid).toString(36).slice(-5)}`;

const option = (name: string, value: string | number | undefined): readonly string[] =>
  value === undefined ? [] : [`--${name}=${value}`];

export function commandOf(
  schedule: BackupSchedule,
  task: Task,
  { dueAt }: ActiveRun,
  moverImage: string,
): readonly string[] {
  const { metadata, spec, status } = schedule;
  const { store, encryptionKey, backup, retention, test } = spec;
  const { kind, name } = subjectOf(schedule);
  const common = ['--report-file=/dev/termination-log', ...option('key-file', encryptionKey && `${KEY_DIRECTORY}/key`)];
  const source = [`--namespace=${metadata.namespace}`, '--', `${kind}/${name}`, store];
  if (task === 'log') return ['perdure', 'backup', ...common, '--log', ...source];
  const mover = `--mover-image=${moverImage}`;
  if (task === 'test') {
    const where = test?.namespace === undefined ? '--test' : `--test-in=${test.namespace}`;
    const path = `${store.replace(/\/+$/, '')}/${name}`;
    return ['perdure', 'restore', ...common, mover, where, ...option('storage-class', test?.storageClass), '--', path];
  }
  return [
    ...[
      'perdure',
      'backup',
      ...common,
      mover,
      `--unless-since=${dueAt}`,
      ...(backup.withSecrets ? ['--with-secrets'] : []),
    ],
    ...[...option('snapshots', backup.snapshots), ...option('selector', spec.target?.selector)],
    ...[...option('keep', retention?.count), ...option('keep-for', retention?.age)],
    // A running test reads the backup that was the newest when it began.
    ...[...option('keep-since', retention && status?.tasks?.test?.active?.dueAt), ...source],
  ];
}

export function jobFor(schedule: BackupSchedule, task: Task, run: ActiveRun, image: string): KubeObject {
  const { apiVersion, kind, metadata, spec } = schedule;
  const { storeClaim, encryptionKey, credentialsSecret, serviceAccountName, resources, timeout = '24h' } = spec;
  const key = encryptionKey && {
    secretName: encryptionKey.secret,
    items: [{ key: encryptionKey.key ?? 'key', path: 'key' }],
  };
  const volumes = [
    { name: 'tmp', mountPath: '/tmp', source: { emptyDir: {} } },
    ...(storeClaim
      ? [{ name: 'store', mountPath: '/backups', source: { persistentVolumeClaim: { claimName: storeClaim } } }]
      : []),
    ...(key ? [{ name: 'key', mountPath: KEY_DIRECTORY, source: { secret: key } }] : []),
  ];
  const container = {
    ...{ name: 'perdure', image, resources, terminationMessagePolicy: 'FallbackToLogsOnError' },
    // The kubelet would expand $(NAME).
    command: commandOf(schedule, task, run, spec.moverImage ?? image).map((word) => word.replaceAll('$', '$$$$')),
    env: [{ name: 'RESTIC_CACHE_DIR', value: '/tmp/restic' }],
    envFrom: credentialsSecret && [{ secretRef: { name: credentialsSecret } }],
    volumeMounts: volumes.map(({ name, mountPath }) => ({ name, mountPath })),
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const pod = {
    ...{ serviceAccountName, restartPolicy: 'Never', containers: [container] },
    imagePullSecrets: spec.imagePullSecrets?.map((name) => ({ name })),
    // Long enough to run a post hook and clean up.
    terminationGracePeriodSeconds: 120,
    securityContext: {
      ...{ runAsNonRoot: true, runAsUser: USER, fsGroup: USER, fsGroupChangePolicy: 'OnRootMismatch' },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumes: volumes.map(({ name, source }) => ({ name, ...source })),
  };
  const labels = { [SCHEDULE_LABEL]: metadata.uid, [TASK_LABEL]: task };
  const owner = { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true };
  const job = {
    ...{ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: run.job, labels, ownerReferences: [owner] } },
    spec: {
      backoffLimit: task === 'backup' ? 2 : 0,
      activeDeadlineSeconds: Math.max(1, durationMs(timeout) / 1000),
      podReplacementPolicy: 'Failed',
      template: { metadata: { labels }, spec: pod },
    },
  };
  return JSON.parse(JSON.stringify(job));
}
