import { JOB_FIELDS } from '../base/standby.ts';
import { CONDITION_FIELDS, duration, SCHEDULE_FIELDS } from './backup-schedule.ts';
import { crd, flag, freeForm, listOf, object, observedStatus, text } from './schema.ts';

const spec = object(
  'Where the database is backed up. The Standby has the namespace and the name of its StatefulSet.',
  {
    ...Object.fromEntries(JOB_FIELDS.map((field) => [field, SCHEDULE_FIELDS[field]])),
    store: text('s3://BUCKET/PREFIX, az://CONTAINER/PREFIX or gs://BUCKET/PREFIX.', { pattern: '^(s3|az|gs)://' }),
    encryptionKey: { ...SCHEDULE_FIELDS.encryptionKey, description: 'The secret age key that opens the backups.' },
    serviceAccountName: text('The ServiceAccount of the Jobs, which create the pod and the claims of the standby.'),
    resources: freeForm('The resource requests and limits of the Jobs.'),
    storageClass: text("The StorageClass of the standby's claims. Default: that of the source."),
    maxDataAge: duration('The standby is current while its data is at most this old. Default: 5m.'),
    suspend: flag('Start no run.'),
  },
  { required: ['store', 'serviceAccountName'] },
);

const status = observedStatus('How old its data is.', {
  role: text('Standby, or Leader while the database is in service in this cluster.'),
  holdsUntil: text('The standby has all writes up to this time.'),
  run: freeForm('The latest Job.'),
  error: text('Why the last Job that ended has failed.'),
  conditions: listOf('Current. Ready, Reconciling and Stalled summarize it for GitOps tools.', CONDITION_FIELDS, [
    'type',
    'status',
  ]),
});

export const STANDBY_CRD = crd({
  kind: 'Standby',
  plural: 'standbys',
  scope: 'Namespaced',
  statusSubresource: true,
  columns: [
    { name: 'Role', type: 'string', jsonPath: '.status.role' },
    { name: 'Current', type: 'string', jsonPath: '.status.conditions[?(@.type=="Current")].status' },
    { name: 'Data age', type: 'date', jsonPath: '.status.holdsUntil' },
    { name: 'Reason', type: 'string', jsonPath: '.status.conditions[?(@.type=="Current")].reason' },
    { name: 'Store', type: 'string', jsonPath: '.spec.store', priority: 1 },
  ],
  schema: object(
    'Keeps a copy of a database that leads in another cluster, by replaying its log from the store. A user who can write one can run a Job as any ServiceAccount of its namespace.',
    { spec, status },
    { required: ['spec'] },
  ),
});
