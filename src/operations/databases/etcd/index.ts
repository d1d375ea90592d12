import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { etcd, etcdSecure } from './profile.ts';

export const ETCD: Database = {
  name: 'etcd',
  images: /^etcd$/,
  server: /^etcd$/,
  hasLeader: true,
  votes: true,
  storage: {
    data: { option: option('--?data-dir'), variables: ['ETCD_DATA_DIR'], file: fileKey('data-dir') },
    log: { option: option('--?wal-dir'), variables: ['ETCD_WAL_DIR'], file: fileKey('wal-dir') },
    usualPaths: [],
  },
  // etcd's default data directory is NAME.etcd, and the default NAME is "default".
  knownImage: ({ repository }) =>
    /^(coreos|etcd-development)\//.test(repository) ? { repository, data: 'default.etcd', workingDir: '/' } : undefined,
  peerPorts: [2380],
  stopsQuickly: true,
  quorumProbes: /endpoint health|cluster-health|^\/health$/,
  unsafeSettings: /unsafe[-_]no[-_]fsync(?!=false)\b/i,
  noAuthentication: /^ALLOW_NONE_AUTHENTICATION=(yes|true)$/,
  profile: etcd,
  variants: [etcdSecure],
  failover: { stepsDown: true },
  tls: { port: 2379 },
  hasFixedPasswords: true,
};
