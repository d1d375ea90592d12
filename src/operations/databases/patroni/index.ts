import type { StatefulSet } from '../../base/observed.ts';
import type { Database } from '../database.ts';
import { imageName } from '../image-name.ts';
import { fileKey } from '../patterns.ts';
import { POSTGRESQL } from '../postgresql/index.ts';
import { TLS } from '../postgresql/tls.ts';
import { patroni } from './profile.ts';

const IMAGES = /^(patroni|spilo-\d+)$/;

/**
 * Whether a StatefulSet runs Patroni. Looks for a known Patroni image or a `PATRONI_*` environment variable. The
 * variable identifies other PostgreSQL images that include Patroni.
 */
export const runsPatroni = ({ spec }: StatefulSet): boolean =>
  spec.template.spec.containers.some(
    ({ image, env = [] }) => IMAGES.test(imageName(image).name) || env.some(({ name }) => /^PATRONI_/.test(name)),
  );

export const PATRONI: Database = {
  ...POSTGRESQL,
  images: IMAGES,
  server: /^patroni$/,
  storage: {
    data: { variables: ['PATRONI_POSTGRESQL_DATA_DIR', 'PGDATA', 'PGROOT'], file: fileKey('data_dir') },
    usualPaths: POSTGRESQL.storage.usualPaths,
  },
  peerPorts: [5432, 8008],
  profile: patroni,
  // By default, Patroni promotes a replica that is at most 1 MiB behind (maximum_lag_on_failover). That is 1024
  // simulated writes of 1 KiB each.
  failover: { maxLostWrites: 1024, stepsDown: true },
  tls: TLS,
};
