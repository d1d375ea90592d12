import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { FAMILIES } from './images.ts';
import { mysql, mysqlGroupReplication } from './profile.ts';
import { SYMPTOMS } from './service.ts';
import { tlsOf } from './tls.ts';

/** The setting that Group Replication requires, on a line that is not a comment. */
const GROUP_NAME = /^(?![ \t]*[#;]).*group[-_]replication[-_]group[-_]name/im;

export const MYSQL: Database = {
  name: 'MySQL',
  initialDatabase: { variables: /^(MYSQL|MARIADB)_DATABASE$/, byDefault: 'my_database' },
  images: /^(mysql|mysql-server|percona|percona-server|percona-xtradb-cluster)$/,
  server: /^mysqld$/,
  hasLeader: true,
  votes: false,
  // Members vote in Galera and in Group Replication, but not in asynchronous replication.
  role: ({ image = '' }, settings) => ({
    votes: /galera|xtradb-cluster/.test(image) || /gcomm:\/\//.test(settings) || GROUP_NAME.test(settings),
  }),
  storage: {
    data: { option: option('--datadir'), file: fileKey('datadir') },
    usualPaths: [],
    configPaths: ['/etc/mysql', '/etc/my.cnf', '/etc/my.cnf.d'],
  },
  families: FAMILIES,
  peerPorts: [3306],
  replicationSettings: /replic|primary|master|slave|wsrep|galera|gtid|server.id|cluster/i,
  quorumProbes: /wsrep_cluster_status/,
  slowClients: /^(mysql|mysqladmin)$/,
  noAuthentication: /^MYSQL_ALLOW_EMPTY_(ROOT_)?PASSWORD=(yes|true|1)$/i,
  symptoms: SYMPTOMS,
  profile: mysql,
  variants: [mysqlGroupReplication],
  tls: tlsOf('mysql'),
};
