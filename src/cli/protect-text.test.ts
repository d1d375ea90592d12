import { expect, it } from 'vitest';
import { formatDocuments } from '../operations/backup/documents.ts';
import type { ProtectPlan } from '../operations/protect/options.ts';
import { planLines } from './protect-text.ts';

const object = (kind: string, name: string, spec = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, spec });

const planWith = (schedule: object) =>
  ({
    ...{ kind: 'StatefulSet', namespace: 'shop', name: 'db', profile: 'postgresql', loggedIn: ['db-0'], keep: [] },
    schedule: 'db',
    unprotected: [{ message: 'there is one member' }],
    create: [
      object('DataPolicy', 'db'),
      object('Namespace', 'tests'),
      ...['ServiceAccount', 'Role', 'Role', 'ClusterRole'].map((kind) => object(kind, 'backup')),
      object('PersistentVolumeClaim', 'backups', { resources: { requests: { storage: '2Gi' } } }),
      object('BackupSchedule', 'db', { backup: { schedule: '0 2 * * *', withSecrets: true }, ...schedule }),
    ],
  }) as unknown as ProtectPlan;

const PLAN = planWith({
  ...{ store: '/store', storeClaim: 'backups' },
  ...{ test: { schedule: '0 4 * * 0' }, retention: { count: 3, age: '14d' } },
});

it('summarizes the objects, with what happens to the data and what stays unprotected', () => {
  expect(planLines(PLAN, false)).toEqual([
    'To create (--verbose prints the YAML):',
    '  DataPolicy db',
    '  Namespace tests, for restore tests',
    '  PersistentVolumeClaim backups (2Gi)',
    '  BackupSchedule db',
    "    store      pvc:backups; not encrypted by Perdure; leaves out the values of the pods' Secrets",
    '    times      backup "0 2 * * *", test "0 4 * * 0" (UTC)',
    '    retention  keeps the last 3 backups and those needed for the last 14d, and deletes older ones',
    '  1 ServiceAccount, 2 Roles and 1 ClusterRole for the backup Jobs',
    'BackupSchedule db will run now, unless it is suspended.',
    'sts/db in namespace shop: profile postgresql, logged in to db-0',
    'Unprotected even so:',
    '  - there is one member',
  ]);
});

it.for([
  [{ store: 's3://b', encryptionKey: { secret: 'age' } }, 's3://b; encrypted with the key in Secret age'],
  [{ store: 'restic:s3:b' }, 'restic:s3:b; encrypted by restic'],
  [{ store: 's3://b' }, 'keeps all backups'],
] as const)('describes the schedule %j', ([schedule, text]) => {
  expect(planLines(planWith(schedule), false).join('\n')).toContain(text);
});

it('prints the YAML on request', () => {
  expect(planLines(PLAN, true)[0]).toContain(formatDocuments(PLAN.create));
});
