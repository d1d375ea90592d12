// Builds a BackupSchedule and the objects that its Jobs need. The RBAC rules are read from the example manifests, so
// they are the same rules that the BackupSchedule tests run with.

import CLUSTER_ACCESS from '../../../examples/backups/cluster-access.yaml?raw' with { type: 'text' };
import SCHEDULE from '../../../examples/backups/schedule.yaml?raw' with { type: 'text' };
import { fnv32a } from '../../base/hash.ts';
import { addQuantity, formatQuantity } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { parseDocuments } from '../backup/documents.ts';
import type { BackupSchedule, ScheduleSpec } from '../base/backup-schedule.ts';
import { OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { binding, role, serviceAccount } from '../operator/install/rbac.ts';
import { specError } from '../schedules/times.ts';
import { FIRST_RUN } from './manifests.ts';
import type { ProtectOptions } from './options.ts';

export const TEST_LABEL = 'perdure.dev/restore-test';
const CLAIM = /^pvc:([a-z0-9][a-z0-9.-]*)$/;
const REMOTE = /^(s3:\/\/[a-z0-9]|restic:(?!local:)[a-z0-9]+:)/;

const rulesOf = (manifests: string, kind: string): readonly object[] =>
  parseDocuments(manifests).find((each) => each.kind === kind)?.rules;

function storeOf(store: string): Pick<ScheduleSpec, 'store' | 'storeClaim'> {
  const [, storeClaim] = CLAIM.exec(store) ?? [];
  if (storeClaim !== undefined) return { store: '/backups', storeClaim };
  if (store.startsWith('pvc:')) throw new OperationError(`"${store.slice(4)}" is not a valid name for a claim`);
  if (/:\/\/[^/]*:[^/]*@/.test(store))
    throw new OperationError(
      'the store has a password in its address. Put that into the Secret of --credentials-secret',
    );
  if (REMOTE.test(store)) return { store };
  throw new OperationError(
    'backups run in the cluster, so the store must be s3://BUCKET/PREFIX, a remote restic:REPOSITORY, or pvc:NAME',
  );
}

function claimFor(set: StatefulSet, name: string, size: string | undefined): KubeObject {
  if (size !== undefined && !/^\d+(\.\d+)?([KMGTPE]i|[kMGTPE])?$/.test(size))
    throw new OperationError(`--store-size must be a quantity such as 50Gi, not "${size}"`);
  const sizes = (set.spec.volumeClaimTemplates ?? []).flatMap(({ spec }) => spec.resources?.requests?.storage ?? []);
  const twice = [...sizes, ...sizes].reduce((sum: string, each) => formatQuantity(addQuantity(sum, each)), '0');
  return {
    ...{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, namespace: set.metadata.namespace ?? '' } },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size ?? (sizes[0] ? twice : '10Gi') } } },
  };
}

/** Each StatefulSet gets its own test namespace, because tests in a shared namespace can read each other's data. */
const testNamespaceOf = ({ namespace, name }: ProtectOptions): string =>
  `${`restore-test-${namespace}-${name}`.slice(0, 55).replaceAll('.', '-')}-${fnv32a(`${namespace}/${name}`).toString(36)}`;

/**
 * Builds the objects for scheduled backups, with the BackupSchedule last. `podSecurity` holds the Pod Security labels
 * for the restore test's namespace, so that it admits the same pods as the StatefulSet's namespace.
 */
export function backupObjects(
  set: StatefulSet,
  scheduleName: string,
  options: ProtectOptions & { readonly store: string },
  podSecurity: Readonly<Record<string, string>>,
): readonly KubeObject[] {
  const { namespace, name, credentialsSecret, encryptionSecret, logSchedule } = options;
  const [account, tests, store] = [`perdure-backup-${name}`, testNamespaceOf(options), storeOf(options.store)];
  if (encryptionSecret !== undefined && store.store.startsWith('restic:'))
    throw new OperationError('restic encrypts by itself. Omit --encryption-secret');
  const schedule: BackupSchedule = {
    ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'BackupSchedule' },
    metadata: { name: scheduleName, namespace, annotations: FIRST_RUN },
    spec: {
      ...{ target: { statefulSet: name }, ...store, serviceAccountName: account },
      ...(credentialsSecret !== undefined && { credentialsSecret }),
      ...(encryptionSecret !== undefined && { encryptionKey: { secret: encryptionSecret } }),
      backup: { schedule: options.schedule ?? '0 2 * * *', withSecrets: true },
      ...(logSchedule !== undefined && { log: { schedule: logSchedule } }),
      test: { schedule: options.testSchedule ?? '0 4 * * 0', namespace: tests },
      retention: { count: 3, age: '14d' },
    },
  };
  const error = specError(schedule.spec);
  if (error !== null) throw new OperationError(`invalid ${error}`);
  const roles = [
    role(account, rulesOf(SCHEDULE, 'Role'), namespace),
    role(account, rulesOf(CLUSTER_ACCESS, 'Role'), tests),
    role(`perdure-backup:${namespace}:${name}`, rulesOf(CLUSTER_ACCESS, 'ClusterRole')),
  ];
  return [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: tests, labels: { ...podSecurity, [TEST_LABEL]: 'true' } },
    },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: account, namespace } },
    ...roles.flatMap((each) => [each, binding(each, serviceAccount(namespace, account))]),
    ...(store.storeClaim === undefined ? [] : [claimFor(set, store.storeClaim, options.storeSize)]),
    schedule,
  ];
}

/**
 * Takes a schedule that `protect` created earlier, and returns the objects that its Jobs need, followed by the schedule
 * itself. If the user has since changed the schedule's ServiceAccount or test namespace, the result has only the
 * store's claim and the schedule.
 */
export function objectsAround(
  set: StatefulSet,
  schedule: BackupSchedule,
  options: ProtectOptions,
  podSecurity: Readonly<Record<string, string>>,
): readonly KubeObject[] {
  const { storeClaim, serviceAccountName, test } = schedule.spec;
  const { namespace, name, storeSize } = options;
  const store = storeClaim === undefined ? 's3://unused' : `pvc:${storeClaim}`;
  const all = backupObjects(set, '', { namespace, name, storeSize, store }, podSecurity);
  const usual = (all.at(-1) as BackupSchedule).spec;
  const isUnchanged = serviceAccountName === usual.serviceAccountName && test?.namespace === usual.test?.namespace;
  return [...all.slice(0, -1).filter(({ kind }) => isUnchanged || kind === 'PersistentVolumeClaim'), schedule];
}
