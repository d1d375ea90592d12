import { postgresqlBackup } from '../postgresql/backup.ts';
import { LOGIN } from '../postgresql/login.ts';
import { QUERY } from '../postgresql/profile.ts';
import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';
import { derive } from './replication.ts';

const switchover = (post: object) => ({ http: { port: 8008, path: 'switchover', post } });

/**
 * Queries PostgreSQL with the credentials found in the pod, and falls back to the DataPolicy's credentials. The pod's
 * are tried first, because the DataPolicy's might be meant for Patroni's REST API.
 */
const ASK_POSTGRES = `ask() { login "$1"; printf '%s\\n' "$answer"; }
unset PERDURE_PORT PERDURE_TLS PERDURE_TLS_CA PERDURE_TLS_CERT
(unset PERDURE_USERNAME PERDURE_PASSWORD PERDURE_PASSWORD_FILE PERDURE_PASSWORD_VARIABLE; ask "$1") || ask "$1"`;

export const patroni: DataProfile = {
  name: 'patroni',
  images: ['patroni', ...[13, 14, 15, 16, 17, 18].map((version) => `spilo-${version}`)],
  unit: 'bytes',
  votes: false,
  observe: [
    {
      http: { port: 8008, path: 'patroni' },
      facts: {
        role: {
          json: '.role',
          map: {
            primary: 'leader',
            master: 'leader',
            standby_leader: 'leader',
            replica: 'follower',
            sync_standby: 'follower',
            quorum_standby: 'follower',
          },
        },
        term: { json: '.timeline' },
        received: { json: ['.xlog.location', '.xlog.received_location', '.xlog.replayed_location'] },
        applied: { json: ['.xlog.location', '.xlog.replayed_location'] },
        identity: { json: '.database_system_identifier' },
        version: { json: '.server_version' },
        format: { json: '.server_version', match: '^(\\d+)\\d{4}$' },
      },
    },
    { http: { port: 8008, path: 'config' }, leaderOnly: true, facts: {} },
    { exec: { command: shell([...LOGIN, ASK_POSTGRES], QUERY) }, leaderOnly: true, facts: {} },
  ],
  derive,
  reports: ['identity', 'link', 'writes', 'commit'],
  requires: ['received'],
  // Assumes that members are named after their pods, as in Patroni's Kubernetes manifests.
  handOver: {
    ...switchover({ leader: '{leader}', candidate: '{candidate}' }),
    // If Patroni rejects the candidate, let Patroni choose. In synchronous mode, it accepts only its synchronous
    // standby.
    otherwise: switchover({ leader: '{leader}' }),
  },
  backup: {
    ...postgresqlBackup,
    // Patroni starts a restored member as a standby, which empties its unlogged tables.
    volatile: undefined,
    // If this variable is unset, Patroni uses the namespace "default" instead of the pod's namespace.
    namespaceVariable: 'PATRONI_KUBERNETES_NAMESPACE',
    stateAnnotations: ['initialize', 'config', 'leader', 'optime', 'acquireTime', 'sync_standby', 'member'],
    shares: [
      {
        match:
          '\\b(PATRONI_)?(ETCD3?|CONSUL|ZOOKEEPER|EXHIBITOR|RAFT)_(HOSTS?|URL|PROXY|SRV|DISCOVERY_DOMAIN|PARTNER_ADDRS)\\b|(^|[{,])\\s*"?(etcd3?|consul|zookeeper|exhibitor|raft)"?:(\\s|\\{)',
        says: 'Patroni keeps its leader lock outside the namespace',
      },
      { match: '^\\s*standby_cluster:', says: 'it is a standby cluster of an external primary' },
    ],
  },
};
