// The charts of failover.test.ts, and every value that differs from their defaults.
import type { Excuses } from '../rig/harsh.ts';
import { tlsSecret } from './certificate.ts';
import { SUBJECTS, type Subject, type Values } from './subjects.ts';

export interface FailoverSubject extends Pick<Subject, 'chart' | 'values' | 'objects' | 'adapter' | 'packages'> {
  /** The leader's StatefulSet, and its Service. */
  readonly set: string;
  /** Its rules are in a file on the volume, which the user edits. */
  readonly hasRulesOnVolume?: boolean;
  /** `protect` asks for a change of values first. */
  readonly needsValues?: boolean;
  readonly excuses?: Excuses;
}

export const PASSWORD = 'test-password';
/** The user's rule, which comes before the one that admits everybody. */
export const BARRING_RULE = 'host all barred all reject';

const { adapter, packages } = SUBJECTS.postgres;
const SIZE = '1Gi';
const SECCOMP = { 'podSecurityContext.seccompProfile.type': 'RuntimeDefault' };
const COUNT_RUN = 'create table if not exists init_runs (); insert into init_runs default values;';

const BITNAMI: Values = {
  'auth.postgresPassword': PASSWORD,
  'primary.persistence.size': SIZE,
  'primary.extendedConfiguration': 'temp_buffers = 9MB',
  'primary.initdb.scripts.count\\.sql': COUNT_RUN,
};

const IDLE_HARBOR = ['core', 'portal', 'jobservice', 'registry', 'nginx'].map((name) => [`${name}.replicas`, '0']);

const CHARTS: Readonly<Record<string, Omit<FailoverSubject, 'adapter' | 'packages'>>> = {
  'bitnami-replication': {
    chart: 'bitnami-postgresql',
    set: 'db-postgresql-primary',
    values: {
      ...BITNAMI,
      architecture: 'replication',
      'auth.replicationPassword': 'replication-password',
      'readReplicas.replicaCount': '2',
      'readReplicas.persistence.size': SIZE,
    },
  },
  'bitnami-standalone': {
    chart: 'bitnami-postgresql',
    set: 'db-postgresql',
    values: {
      ...BITNAMI,
      'tls.enabled': 'true',
      'tls.certificatesSecret': 'tls',
      'tls.certFilename': 'tls.crt',
      'tls.certKeyFilename': 'tls.key',
      // The init container that copies the certificates needs only a shell.
      'global.security.allowInsecureImages': 'true',
      'volumePermissions.image.repository': 'bitnami/postgresql',
      'volumePermissions.image.tag': '17.6.0-debian-12-r4',
    },
    objects: () => [tlsSecret('tls')],
    needsValues: true,
  },
  cloudpirates: {
    chart: 'postgres',
    set: 'db-postgres',
    values: {
      ...SECCOMP,
      'image.tag': '18.6',
      'auth.password': PASSWORD,
      'persistence.size': SIZE,
      'config.extraConfig[0]': 'temp_buffers = 9MB',
      'initdb.scripts.count\\.sql': COUNT_RUN,
    },
    needsValues: true,
  },
  groundhog2k: {
    chart: 'groundhog2k-postgres',
    set: 'db-postgres',
    values: {
      ...SECCOMP,
      'image.tag': '18.6',
      'settings.superuserPassword.value': PASSWORD,
      'storage.requestedSize': SIZE,
      'customScripts.count\\.sql': COUNT_RUN,
    },
    hasRulesOnVolume: true,
  },
  cetic: {
    chart: 'cetic-postgresql',
    set: 'db-postgresql',
    values: {
      'image.tag': '17.12',
      'postgresql.password': PASSWORD,
      'postgresql.initdbscripts': `psql -U postgres -c '${COUNT_RUN}'`,
      'persistence.size': SIZE,
      'volumePermissions.image.repository': 'postgres',
      'volumePermissions.image.tag': '17.12',
    },
    hasRulesOnVolume: true,
    excuses: { restricted: 'the chart starts its containers as root' },
  },
  // Its image has an init script of its own, which fails if it runs twice.
  harbor: {
    chart: 'harbor',
    set: 'db-harbor-database',
    values: {
      ...Object.fromEntries(IDLE_HARBOR),
      'trivy.enabled': 'false',
      'redis.type': 'external',
      'database.internal.password': PASSWORD,
      'persistence.persistentVolumeClaim.database.size': SIZE,
    },
    hasRulesOnVolume: true,
  },
};

export const FAILOVER_SUBJECTS: Readonly<Record<string, FailoverSubject>> = Object.fromEntries(
  Object.entries(CHARTS).map(([name, chart]) => [name, { adapter, packages, ...chart }]),
);
