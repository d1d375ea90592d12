import { DURATION_PATTERN } from '../../base/duration.ts';
import {
  ANY_FIELDS,
  crd,
  flag,
  freeForm,
  integer,
  listOf,
  mapOf,
  number,
  object,
  observedStatus,
  STRING,
  strings,
  text,
  time,
} from './schema.ts';

export const duration = (description: string) =>
  text(`${description} A duration such as 90m or 30d.`, { pattern: DURATION_PATTERN });
const schedule = text('When it runs, in the cron syntax of a CronJob.', { minLength: 1 });
const scheduled = { required: ['schedule'] };

export const SCHEDULE_FIELDS = {
  target: object(
    'Set one field. Default: the StatefulSet with the name of the schedule.',
    {
      statefulSet: text('The name of a StatefulSet.'),
      deployment: text('The name of a Deployment.'),
      helmRelease: text('The name of a Helm release, which is saved as one backup.'),
      selector: text('A label selector for an application. Its backups have the name of the schedule.'),
    },
    { maxProperties: 1 },
  ),
  store: text(
    's3://BUCKET/PREFIX, az://CONTAINER/PREFIX, gs://BUCKET/PREFIX, restic:REPOSITORY, or a directory under /backups with storeClaim.',
    {
      minLength: 1,
    },
  ),
  storeClaim: text('A PersistentVolumeClaim to mount at /backups.'),
  credentialsSecret: text(
    'A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID or RESTIC_PASSWORD.',
  ),
  credentialFiles: strings(
    'Keys of credentialsSecret that hold a file, such as GOOGLE_APPLICATION_CREDENTIALS. Each is mounted, and its variable gets the path.',
  ),
  storeSettings: mapOf(
    'Variables for the store that are not secret, such as AZURE_STORAGE_ACCOUNT. They override those of credentialsSecret.',
    STRING,
  ),
  storeCA: object(
    "The PEM certificates of the CAs that sign the store's endpoint.",
    {
      secret: text('The name of a Secret.'),
      configMap: text('The name of a ConfigMap.'),
      key: text('Its key. Default: ca.crt.'),
    },
    {
      'x-kubernetes-validations': [
        { rule: 'has(self.secret) != has(self.configMap)', message: 'set either secret or configMap' },
      ],
    },
  ),
  encryptionKey: object(
    'The age key that encrypts the backups. Restore tests need the secret key.',
    { secret: text('The name of a Secret.'), key: text('Its key. Default: key.') },
    { required: ['secret'] },
  ),
  serviceAccountName: text('The ServiceAccount of the Jobs. It needs the permissions of perdure backup and restore.'),
  image: text("The image of the Jobs. Default: the operator's."),
  moverImage: text('The image of the mover pods. Default: that of the Jobs.'),
  resticImage: text(
    "For a restic store: the image that lends the Jobs its static restic, and that the movers run. Default: restic's official image if the operator runs a stock Node.js image, else none.",
  ),
  imagePullSecrets: strings('The names of Secrets for pulling the image of the Jobs.'),
  resources: freeForm(
    "The resource requests and limits of the Jobs. Default: small requests, and the workload's limits with at least 512Mi of memory.",
  ),
  podLabels: mapOf("Extra labels for the Jobs' pods.", STRING),
  podAnnotations: mapOf("Extra annotations for the Jobs' pods. They override those that Perdure sets.", STRING),
  timeZone: text('The time zone of the schedules. Default: UTC.'),
  timeout: duration('A run fails after this long. Default: 24h.'),
  pendingTimeout: duration('How long a mover or a restored pod may lack a node, volume or image. Default: 10m.'),
  suspend: flag('Start no run. While the database has a standby, its log is still shipped.'),
  accept: strings('The IDs of the risks that backups and restore tests accept, as with --accept.'),
  backup: object(
    'Full backups. The first one starts at once.',
    {
      schedule,
      physical: flag('Copy the files of MySQL or MariaDB instead of taking a dump.'),
      withSecrets: flag('Also save the Secrets that the pods use.'),
      volumes: text("Set to only to copy the claims instead of taking the database's own backup.", {
        enum: ['only'],
      }),
      snapshots: text('Whether claims are copied from CSI snapshots. Default: auto.', {
        enum: ['auto', 'require', 'never'],
      }),
    },
    scheduled,
  ),
  log: object('Log shipping, for point-in-time recovery.', { schedule }, scheduled),
  test: object(
    'Restore tests of the newest backup.',
    {
      schedule,
      namespace: text('A namespace with the label perdure.dev/restore-test=true. Default: a temporary one.'),
      storageClass: text('The StorageClass of the restored claims.'),
    },
    scheduled,
  ),
  retention: object('Which backups stay. The last verified one always does. Default: all.', {
    count: integer('How many good backups stay.', { minimum: 1 }),
    age: duration('The backups that a restore to any time in this period needs stay too.'),
    acceptChanges: strings(
      'Backups after which the data shrank or was replaced on purpose. They and the earlier backups of their data then age out.',
    ),
  }),
  objectives: object('The limits that the conditions report on.', {
    rpo: duration('How old the newest data in the store may be.'),
    rto: duration('How long a restore test may take.'),
  }),
};

const spec = object('What is backed up, where to, and when.', SCHEDULE_FIELDS, {
  required: ['store', 'serviceAccountName', 'backup'],
  'x-kubernetes-validations': [
    {
      rule: "has(self.storeClaim) ? self.store.matches('^(restic:)?/backups(/|$)') : self.store.matches('^((s3|az|gs)://|restic:[a-z0-9]+:)') && !self.store.startsWith('restic:local:')",
      message:
        'store must be s3://BUCKET, az://CONTAINER, gs://BUCKET, a remote restic repository, or a directory under /backups with storeClaim',
    },
    {
      rule: '!has(self.credentialFiles) || has(self.credentialsSecret)',
      message: 'credentialFiles needs credentialsSecret',
    },
  ],
});

const task = (description: string) =>
  object(
    description,
    {
      lastScheduleTime: time('The last time of its schedule that was run or skipped.'),
      lastSuccessTime: time('When a run last succeeded.'),
      error: text('Why its latest run failed.'),
      harm: text('What its latest run found, if that finished with the exit status 2.'),
      succeeded: integer('How many runs succeeded.'),
      failed: integer('How many runs failed.'),
      skipped: integer('How many times passed while the operator was down or an earlier run was still going.'),
    },
    ANY_FIELDS,
  );

export const CONDITION_FIELDS = {
  type: text('The name of the condition.'),
  status: text('True, False or Unknown.'),
  reason: text('A stable CamelCase code.'),
  message: text('The same for people.'),
  lastTransitionTime: time('When the status last changed.'),
};

const status = observedStatus('What has run, and whether the objectives are met.', {
  tasks: object('The runs of each task.', {
    backup: task('Full backups.'),
    log: task('Log shipping.'),
    test: task('Restore tests.'),
  }),
  lastBackup: object('The newest backup.', {
    path: text('The location to pass to perdure restore.'),
    holdsUntil: text('When it started.'),
    consistency: text('application-consistent, crash-consistent or live.'),
    format: text("The database's on-disk format. When it changes, earlier restore tests no longer count."),
    retentionWarning: text('Why older backups stay beyond spec.retention, and what to do.'),
  }),
  holdsUntil: text('The time of the newest data in the store, in a backup or in the log.'),
  windows: listOf(
    'The latest 20 periods in which every point in time can be restored, oldest first. Between them are gaps.',
    { from: text('The first time that can be restored.'), until: text('The last such time.') },
    ['from', 'until'],
  ),
  lastTest: object('The latest restore test that did not fail.', {
    time: time('When it ended.'),
    path: text('The backup that it restored.'),
    verified: flag('Whether it proved the contents of the backup.'),
    onlyBaseVerified: flag('True if it also replayed the log, but could not prove the result.'),
    rtoSeconds: number('How long the restore took.'),
  }),
  verifiedAt: time('When a restore test last proved the contents of a backup.'),
  handled: freeForm('The requests for a run that were acted on.'),
  conditions: listOf(
    'Current, Succeeding, Verified and, with objectives.rto, RtoMet. Ready, Reconciling and Stalled summarize them for GitOps tools.',
    CONDITION_FIELDS,
    ['type', 'status'],
  ),
});

const condition = (name: string) => ({
  name,
  type: 'string' as const,
  jsonPath: `.status.conditions[?(@.type=="${name}")].status`,
});

export const BACKUP_SCHEDULE_CRD = crd({
  kind: 'BackupSchedule',
  plural: 'backupschedules',
  scope: 'Namespaced',
  statusSubresource: true,
  columns: [
    { name: 'Schedule', type: 'string', jsonPath: '.spec.backup.schedule' },
    ...['Current', 'Succeeding', 'Verified'].map(condition),
    { name: 'Data age', type: 'date', jsonPath: '.status.holdsUntil' },
    { name: 'Store', type: 'string', jsonPath: '.spec.store', priority: 1 },
  ],
  schema: object(
    'Runs backups, log shipping and restore tests as Jobs. A user who can write one can run a Job as any ServiceAccount of its namespace.',
    { spec, status },
    { required: ['spec'] },
  ),
});
