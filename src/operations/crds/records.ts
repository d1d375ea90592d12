import { ANY_FIELDS, crd, flag, integer, number, object, type Schema, strings, text } from './schema.ts';

const record = (description: string, spec: Record<string, Schema>, status: Record<string, Schema>): Schema =>
  object(
    `${description} Creating or deleting it affects neither the database nor the store.`,
    { spec: object('What was requested.', spec), status: object('The result.', status, ANY_FIELDS) },
    { required: ['spec', 'status'] },
  );

export const BACKUP_CRD = crd({
  kind: 'Backup',
  plural: 'backups',
  scope: 'Namespaced',
  columns: [
    { name: 'Set', type: 'string', jsonPath: '.spec.statefulSet' },
    { name: 'Bytes', type: 'integer', jsonPath: '.status.bytes' },
    { name: 'Log until', type: 'string', jsonPath: '.status.logUntil' },
    { name: 'Verified', type: 'date', jsonPath: '.status.verifiedAt' },
    { name: 'Age', type: 'date', jsonPath: '.status.holdsUntil' },
    { name: 'Path', type: 'string', jsonPath: '.spec.path', priority: 1 },
  ],
  schema: record(
    'The record of a backup, written by perdure backup.',
    {
      path: text('The location to pass to perdure restore.'),
      formatVersion: integer('The format of the files in the store.'),
      statefulSet: text('The name of the StatefulSet, Deployment or application.'),
      method: text("volumes or application. Absent for a database's own backup."),
      physical: flag('True if it was taken with --physical.'),
      compression: text('gzip or zstd, if the data is compressed.'),
      uid: text('The UID of the StatefulSet.'),
      profile: text('The name of the DataProfile.'),
      member: text('The pod that was copied.'),
      owner: text('Whose retention may delete it: command-line, schedule/NAME, or the value of --owner.'),
      keepsLog: flag('True if the retention of other owners keeps the log that follows it.'),
      cluster: text("A digest of the cluster's root certificate."),
      encryption: text('The encryption format, if the backup is encrypted.'),
      keyIds: strings('Digests of the public keys that it is encrypted for.'),
    },
    {
      holdsUntil: text('The backup contains every write acknowledged by this time.'),
      logUntil: text('How far the log continues this backup. It is no longer updated once it reaches the next backup.'),
      verifiedAt: text('When a restore test last verified its contents.'),
      testFailedAt: text('Set if its latest restore test failed.'),
      consistency: text('application-consistent, crash-consistent or live.'),
      bytes: integer('The size of the data.'),
    },
  ),
});

export const RESTORE_CRD = crd({
  kind: 'Restore',
  plural: 'restores',
  scope: 'Namespaced',
  columns: [
    { name: 'Backup', type: 'string', jsonPath: '.spec.backup' },
    { name: 'Test', type: 'boolean', jsonPath: '.spec.test' },
    { name: 'Phase', type: 'string', jsonPath: '.status.phase' },
    { name: 'RPO', type: 'number', jsonPath: '.status.rpoSeconds' },
    { name: 'RTO', type: 'number', jsonPath: '.status.rtoSeconds' },
    { name: 'Age', type: 'date', jsonPath: '.status.startedAt' },
    { name: 'Message', type: 'string', jsonPath: '.status.message', priority: 1 },
  ],
  schema: record(
    'The record of a restore or restore test, written when perdure restore ends.',
    {
      statefulSet: text('The name of the StatefulSet.'),
      backup: text('The name of the backup.'),
      path: text('The location of the backup.'),
      at: text('The target time of a point-in-time recovery.'),
      test: flag('True for a restore test.'),
    },
    {
      phase: text('Succeeded or Failed.', { enum: ['Succeeded', 'Failed'] }),
      message: text('Why it failed.'),
      startedAt: text('When the restore started.'),
      holdsUntil: text('Every write acknowledged by this time was restored.'),
      rpoSeconds: number('The time from holdsUntil to startedAt, or to the target time.'),
      rtoSeconds: number("The time from startedAt to the database's first response."),
    },
  ),
});
