// Builds a BackupSchedule and the objects that its Jobs need. The RBAC rules are read from the example manifests, so
// they are the same rules that the BackupSchedule tests run with.

import CLUSTER_ACCESS from '../../../examples/backups/cluster-access.yaml?raw' with { type: 'text' };
import { fnv32a } from '../../base/hash.ts';
import { addQuantity, formatQuantity } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { claimAddress, claimPlaceOf } from '../backup/claim-store/address.ts';
import { STORE_MOUNT } from '../backup/claim-store/store-job.ts';
import { parseDocuments } from '../backup/documents.ts';
import { BUCKET_FORMS } from '../backup/stores/clouds.ts';
import { type BackupSchedule, backupAccountOf, type ScheduleSpec } from '../base/backup-schedule.ts';
import { OperationError } from '../base/context.ts';
import { specError } from '../base/schedule-times.ts';
import { binding, role, serviceAccount } from '../operator/install/rbac.ts';
import { jobRules, type Rule, scheduleRules } from '../workload/job-rules.ts';
import { isDeployment } from '../workload/workload.ts';
import { bindingOf, moversNeedAccount } from './identity.ts';
import { jobNeedsOf } from './job-needs.ts';
import { keySecretOf } from './key.ts';
import { FIRST_RUN, LOG_DECLINED } from './manifests.ts';
import type { Order, ProtectOptions } from './options.ts';
import type { ProtectFacts } from './plan.ts';

export const TEST_LABEL = 'perdure.dev/restore-test';
const REMOTE = /^((s3|az|gs):\/\/[a-z0-9]|restic:(?!local:)[a-z0-9]+:)/;

const rulesOf = (manifests: string, kind: string): readonly Rule[] =>
  parseDocuments(manifests).find((each) => each.kind === kind)?.rules;

type JobStore = Pick<ScheduleSpec, 'store' | 'storeClaim'>;

/** The address by which a command reaches the store of a schedule, or a path in it. */
export function addressOf({ store, storeClaim: claim }: JobStore, namespace: string): string {
  if (claim === undefined || !`${store}/`.startsWith(`${STORE_MOUNT}/`)) return store.replace(/\/+$/, '');
  return claimAddress({ claim, namespace, path: store.split('/').slice(2).filter(Boolean) });
}

/** @throws OperationError if the Jobs of this namespace cannot use the store */
export function jobStoreOf(store: string, namespace: string): JobStore {
  if (store.startsWith('pvc:')) {
    const place = claimPlaceOf(store, namespace);
    if (place.namespace !== namespace) throw new OperationError(`the store's claim must be in namespace ${namespace}`);
    return { store: [STORE_MOUNT, ...place.path].join('/'), storeClaim: place.claim };
  }
  if (/:\/\/[^/]*:[^/]*@/.test(store))
    throw new OperationError(
      'the store has a password in its address. Put that into the Secret of --credentials-secret',
    );
  if (REMOTE.test(store)) return { store };
  throw new OperationError(
    `backups run in the cluster, so the store must be ${BUCKET_FORMS}, a remote restic:REPOSITORY, or pvc:NAME`,
  );
}

function claimFor({ set, namedClaims }: ProtectFacts, name: string, size: string | undefined): KubeObject {
  if (size !== undefined && !/^\d+(\.\d+)?([KMGTPE]i|[kMGTPE])?$/.test(size))
    throw new OperationError(`--store-size must be a quantity such as 50Gi, not "${size}"`);
  const sizes = [...(set.spec.volumeClaimTemplates ?? []), ...namedClaims].flatMap(
    ({ spec }) => spec.resources?.requests?.storage ?? [],
  );
  const twice = [...sizes, ...sizes].reduce((sum: string, each) => formatQuantity(addQuantity(sum, each)), '0');
  return {
    ...{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, namespace: set.metadata.namespace ?? '' } },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size ?? (sizes[0] ? twice : '10Gi') } } },
  };
}

/** Each StatefulSet gets its own test namespace, because tests in a shared namespace can read each other's data. */
const testNamespaceOf = ({ namespace, name }: ProtectOptions): string =>
  `${`restore-test-${namespace}-${name}`.slice(0, 55).replaceAll('.', '-')}-${fnv32a(`${namespace}/${name}`).toString(36)}`;

/** The times, retention and other settings that do not depend on the cluster. */
function settingsOf({
  saved,
  keepsAll,
  schedule = '0 2 * * *',
  logSchedule,
}: Order): Omit<ScheduleSpec, 'store' | 'serviceAccountName'> {
  if (saved !== undefined) {
    const { storeClaim: _, credentialsSecret: __, encryptionKey: ___, suspend: ____, ...settings } = saved.spec;
    const { credentialFiles: _files, storeSettings: _variables, storeCA: _ca, ...portable } = settings;
    return portable;
  }
  return {
    backup: { schedule, withSecrets: true },
    ...(logSchedule !== undefined && { log: { schedule: logSchedule } }),
    ...(!keepsAll && { retention: { count: 3, age: '14d' } }),
  };
}

const usesMovers = ({ store, backup }: ScheduleSpec): boolean =>
  store.startsWith('restic:') || backup.volumes === 'only';

/** The Jobs' Role of a workload, as far as movers need it. */
export const moverRole = ({ namespace, name }: ProtectOptions): KubeObject =>
  role(
    backupAccountOf(name),
    jobRules(scheduleRules(), { secrets: [], pods: undefined, movers: true }).filter(
      ({ resources }) => !resources.includes('pods/ephemeralcontainers'),
    ),
    namespace,
  );

/** Builds the objects for scheduled backups, with the BackupSchedule last. */
export function backupObjects(
  facts: ProtectFacts,
  scheduleName: string,
  options: Order & { readonly store: string },
): readonly KubeObject[] {
  const { set, podSecurity } = facts;
  const { namespace, name, credentialsSecret, keyFile, saved, testStorageClass: storageClass } = options;
  const { encryptionSecret = keyFile === undefined ? undefined : keySecretOf(name) } = options;
  const [account, tests, store] = [
    backupAccountOf(name),
    testNamespaceOf(options),
    jobStoreOf(options.store, namespace),
  ];
  if (encryptionSecret !== undefined && store.store.startsWith('restic:'))
    throw new OperationError(
      `restic encrypts by itself. Omit ${keyFile === undefined ? '--encryption-secret' : '--key-file'}`,
    );
  const isLogDeclined = options.log === false || (saved !== undefined && saved.spec.log === undefined);
  const schedule: BackupSchedule = {
    ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'BackupSchedule' },
    metadata: { name: scheduleName, namespace, annotations: { ...FIRST_RUN, ...(isLogDeclined && LOG_DECLINED) } },
    spec: {
      ...settingsOf(options),
      target: isDeployment(set) ? { deployment: name } : { statefulSet: name },
      ...store,
      ...options.access,
      serviceAccountName: account,
      ...(options.accept?.length && { accept: options.accept }),
      ...(credentialsSecret !== undefined && { credentialsSecret }),
      ...(encryptionSecret !== undefined && { encryptionKey: { secret: encryptionSecret } }),
      test: {
        schedule: options.testSchedule ?? '0 4 * * 0',
        ...saved?.spec.test,
        ...(storageClass && { storageClass }),
        namespace: tests,
      },
    },
  };
  const error = specError(schedule.spec);
  if (error !== null) throw new OperationError(`invalid ${error}`);
  // A user can grant only their own permissions, and the role `admin` lacks this one.
  const needed = (rules: readonly Rule[]) =>
    rules.filter(({ resources }) => facts.lacksShell || !resources.includes('pods/ephemeralcontainers'));
  const needs = jobNeedsOf(facts, options.allowMovers === true || usesMovers(schedule.spec));
  const roles = [
    role(account, jobRules(needed(scheduleRules()), needs), namespace),
    role(account, needed(rulesOf(CLUSTER_ACCESS, 'Role')), tests),
    role(`perdure-backup:${namespace}:${name}`, rulesOf(CLUSTER_ACCESS, 'ClusterRole')),
  ];
  const { annotations } = bindingOf(store.store, options.identity);
  const homes = moversNeedAccount(store.store) ? [namespace, tests] : [namespace];
  return [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: tests, labels: { ...podSecurity, [TEST_LABEL]: 'true' } },
    },
    ...homes.map((home) => ({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: account, namespace: home, ...(annotations && { annotations }) },
    })),
    ...roles.flatMap((each) => [each, binding(each, serviceAccount(namespace, account))]),
    ...(store.storeClaim === undefined ? [] : [claimFor(facts, store.storeClaim, options.storeSize)]),
    schedule,
  ];
}

/**
 * Takes a schedule that `protect` created earlier, and returns the objects that its Jobs need, followed by the schedule
 * itself. If the user has since changed the schedule's ServiceAccount or test namespace, the result has only the
 * store's claim and the schedule.
 */
export function objectsAround(
  facts: ProtectFacts,
  schedule: BackupSchedule,
  options: ProtectOptions,
): readonly KubeObject[] {
  const { storeClaim, serviceAccountName, test } = schedule.spec;
  const { namespace, name, storeSize, identity } = options;
  const store = storeClaim === undefined ? schedule.spec.store.replace(/\/\/.*@/, '//') : `pvc:${storeClaim}`;
  const allowMovers = options.allowMovers || usesMovers(schedule.spec);
  const all = backupObjects(facts, '', { namespace, name, storeSize, store, identity, allowMovers });
  const usual = (all.at(-1) as BackupSchedule).spec;
  const isUnchanged = serviceAccountName === usual.serviceAccountName && test?.namespace === usual.test?.namespace;
  return [...all.slice(0, -1).filter(({ kind }) => isUnchanged || kind === 'PersistentVolumeClaim'), schedule];
}
