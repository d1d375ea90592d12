// The charts of harsh.test.ts, and every value that differs from their defaults.
import type { Excuses } from '../rig/harsh.ts';
import { SUBJECTS, type Subject, type Values } from './subjects.ts';

export interface HarshSubject extends Omit<Subject, 'env'> {
  /** The writer runs in another namespace, so it appends `domain` to the name of a Service. */
  env(password: string, domain: string): Values;
  readonly excuses?: Excuses;
}

const { postgres, mariadb, redis, sentinel } = SUBJECTS;
const SECCOMP = { 'podSecurityContext.seccompProfile.type': 'RuntimeDefault' };
const SIZE = '1Gi';

export const HARSH_SUBJECTS: Readonly<Record<string, HarshSubject>> = {
  // The other Redis charts replace the image's entrypoint. This one starts it as root, and it then changes the user.
  'pascaliske-redis': {
    ...redis,
    chart: 'pascaliske-redis',
    set: 'db-redis',
    passwordKey: undefined,
    values: {
      'image.tag': '8.8.0',
      // The entrypoint does not take over a directory that has lost+found, so Redis could not save without the group.
      'securityContext.fsGroup': '999',
      // Only the official build has this as its default.
      'extraArgs[0]': '--protected-mode no',
    },
    env: (_, domain) => ({ HOST: `db-redis.${domain}` }),
    excuses: { restricted: "the chart has no value for its container's security context" },
  },
  'cloudpirates-postgres': {
    ...postgres,
    values: { 'image.tag': '18.6', 'persistence.size': SIZE, ...SECCOMP },
    env: (PASSWORD, domain) => ({ HOST: `db-postgres.${domain}`, LOGIN: 'postgres', PASSWORD }),
  },
  'cloudpirates-mariadb': {
    ...mariadb,
    values: {
      'image.tag': '10.11',
      'persistence.size': SIZE,
      ...SECCOMP,
      'containerSecurityContext.capabilities.drop[0]': 'ALL',
      // On a busy host, the image's health check takes more than a second, and its first start more than a minute.
      'readinessProbe.timeoutSeconds': '10',
      'livenessProbe.timeoutSeconds': '10',
      'livenessProbe.initialDelaySeconds': '180',
    },
    env: (PASSWORD, domain) => ({ HOSTS: `db-mariadb.${domain}`, PASSWORD }),
  },
  'cloudpirates-redis': {
    ...sentinel,
    values: { ...sentinel.values, 'image.tag': '8.8.0', 'sentinel.image.tag': '8.8.0', 'persistence.size': SIZE },
    env: (PASSWORD, domain) => ({
      SENTINELS: [0, 1, 2].map((n) => `db-redis-${n}.db-redis-headless.${domain}`).join(),
      PASSWORD,
    }),
  },
  'groundhog2k-postgres': {
    ...postgres,
    chart: 'groundhog2k-postgres',
    set: 'db-postgres',
    passwordKey: 'POSTGRES_PASSWORD',
    values: {
      'image.tag': '18.6',
      'storage.requestedSize': SIZE,
      ...SECCOMP,
      'settings.superuserPassword.value': 'test-password',
    },
    env: (PASSWORD, domain) => ({ HOST: `db-postgres.${domain}`, LOGIN: 'postgres', PASSWORD }),
  },
  'valkey-io-valkey': {
    ...redis,
    chart: 'valkey-io-valkey',
    set: 'db-valkey',
    passwordKey: undefined,
    values: { 'image.tag': '9.1.0', 'replica.enabled': 'true', 'replica.persistence.size': SIZE },
    env: (_, domain) => ({ HOST: `db-valkey.${domain}` }),
  },
};
